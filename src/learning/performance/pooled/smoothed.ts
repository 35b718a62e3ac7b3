/** The performance of predicted probabilities whose outcomes may be summed only over a few wide groups. */
import { getBinFinder } from "../binFinder.ts";
import { combineStatistics, type Row, type Statistic, sumRows, sumSquaredInfluences } from "../passes.ts";
import { placeBins } from "../placements.ts";
import type { Edges } from "../plan.ts";
import { buildAucInterval, measureProbabilities, type Target } from "../probabilities.ts";
import type { Estimate, Measures } from "../report.ts";
import { REFINEMENTS } from "./outputPlan.ts";

/** Approximate weights by narrow bin, which describe no small set of rows. */
export interface SmoothedHistogram {
	readonly edges: Edges;
	readonly cases: Float64Array;
	readonly controls: Float64Array;
	/** Whether the predictions differ at all. */
	readonly isVaried: boolean;
}

/**
 * Returns the AUC and the calibration intercept and slope. Each sum covers a whole group or all rows.
 * @param target its edges divide the groups
 */
export function* measureSmoothed(target: Target, histogram: SmoothedHistogram): Statistic<Measures> {
	const refinement = { maxSteps: REFINEMENTS, rank: () => 0, isVaried: histogram.isVaried };
	const [{ each }, auc] = yield* combineStatistics([
		measureProbabilities([{ ...target, refinement }]),
		estimateAuc(target, histogram),
	]);
	return { ...each[0], auc };
}

/** Smoothing moves both classes. The true rows' influences add up to the error of each move, which leaves their product. */
function* estimateAuc(
	{ output, isCase, weigh }: Target,
	{ edges, cases, controls }: SmoothedHistogram,
): Statistic<Estimate | undefined> {
	const placed = placeBins(cases, controls, [0, 0]);
	if (placed === undefined) return undefined;

	const findBin = getBinFinder(edges);
	const addInfluence = (sums: Float64Array, row: Row) => {
		sums[0]! += weigh(row) * placed.findInfluence(findBin(row.predictions[output]!), isCase(row));
	};
	const [[error = 0], [variance = 0]] = yield* combineStatistics([
		sumRows(1, addInfluence),
		sumSquaredInfluences(1, addInfluence),
	]);
	return buildAucInterval({ value: Math.max(0, Math.min(1, placed.auc + error)), variance }, placed.size);
}
