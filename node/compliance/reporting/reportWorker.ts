/** The worker thread that generates one report. Its `workerData` is the report order. */
import { workerData } from "node:worker_threads";
import type { LogIntegrity } from "../../../src/compliance/assessment.ts";
import { render } from "../../../src/compliance/reporting/render.ts";
import { type ReportOrder, ReportReader } from "../../../src/compliance/reporting/reportReader.ts";
import { readFonts } from "../../workers/pdfFonts.ts";
import { serveTasks } from "../../workers/serveTasks.ts";

/** A batch of leaves, or the final task, which returns the file. */
export type ReportTask = { readonly leaves: readonly Uint8Array[] } | { readonly integrity: LogIntegrity };

const reader = new ReportReader(workerData as ReportOrder);

serveTasks<ReportTask, Uint8Array | undefined>(async (task) => {
	if ("integrity" in task) return { result: await render(reader.report(task.integrity), readFonts) };
	for (const leaf of task.leaves) reader.add(leaf);
	return { result: undefined };
});
