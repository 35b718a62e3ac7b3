/**
 * Measures the predictions in scored tables: those of all sites by secure sums, or those of one site alone. The method is
 * that of src/learning/performance/pooled.
 */
import { numberUnits, type ScoredRows } from "#src/learning/performance/localRows.ts";
import { boundPooledSums, measurePooled } from "#src/learning/performance/pooled/index.ts";
import type { PooledPerformance } from "#src/learning/performance/pooled/result.ts";
import type { PooledQuestion } from "#src/learning/performance/pooled/settings.ts";
import type { Estimate as Measured } from "#src/learning/performance/report.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExactAnalysis, ExactSum, Steps } from "../contract/analysis.ts";
import type { CalibrationGroup, Estimate, Performance } from "../contract/answer.ts";
import type { StudyTable } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import { overTables } from "../performance/overTables.ts";
import { predictionOf, type Scoring } from "./scores.ts";

export const MEASURES = [
	"auc",
	"concordance",
	"rSquared",
	"rmse",
	"slope",
	"intercept",
	"observedOverExpected",
] as const;
type Measures = Record<(typeof MEASURES)[number], Estimate | undefined>;

export function buildQuestion({ type, horizon }: Pick<Scoring, "type" | "horizon">): PooledQuestion {
	if (type === "cox") return { task: "survival", horizons: [horizon!] };
	// A threshold would take the place of a cut between calibration groups.
	return type === "gaussian"
		? { task: "regression" }
		: { task: "classification", outputs: 1, thresholds: [] };
}

/** Returns the limits of {@link measureScores}. */
export function boundScoreSums(scoring: Scoring): Omit<ExactAnalysis<unknown>, "steps"> {
	return boundPooledSums({ question: buildQuestion(scoring), smallestCell: scoring.setting.smallestCell });
}

/**
 * @param isPooled whether the totals are revealed; otherwise they are one site's, and stay there
 * @throws AlthingError `study.failed` if the totals are impossible. Every site was admitted with enough of each outcome.
 */
export function* measureScores(scoring: Scoring, isPooled: boolean): Steps<ExactSum, Performance> {
	const { smallestCell, hasPersons } = scoring.setting;
	const steps = measurePooled(
		{ question: buildQuestion(scoring), smallestCell },
		isPooled ? smallestCell : 1,
	);
	const measured = yield* overTables(steps, cacheRows(scoring));
	if ("refused" in measured) throw createRefusal("study.failed/totals");

	const { records, units, events } = measured;
	const measures = Object.entries(selectMeasures(measured, scoring)).filter(([, one]) => one !== undefined);
	const calibration = listGroups(measured);
	return {
		records,
		...(hasPersons && { persons: Math.round(units) }),
		...(events !== undefined && { events }),
		...Object.fromEntries(measures),
		...(isPooled && scoring.type === "binomial" && { roc: traceRoc(calibration) }),
		calibration,
	};
}

/** As in the fit, each row has the weight 1, and the intervals are clustered by person. */
function cacheRows(scoring: Scoring): (table: StudyTable) => ScoredRows {
	const known = new WeakMap<StudyTable, ScoredRows>();
	return (table) =>
		known.getOrInsertComputed(table, () => {
			const scores = table.values("score");
			return {
				predictions: [scores.map((score) => predictionOf(score, scoring))],
				outcomes: table.values("outcome"),
				...(scoring.type === "cox" && { scores, times: table.values("time") }),
				...(scoring.setting.hasPersons && { units: numberUnits(table.unitStarts) }),
			};
		});
}

function selectMeasures({ measures, horizons }: PooledPerformance, { type }: Scoring): Measures {
	const { calibrationSlope, meanObserved, meanPredicted } = horizons?.[0]?.measures ?? measures;
	const isRisk = type !== "gaussian" && meanPredicted !== undefined;
	return {
		auc: toEstimate(measures.auc),
		concordance: toEstimate(measures.concordance),
		rSquared: toEstimate(measures.r2),
		rmse: toEstimate(measures.rootMeanSquaredError),
		slope: toEstimate(calibrationSlope),
		intercept: toEstimate(measures.calibrationIntercept),
		observedOverExpected: isRisk ? toEstimate(meanObserved, meanPredicted.value) : undefined,
	};
}

function toEstimate(measured: Measured | undefined, unit = 1): Estimate | undefined {
	if (measured === undefined) return undefined;
	const [lower, upper] = measured.interval;
	return { estimate: measured.value / unit, lower: lower / unit, upper: upper / unit };
}

function listGroups({ calibration = [], horizons }: PooledPerformance): CalibrationGroup[] {
	return (horizons?.[0]?.calibration ?? calibration).map(({ records, predicted, observed }) => ({
		records: Math.round(records),
		predicted,
		observed: toEstimate(observed) ?? { estimate: null, lower: null, upper: null },
	}));
}

/** The curve has a point between each two calibration groups, so it reveals nothing more than they do. */
function traceRoc(groups: readonly CalibrationGroup[]): [number, number][] {
	const cases = groups.map(({ records, observed }) => Math.round(records * (observed.estimate ?? 0)));
	const controls = groups.map(({ records }, at) => records - cases[at]!);
	const shareFrom = (counts: number[], start: number) => sumOf(counts.slice(start)) / sumOf(counts);
	const starts = [...groups.keys(), groups.length].reverse();
	return starts.map((start) => [shareFrom(controls, start), shareFrom(cases, start)]);
}
