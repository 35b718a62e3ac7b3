/** Validates samples of a population with noise, and compares each estimate with the population's own figure. */
import { measurePerformance } from "../../src/learning/performance/index.ts";
import { planFromRows, type Question } from "../../src/learning/performance/localPlan.ts";
import { runOnRows, type ScoredRows, selectRows } from "../../src/learning/performance/localRows.ts";
import { measureWithNoise, planNoisedSums } from "../../src/learning/performance/noised/index.ts";
import { sumRows } from "../../src/learning/performance/passes.ts";
import type { PooledQuestion } from "../../src/learning/performance/pooled/settings.ts";
import type { Estimate, Measures, Performance } from "../../src/learning/performance/report.ts";
import type { Draws } from "./noisedPopulations.ts";
import { computeCappedTruth } from "./truth.ts";

/** An estimate, and what it should have found. */
export interface Judged extends Estimate {
	readonly figure: string;
	readonly truth: number;
}

const THRESHOLDS = [0.001, 0.002, 0.005, ...Array.from({ length: 99 }, (_, i) => (i + 1) / 100)];
const POINTS = Array.from({ length: 64 }, (_, i) => i);
/** Turns points into probabilities in the same order. A threshold between whole points acts as the next one. */
const scalePoints = (points: number) => (Math.ceil(points) + 1) / 1000;

/** @param mu as in Gaussian differential privacy. All sums together have noise of 1 / mu rows. */
export function validateWithNoise(rows: ScoredRows, question: PooledQuestion, mu: number, { normal }: Draws) {
	const { shares, maxLength } = planNoisedSums(question);
	const statistic = measureWithNoise(question);
	let step = statistic.next();
	for (let index = 0; !step.done; index++) {
		const { length, add } = step.value;
		if (length > maxLength || index >= shares.length) throw new Error(`Pass ${index} exceeds its plan.`);
		const noise = 1 / (mu * Math.sqrt(shares[index]!));
		const exact = runOnRows(
			rows,
			sumRows(length, (sums, row) => add(sums, 0, row, row.weight)),
		);
		step = statistic.next({ totals: exact.map((total) => total + noise * normal()), noise });
	}
	return step.value;
}

export function sampleRows(population: ScoredRows, rows: number, { uniform }: Draws): ScoredRows {
	return selectRows(
		population,
		new Uint32Array(rows).map(() => Math.floor(uniform() * population.outcomes.length)),
	);
}

/** Returns a function that pairs each estimate of a report with the population's exact figure. */
export function createJudge(
	population: ScoredRows,
	question: PooledQuestion,
): (found: Performance | undefined) => Judged[] {
	const isPoints = question.task === "classification" && question.ranksOnly;
	const rows = isPoints
		? { ...population, predictions: [population.predictions[0]!.map(scalePoints)] }
		: population;
	const thresholds = isPoints ? POINTS.map(scalePoints) : THRESHOLDS;
	const exact: Question = question.task === "classification" ? { task: question.task, thresholds } : question;
	const truth = runOnRows(rows, measurePerformance(planFromRows(rows, exact)));

	const pair = (prefix: string, found: object, known: object | undefined) =>
		Object.entries(found).flatMap(([name, estimate]): Judged[] => {
			const value = (known as Measures | undefined)?.[name as keyof Measures]?.value;
			return estimate?.interval && value !== undefined
				? [{ ...estimate, figure: prefix + name, truth: value }]
				: [];
		});
	const findAt = <Point extends { threshold: number }>(points: Point[] | undefined, threshold: number) =>
		points?.find((point) => point.threshold === (isPoints ? scalePoints(threshold) : threshold));
	const findTruth = (found: Performance | undefined) => {
		if (found?.caps === undefined) return truth.measures;
		const { predictions, outcomes: labels } = population;
		const starts = Uint32Array.from({ length: labels.length + 1 }, (_, row) => row);
		const capped = computeCappedTruth({ outputs: predictions[0]!, labels }, starts, found.caps);
		return {
			...truth.measures,
			r2: { value: capped["R²"] },
			meanAbsoluteError: { value: capped["mean absolute error"] },
			rootMeanSquaredError: { value: capped.RMSE },
			calibrationIntercept: { value: -capped.bias! },
		};
	};
	return (found) => [
		...pair("", found?.measures ?? {}, findTruth(found)),
		...(found?.thresholds ?? []).flatMap((row) => pair("", row, findAt(truth.thresholds, row.threshold))),
		...(found?.decisionCurve ?? []).flatMap((row) =>
			pair("", row, findAt(truth.decisionCurve, row.threshold)),
		),
		...(found?.classes ?? []).flatMap(({ measures }, i) =>
			pair("class ", measures, truth.classes![i]!.measures),
		),
		...(found?.horizons ?? []).flatMap(({ measures }, i) =>
			pair("horizon ", measures, truth.horizons![i]!.measures),
		),
	];
}

export function findCoverage(judged: readonly Judged[]): number {
	return (
		judged.filter(({ interval: [low, high], truth }) => low <= truth && truth <= high).length / judged.length
	);
}

/** Returns the mean error, in standard errors. */
export function findBias(judged: readonly Judged[]): number {
	const add = (read: (one: Judged) => number) => judged.reduce((sum, one) => sum + read(one), 0);
	return add(({ value, truth }) => value - truth) / add(({ standardError }) => standardError);
}
