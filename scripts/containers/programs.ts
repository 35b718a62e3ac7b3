/** Runs external programs for the smoke tests of the package, image and chart. */
import { execFile, spawnSync } from "node:child_process";
import { promisify } from "node:util";

const TIMEOUT_MS = 420_000;

/**
 * @returns the program's standard output
 * @throws Error with the program's standard error, and its exit code as `code`
 */
export async function run(
	program: string,
	args: readonly string[],
	cwd?: string,
	timeoutMs = TIMEOUT_MS,
): Promise<string> {
	const { stdout } = await promisify(execFile)(program, args, { cwd, timeout: timeoutMs });
	return stdout.trim();
}

export function isInstalled(program: string): boolean {
	return spawnSync(program, ["--help"], { stdio: "ignore" }).error === undefined;
}
