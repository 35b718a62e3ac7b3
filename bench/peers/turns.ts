/** Short measurements, repeated in turns: a machine's speed drifts by more than most gaps between systems. */
import { median } from "../bench.ts";
import type { Outcome } from "./runner.ts";

const TURNS = 3;

type Measure = () => Promise<Outcome>;

/** The median of each figure of two systems. A system that fails once has failed. */
export async function inTurns(ours: Measure, peer: Measure): Promise<[Outcome, Outcome]> {
	const [first, second]: [Outcome[], Outcome[]] = [[], []];
	for (let turn = 0; turn < TURNS; turn++) {
		first.push(await ours());
		second.push(await peer());
	}
	return [medianOf(first), medianOf(second)];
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
