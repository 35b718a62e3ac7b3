/** Runs the steps of a release, and decides whether they amount to one. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export interface Step {
	readonly purpose: string;
	/** Throws on failure. `scratch` is an empty folder, which is removed afterwards. */
	run(scratch: string): unknown;
}

/**
 * Runs the named steps in the order of `steps`, or all if none is named.
 * @returns the names of those that were left out
 * @throws Error for an unknown name before any step runs, and at the first step that fails
 */
export async function runSteps(
	steps: Readonly<Record<string, Step>>,
	names: readonly string[],
	print: (line: string) => void,
): Promise<string[]> {
	const all = Object.keys(steps);
	const unknown = names.find((name) => !all.includes(name));
	if (unknown !== undefined)
		throw new Error(`There is no step named ${unknown}. Choose from ${all.join(", ")}.`);

	const leftOut = names.length === 0 ? [] : all.filter((name) => !names.includes(name));
	for (const [name, step] of Object.entries(steps)) {
		if (leftOut.includes(name)) continue;
		print(`== ${name}: ${step.purpose}`);
		const startedMs = performance.now();
		const scratch = mkdtempSync(join(tmpdir(), "althing-release-"));
		try {
			await step.run(scratch);
		} catch (cause) {
			throw new Error(`The step ${name} failed. ${(cause as Error).message}`, { cause });
		} finally {
			rmSync(scratch, { recursive: true, force: true });
		}
		print(`== ${name}: passed after ${Math.round((performance.now() - startedMs) / 1000)} s`);
	}
	return leftOut;
}
