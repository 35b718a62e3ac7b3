/** Members of a simulated cohort that drop out, and what is expected of those that stay. */
import { expect } from "vitest";
import type { PeerId } from "#protocols/contract.ts";
import type { CohortMessage, CohortSimulation } from "./cohortSimulation.ts";

/** Messages at whose first sending a member dies. */
export const LAST_WORDS = [
	"keys",
	"bundle",
	"ack",
	"input",
	"judged",
	"reveal",
] as const satisfies CohortMessage["kind"][];

/** Kills members just before (or after) they send a message of some kind. */
export function dropAt(
	cohort: CohortSimulation,
	drops: ReadonlyMap<number, CohortMessage["kind"]>,
	heard: boolean,
	kill = (index: number) => cohort.simulation.crash(cohort.peer(index)),
): void {
	const { simulation } = cohort;
	simulation.intercept(({ from, message }) => {
		const index = cohort.peers.indexOf(from);
		if (drops.get(index) !== message.kind || !simulation.isRunning(from)) return undefined;
		simulation.at(simulation.nowMs, () => simulation.isRunning(from) && kill(index));
		return heard ? undefined : [];
	});
}

/** All that are alive have released the same survivors' exact sum. @returns these survivors */
export function expectAgreement(cohort: CohortSimulation, alive: readonly number[]): readonly PeerId[] {
	const { survivors } = cohort.check(alive);
	expect(survivors.length).toBeGreaterThan(0);
	return survivors;
}
