/** Runs a script in a process that is prepared for simulations. A test's own process cannot be, since it is shared. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

/** Resolves with the lines of JSON that the script prints. Rejects if it exits with an error. */
export async function runSimulator<Line>(script: string, ...args: string[]): Promise<Line[]> {
	const flags = [
		"--disable-warning=ExperimentalWarning",
		"--import",
		join(import.meta.dirname, "prepare.ts"),
	];
	const { stdout } = await promisify(execFile)(process.execPath, [...flags, script, ...args], {
		maxBuffer: 2 ** 28,
	});
	return stdout.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line)]));
}
