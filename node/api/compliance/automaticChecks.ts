/** The checks that a node runs by itself, and how each of them stands. */
import { z } from "zod";

export const CHECK_TITLES = {
	ledger: "the audit of the budget ledger",
	log: "the verification of the audit log",
	controls: "the assessment of the compliance controls",
	tokens: "the observation of the access tokens",
	connections: "the observation of the connections",
	datasets: "the observation of the datasets",
	clock: "the comparison of the members' clocks",
	storage: "the observation of the data directory",
	cryptography: "the self-test of the cryptography",
} as const;

export type CheckName = keyof typeof CHECK_TITLES;

export const checkView = z.object({
	name: z.enum(Object.keys(CHECK_TITLES) as CheckName[]),
	state: z
		.enum(["ok", "running", "behind", "failed"])
		.describe("Whether the check can run. What it found is in the audit log"),
	problem: z.string().optional().describe("Present if the check is behind or has failed"),
	progress: z
		.object({ done: z.int(), total: z.int() })
		.optional()
		.describe("The journal records or log entries that a running check has read"),
});

export type CheckView = z.infer<typeof checkView>;
