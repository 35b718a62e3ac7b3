/** The RPC schema of whose records a job's result covers (src/jobs/results/coverage.ts). */
import { z } from "zod";
import { GAPS } from "#src/jobs/results/coverage.ts";
import { count, peerId } from "../common.ts";

const member = z.object({
	peer: peerId,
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
