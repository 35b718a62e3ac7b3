/**
 * Asks a trainer's process for an evaluation without caps, and reads its answer.
 *
 * The request has the bound `NO_LOSS_CAP` and the fact `uncapped`. The process answers with `evaluated`, the number
 * of records in its sums, with `lossSum` and `correct`, and perhaps with `lossSquares` and `correctSquares`. Each named
 * metric has `count:NAME`, `total:NAME` and `squares:NAME`. A model may return 0 for what it never computes, so the process
 * adds `measured:lossSum` or `measured:correct` to a sum of 0 that was not 0 in an earlier evaluation.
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

/** @throws AlthingError `trainer.bad_answer` */
export function readUncappedAnswer(
	answer: Facts,
	{ examples, named, isRegression }: AskedEvaluation,
): UncappedSums {
	const count = readCount(answer, "evaluated", examples);
	const loss = { count, sum: readSum(answer, "lossSum"), squares: readSquares(answer, "lossSquares") };
	const score = { count, sum: readSum(answer, "correct"), squares: readSquares(answer, "correctSquares") };

	const isLossStated = loss.sum !== 0 || loss.squares !== undefined || answer["measured:lossSum"] === true;
	const keep = (moments: Moments, isKept: boolean): Moments => {
		if (count === 0) return NO_RECORDS;
		return isKept ? moments : { count, sum: undefined };
	};
	return {
		loss: keep(loss, isLossStated),
		score: keep(score, isScoreMeasured(answer, score, isRegression)),
		named: named.map((metric) => readNamed(answer, metric, examples)),
	};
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
	return sum !== 0 || answer["measured:correct"] === true;
}

function readNamed(answer: Facts, { name }: NamedMetric, examples: number): Moments {
	return {
		count: readCount(answer, `count:${name}`, examples),
		sum: readSum(answer, `total:${name}`),
		squares: readSquares(answer, `squares:${name}`),
	};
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
