/**
 * Chooses bins from the rows themselves, so that they cost almost no precision. Such a plan reveals single predictions and
 * times, and must stay with the organization that holds the rows.
 */
import { getBinFinder, sortDistinct } from "./binFinder.ts";
import type { ScoredRows } from "./localRows.ts";
import type { ConcordanceBins, Edges, EvaluationPlan, ProbabilityBins } from "./plan.ts";

/** What an evaluation is asked for. */
export type Question =
	/** The thresholds are ascending. */
	| { readonly task: "classification"; readonly thresholds: readonly number[] }
	| { readonly task: "regression" }
	/** Each row has one prediction for each horizon. */
	| { readonly task: "survival"; readonly horizons: readonly number[] };

const FINE_BINS = 2 ** 14;
export const CURVE_GROUPS = 10;
const TIME_BINS = 2 ** 12;
/** The product of the time bins and the score bins. The table then takes 32 MiB. */
const CONCORDANCE_CELLS = 2 ** 21;
export const DECISION_STEPS = 100;
/** The thresholds of a decision curve, besides those that are asked for. */
export const DECISION_THRESHOLDS: readonly number[] = Array.from(
	{ length: DECISION_STEPS - 1 },
	(_, i) => (i + 1) / DECISION_STEPS,
);
export const USUAL_THRESHOLDS = [
	0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 0.9,
];
/** A default threshold leaves at least this share of the predictions below it. */
export const MIN_NEGATIVE_SHARE = 0.05;

export function planFromRows(rows: ScoredRows, question: Question): EvaluationPlan {
	const { task } = question;
	if (task === "regression") return { task, curve: chooseQuantiles(rows.predictions[0]!.toSorted()) };

	const hasPersons = rows.units !== undefined;
	const outputs = rows.predictions.map(chooseProbabilityBins);
	if (task === "classification") {
		const { thresholds } = question;

		const decisionThresholds = sortDistinct(
			outputs.length === 1 ? [...DECISION_THRESHOLDS, ...thresholds] : [],
		);
		return { task, hasPersons, outputs, thresholds: Float64Array.from(thresholds), decisionThresholds };
	}

	const { horizons } = question;
	const concordance = chooseConcordanceBins(rows);
	const eventTimes = horizons.length === 0 ? [] : concordance.times;
	return {
		task,
		hasPersons,
		concordance,
		times: sortDistinct([...eventTimes, ...horizons.flatMap((time) => [time, time * (1 + Number.EPSILON)])]),
		horizons: horizons.map((time, i) => ({ time, ...outputs[i]! })),
	};
}

function chooseConcordanceBins(rows: ScoredRows): ConcordanceBins {
	const times = chooseEdges(sortEventTimes(rows), TIME_BINS);
	const scoreBins = Math.min(FINE_BINS, Math.floor(CONCORDANCE_CELLS / (times.length + 1)));
	return { times, scores: chooseEdges(rows.scores!.toSorted(), scoreBins) };
}

/** Returns the round probabilities that divide these predictions, or 0.5 if none does. */
export function chooseThresholds(predictions: readonly Float64Array[]): number[] {
	const findBin = getBinFinder(Float64Array.from(USUAL_THRESHOLDS));
	const dividing = predictions.flatMap((values) => {
		const counts = new Uint32Array(USUAL_THRESHOLDS.length + 1);
		for (let row = 0; row < values.length; row++) counts[findBin(values[row]!)]!++;
		let below = 0;
		return USUAL_THRESHOLDS.filter((_, bin) => {
			below += counts[bin]!;
			return below >= MIN_NEGATIVE_SHARE * values.length && below < values.length;
		});
	});
	const chosen = USUAL_THRESHOLDS.filter((threshold) => dividing.includes(threshold));
	return chosen.length > 0 ? chosen : [0.5];
}

function chooseProbabilityBins(probabilities: Float64Array): ProbabilityBins {
	const sorted = probabilities.toSorted();
	return { fine: chooseFineEdges(sorted), curve: chooseQuantiles(sorted) };
}

export function chooseFineEdges(sorted: Float64Array): Edges {
	return chooseEdges(sorted, FINE_BINS);
}

function sortEventTimes({ times, outcomes }: ScoredRows): Float64Array {
	const found = new Float64Array(outcomes.length);
	let events = 0;
	for (let row = 0; row < outcomes.length; row++) if (outcomes[row] === 1) found[events++] = times![row]!;
	return found.subarray(0, events).sort();
}

/**
 * Gives each distinct value its own bin if there are at most `bins` of them. Otherwise a bin holds one distinct value, or
 * at most ceil(n / bins) of the n values, which takes at most twice as many bins.
 */
function chooseEdges(sorted: Float64Array, bins: number): Edges {
	const distinct: number[] = [];
	for (let i = 0; i < sorted.length && distinct.length <= bins; i++)
		if (i === 0 || sorted[i] !== sorted[i - 1]) distinct.push(sorted[i]!);
	if (distinct.length <= bins) return Float64Array.from(distinct);

	const capacity = Math.ceil(sorted.length / bins);
	const edges = [sorted[0]!];
	for (let binStart = 0, runStart = 0, end = 1; end <= sorted.length; end++) {
		if (end < sorted.length && sorted[end] === sorted[runStart]) continue;
		if (runStart > binStart && end - binStart > capacity) {
			edges.push(sorted[runStart]!);
			binStart = runStart;
		}
		runStart = end;
	}
	return Float64Array.from(edges);
}

/** Divides the values into groups of about equal size. Tied values stay together. */
function chooseQuantiles(sorted: Float64Array): Edges {
	const starts = Array.from({ length: CURVE_GROUPS - 1 }, (_, i) =>
		Math.ceil(((i + 1) * sorted.length) / CURVE_GROUPS),
	);
	return sortDistinct(starts.flatMap((start) => sorted[start] ?? []));
}
