/** Runs parts of the suite in processes of their own, so that a failure in one does not stop the next. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { useInstalledPrograms } from "./programs.ts";

export interface Outcome {
	readonly name: string;
	readonly minutes: number;
	readonly hasPassed: boolean;
}

export function runPart(name: string): Outcome {
	console.log(`== ${name}`);
	useInstalledPrograms();
	const startedMs = performance.now();
	const { status } = spawnSync(process.execPath, [join(import.meta.dirname, "runPart.ts"), name], {
		stdio: "inherit",
	});
	return { name, minutes: (performance.now() - startedMs) / 60_000, hasPassed: status === 0 };
}

/** Prints a line for each outcome, and sets the exit code to 1 if one has failed. */
export function reportOutcomes(outcomes: readonly Outcome[]): void {
	for (const { name, minutes, hasPassed } of outcomes) {
		console.log(`== ${name}: ${hasPassed ? "passed" : "FAILED"} after ${minutes.toFixed(1)} minutes`);
		if (!hasPassed) process.exitCode = 1;
	}
}
