/** Runs Python and the command line for the tests of the examples. */
import { execFile, spawnSync } from "node:child_process";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { builtProgram } from "#scripts/builtPackage.ts";

const ROOT = join(import.meta.dirname, "../../..");

export const EXAMPLES = join(ROOT, "examples");
export const HELPERS = join(import.meta.dirname, "tests");
export const PACKAGES = [
	join(ROOT, "sdk/python/src"),
	...(process.env.ALTHING_PYTHON_PACKAGES?.split(delimiter) ?? []),
];
export const ENV = {
	...process.env,
	PYTHONPATH: PACKAGES.join(delimiter),
	PYTHONDONTWRITEBYTECODE: "1",
	OMP_NUM_THREADS: "1",
};

export function hasPackages(...names: string[]): boolean {
	const probe = "import importlib.util, sys; sys.exit(not all(map(importlib.util.find_spec, sys.argv[1:])))";
	return spawnSync("python3", ["-c", probe, ...names], { env: ENV }).status === 0;
}

export async function runPython(args: readonly string[], more: NodeJS.ProcessEnv = {}): Promise<string> {
	return (await promisify(execFile)("python3", args, { env: { ...ENV, ...more } })).stdout;
}

export async function runAlthing(directory: string, ...args: string[]): Promise<string> {
	const command = [builtProgram("althing.mjs"), "--data-dir", directory, ...args];
	return (await promisify(execFile)(process.execPath, command)).stdout;
}
