/** Looks among generated scenarios for one that reveals a planted bug. */
import { listFailureNames, type Report } from "../scenarios/report.ts";
import type { Runner } from "../scenarios/runner.ts";
import type { Scenario } from "../scenarios/scenario.ts";
import { shrinkScenario } from "../scenarios/shrink.ts";
import { BUGS } from "./bugs.ts";

/** A scenario that passes on the product as it is, and fails in this way with the bug. */
export interface PlantedCase extends Scenario {
	readonly failure: string;
}

export interface Search {
	/** Plays the scenarios with the bug. */
	readonly runner: Runner;
	/** Plays them without it. A second process avoids loading the product again for each comparison. */
	readonly control: Runner;
	readonly shrinkRuns: number;
	onPlayed(report: Report): void;
}

/** Returns the first scenario that fails only with the bug, or undefined if there is none. */
export async function searchForBug(
	name: string,
	scenarios: Iterable<Scenario>,
	{ runner, control, shrinkRuns, onPlayed }: Search,
): Promise<PlantedCase | undefined> {
	async function passesWithoutBug(scenario: Scenario): Promise<boolean> {
		const failures = listFailureNames(await control.play(scenario));
		if (failures.length > 0) console.log(`Seed ${scenario.seed} fails without a planted bug: ${failures}`);
		return failures.length === 0;
	}

	for (const scenario of scenarios) {
		if (!BUGS[name]?.canShow(scenario)) continue;
		const report = await runner.play(scenario, name);
		onPlayed(report);
		const failure = listFailureNames(report).findLast((one) => !one.startsWith("simulator."));
		if (failure === undefined || !(await passesWithoutBug(scenario))) continue;

		const stillFails = async (candidate: Scenario) =>
			listFailureNames(await runner.play(candidate, name)).includes(failure);
		const shrunk = await shrinkScenario(scenario, stillFails, shrinkRuns);
		return { failure, ...(shrunk === scenario || (await passesWithoutBug(shrunk)) ? shrunk : scenario) };
	}
	return undefined;
}
