/**
 * The program as it is installed, for tests and benches that start it: a built daemon starts in a third of the time that
 * one from source takes. Made again only after a source has changed.
 */
import { cpSync, existsSync, globSync, mkdirSync, rmSync, statSync, symlinkSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { bundle } from "./bundle.ts";

const ROOT = join(import.meta.dirname, "..");
const BUILT = join(ROOT, "reports/package");

/** Path of a program in `bin/`. */
export function builtProgram(name: "althing.mjs" | "testnet.mjs"): string {
	return join(BUILT, "bin", name);
}

export default async function buildPackage(): Promise<void> {
	const manifest = join(BUILT, "package.json");
	// Folders too: theirs changes when a file is deleted.
	const sources = globSync(["package.json", "{bin,crypto,node,protocols,src,testnet,web}/**"], { cwd: ROOT });
	const changed = Math.max(...sources.map((path) => statSync(join(ROOT, path)).mtimeMs));
	if (existsSync(manifest) && statSync(manifest).mtimeMs > changed) return;
	const started = new Date();
	rmSync(BUILT, { recursive: true, force: true });
	mkdirSync(BUILT, { recursive: true });
	cpSync(join(ROOT, "bin"), join(BUILT, "bin"), { recursive: true });
	for (const folder of ["configs", "data"]) symlinkSync(join(ROOT, folder), join(BUILT, folder));
	await bundle(join(BUILT, "dist"));
	cpSync(join(ROOT, "package.json"), manifest);
	// A source that was saved while this ran is newer.
	utimesSync(manifest, started, started);
}
