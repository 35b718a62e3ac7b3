/** An exact GLM from its guards to its table of coefficients. */

import { AlthingError, hasCode } from "../../../../crypto/error.ts";
import type { AnswerWarning } from "../../../jobs/results/answerWarnings.ts";
import { identity, multiply, multiplyVector, transpose } from "../../../statistics/matrices.ts";
import type { ExactSum, RowWeights, Steps } from "../contract/analysis.ts";
import type { Fit } from "../contract/answer.ts";
import type { StudySetting } from "../contract/table.ts";
import type { Design, Frame } from "../formula/types.ts";
import { COUNT_FAMILIES, type CountFamily } from "./families.ts";
import { type GlmModel, glmModel, lossSize, solve } from "./glmModel.ts";
import { type Guarded, guard, guardLength, MAX_GUARD_SUMS } from "./guards.ts";
import type { GlmSpec } from "./keys.ts";
import { guardErrorClusters, outcomeRange } from "./localGuards.ts";
import { MAX_NEWTON_SUMS, MAX_START_SUMS, newtonLength, type Solution, whitenedPenalty } from "./newton.ts";
import { MAX_ROBUST_SUMS, robustCovariance } from "./robustErrors.ts";
import { disclosive } from "./smallCounts.ts";
import { waldTable } from "./wald.ts";

export const MAX_FIT_SUMS = MAX_GUARD_SUMS + MAX_START_SUMS + MAX_NEWTON_SUMS + MAX_ROBUST_SUMS;
/** The numerical error, in standard errors, above which a fit warns. */
const PRECISION = 1e-5;

type FitSpec = Pick<GlmSpec, "family" | "errors" | "ridge">;

export interface FittedGlm {
	readonly fit: Fit;
	readonly model: GlmModel;
	readonly solution: Solution;
	/** The residual variance of a gaussian model, for a record of weight 1. */
	readonly dispersion: number;
	/** The records minus the effective number of parameters. */
	readonly residualDegrees: number;
	/** Whether the outcomes are such that the family has a likelihood. */
	readonly hasLikelihood: boolean;
}

/** Returns the words of the longest sum of {@link fitGlm}. */
export function fitLength(design: Design): number {
	return Math.max(guardLength(design, 2), newtonLength(design.terms.length));
}

/** @throws AlthingError `study.outcome`, and as {@link guard} and `newton` */
export function* fitGlm(
	spec: FitSpec,
	design: Design,
	setting: StudySetting,
	weights?: RowWeights,
): Steps<ExactSum, FittedGlm> {
	const model = yield* guardGlm(spec, design, setting, weights);
	return yield* fitModel(model, spec, setting, weights);
}

/** @throws AlthingError `study.outcome`, and as {@link guard} */
export function* guardGlm(
	spec: FitSpec & { readonly hasStrata?: boolean },
	design: Design,
	setting: StudySetting,
	weights?: RowWeights,
): Steps<ExactSum, GlmModel> {
	const family = spec.family === "gaussian" ? undefined : COUNT_FAMILIES[spec.family];
	const extra = { length: 2, local: (frame: Frame) => unfitOutcomes(frame, family, weights !== undefined) };
	try {
		const data = yield* guard({ design, setting, weights, extra });
		refuseOutcome(data, spec, family, errorsOf(spec, design, setting, weights).isRobust);
		const range = spec.hasStrata ? outcomeRange(family) : undefined;
		return glmModel(yield* guardErrorClusters(data, { design, setting, weights }, range), family, spec.ridge);
	} catch (error) {
		const { name } = design.response;
		if (
			!setting.behaviors.advisesNewerKeys ||
			!hasCode(error, "study.disclosive") ||
			error.facts.subject !== name ||
			error.facts.isFarOutside
		)
			throw error;
		// The usual advice is to leave the column out.
		throw disclosive(
			`The outcome "${name}" has the same value for all but fewer than ${setting.smallestCell} records or persons, so the sums would reveal them. Widen the cohort, or define a more balanced outcome. For a time to an event, use a cox analysis.`,
			name,
		);
	}
}

/** @throws AlthingError as `newton` */
export function* fitModel(
	model: GlmModel,
	spec: FitSpec,
	setting: StudySetting,
	weights?: RowWeights,
): Steps<ExactSum, FittedGlm> {
	const { data, family, strata } = model;
	const { needsRobust, isRobust } = errorsOf(spec, data.design, setting, weights);
	const solution = yield* solve(model);
	const toOwnScale = strata ? identity(solution.beta.length) : uncentering(model);
	const estimates = multiplyVector(toOwnScale, solution.beta);
	if (!strata) estimates[0]! += model.shift;
	const bread = multiply(toOwnScale, solution.basis);
	const inverse = multiply(bread, transpose(bread));
	const residualDegrees = data.records - effectiveParameters(model, solution) - (strata?.count ?? 0);
	const scatter = family ? 1 / model.weightUnit : (2 * Math.abs(solution.logLikelihood)) / residualDegrees;
	const isPerfect = !family && Math.abs(solution.logLikelihood) < 1e-26 * lossSize(model);
	const { covariance, error } =
		isRobust && !isPerfect
			? yield* robustCovariance(model, solution, bread)
			: { covariance: inverse.map((entry) => entry * scatter), error: 0 };

	const { errorClusters } = data;
	const errors = !isRobust ? "model" : setting.hasPersons || errorClusters ? "clustered" : "robust";
	const usualDegrees = family ? undefined : errors === "clustered" ? data.units - 1 : residualDegrees;
	const degreesOfFreedom = errorClusters ? errorClusters.clusters - 1 : usualDegrees;
	const terms = data.design.terms.map(({ name }) => name);
	const withheld = isPerfect ? terms.map(() => "The model fits the outcome perfectly.") : undefined;
	const diagonal = terms.map((_, j) => j * terms.length + j);
	const shifts = diagonal.map((at) => solution.error * Math.sqrt(inverse[at]! / covariance[at]!));
	const isImprecise = !isPerfect && Math.max(error, ...shifts) > PRECISION;
	const warnings = [
		isImprecise && IMPRECISE,
		(spec.ridge ?? 0) > 0 && RIDGE,
		needsRobust && !isRobust && MODEL_ERRORS,
		weights !== undefined && KNOWN_WEIGHTS,
	];
	const fit: Fit = {
		formula: data.design.formula,
		records: data.records,
		dropped: data.dropped,
		...(setting.hasPersons && { persons: data.units }),
		...waldTable(terms, estimates, covariance, { degreesOfFreedom, hasRatio: !!family, withheld }),
		errors,
		...(errorClusters && { errorClusters }),
		...(degreesOfFreedom !== undefined && { degreesOfFreedom }),
		...(family && { ratio: family.ratio }),
		references: data.design.references,
		warnings: [...data.warnings, ...warnings.filter((warning) => warning !== false)],
	};
	const hasLikelihood = data.extra[1] === 0 && !isPerfect;
	return { fit, model, solution, dispersion: scatter * model.weightUnit, residualDegrees, hasLikelihood };
}

function errorsOf(
	{ errors }: FitSpec,
	design: Design,
	{ hasPersons }: StudySetting,
	weights: RowWeights | undefined,
) {
	const needsRobust = hasPersons || weights !== undefined || design.errorClusters !== undefined;
	return { needsRobust, isRobust: errors === undefined ? needsRobust : errors === "robust" };
}

/** Counts the outcomes outside the family's range, and those that are not whole counts. */
function unfitOutcomes({ rows, y, weight }: Frame, family: CountFamily | undefined, ignoresWeight: boolean) {
	let outside = 0;
	let fractional = 0;
	for (let row = 0; row < rows && family; row++) {
		if (y[row]! < 0 || y[row]! > family.largest) outside++;
		else if (!family.isWhole(y[row]!, ignoresWeight ? 1 : weight[row]!)) fractional++;
	}
	return [outside, fractional];
}

function refuseOutcome(
	data: Guarded,
	spec: FitSpec,
	family: CountFamily | undefined,
	isRobust: boolean,
): void {
	const refusal = (problem: string) =>
		new AlthingError("study.outcome", `The outcome "${data.design.response.name}" ${problem}.`);
	const [outside, fractional] = data.extra;
	if (family && outside! > 0)
		throw refusal(
			`must be ${family.support} in the ${spec.family} family. Recode it, or choose another family`,
		);
	// With robust errors, the estimates need only the model of the mean to be right.
	if (family && fractional! > 0 && !isRobust)
		throw refusal(
			`has fractional values, which the ${spec.family} family cannot have. ${family.fractionRemedy}, or set \`errors: robust\` for a quasi-likelihood fit`,
		);
	const isRate = spec.family === "poisson" && data.response.mean > 0 && data.offset.spread > 0;
	if (data.response.spread === 0 && !isRate)
		throw refusal("has the same value in every complete record. Check the cohort and the formula");
}

/** Returns the matrix that maps the coefficients of centered columns to those of the columns themselves. */
export function uncentering({ centers }: GlmModel): Float64Array {
	const matrix = identity(centers.length);
	for (let j = 1; j < centers.length; j++) matrix[j] = -centers[j]!;
	return matrix;
}

/** Returns the trace of the hat matrix, which is the number of terms unless there is a penalty. */
function effectiveParameters({ penalty }: GlmModel, { basis }: Solution): number {
	const shrinkage = whitenedPenalty(penalty, basis);
	return penalty.reduce((sum, _, j) => sum + 1 - shrinkage[j * penalty.length + j]!, 0);
}

const IMPRECISE: AnswerWarning = {
	code: "study.imprecise",
	message:
		"Rounding may have moved the estimates or their standard errors by more than 1e-5 standard errors. The fit is almost perfect, or the weights or outcomes are extreme.",
};

const RIDGE: AnswerWarning = {
	code: "study.ridge",
	message:
		"Ridge shrinks the estimates toward 0, so the intervals and p-values do not have their usual coverage. Model errors describe the posterior under a normal prior, and robust errors the scatter of the shrunken estimates.",
};

const MODEL_ERRORS: AnswerWarning = {
	code: "study.model_errors",
	message:
		"Model errors treat the records as independent and the weights as precisions, which is wrong for a person's repeated records and for propensity weights. Use `errors: robust`.",
};

const KNOWN_WEIGHTS: AnswerWarning = {
	code: "study.known_weights",
	message: "The standard errors treat the propensity weights as known, although they were estimated.",
};
