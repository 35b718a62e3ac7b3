/** The worker thread that typesets a job's report. */
import type { Document } from "../../../src/documents/blocks.ts";
import { fontWarning, pdfOf } from "../../../src/documents/pdf.ts";
import { readFonts } from "../../workers/pdfFonts.ts";
import { serveTasks } from "../../workers/serveTasks.ts";

export interface ReportContent {
	readonly bytes: Uint8Array;
	readonly warning?: string | undefined;
}

serveTasks<Document, ReportContent>(async (document) => {
	const fonts = await readFonts();
	return { result: { bytes: await pdfOf(document, fonts), warning: fontWarning(document, fonts) } };
});
