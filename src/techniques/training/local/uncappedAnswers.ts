/**
 * Asks a trainer's process for an evaluation without caps, and reads its answer.
 *
 * The request has the bound `NO_LOSS_CAP` and the fact `uncapped`. A current process answers with `evaluated`, the number
 * of records in its sums, with `lossSum` and `correct`, and perhaps with `lossSquares` and `correctSquares`. Each named
 * metric has `count:NAME`, `total:NAME` and `squares:NAME`. A model may return 0 for what it never computes, so the process
 * adds `measured:lossSum` or `measured:correct` to a sum of 0 that was not 0 in an earlier evaluation.
 *
 * An earlier process ignores `uncapped`. It counts a negative loss as 0, clamps named metrics to their bounds, and reports
 * zeros for a score that it does not measure. A second request shows whether it has clamped anything. If so, the metric is
 * left out.
 */
import { AlthingError } from "#crypto/error.ts";
import type { NamedMetric } from "../evaluation/namedMetrics.ts";
import type { RealSum } from "../evaluation/realSums.ts";
import { measuresQuality, readScoreKind } from "../evaluation/scoreKind.ts";
import {
	type Moments,
	markNotFinite,
	NO_RECORDS,
	type UncappedSums,
} from "../evaluation/uncappedEvaluation.ts";
import type { TrainerMessage } from "./trainerMessage.ts";

type Facts = TrainerMessage["facts"];

export interface AskedEvaluation {
	/** The number of records or persons in the request. */
	readonly examples: number;
	readonly named: readonly NamedMetric[];
	readonly isRegression: boolean;
}

/** Under this bound, each positive loss adds the bound, so the sum counts them. */
const PROBE_BOUND = 2 ** -100;
/** The second request widens a named metric's bounds by this many times their distance. */
const PROBE_WIDENING = 16;
/** Two means that differ by less than this share of the distance between the bounds are the same. */
const SAME_MEAN = 1e-6;
/** With a lower mean score, an earlier process has probably clamped some of a regression's errors. */
const MIN_UNCLAMPED_SCORE = 0.5;

/** Returns the facts of the second request, or undefined if the answer needs none. */
export function planProbe(answer: Facts, { named, isRegression }: AskedEvaluation): Facts | undefined {
	if (answer.evaluated !== undefined || (!isRegression && named.length === 0)) return undefined;
	const metrics = named.length > 0 && { metrics: named.map(widenBounds) };
	return { kind: "evaluate", private: false, steady: true, bound: PROBE_BOUND, ...metrics };
}

/**
 * @param probe the answer to {@link planProbe}; without it, what needs one counts as not measured
 * @throws AlthingError `trainer.bad_answer`
 */
export function readUncappedAnswer(answer: Facts, asked: AskedEvaluation, probe?: Facts): UncappedSums {
	const isCurrent = answer.evaluated !== undefined;
	const { examples, named } = asked;
	const failed = answer.failed === undefined ? 0 : readCount(answer, "failed", examples);
	const count = isCurrent ? readCount(answer, "evaluated", examples) : examples - failed;
	const loss = { count, sum: readSum(answer, "lossSum"), squares: readSquares(answer, "lossSquares") };
	const score = { count, sum: readSum(answer, "correct"), squares: readSquares(answer, "correctSquares") };
	// An earlier process does not say whether the loss or a named metric has failed for a record.
	const isCounted = isCurrent || failed === 0 || named.length === 0;

	const isLossWhole = isCurrent || !asked.isRegression || hasNoClampedLoss(loss, probe);
	const isLossStated = loss.sum !== 0 || loss.squares !== undefined || answer["measured:lossSum"] === true;
	const keep = (moments: Moments, isKept: boolean): Moments => {
		if (count === 0) return NO_RECORDS;
		return isKept && isCounted ? moments : { count, sum: undefined };
	};
	return {
		loss: keep(loss, isLossWhole && isLossStated),
		score: keep(score, isScoreMeasured(answer, score, asked.isRegression)),
		named: named.map((metric) =>
			isCurrent ? readNamed(answer, metric, examples) : readClampedNamed(answer, metric, examples, probe),
		),
	};
}

function hasNoClampedLoss({ count, sum = 0 }: Moments, probe: Facts | undefined): boolean {
	// A negative sum shows that the process does not clamp at 0.
	if (!(sum >= 0)) return true;
	if (probe === undefined) return false;
	const positives = readNumber(probe, "lossSum") / PROBE_BOUND;
	return positives < 0 || positives > count - 0.5;
}

function isScoreMeasured(
	answer: Facts,
	{ count, sum = 0, squares }: Moments,
	isRegression: boolean,
): boolean {
	// Scores of only 0 and 1 count hits, whatever their type.
	if (isRegression && squares === sum && sum < count) return false;
	const kind = readScoreKind(answer);
	if (kind !== undefined) return measuresQuality(kind, isRegression);
	if (isRegression && answer.evaluated === undefined) return sum >= MIN_UNCLAMPED_SCORE * count;
	return sum !== 0 || answer["measured:correct"] === true;
}

function readNamed(answer: Facts, { name }: NamedMetric, examples: number): Moments {
	return {
		count: readCount(answer, `count:${name}`, examples),
		sum: readSum(answer, `total:${name}`),
		squares: readSquares(answer, `squares:${name}`),
	};
}

/** A clamped value, NaN or a failure counts as a bound, so it changes the mean when the bounds are wider. */
function readClampedNamed(
	answer: Facts,
	metric: NamedMetric,
	count: number,
	probe: Facts | undefined,
): Moments {
	const readMean = (facts: Facts, { name, low, high }: NamedMetric) =>
		low + (readNumber(facts, `sum:${name}`) / count) * (high - low);
	const mean = readMean(answer, metric);
	const shift = probe === undefined ? Number.NaN : readMean(probe, widenBounds(metric)) - mean;
	return { count, sum: Math.abs(shift) <= SAME_MEAN * (metric.high - metric.low) ? mean * count : undefined };
}

function widenBounds({ name, low, high }: NamedMetric): NamedMetric {
	const margin = PROBE_WIDENING * (high - low);
	return { name, low: low - margin, high: high + margin };
}

function readSum(facts: Facts, name: string): number {
	return markNotFinite(readNumber(facts, name));
}

function readSquares(facts: Facts, name: string): RealSum {
	return facts[name] === undefined ? undefined : readNumber(facts, name);
}

function readCount(facts: Facts, name: string, most: number): number {
	const count = readNumber(facts, name);
	if (Number.isInteger(count) && count >= 0 && count <= most) return count;
	throw badAnswer(`"${name}" must be a whole number from 0 to ${most}`);
}

function readNumber(facts: Facts, name: string): number {
	const value = facts[name];
	if (typeof value === "number") return value;
	throw badAnswer(`"${name}" must be a number`);
}

export function badAnswer(why: string): AlthingError {
	return new AlthingError("trainer.bad_answer", `the trainer's answer is invalid: ${why}`);
}
