/** Validates a prediction model: on its own records, and by leaving out one site at a time (Royston and others, 2004). */
import { refuseJob } from "../contract/addedKeys.ts";
import type { ExactAnalysis, ExactSum, Steps } from "../contract/analysis.ts";
import type { CoxFit, GlmFit, Performance, Validation } from "../contract/answer.ts";
import { overView, together } from "../contract/composition.ts";
import type { Finding } from "../contract/finding.ts";
import type { StudySetting } from "../contract/table.ts";
import { createFinding } from "../findings/shared.ts";
import { isRefusal, withAdvice } from "../findings/table.ts";
import { MAX_GUARD_SUMS } from "../regression/guards.ts";
import { pooledFitText } from "../siteFits/alternatives.ts";
import { exclusionWarnings } from "../siteFits/exclusions.ts";
import { ownResultsLength } from "../siteFits/ownResults.ts";
import { type SiteModel, siteModelOf } from "../siteFits/siteModel.ts";
import { type Admission, admitSites } from "./admission.ts";
import { testExternally } from "./externalTest.ts";
import { meanLogHazard } from "./followUp.ts";
import type { ValidationSpec } from "./keys.ts";
import { performanceLimits, performanceOf } from "./performance.ts";
import { onlySites, type Predictor, type Scoring, scoredView } from "./scores.ts";
import { PERFORMANCE_VALUES, sitePerformances } from "./sitePerformance.ts";

type Fitter = SiteModel["analysis"];

interface Trained extends Predictor {
	readonly fit: GlmFit | CoxFit;
}

/** The model without one site, or why there is none. */
type Fold = Trained | Finding;

/** @throws AlthingError `job.invalid` for a bad formula or combination of keys */
export function exactValidation(spec: ValidationSpec, setting: StudySetting): ExactAnalysis<Validation> {
	const model = siteModelOf(spec, setting);
	const scoring = scoringOf(model, spec, setting);
	// Only their coefficients are used, so these fits save the sums of robust errors.
	const foldFitter = siteModelOf({ ...spec, errors: "model" }, setting).analysis;
	const folds = spec.crossValidation === false ? 0 : setting.organizations.length;
	const advice = createFinding("study.advice/unvalidated_fit", { analysis: pooledFitText(spec, model.type) });
	const limits = performanceLimits(scoring);
	return {
		// Computations in shared sums wait while others count.
		maxSums: model.analysis.maxSums + limits.maxSums + 2 * MAX_GUARD_SUMS,
		maxLength: Math.max(
			(1 + folds) * model.analysis.maxLength,
			2 * limits.maxLength + ownResultsLength(PERFORMANCE_VALUES, setting),
		),
		steps: () => stepsOf(scoring, model.analysis, folds > 0 ? foldFitter : undefined, advice),
	};
}

function scoringOf({ type, design }: SiteModel, { horizon }: ValidationSpec, setting: StudySetting): Scoring {
	if (type === "poisson")
		throw refuseJob(
			"Validation covers logistic, linear and Cox models. Choose the family binomial or gaussian.",
		);
	if (type === "cox" && horizon === undefined)
		throw refuseJob(
			"The calibration of a Cox model is assessed at a chosen time. Set `horizon`, such as 1825 for five years in days.",
		);
	if (design.response.hasTrials)
		throw refuseJob("Validation does not support cbind(). Give each trial its own row.");
	if (design.strata.length > 0)
		throw refuseJob(
			"Validation needs a single baseline hazard, so it does not support strata(). Add the stratifying column as an ordinary term instead.",
		);
	return { type, design, setting, horizon };
}

function* stepsOf(
	scoring: Scoring,
	fitter: Fitter,
	foldFitter: Fitter | undefined,
	advice: Finding,
): Steps<ExactSum, Validation> {
	const admission = yield* admitSites(scoring, foldFitter !== undefined, advice);
	const { sites, canCrossValidate } = admission;

	const leftOut = canCrossValidate ? sites : [];
	const [first, ...others] = yield* together<Fold>(
		[
			train(scoring, fitter, sites),
			...leftOut.map((site) => trainWithout(scoring, foldFitter!, sites, site)),
		],
		"fit ",
	);
	const whole = first as Trained;
	const folds = new Map(leftOut.map((site, at) => [site, comparable(others[at]!, whole)]));

	const measured = yield* measureAll(scoring, admission, whole, folds);
	const { fit, shift } = whole;
	const { records, persons, events } = measured.apparent;
	const reported = scoring.setting.organizations.map((site, at) => ({
		site,
		...siteOutcome(at, admission, folds.get(at), measured.bySite[at]),
	}));
	return {
		kind: "validation",
		formula: fit.formula,
		model: scoring.type,
		...(scoring.type !== "cox" && { metrics: "pooled" as const }),
		...(fit.eventLevel !== undefined && { eventLevel: fit.eventLevel }),
		records,
		dropped: fit.dropped,
		contributors: sites.length,
		...(persons !== undefined && { persons }),
		...(events !== undefined && { events }),
		fit,
		...(scoring.type === "cox" && { logBaselineHazard: shift }),
		apparent: measured.apparent,
		...(measured.crossValidated && { crossValidated: measured.crossValidated }),
		sites: reported,
		warnings: [
			...fit.warnings,
			...exclusionWarnings(reported, exclusionAdvice(admission, advice)),
			...(foldFitter && !measured.crossValidated ? [createFinding("study.not_cross_validated")] : []),
			...(measured.crossValidated && measured.crossValidated.records < records
				? [createFinding("study.partly_cross_validated")]
				: []),
		],
	};
}

function* train(scoring: Scoring, fitter: Fitter, sites: readonly number[]): Steps<ExactSum, Trained> {
	const fit = yield* overView(fitter.steps(), onlySites(sites));
	const estimates = new Map(fit.coefficients.map(({ term, estimate }) => [term, estimate]));
	const beta = Float64Array.from(scoring.design.terms, ({ name }) => estimates.get(name) ?? 0);
	if (fit.kind !== "cox") return { fit, beta, shift: 0 };

	const scored = scoredView(scoring, new Map(sites.map((site) => [site, { beta, shift: 0 }])));
	return { fit, beta, shift: yield* overView(meanLogHazard(scoring.horizon!, fit.events), scored) };
}

function* trainWithout(
	scoring: Scoring,
	fitter: Fitter,
	sites: readonly number[],
	site: number,
): Steps<ExactSum, Fold> {
	try {
		return yield* train(
			scoring,
			fitter,
			sites.filter((other) => other !== site),
		);
	} catch (error) {
		if (isRefusal(error)) return createFinding("study.withheld/fold_refused", { refusal: error.finding });
		throw error;
	}
}

function comparable(fold: Fold, whole: Trained): Fold {
	if ("code" in fold || fold.fit.coefficients.length === whole.fit.coefficients.length) return fold;
	return createFinding("study.withheld/own_level");
}

function* measureAll(
	scoring: Scoring,
	{ sites, external }: Admission,
	whole: Trained,
	folds: ReadonlyMap<number, Fold>,
) {
	const predictors = new Map(
		[...folds].flatMap(([site, fold]) => ("code" in fold ? [] : [[site, fold] as const])),
	);
	const [own, foreign] = [
		scoredView(scoring, new Map(sites.map((site) => [site, whole]))),
		scoredView(scoring, predictors),
	];
	const measureAt = (site: number) => {
		if (external.includes(site))
			return testExternally(scoring, whole.fit, scoredView(scoring, new Map([[site, whole]])));
		return predictors.has(site) ? overView(performanceOf(scoring, false), foreign) : undefined;
	};

	const pooled = (predictors.size > 0 ? [own, foreign] : [own]).map((view) =>
		overView(performanceOf(scoring, true), view),
	);
	const atSites = predictors.size + external.length > 0 ? [sitePerformances(scoring, measureAt)] : [];
	const results = yield* together<unknown>([...pooled, ...atSites], "performance ");

	const [apparent, crossValidated] = results.slice(0, pooled.length) as [Performance, Performance?];
	return { apparent, crossValidated, bySite: (results[pooled.length] ?? []) as (Performance | undefined)[] };
}

function exclusionAdvice({ sites, external, failures }: Admission, pooledFit: Finding): Finding[] {
	const nearest =
		sites.length + external.length === failures.length
			? createFinding("study.advice/no_cross_validation")
			: pooledFit;
	return [createFinding("study.advice/ask_excluded_sites"), nearest];
}

function siteOutcome(
	site: number,
	{ sites, external, failures }: Admission,
	fold: Fold | undefined,
	performance: Performance | undefined,
) {
	const failure = failures[site];
	if (failure && external.includes(site))
		return performance
			? { excluded: failure, performance }
			: { excluded: withAdvice(failure, [createFinding("study.advice/not_tested")]) };
	if (!sites.includes(site)) return { excluded: failure! };
	if (failure) return { withheld: failure };
	if (fold === undefined) return {};
	if ("code" in fold) return { withheld: fold };
	return performance ? { performance } : { withheld: createFinding("study.withheld/extreme_predictions") };
}
