/** A reporter that says how far a run is. Vitest's own count appears only in a terminal. */
import type { Reporter } from "vitest/node";

/** How often it reports, at most. */
const PAUSE_MS = 15_000;

export function progressReporter(part: string, print = console.log, nowMs = Date.now): Reporter {
	const startedMs = nowMs();
	let [printedMs, done, total] = [startedMs, 0, 0];

	return {
		onTestRunStart(files) {
			total = files.length;
			print(`== ${part}: ${total} files to run`);
		},
		onTestModuleEnd() {
			done++;
			if (done < total && nowMs() - printedMs < PAUSE_MS) return;

			printedMs = nowMs();
			print(`== ${part}: ${done} of ${total} files after ${Math.round((printedMs - startedMs) / 1000)} s`);
		},
	};
}
