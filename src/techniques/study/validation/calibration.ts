/** Observed against predicted outcomes, in groups of records with similar scores. */
import { studentQuantile } from "#src/statistics/distributions.ts";
import { normalQuantile } from "#src/statistics/normal.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { CalibrationGroup, Estimate, Performance } from "../contract/answer.ts";
import { type Scans, sumOverBlocks, valuesFrom } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Moments } from "../regression/moments.ts";
import { unitsByPart } from "../regression/smallCounts.ts";
import { censoringWeights } from "./followUp.ts";
import { BINS, binOf, type Run, runsOf } from "./histogram.ts";
import { classesOf, predictionOf, type Scoring } from "./scores.ts";

export const MAX_GROUPS = 10;
/** With a record's weight w and outcome y, a group's sums of 1, the prediction, w, wy, w², w²y and w²y². */
export const GROUP_VALUES = 7;
/** Per record. Weights can exceed 1, and predictions can be far off. */
const SPAN = 64;

/** What is known about the scored records. */
export interface Scored extends Scoring {
	readonly records: number;
	/** Whether any person has several of them. */
	readonly hasRepeats: boolean;
	/** Whether the totals are revealed. Otherwise they are one site's, and stay there. */
	readonly isPooled: boolean;
	readonly score: Moments;
	/** Standardizes a linear model's outcomes in the sums. For a risk, it changes nothing. */
	readonly outcome: Moments;
}

export function* calibrationOf(
	scored: Scored,
	histogram: readonly Float64Array[],
): Steps<ExactSum, Pick<Performance, "calibration" | "observedOverExpected">> {
	const groups = yield* guardGroups(scored, plannedGroups(scored, histogram));
	const totals = yield* sumGroups(scored, groups);
	const sums = groups.map((_, at) => totals.subarray(at * GROUP_VALUES, (at + 1) * GROUP_VALUES));
	const calibration = sums.map((own) => groupOf(own, scored));
	if (scored.type === "gaussian") return { calibration };

	const all = groupOf(
		sums.reduce((sum, own) => sum.map((value, i) => value + own[i]!)),
		scored,
	);
	const { estimate, lower, upper } = all.observed;
	const over = (risk: number | null) => (risk === null ? null : risk / all.predicted);
	return {
		calibration,
		observedOverExpected: { estimate: over(estimate), lower: over(lower), upper: over(upper) },
	};
}

/** Aims at tenths of the records. A pooled histogram is approximate, so its groups get a margin. */
function plannedGroups({ setting, records, isPooled }: Scored, histogram: readonly Float64Array[]): Run[] {
	const least = (isPooled ? 1.25 : 1) * setting.smallestCell;
	const tenthAt = (bin: number) =>
		Math.floor(
			(MAX_GROUPS * histogram.reduce((sum, rows) => sum + sumOf(rows.subarray(0, bin)), 0)) / records + 1e-6,
		);
	const isEnough = (start: number, end: number) =>
		tenthAt(end) > tenthAt(start) && histogram.every((rows) => sumOf(rows.subarray(start, end)) >= least);
	const runs = runsOf(BINS, isEnough);
	return runs.length > 0 ? runs : [[0, BINS]];
}

/** Counts each class in each group, and joins the groups that have too few units. */
function* guardGroups(scored: Scored, groups: readonly Run[]): Steps<ExactSum, Run[]> {
	const classes = classesOf(scored);
	const parts = classes.count * groups.length;
	const local = (table: StudyTable) => {
		const [own, group] = [classes.of(table), groupsOfRows(table, scored, groups)];
		return unitsByPart(table, { parts, partOf: (_, row) => own[row]! * groups.length + group[row]! });
	};
	const units = yield { name: "groups", length: parts, span: "counts", local };

	// A person can be in several groups, whose counts then do not add up.
	const joined = (counts: Float64Array) => (scored.hasRepeats ? Math.max(...counts) : sumOf(counts));
	const firsts = Array.from({ length: classes.count }, (_, one) => one * groups.length);
	const isEnough = (start: number, end: number) =>
		firsts.every(
			(first) => joined(units.subarray(first + start, first + end)) >= scored.setting.smallestCell,
		);
	const runs = runsOf(groups.length, isEnough).map(
		([start, end]): Run => [groups[start]![0], groups[end - 1]![1]],
	);
	// Every site has enough of each class, so all records together do.
	return runs.length > 0 ? runs : [[0, BINS]];
}

function groupsOfRows(table: StudyTable, { score }: Scored, groups: readonly Run[]): Float64Array {
	const groupOfBin = groups.flatMap(([start, end], at) => new Array<number>(end - start).fill(at));
	return table.values("score").map((value) => groupOfBin[binOf(value, score)]!);
}

function* sumGroups(scored: Scored, groups: readonly Run[]): Steps<ExactSum, Float64Array> {
	const { horizon, outcome } = scored;
	const length = GROUP_VALUES * groups.length;
	const standardized = (value: number) => (value - outcome.mean) / outcome.spread;
	function* scans(): Scans<Float64Array> {
		const weightsOf = horizon === undefined ? undefined : yield* censoringWeights(horizon);
		return yield* sumOverBlocks(length, (block) => {
			const [scores, outcomes, weights] = [
				block.values("score"),
				block.values("outcome"),
				weightsOf?.(block),
			];
			const sums = new Float64Array(length);
			for (const [row, group] of groupsOfRows(block, scored, groups).entries()) {
				const [w, y] = [weights?.[row] ?? 1, standardized(outcomes[row]!)];
				const values = [
					1,
					standardized(predictionOf(scores[row]!, scored)),
					w,
					w * y,
					w * w,
					w * w * y,
					w * w * y * y,
				];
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

function groupOf(sums: Float64Array, { type, outcome }: Scored): CalibrationGroup {
	const [rows = 0, predictions = 0, w = 0, wy = 0, ww = 0, wwy = 0, wwyy = 0] = sums;
	const [records, mean] = [Math.round(rows), wy / w];
	const variance = Math.max(0, wwyy - 2 * mean * wwy + mean * mean * ww) / (w * w);
	const predicted = outcome.mean + (outcome.spread * predictions) / records;
	// Everyone in a group of a Cox model has an event, or is censored early.
	if (type !== "gaussian" && mean > 1 - 1e-9)
		return { records, predicted, observed: { estimate: 1, lower: null, upper: null } };
	if (type !== "gaussian")
		return { records, predicted, observed: wilson(mean, (mean * (1 - mean)) / variance) };

	const estimate = outcome.mean + outcome.spread * mean;
	const error = outcome.spread * Math.sqrt((variance * records) / (records - 1));
	const margin = studentQuantile(0.975, records - 1) * error;
	return { records, predicted, observed: { estimate, lower: estimate - margin, upper: estimate + margin } };
}

/** Wilson's interval of a proportion. With weights, `size` is the effective number of records. */
function wilson(share: number, size: number): Estimate {
	const z = normalQuantile(0.975);
	const pull = (z * z) / size;
	const [center, margin] = [share + pull / 2, Math.sqrt(pull * (share * (1 - share) + pull / 4))];
	return { estimate: share, lower: (center - margin) / (1 + pull), upper: (center + margin) / (1 + pull) };
}
