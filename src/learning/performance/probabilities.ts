/** The AUC and the calibration intercept and slope of predicted probabilities, from sums over narrow bins. */

import { sumOf } from "../../statistics/sumOf.ts";
import { getBinFinder } from "./binFinder.ts";
import {
	buildLogitInterval,
	buildWaldInterval,
	buildWilsonIntervalOfSize,
	fromLogit,
	type Measured,
	toLogit,
} from "./intervals.ts";
import { fitCalibration } from "./logisticCalibration.ts";
import { combineStatistics, type Row, type Statistic, sumRows, sumSquaredInfluences } from "./passes.ts";
import { placeBins } from "./placements.ts";
import type { Edges, Refinement } from "./plan.ts";
import { refineAuc } from "./refinedAuc.ts";
import { refineCalibration } from "./refinedCalibration.ts";
import type { Estimate, Measures } from "./report.ts";
import { countPersons, type Outcome } from "./units.ts";

/** A yes-or-no outcome that one of the predictions is the probability of. */
export interface Target extends Outcome {
	/** The index among a row's predictions. */
	readonly output: number;
	readonly edges: Edges;
	readonly refinement?: Refinement | undefined;
}

/** With fewer cases or controls, DeLong's variance is unreliable, and the largest possible variance takes its place. */
const MIN_DELONG_SIZE = 5;
/** For each target: the influences on its AUC, calibration intercept and calibration slope. */
const INFLUENCES = 3;

/** Keeps a probability away from 0 and 1 by the machine epsilon, as scikit-learn's log loss does. */
export function clipProbability(probability: number): number {
	return Math.max(Number.EPSILON, Math.min(1 - Number.EPSILON, probability));
}

/**
 * Measures each target in two passes besides its refinement. A target without a case or without a control has no measures.
 * @returns also the mean of the AUCs that exist
 */
export function* measureProbabilities(
	targets: readonly Target[],
): Statistic<{ readonly each: Measures[]; readonly meanAuc: Estimate | undefined }> {
	const fits = yield* combineStatistics(targets.map(fitTarget));
	const known = fits.filter((fit) => fit !== undefined);
	const meanAt = INFLUENCES * fits.length;

	const variances = yield* sumSquaredInfluences(meanAt + 1, (influences, row) => {
		for (let i = 0; i < fits.length; i++) {
			const fit = fits[i];
			if (fit !== undefined) influences[meanAt]! += fit.addInfluences(influences, INFLUENCES * i, row);
		}
	});

	const each = fits.map((fit, i): Measures => {
		if (fit === undefined) return {};
		const measured = (value: number, at: number) => ({ value, variance: variances[INFLUENCES * i + at]! });
		const { intercept, slope } = fit.calibration;
		return {
			auc: buildAucInterval(measured(fit.auc, 0), fit.size),
			calibrationIntercept: intercept && buildWaldInterval(measured(intercept.value, 1)),
			calibrationSlope: slope && buildWaldInterval(measured(slope.value, 2)),
		};
	});
	if (known.length === 0) return { each, meanAuc: undefined };

	const value = sumOf(known.map(({ auc }) => auc)) / known.length;
	const variance = variances[meanAt]! / (known.length * known.length);
	// This is the size at which the mean of independent AUCs has its largest possible variance.
	const size = (known.length * known.length) / sumOf(known.map((fit) => 1 / fit.size));
	return { each, meanAuc: buildAucInterval({ value, variance }, size) };
}

/** The variance of an AUC is at most AUC (1 - AUC) / size (Birnbaum and Klose 1957). */
export function buildAucInterval(auc: Measured, size: number): Estimate {
	return size < MIN_DELONG_SIZE ? buildWilsonIntervalOfSize(auc, size) : buildLogitInterval(auc, size);
}

function* fitTarget(target: Target) {
	const { output, edges, refinement, isCase, weigh } = target;
	const findBin = getBinFinder(edges);
	const bins = edges.length + 1;
	const summing = sumRows(3 * bins, (sums, row) => {
		const weight = weigh(row);
		if (weight === 0) return;
		const probability = row.predictions[output]!;
		const bin = findBin(probability);
		sums[isCase(row) ? bin : bins + bin]! += weight;
		sums[2 * bins + bin]! += weight * toLogit(clipProbability(probability));
	});
	const [table, persons] = yield* combineStatistics([summing, countPersons(target)]);
	const [cases, controls] = [table.subarray(0, bins), table.subarray(bins, 2 * bins)];
	const placed = placeBins(cases, controls, persons);
	if (placed === undefined) return undefined;

	const { size, findInfluence } = placed;
	let calibration = fitCalibration(cases, controls, table.subarray(2 * bins));
	let ranking = { auc: placed.auc, errorFactor: 1 };
	if (refinement !== undefined) {
		const rows = {
			isCase,
			weigh,
			isVaried: refinement.isVaried ?? placed.auc !== 0.5,
			readLogit: (row: Row) => toLogit(clipProbability(row.predictions[output]!)),
			findBin: (row: Row) => findBin(row.predictions[output]!),
			rank: (row: Row) => refinement.rank(row.predictions[output]!),
		};
		[calibration, ranking] = yield* combineStatistics([
			refineCalibration(calibration, rows, refinement.maxSteps),
			refineAuc(placed.auc, cases, controls, rows),
		]);
	}
	const { auc, errorFactor } = ranking;
	const { intercept, slope } = calibration;

	/** @returns the influence on the AUC */
	function addInfluences(influences: Float64Array, at: number, row: Row): number {
		const weight = weigh(row);
		if (weight === 0) return 0;
		const probability = row.predictions[output]!;
		const bin = findBin(probability);
		const outcome = Number(isCase(row));
		const onAuc = errorFactor * findInfluence(bin, outcome === 1);
		influences[at]! += weight * onAuc;

		const logit = toLogit(clipProbability(probability));
		if (intercept !== undefined)
			influences[at + 1]! +=
				(weight * (outcome - fromLogit(intercept.value + logit))) / intercept.information;
		if (slope !== undefined) {
			const residual = outcome - fromLogit(slope.intercept + slope.value * logit);
			influences[at + 2]! += (weight * residual * (logit - slope.center)) / slope.information;
		}
		return weight * onAuc;
	}
	return { auc, size, calibration, addInfluences };
}
