/** The shape in which `job.show` says whose records a result covers. */
import { z } from "zod";

/** Why a result covers a member in part or not at all. */
export const GAPS = {
	undecided: "had not answered",
	refused: "refused",
	accepted_late: "accepted after the start",
	dropped_out: "accepted, but did not contribute",
	not_selected: "accepted, but no round used its contribution",
	excluded: "excluded for violating the protocol",
	joined_late: "joined late",
	missed_rounds: "missed rounds",
	missed_evaluation: "missed the final test",
} as const;

const count = z.int().nonnegative();

const member = z.object({
	peer: z.string().min(1).max(128),
	organization: z.string(),
	extent: z
		.enum(["whole", "part", "none", "not_asked"])
		.describe(
			"How much of this member's data the result covers. `not_asked` means that the job takes no records from it.",
		),
	gap: z
		.enum(Object.keys(GAPS) as (keyof typeof GAPS)[])
		.optional()
		.describe("Why the extent is `part` or `none`."),
	rounds: count
		.optional()
		.describe("The number of rounds that used the member's records, if some rounds did not."),
});

export const coverage = z
	.object({
		summary: z.string().describe("One line that names the covered organizations."),
		warnings: z
			.array(z.object({ code: z.string(), message: z.string() }))
			.describe(
				"Warnings about records that the result does not cover. They also appear among the warnings of an `answer`.",
			),
		members: z.array(member).readonly().describe("The federation's members when the job was proposed."),
		rounds: count,
		isPartlySeen: z
			.literal(true)
			.optional()
			.describe("Set if this node does not know the contributors of some rounds."),
		fewestContributors: count
			.optional()
			.describe(
				"The smallest number of members that contributed records to one analysis, if that is fewer than the number of members that the result covers.",
			),
	})
	.describe("Whose records the answer or the model covers. Absent for a job of one organization.");
