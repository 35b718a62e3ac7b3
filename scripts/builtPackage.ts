/**
 * The program as it is installed, for the testnet, tests and benches: a built daemon starts several times as fast as
 * one from source. Made again only after a source has changed.
 */
import {
	cpSync,
	existsSync,
	lstatSync,
	mkdirSync,
	readdirSync,
	rmSync,
	statSync,
	symlinkSync,
	utimesSync,
} from "node:fs";
import { join } from "node:path";

const ROOT = join(import.meta.dirname, "..");
export const BUILT = join(ROOT, "reports/package");
const SOURCE_FOLDERS = ["bin", "crypto", "node", "protocols", "scripts", "src", "testnet", "web"];

/** Path of a program in `bin/`. */
export function builtProgram(name: "althing.mjs" | "testnet.mjs"): string {
	return join(BUILT, "bin", name);
}

function lastChangeMs(): number {
	// Folders too: their time changes when a file is deleted.
	const sources = SOURCE_FOLDERS.flatMap((folder) =>
		["", ...readdirSync(join(ROOT, folder), { recursive: true })].map((name) => `${folder}/${name}`),
	);
	return Math.max(...["package.json", ...sources].map((path) => lstatSync(`${ROOT}/${path}`).mtimeMs));
}

export default async function buildPackage(): Promise<void> {
	const manifest = join(BUILT, "package.json");
	if (existsSync(manifest) && statSync(manifest).mtimeMs > lastChangeMs()) return;
	const started = new Date();
	rmSync(BUILT, { recursive: true, force: true });
	mkdirSync(BUILT, { recursive: true });
	cpSync(join(ROOT, "bin"), join(BUILT, "bin"), { recursive: true });
	for (const folder of ["configs", "data", "sdk"])
		symlinkSync(join(ROOT, folder), join(BUILT, folder), "junction");
	const { bundle } = await import("./bundle.ts");
	await bundle(join(BUILT, "dist"));
	cpSync(join(ROOT, "package.json"), manifest);
	// A source that was saved while this ran is newer.
	utimesSync(manifest, started, started);
}
