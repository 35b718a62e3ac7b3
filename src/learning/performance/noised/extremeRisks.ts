/**
 * Rounded risks are often exactly 0 or 1. Their logits are so large that a few cases among the zeros decide the calibration
 * slope, and the noise can invent those cases. The slope is far from linear in them, so the delta method misses this.
 */

import { sumOf } from "#src/statistics/sumOf.ts";
import { sortDistinct } from "../binFinder.ts";
import { runOnRows } from "../localRows.ts";
import { measureProbabilities } from "../probabilities.ts";
import type { Estimate } from "../report.ts";
import { TOTAL_SHOWS } from "./limits.ts";
import type { NoisyTable } from "./propagation.ts";

/** An outcome is a surprise if the model gave it less than this probability. */
const SURPRISE = 1e-4;

/** Whether the surprises may be only noise, and the slope without them lies outside the interval. */
export function dependsOnNoisySurprises(
	{ points, noise }: NoisyTable,
	{ interval: [low, high] }: Estimate,
): boolean {
	const { outcomes, weights } = points;
	const risks = points.predictions[0]!;
	const isSurprise = (point: number) => Math.abs(outcomes[point]! - risks[point]!) > 1 - SURPRISE;
	const total = sumOf(weights.filter((_, point) => isSurprise(point)));
	const changes = noise.map((source) =>
		sumOf(source.map(([point, change]) => (isSurprise(point) ? change : 0))),
	);
	if (total >= TOTAL_SHOWS * Math.sqrt(sumOf(changes.map((change) => change * change)))) return false;

	const { each } = runOnRows(
		{ ...points, weights: weights.map((weight, point) => (isSurprise(point) ? 0 : weight)) },
		measureProbabilities([
			{
				output: 0,
				edges: sortDistinct(risks),
				isCase: (row) => row.outcome === 1,
				weigh: (row) => row.weight,
			},
		]),
	);
	const slope = each[0]!.calibrationSlope?.value;
	return slope === undefined || slope < low || slope > high;
}
