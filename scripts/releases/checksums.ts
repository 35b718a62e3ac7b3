/** The checksums of a release's files, in the format that `sha256sum --check` reads. */
import { hash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const FILE = "SHA256SUMS";

function checksumsText(folder: string): string {
	const names = readdirSync(folder).filter((name) => name !== FILE);
	return names
		.sort()
		.map((name) => `${hash("sha256", readFileSync(join(folder, name)))}  ${name}\n`)
		.join("");
}

/** @returns the text that was written */
export function writeChecksums(folder: string): string {
	const text = checksumsText(folder);
	writeFileSync(join(folder, FILE), text);
	return text;
}

/** @throws Error if there are none, or if a file was added, changed or removed since */
export function verifyChecksums(folder: string): void {
	const path = join(folder, FILE);
	if (!existsSync(path) || readFileSync(path, "utf8") !== checksumsText(folder))
		throw new Error(`${folder} has no complete, unchanged build. Run npm run release -- build.`);
}
