/**
 * Alternates short measurements, because a machine's speed drifts by more than most differences between
 * systems.
 */
import { median } from "../bench.ts";
import type { Outcome } from "./runner.ts";

const TURNS = 3;

type Measure = () => Promise<Outcome>;
type Outcomes<Systems> = { [Place in keyof Systems]: Outcome };

/**
 * Returns the median of each measurement for each system. A system that fails in any run counts as failed.
 */
export async function inTurns<Systems extends Measure[]>(...systems: Systems): Promise<Outcomes<Systems>> {
	const outcomes = systems.map((): Outcome[] => []);
	for (let turn = 0; turn < TURNS; turn++)
		for (const [i, measure] of systems.entries()) outcomes[i]!.push(await measure());
	return outcomes.map(medianOf) as Outcomes<Systems>;
}

function medianOf(outcomes: readonly Outcome[]): Outcome {
	const failed = outcomes.find(({ failure }) => failure !== undefined);
	if (failed !== undefined) return failed;
	const { system, figures } = outcomes[0]!;
	const medians = Object.keys(figures).map((name) => [
		name,
		median(outcomes.map((one) => one.figures[name]!)),
	]);
	return { system, figures: Object.fromEntries(medians) };
}
