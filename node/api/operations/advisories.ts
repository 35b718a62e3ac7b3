/** The advisory on results of earlier versions, and the stored results that it concerns. */
import { z } from "zod";

/** It follows the 150 advisories of release 0.5.0, and covers them. */
export const ADVISORY_ID = "ALT-151";

const concernedResult = z.object({
	kind: z
		.enum(["job", "query", "tuning", "evaluation", "audit"])
		.describe("The kind of result. A job includes its answer, models and reports."),
	id: z.string().describe("Its ID, or `entry N` of the audit log."),
	name: z.string(),
	version: z.string().describe("The version that computed it."),
	verdict: z.enum(["may"]),
	cause: z.enum(["version"]),
});

const advisoryView = z.object({
	id: z.string(),
	kind: z.enum(["wrong"]),
	severity: z.enum(["high"]),
	canApply: z.boolean().describe("Whether this node has such a result."),
	affected: z.array(z.string()).describe("The versions that computed the results."),
	fixed: z.string().describe("The node's version."),
	subject: z.string(),
	fault: z.string(),
	remedy: z.string(),
	results: z.array(concernedResult),
});

export const advisoryReport = z.object({
	complete: z.boolean().describe("Always true."),
	advisories: z
		.array(advisoryView)
		.describe("One advisory, which covers every result of an earlier version."),
});

export type ConcernedResult = z.infer<typeof concernedResult>;
export type AdvisoryView = z.infer<typeof advisoryView>;
export type AdvisoryReport = z.infer<typeof advisoryReport>;

export interface AdvisoryService {
	list(): Promise<AdvisoryReport>;
}
