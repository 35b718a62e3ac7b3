/** What a site derives from its own times up to the horizon: its baseline hazard, and weights that undo censoring. */
import { exp, log } from "#src/statistics/elementary.ts";
import { addTerm } from "#src/statistics/exactSummation.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import { raiseMaximum, type Scans, type Tally, valuesFrom } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";

/** Times within one of these intervals count as tied, which bounds the memory. Whole days up to 44 years stay apart. */
const TIME_CELLS = 2 ** 14;
/** The expected size of the logarithm of a baseline hazard, which grows with the distance of the terms from 0. */
const LOG_HAZARD_SPAN = 1024;

/** The horizon has a cell of its own. */
function cellsOf(table: StudyTable, horizon: number): Float64Array {
	return table.values("time").map((time) => Math.max(0, Math.floor((time / horizon) * TIME_CELLS)));
}

/** Returns by cell the number of events, and the sum of `riskOf` over the records at risk, with a last 0. */
function* riskSets(horizon: number, riskOf: (score: number) => number) {
	const cells = TIME_CELLS + 1;
	const add = (block: StudyTable, { sums }: Tally) => {
		const [score, outcome] = [block.values("score"), block.values("outcome")];
		for (const [row, cell] of cellsOf(block, horizon).entries()) {
			addTerm(sums, cell, outcome[row]!);
			addTerm(sums, cells + cell, riskOf(score[row]!));
		}
	};
	const { sums }: { sums: Float64Array } = yield { sums: 2 * cells + 1, add };

	const atRisk = sums.slice(cells);
	for (let cell = cells - 1; cell >= 0; cell--) atRisk[cell]! += atRisk[cell + 1]!;
	return { events: sums.subarray(0, cells), atRisk };
}

/** Returns the mean of the sites' logarithms of Breslow's cumulative hazard at the score 0, weighted by their events. */
export function* meanLogHazard(horizon: number, allEvents: number): Steps<ExactSum, number> {
	function* scans(): Scans<Float64Array> {
		const add = (block: StudyTable, tally: Tally) => {
			for (const score of block.values("score")) raiseMaximum(tally, 0, score);
		};
		const largest = (yield { maxima: 1, add }).maxima[0]!;
		const { events, atRisk } = yield* riskSets(horizon, (score) => exp(score - largest));

		const count = events.reduce((sum, one) => sum + one, 0);
		const hazard = events.reduce((sum, one, cell) => (one > 0 ? sum + one / atRisk[cell]! : sum), 0);
		return Float64Array.of(count > 0 ? (count / allEvents) * (log(hazard) - largest) : 0);
	}
	const [mean = 0] = yield {
		name: "baseline",
		length: 1,
		span: LOG_HAZARD_SPAN,
		...valuesFrom(scans),
	};
	return mean;
}

/**
 * Returns each row's inverse probability of being uncensored, by the site's Kaplan-Meier estimate. A record that is
 * censored before the horizon gets 0. The site's weighted share of events equals its Kaplan-Meier risk.
 */
export function* censoringWeights(horizon: number): Scans<(block: StudyTable) => Float64Array> {
	const { events, atRisk } = yield* riskSets(horizon, () => 1);
	const weights = new Float64Array(events.length).fill(1);
	// A cell's events come before its censorings.
	for (let cell = 1; cell < weights.length && atRisk[cell]! > 0; cell++)
		weights[cell] = (weights[cell - 1]! * (atRisk[cell - 1]! - events[cell - 1]!)) / atRisk[cell]!;

	return (block) => {
		const outcome = block.values("outcome");
		return cellsOf(block, horizon).map((cell, row) =>
			outcome[row] === 1 || cell === TIME_CELLS ? weights[cell]! : 0,
		);
	};
}
