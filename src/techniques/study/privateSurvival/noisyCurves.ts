/** Kaplan-Meier curves and the log-rank test from counts with Gaussian noise, by the delta method. */

import { clamp } from "#src/statistics/clamp.ts";
import { log } from "#src/statistics/elementary.ts";
import { isotonic } from "#src/statistics/isotonic.ts";
import { addOuterProduct, dot, packedLength, unpackUpper } from "#src/statistics/matrices.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { Estimate, HypothesisTest, SurvivalCurve, SurvivalPoint } from "../contract/answer.ts";
import { TEST_NAMES } from "../contract/testNames.ts";
import { CLEAR, shareInterval, shownCount, waldTest } from "../noisyCounts/estimates.ts";
import { type GroupCounts, numbersAtRisk } from "../survival/curves.ts";

/** The curve before it is made monotone, with its variances. */
interface Step {
	readonly survival: number;
	/** The sampling variance, divided by survival × (1 − survival). */
	readonly sampling: number;
	readonly noiseVariance: number;
}

/** Returns the number of leading cells in which the number at risk stands out from its noise. */
export function clearCells(risks: Float64Array, noise: number): number {
	const hidden = risks.findIndex(
		(risk, cell) => risk < Math.max(1, CLEAR * noise * Math.sqrt(2 * (risks.length - cell))),
	);
	return hidden < 0 ? risks.length : hidden;
}

/** Negative counts are kept, because clamping them would bias the curve downward. */
function productLimit(counts: GroupCounts, noise: number): Step[] {
	const risks = numbersAtRisk(counts);
	// The derivatives of the curve by each cell's events, then by each cell's censorings.
	const gradient = new Float64Array(2 * risks.length);
	let [survival, greenwood] = [1, 0];
	return [...risks.subarray(0, clearCells(risks, noise))].map((risk, cell) => {
		const hazard = counts.events[cell]! / risk;
		for (let at = 0; at < gradient.length; at++) {
			const byRisk = at % risks.length >= cell ? hazard : 0;
			gradient[at] = gradient[at]! * (1 - hazard) + (survival * (byRisk - Number(at === cell))) / risk;
		}
		greenwood = (1 - hazard) * (greenwood * (1 - hazard) + (survival ** 2 * hazard) / risk);
		survival *= 1 - hazard;
		// Without noise, the effective sample size lies between the current and the first number at risk.
		const sampling = clamp(
			greenwood / (survival * (1 - survival)) || 0,
			1 / risks[0]!,
			1 / Math.min(risk, risks[0]!),
		);
		return { survival, sampling, noiseVariance: noise ** 2 * dot(gradient, gradient) };
	});
}

function descending(values: readonly number[], weights?: readonly number[]): number[] {
	const negated = values.map((value) => -value);
	return isotonic(negated, weights).map((value) => 0 - value);
}

/** Returns the times at which the curve and its limits reach one half, with a constant hazard within each interval. */
function medianOf(points: readonly SurvivalPoint[]): Estimate {
	const crossing = (key: keyof Estimate) => {
		const index = points.findIndex((point) => point[key]! <= 0.5);
		const [before, after] = [points[index - 1], points[index]];
		if (before === undefined || after === undefined) return after?.time ?? null;
		const [high, low] = [before[key]!, Math.max(after[key]!, 0.01)];
		return before.time + ((after.time - before.time) * log(2 * high)) / log(high / low);
	};
	return { estimate: crossing("estimate"), lower: crossing("lower"), upper: crossing("upper") };
}

/**
 * Returns a curve that ends where the noise hides the number at risk.
 * @param effect the design effect
 */
export function noisyCurve(
	counts: GroupCounts,
	{ noise, effect, timeOf }: { noise: number; effect: number; timeOf(cell: number): number },
): SurvivalCurve {
	const steps = productLimit(counts, noise);
	const weights = steps.map(({ noiseVariance }) => 1 / noiseVariance);
	const monotone = (values: number[]) => descending(values, weights).map((value) => clamp(value, 0, 1));
	const bands = steps.map(({ survival, sampling, noiseVariance: own }) =>
		shareInterval(survival, { sampling: effect * sampling + 2 * own, own, rest: own }),
	);
	const estimates = monotone(steps.map(({ survival }) => survival));
	const [lower, upper] = [0, 1].map((side) => monotone(bands.map((band) => band[side]!)));
	const risks = [...descending([...numbersAtRisk(counts)]).map(shownCount), 0];
	// Differences of monotone totals are never negative, and do not add up to more than the group.
	const ended = descending([...numbersAtRisk({ ...counts, censored: counts.censored.map(() => 0) })]).map(
		shownCount,
	);
	const points = estimates.map((estimate, cell): SurvivalPoint => {
		const leaving = risks[cell]! - risks[cell + 1]!;
		const events = Math.min(leaving, ended[cell]! - (ended[cell + 1] ?? 0));
		const band = { lower: Math.min(lower![cell]!, estimate), upper: Math.max(upper![cell]!, estimate) };
		return {
			time: timeOf(cell),
			atRisk: risks[cell]!,
			events,
			censored: leaving - events,
			estimate,
			...band,
		};
	});
	const events = Math.min(risks[0]!, shownCount(sumOf(counts.events)));
	return { group: counts.group, records: risks[0]!, events, points, median: medianOf(points) };
}

/**
 * Returns the log-rank test over the intervals in which the pooled number at risk stands out from its noise. Its
 * covariance is the hypergeometric one, times the design effect, plus that of the noise.
 */
export function noisyLogRank(
	groups: readonly GroupCounts[],
	noise: number,
	effect: number,
): HypothesisTest | undefined {
	if (groups.length < 2) return undefined;
	const size = groups.length - 1;
	const risks = groups.map(numbersAtRisk);
	const pooled = risks[0]!.map((_, cell) => sumOf(risks.map((own) => own[cell]!)));
	const cells = clearCells(pooled, noise * Math.sqrt(groups.length));
	const [excess, covariance] = [new Float64Array(size), new Float64Array(packedLength(size))];
	// For each group, the derivatives of the excess by one more record that is censored in the current cell.
	const byCensored = groups.map(() => new Float64Array(size));
	for (const [cell, risk] of pooled.entries()) {
		const events = sumOf(groups.map((group) => group.events[cell]!));
		for (const [h, gradient] of byCensored.entries()) {
			const contrast = excess.map((_, g) => (cell < cells ? Number(g === h) - risks[g]![cell]! / risk : 0));
			if (cell < cells) {
				const spread = events * (1 - clamp(events / risk, 0, 1));
				addOuterProduct(covariance, contrast, (effect * spread * risks[h]![cell]!) / risk);
				for (let g = 0; g < size; g++) {
					excess[g]! += groups[h]!.events[cell]! * contrast[g]!;
					gradient[g]! -= (events / risk) * contrast[g]!;
				}
			}
			addOuterProduct(covariance, gradient, noise ** 2);
			addOuterProduct(
				covariance,
				gradient.map((value, g) => value + contrast[g]!),
				noise ** 2,
			);
		}
	}
	return waldTest(TEST_NAMES.noisyLogRank, excess, unpackUpper(covariance));
}
