/** Measures the predictions in scored tables: those of all sites by secure sums, or those of one site alone. */

import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExactAnalysis, ExactSum, Steps } from "../contract/analysis.ts";
import type { Estimate, Fit, Performance } from "../contract/answer.ts";
import { together } from "../contract/composition.ts";
import type { StudyColumn, StudyTable } from "../contract/table.ts";
import { isRefusal } from "../findings/table.ts";
import { MAX_GUARD_SUMS } from "../regression/guards.ts";
import { type Moments, momentsOf } from "../regression/moments.ts";
import { siteModelOf } from "../siteFits/siteModel.ts";
import { calibrationOf, GROUP_VALUES } from "./calibration.ts";
import { CONCORDANCE_VALUES, concordanceOf } from "./concordance.ts";
import { MAX_GROUPS } from "./groups.ts";
import { BINS } from "./histogram.ts";
import { MAX_MEASURE_SUMS, measurePredictions } from "./pooledMeasures.ts";
import { classesOf, type Scored, type Scoring } from "./scores.ts";

export const MEASURES = [
	"auc",
	"concordance",
	"rSquared",
	"rmse",
	"slope",
	"intercept",
	"observedOverExpected",
] as const;
const MAX_MOMENT_SUMS = 8;
const UNIT: Moments = { mean: 0, spread: 1 };

type Measures = Steps<ExactSum, Partial<Performance>>;

/** Returns the limits of {@link performanceOf}. A fit waits while others count. */
export function performanceLimits(scoring: Scoring): Omit<ExactAnalysis<unknown>, "steps"> {
	const own = 2 * (2 * BINS + GROUP_VALUES * MAX_GROUPS + CONCORDANCE_VALUES);
	if (scoring.type !== "cox")
		return { maxSums: MAX_MOMENT_SUMS + MAX_GUARD_SUMS + MAX_MEASURE_SUMS, maxLength: own };

	const fit = buildSlopeFit(scoring, UNIT);
	return { maxSums: MAX_MOMENT_SUMS + MAX_GUARD_SUMS + fit.maxSums, maxLength: own + fit.maxLength };
}

/** @param isPooled whether the totals are revealed; otherwise they are one site's, and stay there */
export function* performanceOf(scoring: Scoring, isPooled: boolean): Steps<ExactSum, Performance> {
	const { type, setting } = scoring;
	const local = (table: StudyTable) =>
		Float64Array.of(table.rows, table.unitStarts.length - 1, sumOf(classesOf(scoring).of(table)));
	const [records = 0, units = 0, events = 0] = yield { name: "scored", length: 3, span: "counts", local };
	const [score = UNIT, outcome, residual] = yield* measure(scoring, records);
	const scored: Scored = { ...scoring, records, hasRepeats: units < records, isPooled, score };

	// The pooled statistics of survival would reveal single records' times, so a Cox model has its own.
	const parts =
		type === "cox"
			? yield* together([calibrate(scored), concordance(scored), fitSlope(scored)])
			: [yield* measurePredictions(scored, outcome)];
	return {
		records,
		...(setting.hasPersons && { persons: units }),
		...(outcome && residual ? measureErrors(outcome, residual) : { events }),
		calibration: [],
		...Object.assign({}, ...parts),
	};
}

/** Returns the moments of the scores, and for a linear model also of the outcomes and the residuals. */
function measure({ type, design, setting }: Scoring, count: number): Steps<ExactSum, Moments[]> {
	const score = (table: StudyTable) => table.values("score");
	const outcome = (table: StudyTable) => table.values("outcome");
	const residual = (table: StudyTable) => outcome(table).map((value, row) => value - score(table)[row]!);
	// The bounds only set the scale of the first sum.
	const [low, high] = type === "gaussian" ? design.response.bounds : [-16, 16];
	const samples = (type === "gaussian" ? [score, outcome, residual] : [score]).map((values) => ({
		count,
		bounds: values === residual ? ([low - high, high - low] as const) : ([low, high] as const),
		values,
	}));
	return momentsOf(samples, setting.organizations.length, MAX_MOMENT_SUMS);
}

/** These have no intervals, which would need sums of fourth powers and so reveal an outlier's residual. */
function measureErrors(outcome: Moments, { mean, spread }: Moments): Partial<Performance> {
	const meanSquare = mean * mean + spread * spread;
	const withoutInterval = (estimate: number) => ({ estimate, lower: null, upper: null });
	return {
		rSquared: withoutInterval(1 - meanSquare / (outcome.spread * outcome.spread)),
		rmse: withoutInterval(Math.sqrt(meanSquare)),
	};
}

function* calibrate(scored: Scored): Measures {
	const { calibration, observedOverExpected } = yield* calibrationOf(scored);
	return {
		calibration: calibration.map((group) => ({ ...group, observed: supported(group.observed, scored) })),
		observedOverExpected: supported(observedOverExpected, scored),
	};
}

function* concordance(scored: Scored): Measures {
	const estimate = yield* concordanceOf(scored.records);
	return estimate ? { concordance: supported(estimate, scored) } : {};
}

/** Removes an interval that assumes independent records, if persons have several. */
function supported(estimate: Estimate, { hasRepeats }: Scored): Estimate {
	return hasRepeats ? { ...estimate, lower: null, upper: null } : estimate;
}

/** Returns the Cox model whose only term is the score. */
function buildSlopeFit({ setting, horizon }: Scoring, score: Moments): ExactAnalysis<Fit> {
	const reach = 8 * score.spread + 1;
	const columns: StudyColumn[] = [
		{ name: "score", kind: "number", bounds: [score.mean - reach, score.mean + reach] },
		{ name: "outcome", kind: "number", bounds: [0, 1] },
		{ name: "time", kind: "number", bounds: [0, horizon!] },
	];
	return siteModelOf({ formula: "Surv(time, outcome) ~ score" }, { ...setting, columns }).analysis;
}

function* fitSlope(scored: Scored): Measures {
	const analysis = buildSlopeFit(scored, scored.score);
	try {
		const { estimate, lower, upper } = (yield* analysis.steps()).coefficients.at(-1)!;
		return { slope: { estimate, lower, upper } };
	} catch (error) {
		if (isRefusal(error)) return {};
		throw error;
	}
}
