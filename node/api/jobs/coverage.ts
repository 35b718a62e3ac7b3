/** The RPC schema of whose records a job's result covers (src/jobs/results/coverage.ts). */
import { z } from "zod";
import { GAPS } from "../../../src/jobs/results/coverage.ts";
import { count, peerId } from "../common.ts";

const member = z.object({
	peer: peerId,
	organization: z.string(),
	extent: z
		.enum(["whole", "part", "none", "not_asked"])
		.describe("`not_asked`: the job takes no records from this member."),
	gap: z
		.enum(Object.keys(GAPS) as (keyof typeof GAPS)[])
		.optional()
		.describe("Why the extent is `part` or `none`."),
	rounds: count.optional().describe("The number of rounds that used its records, if not all did."),
});

export const coverage = z
	.object({
		summary: z.string().describe("One line that names the covered organizations."),
		warnings: z
			.array(z.object({ code: z.string(), message: z.string() }))
			.describe("What the result lacks. An `answer` has these among its own."),
		members: z.array(member).readonly().describe("The federation's members when the job was proposed."),
		rounds: count,
		isPartlySeen: z
			.literal(true)
			.optional()
			.describe("This node did not see who contributed to every round."),
		fewestContributors: count
			.optional()
			.describe("An analysis has records of only so many of the covered members."),
	})
	.describe("Whose records the answer or the model covers. Absent for a job of one organization.");
