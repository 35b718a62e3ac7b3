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
import { calibrationOf, GROUP_VALUES, MAX_GROUPS, type Scored } from "./calibration.ts";
import { CONCORDANCE_VALUES, concordanceOf, ownAuc, pooledAuc, rocOf } from "./discrimination.ts";
import { BINS, scoreHistogram } from "./histogram.ts";
import { classesOf, type Scoring } from "./scores.ts";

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

/** Returns the limits of {@link performanceOf}. Its fits wait while others count. */
export function performanceLimits(scoring: Scoring): Omit<ExactAnalysis<unknown>, "steps"> {
	const fits = recalibrations(scoring, UNIT).map(({ analysis }) => analysis);
	const own = 2 * (2 * BINS + GROUP_VALUES * MAX_GROUPS + CONCORDANCE_VALUES);
	return {
		maxSums: MAX_MOMENT_SUMS + MAX_GUARD_SUMS + fits[0]!.maxSums,
		maxLength: fits.reduce((sum, { maxLength }) => sum + maxLength, own),
	};
}

/** @param isPooled whether the totals are revealed; otherwise they are one site's, and stay there */
export function* performanceOf(scoring: Scoring, isPooled: boolean): Steps<ExactSum, Performance> {
	const { type, setting } = scoring;
	const local = (table: StudyTable) =>
		Float64Array.of(table.rows, table.unitStarts.length - 1, sumOf(classesOf(scoring).of(table)));
	const [records = 0, units = 0, events = 0] = yield { name: "scored", length: 3, span: "counts", local };
	const [score = UNIT, outcome = UNIT, residual] = yield* measure(scoring, records);
	const scored: Scored = { ...scoring, records, hasRepeats: units < records, isPooled, score, outcome };

	const parts = yield* together([
		ranksAndGroups(scored),
		...(type === "cox" ? [concordance(scored)] : []),
		...recalibrations(scoring, score).map(coefficientOf),
	]);
	return {
		records,
		...(setting.hasPersons && { persons: units }),
		...(residual ? errorsOf(outcome, residual) : { events }),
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

function errorsOf(outcome: Moments, { mean, spread }: Moments): Partial<Performance> {
	const meanSquare = mean * mean + spread * spread;
	return {
		rSquared: pointOf(1 - meanSquare / (outcome.spread * outcome.spread)),
		rmse: pointOf(Math.sqrt(meanSquare)),
	};
}

function* ranksAndGroups(scored: Scored): Measures {
	const histogram = yield* scoreHistogram(scored, scored);
	const { calibration, observedOverExpected } = yield* calibrationOf(scored, histogram);
	const groups = {
		calibration: calibration.map((group) => ({ ...group, observed: supported(group.observed, scored) })),
		...(observedOverExpected && { observedOverExpected: supported(observedOverExpected, scored) }),
	};
	if (scored.type !== "binomial") return groups;
	if (!scored.isPooled) return { ...groups, auc: supported(yield* ownAuc(), scored) };
	return {
		...groups,
		auc: supported(yield* pooledAuc(histogram, scored.score), scored),
		roc: rocOf(histogram),
	};
}

function* concordance(scored: Scored): Measures {
	const estimate = yield* concordanceOf(scored.records);
	return estimate ? { concordance: supported(estimate, scored) } : {};
}

/** Removes an interval that assumes independent records, if persons have several. */
function supported(estimate: Estimate, { hasRepeats }: Scored): Estimate {
	return hasRepeats ? pointOf(estimate.estimate) : estimate;
}

function pointOf(estimate: number | null): Estimate {
	return { estimate, lower: null, upper: null };
}

interface Recalibration {
	readonly measure: "slope" | "intercept";
	readonly analysis: ExactAnalysis<Fit>;
}

/** Returns the models of the outcome on the score. The last coefficient of each is its measure. */
function recalibrations({ type, design, setting, horizon }: Scoring, score: Moments): Recalibration[] {
	const reach = 8 * score.spread + 1;
	const columns: StudyColumn[] = [
		{ name: "score", kind: "number", bounds: [score.mean - reach, score.mean + reach] },
		{ name: "outcome", kind: "number", bounds: type === "gaussian" ? design.response.bounds : [0, 1] },
		{ name: "time", kind: "number", bounds: [0, horizon ?? 1] },
	];
	const fitOf = (formula: string) =>
		siteModelOf({ formula, family: type === "cox" ? undefined : type }, { ...setting, columns }).analysis;
	if (type === "cox") return [{ measure: "slope", analysis: fitOf("Surv(time, outcome) ~ score") }];
	return [
		{ measure: "slope", analysis: fitOf("outcome ~ score") },
		{ measure: "intercept", analysis: fitOf("outcome ~ 1 + offset(score)") },
	];
}

function* coefficientOf({ measure, analysis }: Recalibration): Measures {
	try {
		const { estimate, lower, upper } = (yield* analysis.steps()).coefficients.at(-1)!;
		return { [measure]: { estimate, lower, upper } };
	} catch (error) {
		if (isRefusal(error)) return {};
		throw error;
	}
}
