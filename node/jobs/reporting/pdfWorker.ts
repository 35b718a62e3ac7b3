/** The worker thread that typesets a job's report. */
import type { Document } from "../../../src/documents/blocks.ts";
import { pdfOf } from "../../../src/documents/pdf.ts";
import { readFonts } from "../../workers/pdfFonts.ts";
import { serveTasks } from "../../workers/serveTasks.ts";

serveTasks<Document, Uint8Array>(async (document) => ({ result: await pdfOf(document, await readFonts()) }));
