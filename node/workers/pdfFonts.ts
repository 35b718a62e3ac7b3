/**
 * The fonts of PDF reports. They ship with the package, because system fonts would make reports
 * irreproducible.
 */
import { readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import type { Fonts } from "../../src/documents/textRuns.ts";

/** The build copies the fonts next to the bundle's scripts. */
function readFont(name: string): Promise<Buffer> {
	const path = import.meta.url.endsWith(".js") ? `./${name}` : `dejavu-fonts-ttf/ttf/${name}`;
	return readFile(createRequire(import.meta.url).resolve(path));
}

export async function readFonts(): Promise<Fonts> {
	return {
		regular: await readFont("DejaVuSansCondensed.ttf"),
		bold: await readFont("DejaVuSansCondensed-Bold.ttf"),
	};
}
