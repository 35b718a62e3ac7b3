/**
 * Measures a logistic or linear model with the statistics of src/learning/performance. The bins of `measurePooled` can
 * hold a single event, so pooled sums use the validation's smoothed histogram and guarded groups instead.
 */
import { getBinFinder } from "#src/learning/performance/binFinder.ts";
import { describeClass } from "#src/learning/performance/classification.ts";
import { numberUnits, type ScoredRows } from "#src/learning/performance/localRows.ts";
import type { Statistic } from "#src/learning/performance/passes.ts";
import type { Edges } from "#src/learning/performance/plan.ts";
import { measurePooled } from "#src/learning/performance/pooled/index.ts";
import { sumStatistic } from "#src/learning/performance/pooled/measurement.ts";
import { measureScaled } from "#src/learning/performance/pooled/regression.ts";
import { measureSmoothed } from "#src/learning/performance/pooled/smoothed.ts";
import { type PooledSteps, roundUpToPowerOfTwo, sumTogether } from "#src/learning/performance/pooled/sums.ts";
import type { Target } from "#src/learning/performance/probabilities.ts";
import type { Estimate as Measured, Performance as Report } from "#src/learning/performance/report.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { Estimate, Performance } from "../contract/answer.ts";
import type { StudyTable } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import { overTables } from "../performance/overTables.ts";
import type { Moments } from "../regression/moments.ts";
import { chooseGroups } from "./groups.ts";
import { listBinStarts, scoreHistogram } from "./histogram.ts";
import { predictionOf, type Scored } from "./scores.ts";

/** The histogram, the groups, and the passes of a logistic model with all their Newton steps. */
export const MAX_MEASURE_SUMS = 12;
/** The least distance between points of the ROC curve, in both rates together. */
const ROC_STEP = 0.02;

/** The numbers of rows without and with an event, by rising score. */
type Histogram = readonly Float64Array[];

/** @param outcome the moments of a linear model's outcomes */
export function* measurePredictions(
	scored: Scored,
	outcome: Moments | undefined,
): Steps<ExactSum, Partial<Performance>> {
	const edges = listBinStarts(scored.score).map((score) => predictionOf(score, scored));
	const findPrediction = getBinFinder(edges);
	// The guard and the statistics must agree on the side of an edge that a record is on.
	const findBin = (score: number) => findPrediction(predictionOf(score, scored));
	const histogram = yield* scoreHistogram(scored, findBin);
	const groups = yield* chooseGroups(scored, histogram, findBin);
	const curve = Float64Array.from(groups.slice(1), ([start]) => edges[start - 1]!);

	const steps = outcome
		? measureLinear(scored, curve, outcome)
		: measureLogistic(scored, curve, edges, histogram);
	const report = yield* overTables(steps, cacheRows(scored));
	return {
		...selectMeasures(report, scored),
		...(scored.isPooled && scored.type === "binomial" && { roc: traceRoc(histogram) }),
		calibration: report.calibration!.map(({ records, predicted, observed }) => ({
			records: Math.round(records),
			predicted,
			observed: toEstimate(observed) ?? { estimate: null, lower: null, upper: null },
		})),
	};
}

function measureLinear({ records, score }: Scored, curve: Edges, outcome: Moments): PooledSteps<Report> {
	const reach = Math.max(outcome.spread, score.spread + Math.abs(score.mean - outcome.mean));
	return measureScaled(
		records,
		{ curve, isCalibrationOnly: true },
		{ center: outcome.mean, unit: roundUpToPowerOfTwo(reach) },
	);
}

function* measureLogistic(
	scored: Scored,
	curve: Edges,
	edges: Edges,
	[controls, cases]: Histogram,
): PooledSteps<Report> {
	const target: Target = {
		output: 0,
		edges: curve,
		hasPersons: scored.hasRepeats,
		isCase: (row) => row.outcome === 1,
		weigh: (row) => row.weight,
	};
	const smoothed = { edges, cases: cases!, controls: controls!, isVaried: scored.score.spread > 0 };
	const sum = <Result>(statistic: Statistic<Result>) => sumStatistic(statistic, scored.records);

	const [described, measures] = yield* sumTogether([
		sum(describeClass(target, curve, new Float64Array(0))),
		scored.isPooled ? sum(measureSmoothed(target, smoothed)) : measureAtSite(scored),
	]);
	return { measures: { ...measures, ...described.measures }, calibration: described.calibration };
}

/** These sums stay at the site, so its bins can be as narrow as one record. */
function* measureAtSite({ setting: { smallestCell } }: Scored): PooledSteps<Report["measures"]> {
	const question = { task: "classification", outputs: 1, thresholds: [] } as const;
	const measured = yield* measurePooled({ question, smallestCell }, 1);
	// Every site was admitted with enough of each outcome.
	if ("refused" in measured) throw createRefusal("study.failed/totals");
	return measured.measures;
}

/** As in the fit, each row has the weight 1, and the intervals are clustered by person. */
function cacheRows(scored: Scored): (table: StudyTable) => ScoredRows {
	const known = new WeakMap<StudyTable, ScoredRows>();
	return (table) =>
		known.getOrInsertComputed(table, () => ({
			predictions: [table.values("score").map((score) => predictionOf(score, scored))],
			outcomes: table.values("outcome"),
			...(scored.setting.hasPersons && { units: numberUnits(table.unitStarts) }),
		}));
}

function selectMeasures({ measures }: Report, { type }: Scored): Partial<Performance> {
	const { meanObserved, meanPredicted } = measures;
	const isRisk = type === "binomial" && meanPredicted !== undefined;
	const all = {
		auc: toEstimate(measures.auc),
		slope: toEstimate(measures.calibrationSlope),
		intercept: toEstimate(measures.calibrationIntercept),
		observedOverExpected: isRisk ? toEstimate(meanObserved, meanPredicted.value) : undefined,
	};
	return Object.fromEntries(Object.entries(all).filter(([, one]) => one !== undefined));
}

function toEstimate(measured: Measured | undefined, unit = 1): Estimate | undefined {
	if (measured === undefined) return undefined;
	const [lower, upper] = measured.interval;
	return { estimate: measured.value / unit, lower: lower / unit, upper: upper / unit };
}

function traceRoc([controls, cases]: Histogram): [number, number][] {
	const rateFrom = (counts: Float64Array, bin: number) => sumOf(counts.subarray(bin)) / sumOf(counts);
	const points: [number, number][] = [[0, 0]];
	for (let bin = cases!.length - 1; bin > 0; bin--) {
		const [x, y] = [rateFrom(controls!, bin), rateFrom(cases!, bin)];
		const [lastX, lastY] = points.at(-1)!;
		if (x - lastX + y - lastY >= ROC_STEP) points.push([x, y]);
	}
	return [...points, [1, 1]];
}
