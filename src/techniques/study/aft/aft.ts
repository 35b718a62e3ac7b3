/** An exact accelerated failure time model: its guards, its fit, and the fit without terms. */
import { chiSquaredTail } from "#src/statistics/distributions.ts";
import type { ExactAnalysis, ExactSum, RowWeights, Steps } from "../contract/analysis.ts";
import type { Fit, HypothesisTest } from "../contract/answer.ts";
import { alongside, pastGuards } from "../contract/composition.ts";
import type { StudySetting } from "../contract/table.ts";
import { TEST_NAMES } from "../contract/testNames.ts";
import { listMeansAndTotals } from "../regression/columnMeans.ts";
import { errorsOf } from "../regression/glmFit.ts";
import { MAX_GUARD_SUMS } from "../regression/guards.ts";
import { describeSolution } from "../regression/likelihood.ts";
import { clusterGuardSums } from "../regression/localGuards.ts";
import { MAX_NEWTON_SUMS, newtonLength, type Solution } from "../regression/newton.ts";
import { MAX_ROBUST_SUMS } from "../regression/robustErrors.ts";
import { buildDesign, countGuardWords, type GuardedTimes, guardTimes } from "./design.ts";
import type { AftSpec, Distribution } from "./keys.ts";
import { type AftModel, buildModel, convertParameters, maximize } from "./likelihood.ts";

/**
 * log time = linear predictor + `scale` × error, as in R's `survival::survreg`. The `coefficients` are one for each column
 * of `predictor`, and then `Log(scale)`, which has no `ratio`. An exponential model lacks that one.
 */
export interface AftFit extends Fit {
	readonly kind: "aft";
	readonly distribution: Distribution;
	readonly events: number;
	/** The level of the event column that counts as an event. */
	readonly eventLevel: string;
	/** One over the shape of a Weibull or log-logistic distribution. It is 1 in an exponential model. */
	readonly scale: number;
	/** Absent with propensity weights, like `logLikelihood`. */
	readonly aic?: number;
	/** The likelihood ratio test of all terms, if there are any and the errors are model-based. */
	readonly tests?: readonly HypothesisTest[];
}

/** @throws AlthingError as {@link buildDesign} */
export function exactAft(spec: AftSpec, setting: StudySetting): ExactAnalysis<AftFit> {
	const design = buildDesign(spec, setting);
	return {
		maxSums: MAX_GUARD_SUMS + clusterGuardSums(design) + 2 * MAX_NEWTON_SUMS + MAX_ROBUST_SUMS,
		maxLength: Math.max(countGuardWords(design), newtonLength(design.terms.length + 2) + newtonLength(2)),
		*steps(weights) {
			const data = yield* guardTimes(design, spec, setting, weights);
			return yield* pastGuards(fitGuarded(data, spec, setting, weights));
		},
	};
}

function* fitGuarded(
	data: GuardedTimes,
	spec: AftSpec,
	setting: StudySetting,
	weights: RowWeights | undefined,
): Steps<ExactSum, AftFit> {
	const { design, events } = data;
	const { distribution = "weibull" } = spec;
	const model = buildModel(data, distribution, design.terms.length);
	const isTested = model.width > 0 && weights === undefined && !errorsOf(spec, data, weights).isRobust;
	const { solution, tests } = isTested
		? yield* maximizeAndTest(model)
		: { solution: yield* maximize(model, "fit"), tests: undefined };

	const reported = convertParameters(model, solution.beta);
	const fit = yield* describeSolution(model, solution, reported, { spec, setting, weights });
	const coefficients = [
		...fit.coefficients.slice(0, 1 + model.width),
		...fit.coefficients.slice(1 + model.width).map(({ ratio: _, ...logScale }) => logScale),
	];
	return {
		kind: "aft",
		distribution,
		...fit,
		coefficients,
		ratio: "time",
		scale: reported.scale,
		events,
		eventLevel: design.response.levels![1],
		predictor: { columns: [1, ...design.terms.map(({ expression }) => expression)] },
		...listMeansAndTotals(data),
		...(tests && { tests }),
	};
}

/** The model without terms shares the rounds of the fit. */
function* maximizeAndTest(model: AftModel): Steps<ExactSum, { solution: Solution; tests: HypothesisTest[] }> {
	const { data, distribution, width } = model;
	const [solution, empty] = yield* alongside(
		pastGuards(maximize(model, "fit")),
		maximize(buildModel(data, distribution, 0), "null fit"),
		data.organizations,
	);
	const statistic = Math.max(0, 2 * data.weight.mean * (solution.logLikelihood - empty.logLikelihood));
	const pValue = chiSquaredTail(statistic, width);
	return {
		solution,
		tests: [{ name: TEST_NAMES.likelihoodRatio, statistic, degreesOfFreedom: [width], pValue }],
	};
}
