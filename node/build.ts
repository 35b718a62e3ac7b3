/** The build id, which tells apart two builds with the same version number. It needs no git history. */
import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

const SOURCE_FOLDERS = ["crypto", "src", "protocols", "node"];
const DIGITS = 12;

let known: string | undefined;

/** Returns a digest of the code that is installed: the sources in a checkout, and the scripts of a bundle otherwise. */
export function buildId(): string {
	known ??= import.meta.filename.endsWith(".ts")
		? digestOf(dirname(import.meta.dirname), SOURCE_FOLDERS, ".ts")
		: digestOf(import.meta.dirname, ["."], ".js");
	return known;
}

function digestOf(root: string, folders: readonly string[], extension: string): string {
	const paths = folders.flatMap((folder) =>
		readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
			.filter((name) => name.endsWith(extension))
			.map((name) => join(folder, name)),
	);
	const hash = createHash("sha256");
	for (const path of paths.sort()) {
		const content = readFileSync(join(root, path));
		hash.update(`${path}\0${content.length}\0`).update(content);
	}
	return hash.digest("hex").slice(0, DIGITS);
}
