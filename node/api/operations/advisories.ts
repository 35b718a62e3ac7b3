/** The advisories, and the stored results that they concern. */
import { z } from "zod";

const concernedResult = z.object({
	kind: z
		.enum(["job", "dataset", "query", "tuning", "evaluation", "audit", "export", "report", "key", "blame"])
		.describe("The kind of affected result. A job includes its answer, models and reports."),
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
		.describe(
			"A fact that the node could not determine. Present if the result is listed only for that reason.",
		),
});

const advisoryView = z.object({
	id: z.string(),
	kind: z.enum(["wrong", "leak", "attack"]),
	severity: z.enum(["high", "medium", "low"]),
	canApply: z
		.boolean()
		.describe("False if the advisory cannot apply, given the node's versions, jobs and datasets."),
	affected: z.array(z.string()).describe("The released versions that have the fault."),
	fixed: z.string(),
	subject: z.string(),
	fault: z.string().optional(),
	remedy: z.string(),
	unchecked: z.string().optional().describe("Why `results` may be incomplete."),
	results: z.array(concernedResult),
});

export const advisoryReport = z.object({
	complete: z
		.boolean()
		.describe(
			"Whether the scan of the store has finished. If false, `advisories` is empty, and the next call continues the scan.",
		),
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
