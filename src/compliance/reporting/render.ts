/** Renders a report in the format that its recipe names. */

import { htmlOf } from "../../documents/html.ts";
import type { Fonts } from "../../documents/textRuns.ts";
import { csvOf } from "./csv.ts";
import { dpvOf } from "./dpv.ts";
import { oscalOf } from "./oscal.ts";
import type { Report } from "./report.ts";
import { documentOf } from "./sections/sections.ts";

/**
 * Renders a report in the format that its recipe names.
 * @param readFonts called only for PDF
 */
export async function render(report: Report, readFonts: () => Promise<Fonts>): Promise<Uint8Array> {
	const { format, table = "controls" } = report.recipe;
	const json = (value: object) => Buffer.from(`${JSON.stringify(value, null, "\t")}\n`);
	switch (format) {
		case "html":
			return Buffer.from(htmlOf(documentOf(report)));
		case "pdf":
			return (await import("../../documents/pdf.ts")).pdfOf(documentOf(report), await readFonts());
		case "json":
			return json(report);
		case "oscal":
			return json(oscalOf(report));
		case "dpv":
			return json(dpvOf(report));
		case "csv":
			return Buffer.from(csvOf(report, table));
	}
}
