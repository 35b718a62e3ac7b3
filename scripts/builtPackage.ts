/**
 * Builds the package in reports/package for the testnet, tests and benchmarks, because a built daemon starts
 * several times faster than one run from source. Rebuilds only after a source has changed.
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
import { stampBundle } from "./package/stamp.ts";

const ROOT = join(import.meta.dirname, "..");
export const BUILT = join(ROOT, "reports/package");
const SOURCE_FOLDERS = ["bin", "crypto", "node", "protocols", "scripts", "src", "testnet", "web"];

/** Returns the path of a program in the built package's `bin/`. */
export function builtProgram(name: "althing.mjs" | "testnet.mjs"): string {
	return join(BUILT, "bin", name);
}

function lastChangeMs(): number {
	// Include folders, whose modification time changes when a file is deleted.
	const sources = SOURCE_FOLDERS.flatMap((folder) =>
		["", ...readdirSync(join(ROOT, folder), { recursive: true })].map((name) => `${folder}/${name}`),
	);
	return Math.max(...["package.json", ...sources].map((path) => lstatSync(`${ROOT}/${path}`).mtimeMs));
}

export default async function buildPackage(): Promise<void> {
	await bundleIfChanged();
	// A new commit need not change a source.
	stampBundle(join(BUILT, "dist"), ROOT);
}

async function bundleIfChanged(): Promise<void> {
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
	// Backdated, so that a source saved during the build triggers another.
	utimesSync(manifest, started, started);
}
