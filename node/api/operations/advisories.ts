/** The advisories, and the stored results that they concern. */
import { z } from "zod";

const concernedResult = z.object({
	kind: z
		.enum(["job", "dataset", "query", "tuning", "evaluation", "audit", "export", "report", "key", "blame"])
		.describe("A job stands for its answer, models and reports."),
	id: z
		.string()
		.describe("Its ID, a dataset's name, an export's `FORMAT/MODEL`, or `entry N` of the audit log."),
	name: z.string(),
	verdict: z.enum(["affected", "may"]),
	cause: z
		.enum(["version", "mixed", "peer", "dataset", "model", "settings", "unreadable"])
		.describe("Why it is listed. The manual's page of advisories explains each cause."),
	unknown: z
		.enum(["source", "contents", "language", "tuning"])
		.optional()
		.describe("Present if it is listed only because the store does not show this fact about it."),
});

const advisoryView = z.object({
	id: z.string(),
	kind: z.enum(["wrong", "leak", "attack"]),
	severity: z.enum(["high", "medium", "low"]),
	canApply: z.boolean().describe("False if the node's versions, jobs and datasets rule it out."),
	affected: z.array(z.string()).describe("The released versions that have the fault."),
	fixed: z.string(),
	subject: z.string(),
	fault: z.string().optional(),
	remedy: z.string(),
	unchecked: z.string().optional().describe("Why `results` may lack some."),
	results: z.array(concernedResult),
});

export const advisoryReport = z.object({
	complete: z
		.boolean()
		.describe("If false, `advisories` is empty. The next call continues to read the store."),
	advisories: z.array(advisoryView),
});

export type ConcernedResult = z.infer<typeof concernedResult>;
export type ResultKind = ConcernedResult["kind"];
export type AdvisoryView = z.infer<typeof advisoryView>;
export type Severity = AdvisoryView["severity"];
export type Unknown = NonNullable<ConcernedResult["unknown"]>;
export type AdvisoryReport = z.infer<typeof advisoryReport>;

export interface AdvisoryService {
	list(): Promise<AdvisoryReport>;
}
