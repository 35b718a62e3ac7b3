/** Builds an edited copy of the sources, for tests in which some daemons run other code. */
import { execFile } from "node:child_process";
import { cp, readdir, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

const ROOT = join(import.meta.dirname, "../..");
const COPIED = ["bin", "crypto", "src", "protocols", "node", "scripts", "testnet", "web", "package.json"];
const LINKED = ["node_modules", "configs", "data", "sdk"];

/**
 * @param copy an empty folder
 * @param alter edits the sources once they are in that folder
 * @returns the path of the copy's `althing.mjs`
 */
export async function buildAltered(copy: string, alter: () => Promise<void>): Promise<string> {
	for (const entry of COPIED) await cp(join(ROOT, entry), join(copy, entry), { recursive: true });
	for (const entry of LINKED) await symlink(join(ROOT, entry), join(copy, entry));
	await alter();

	const build = 'import("./scripts/builtPackage.ts").then((build) => build.default())';
	await promisify(execFile)(process.execPath, ["--eval", build], { cwd: copy });
	return join(copy, "reports/package/bin/althing.mjs");
}

/** Replaces a text in every source file under a folder. Throws if no file has it. */
export async function replaceInSources(folder: string, text: string, replacement: string): Promise<void> {
	let isFound = false;
	for (const name of await readdir(folder, { recursive: true })) {
		const source = name.endsWith(".ts") ? await readFile(join(folder, name), "utf8") : "";
		if (!source.includes(text)) continue;
		await writeFile(join(folder, name), source.replaceAll(text, replacement));
		isFound = true;
	}
	if (!isFound) throw new Error(`No source file in ${folder} contains ${JSON.stringify(text)}.`);
}
