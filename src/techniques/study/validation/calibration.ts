/** A Cox model's observed against predicted risks, in groups of records with similar scores. */
import { normalQuantile } from "#src/statistics/normal.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { CalibrationGroup, Estimate, Performance } from "../contract/answer.ts";
import { type Scans, sumOverBlocks, valuesFrom } from "../contract/scan.ts";
import { censoringWeights } from "./followUp.ts";
import { chooseGroups, groupsOfRows } from "./groups.ts";
import { binOf, type FindBin, type Run, scoreHistogram } from "./histogram.ts";
import { predictionOf, type Scored } from "./scores.ts";

/** With a record's weight w and outcome y, a group's sums of 1, the prediction, w, wy, w², w²y and w²y². */
export const GROUP_VALUES = 7;
/** Per record. Weights can exceed 1, and predictions can be far off. */
const SPAN = 64;

export function* calibrationOf(
	scored: Scored,
): Steps<ExactSum, Required<Pick<Performance, "calibration" | "observedOverExpected">>> {
	const findBin = (score: number) => binOf(score, scored.score);
	const groups = yield* chooseGroups(scored, yield* scoreHistogram(scored, findBin), findBin);
	const totals = yield* sumGroups(scored, groups, findBin);
	const sums = groups.map((_, at) => totals.subarray(at * GROUP_VALUES, (at + 1) * GROUP_VALUES));
	const calibration = sums.map(groupOf);

	const all = groupOf(sums.reduce((sum, own) => sum.map((value, i) => value + own[i]!)));
	const { estimate, lower, upper } = all.observed;
	const over = (risk: number | null) => (risk === null ? null : risk / all.predicted);
	return {
		calibration,
		observedOverExpected: { estimate: over(estimate), lower: over(lower), upper: over(upper) },
	};
}

function* sumGroups(scored: Scored, groups: readonly Run[], findBin: FindBin): Steps<ExactSum, Float64Array> {
	const length = GROUP_VALUES * groups.length;
	function* scans(): Scans<Float64Array> {
		const weightsOf = yield* censoringWeights(scored.horizon!);
		return yield* sumOverBlocks(length, (block) => {
			const [scores, outcomes, weights] = [block.values("score"), block.values("outcome"), weightsOf(block)];
			const sums = new Float64Array(length);
			for (const [row, group] of groupsOfRows(block, groups, findBin).entries()) {
				const [w, y] = [weights[row]!, outcomes[row]!];
				const values = [1, predictionOf(scores[row]!, scored), w, w * y, w * w, w * w * y, w * w * y * y];
				for (const [i, value] of values.entries()) sums[group * GROUP_VALUES + i]! += value;
			}
			return sums;
		});
	}
	return yield {
		name: "calibration",
		length,
		span: SPAN * scored.records,
		...valuesFrom(scans),
	};
}

function groupOf(sums: Float64Array): CalibrationGroup {
	const [rows = 0, predictions = 0, w = 0, wy = 0, ww = 0, wwy = 0, wwyy = 0] = sums;
	const [records, mean] = [Math.round(rows), wy / w];
	const variance = Math.max(0, wwyy - 2 * mean * wwy + mean * mean * ww) / (w * w);
	const predicted = predictions / records;
	// Everyone in the group has an event, or is censored early.
	if (mean > 1 - 1e-9) return { records, predicted, observed: { estimate: 1, lower: null, upper: null } };
	return { records, predicted, observed: wilson(mean, (mean * (1 - mean)) / variance) };
}

/** Wilson's interval of a proportion. With weights, `size` is the effective number of records. */
function wilson(share: number, size: number): Estimate {
	const z = normalQuantile(0.975);
	const pull = (z * z) / size;
	const [center, margin] = [share + pull / 2, Math.sqrt(pull * (share * (1 - share) + pull / 4))];
	return { estimate: share, lower: (center - margin) / (1 + pull), upper: (center + margin) / (1 + pull) };
}
