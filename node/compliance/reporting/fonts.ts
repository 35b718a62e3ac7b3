/** The fonts of PDF reports. They come with the package: a machine's own would give other bytes. */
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
