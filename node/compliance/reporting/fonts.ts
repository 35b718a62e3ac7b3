/**
 * The fonts of PDF reports. They ship with the package, because system fonts would make reports
 * irreproducible.
 */
import { readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import type { Fonts } from "../../../src/compliance/reporting/document/typesetter.ts";

const require = createRequire(import.meta.url);

export async function readFonts(): Promise<Fonts> {
	return {
		regular: await readFile(require.resolve("dejavu-fonts-ttf/ttf/DejaVuSansCondensed.ttf")),
		bold: await readFile(require.resolve("dejavu-fonts-ttf/ttf/DejaVuSansCondensed-Bold.ttf")),
	};
}
