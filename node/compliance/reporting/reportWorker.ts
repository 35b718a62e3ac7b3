/** The worker thread that generates one report. Its `workerData` is the report order. */
import { workerData } from "node:worker_threads";
import type { LogIntegrity } from "#src/compliance/assessment.ts";
import { render } from "#src/compliance/reporting/render.ts";
import { type ReportOrder, ReportReader } from "#src/compliance/reporting/reportReader.ts";
import { resultsDigest } from "#src/compliance/reporting/results.ts";
import { readFonts } from "../../workers/pdfFonts.ts";
import { serveTasks } from "../../workers/serveTasks.ts";

/** A batch of leaves, or the final task, which returns the file. */
export type ReportTask = { readonly leaves: readonly Uint8Array[] } | { readonly integrity: LogIntegrity };

export interface RenderedReport {
	readonly bytes: Uint8Array;
	readonly resultsSha256: string;
}

const reader = new ReportReader(workerData as ReportOrder);

serveTasks<ReportTask, RenderedReport | undefined>(async (task) => {
	if ("integrity" in task) {
		const report = reader.report(task.integrity);
		return { result: { bytes: await render(report, readFonts), resultsSha256: resultsDigest(report) } };
	}
	for (const leaf of task.leaves) reader.add(leaf);
	return { result: undefined };
});
