/** Simulated cohorts with proportional hazards, and plain references for what is measured on them. */
import { decodeTime, encodeSurvival, isEvent } from "#src/data/survivalLabel.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";

export interface Design {
	/** The cumulative hazard at the time 1 and the score 0. It rises in proportion to the time. */
	readonly hazard: number;
	/** Censoring is uniform up to this time, and all follow-up ends at 1. */
	readonly censoring: number;
	/** If present, times are counted in whole steps, of which the follow-up has this many. */
	readonly steps?: number;
}

export function createDraws(seed: number) {
	const uniform = seededRandomForTests(seed);
	const normal = () => Math.sqrt(-2 * Math.log(1 - uniform())) * Math.cos(2 * Math.PI * uniform());
	return { uniform, normal };
}

/** Returns the label of a record with a true score. */
export function drawLabel(
	score: number,
	{ hazard, censoring, steps }: Design,
	uniform: () => number,
): number {
	const round = (time: number) => (steps === undefined ? time : Math.ceil(time * steps));
	const time = round(-Math.log(1 - uniform()) / (hazard * Math.exp(score)));
	const censored = round(Math.min(1, censoring * uniform()));
	return Math.fround(encodeSurvival(Math.min(time, censored), time <= censored, steps ?? 1));
}

/** Harrell's concordance by its definition. */
export function countConcordance(scores: ArrayLike<number>, labels: ArrayLike<number>): number {
	const times = Float64Array.from(labels, decodeTime);
	let [concordant, comparable] = [0, 0];
	for (let i = 0; i < times.length; i++)
		for (let j = 0; isEvent(labels[i]!) && j < times.length; j++) {
			if (times[j]! < times[i]! || (times[j] === times[i] && isEvent(labels[j]!))) continue;
			comparable++;
			concordant += (1 + Math.sign(scores[i]! - scores[j]!)) / 2;
		}
	return concordant / comparable;
}

/** The Kaplan-Meier risk by a time. */
export function estimateKaplanMeier(labels: readonly number[], horizon: number): number {
	const sorted = labels.toSorted((a, b) => decodeTime(a) - decodeTime(b) || b - a);
	let survival = 1;
	for (const [before, label] of sorted.entries())
		if (isEvent(label) && decodeTime(label) <= Math.fround(horizon))
			survival *= 1 - 1 / (sorted.length - before);
	return 1 - survival;
}
