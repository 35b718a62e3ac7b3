/** Compliance reports, generated from the audit log. */

import { z } from "zod";
import type { AssessmentRequest } from "#src/compliance/assessment.ts";
import { CSV_TABLES, REPORT_FORMATS } from "#src/compliance/reporting/formats.ts";
import type { CallContext } from "../call.ts";

export const fileChoice = z.object({
	format: z.enum(REPORT_FORMATS).default("html"),
	/** The table to export as CSV. Defaults to `controls`. */
	table: z.enum(CSV_TABLES).optional(),
	/** Covers only the first `logSize` entries. Defaults to the whole log. */
	logSize: z.int().min(1).optional(),
});

export const reportFile = z.object({
	name: z.string(),
	mediaType: z.string(),
	logSize: z.int(),
	sha256: z.string(),
	base64: z.string(),
});

export interface ReportService {
	/** Generates a report and records its hash in the audit log. The scope must hold full IDs, not prefixes. */
	make(
		request: AssessmentRequest & z.infer<typeof fileChoice>,
		context: CallContext,
	): Promise<z.infer<typeof reportFile>>;
}
