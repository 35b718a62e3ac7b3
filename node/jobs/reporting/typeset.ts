/** Sets a report on pages. Each format's libraries are loaded on its first use. */
import type { Document } from "#src/documents/blocks.ts";
import { uninterrupted } from "#src/uninterrupted.ts";
import { readFonts } from "../../workers/pdfFonts.ts";

export interface Typesetting {
	readonly document: Document;
	readonly format: "pdf" | "docx";
	/** Font files for the characters that the package's fonts lack. */
	readonly fallbacks?: readonly Uint8Array[];
}

export interface ReportContent {
	readonly bytes: Uint8Array;
	readonly warning?: string | undefined;
}

/** @throws AlthingError `usage.bad_font` */
export async function typeset({ document, format, fallbacks = [] }: Typesetting): Promise<ReportContent> {
	const fonts = { ...(await readFonts()), fallbacks };
	if (format === "pdf") {
		const { fontWarning, pdfOf } = await uninterrupted(() => import("#src/documents/pdf.ts"));
		return { bytes: await pdfOf(document, fonts), warning: fontWarning(document, fonts) };
	}

	const { docxOf } = await uninterrupted(() => import("#src/documents/word/docx.ts"));
	return await docxOf(document, fonts);
}
