/** Plays the cases whose names contain an argument, or all of them, and prints one line of JSON for each. */
import { CHECKS } from "../checks/index.ts";
import type { Check } from "../scenarios/history.ts";
import { playScenario } from "../scenarios/play.ts";
import { CASES } from "./cases.ts";

const wanted = process.argv.slice(2);
for (const [name, { scenario, tamper }] of Object.entries(CASES)) {
	if (wanted.length > 0 && !wanted.some((part) => name.includes(part))) continue;
	const tampering: Check = {
		name: "tampering",
		attach(run) {
			tamper?.(run);
			return async () => [];
		},
	};
	const { failures, cpuMs } = await playScenario(scenario, [tampering, ...CHECKS]);
	console.log(JSON.stringify({ name, cpuMs, violations: failures }));
}
