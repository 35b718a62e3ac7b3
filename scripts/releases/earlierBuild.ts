/** Builds an earlier commit of this repository, with the dependencies that are installed here. */
import { execFileSync } from "node:child_process";
import { mkdirSync, symlinkSync } from "node:fs";
import { join, relative } from "node:path";
import { pathToFileURL } from "node:url";
import { builtProgram } from "../builtPackage.ts";

export const ROOT = join(import.meta.dirname, "../..");

/** Writes the commit's files to a new folder. */
export function checkOut(commit: string, folder: string): void {
	mkdirSync(folder);
	const archive = execFileSync("git", ["archive", commit], { cwd: ROOT, maxBuffer: 2 ** 30 });
	execFileSync("tar", ["-x", "-C", folder], { input: archive });
	symlinkSync(join(ROOT, "node_modules"), join(folder, "node_modules"));
}

/** Bundles a checkout with its own scripts, and returns the path of its `althing.mjs`. */
export async function programOf(checkout: string): Promise<string> {
	const { default: build } = await import(pathToFileURL(join(checkout, "scripts/builtPackage.ts")).href);
	await build();
	return join(checkout, relative(ROOT, builtProgram("althing.mjs")));
}
