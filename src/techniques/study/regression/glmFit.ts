/** An exact GLM from its guards to its table of coefficients. */

import { log } from "#src/statistics/elementary.ts";
import { identity, multiply, multiplyVector, transpose } from "#src/statistics/matrices.ts";
import type { ExactSum, RowWeights, Steps } from "../contract/analysis.ts";
import type { Fit, GlmFit } from "../contract/answer.ts";
import type { StudySetting } from "../contract/table.ts";
import { createFinding, createRefusal } from "../findings/shared.ts";
import { isRefusal } from "../findings/table.ts";
import type { Design, Frame } from "../formula/types.ts";
import { listMeansAndTotals } from "./columnMeans.ts";
import { findFamily } from "./dispersedFamilies.ts";
import { estimateDispersion, estimateModel } from "./estimation.ts";
import type { GlmFamily } from "./families.ts";
import { describeSample, exceedsPrecision, nameErrors, warnOfErrors } from "./fitEnding.ts";
import { type GlmModel, glmModel, lossSize } from "./glmModel.ts";
import { type Guarded, guard, guardLength, MAX_GUARD_SUMS } from "./guards.ts";
import type { GlmSpec } from "./keys.ts";
import { guardErrorClusters, outcomeRange } from "./localGuards.ts";
import { MAX_NEWTON_SUMS, MAX_START_SUMS, newtonLength, type Solution, whitenedPenalty } from "./newton.ts";
import { MAX_ROBUST_SUMS, robustCovariance } from "./robustErrors.ts";
import { nonzeroPartition, type Variable } from "./smallCounts.ts";
import { waldTable } from "./wald.ts";

export const MAX_FIT_SUMS = MAX_GUARD_SUMS + MAX_START_SUMS + MAX_NEWTON_SUMS + MAX_ROBUST_SUMS;
/** A smaller loss has too few digits for a deviance, because its sum has a span of at least 1. */
const MIN_LOSS = 1e-6;

type FitSpec = Pick<GlmSpec, "family" | "link" | "errors" | "ridge">;

export interface FittedGlm {
	readonly fit: Fit & Pick<GlmFit, "link" | "pearson" | "theta">;
	readonly model: GlmModel;
	readonly solution: Solution;
	/** The one that model errors use, for a record of weight 1. */
	readonly dispersion: number;
	/** The records minus the effective number of parameters. */
	readonly residualDegrees: number;
	/** Whether the outcomes are such that the family has a likelihood. */
	readonly hasLikelihood: boolean;
	/** The likelihood's parameters besides the coefficients: 1 for a variance, a shape or theta, and otherwise 0. */
	readonly scaleParameters: number;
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
	const family = findFamily(spec);
	const extra = { length: 2, local: (frame: Frame) => unfitOutcomes(frame, family, weights !== undefined) };
	// The guards count the rows with a success, as for any outcome. A proportion's failures may not be few either.
	const failures: Variable = { ...design.response, isIndicator: false, at: ({ y }, row) => 1 - y[row]! };
	const partitions = family?.ratio === "odds" && !design.response.levels ? [nonzeroPartition(failures)] : [];
	try {
		const data = yield* guard({ design, setting, weights, extra, partitions });
		refuseOutcome(data, spec, family, errorsOf(spec, data, weights).isRobust);
		const range = spec.hasStrata ? outcomeRange(family) : undefined;
		return glmModel(yield* guardErrorClusters(data, { design, setting, weights }, range), family, spec.ridge);
	} catch (error) {
		const { name } = design.response;
		if (!isRefusal(error, "study.disclosive") || error.facts.subject !== name) throw error;
		const { variant } = error.finding.facts;
		if (variant === "far_values") throw error;
		// The usual advice is to leave the column out.
		throw createRefusal("study.disclosive/rare_outcome", {
			subject: name,
			smallestCell: setting.smallestCell,
			guard: variant!,
		});
	}
}

/** @throws AlthingError as `newton` */
export function* fitModel(
	start: GlmModel,
	spec: FitSpec,
	setting: StudySetting,
	weights?: RowWeights,
): Steps<ExactSum, FittedGlm> {
	const estimation = yield* estimateModel(start);
	const { model, expected, solution, theta } = estimation;
	const { data, family, strata } = model;
	const { needsRobust, isRobust } = errorsOf(spec, data, weights);
	const toOwnScale = strata ? identity(solution.beta.length) : uncentering(model);
	const estimates = multiplyVector(toOwnScale, solution.beta);
	if (!strata) estimates[0]! += model.shift;
	const bread = multiply(toOwnScale, solution.basis);
	const inverse = multiply(bread, transpose(bread));
	const residualDegrees = data.records - effectiveParameters(model, solution) - (strata?.count ?? 0);
	const loss = Math.abs(solution.logLikelihood);
	const pearson =
		family?.scale === "pearson" ? yield* estimateDispersion(estimation, residualDegrees) : undefined;
	const dispersion = pearson?.dispersion ?? 1;
	const scatter = family ? dispersion / model.weightUnit : (2 * loss) / residualDegrees;
	const isPerfect = family ? dispersion === 0 : loss < 1e-26 * lossSize(model);
	const { covariance, error } =
		isRobust && !isPerfect
			? yield* robustCovariance(expected, solution, bread)
			: { covariance: inverse.map((entry) => entry * scatter), error: 0 };

	const { errorClusters } = data;
	const errors = nameErrors(data, isRobust);
	const linearDegrees = errors === "clustered" ? data.units - 1 : residualDegrees;
	const usualDegrees = !family || (pearson && !isRobust) ? linearDegrees : undefined;
	const degreesOfFreedom = errorClusters ? errorClusters.clusters - 1 : usualDegrees;
	const terms = data.design.terms.map(({ name }) => name);
	const withheld = isPerfect ? terms.map(() => createFinding("study.withheld/perfect_fit")) : undefined;
	const isAlmostPerfect = pearson !== undefined && loss < MIN_LOSS;
	const isImprecise =
		!isPerfect && (isAlmostPerfect || exceedsPrecision(solution, inverse, { covariance, error }));
	const warnings = [
		isImprecise && createFinding("study.imprecise"),
		(spec.ridge ?? 0) > 0 && createFinding("study.ridge"),
		...warnOfErrors({ needsRobust, isRobust }, weights),
		theta?.estimate === null && createFinding("study.infinite_theta"),
	];
	const fit: FittedGlm["fit"] = {
		...describeSample(data, setting),
		...waldTable(terms, estimates, covariance, { degreesOfFreedom, hasRatio: !!family?.ratio, withheld }),
		errors,
		...(errorClusters && { errorClusters }),
		...(degreesOfFreedom !== undefined && { degreesOfFreedom }),
		...(family?.ratio && { ratio: family.ratio }),
		...(spec.link && { link: spec.link }),
		...(pearson && { pearson }),
		...(theta && { theta }),
		references: data.design.references,
		...listMeansAndTotals(data),
		warnings: [...data.warnings, ...warnings.filter((warning) => warning !== false)],
	};
	const isQuasi = pearson !== undefined && family?.profileLikelihood === undefined;
	return {
		fit,
		model,
		solution,
		dispersion: family ? dispersion : scatter * model.weightUnit,
		residualDegrees,
		hasLikelihood: data.extra[1] === 0 && !isPerfect && !isQuasi,
		scaleParameters: family && !family.scale ? 0 : 1,
	};
}

/** Returns the log likelihood without the sum of the family's `saturated`. */
export function profileLikelihood({ records, weight }: Guarded, family: GlmFamily, deviance: number): number {
	return family.profileLikelihood?.(deviance, records * weight.mean) ?? -deviance / 2;
}

/** Persons who have one record each are independent records, and get the errors of a table without a person. */
export function errorsOf(
	{ errors }: Pick<FitSpec, "errors">,
	{ design, units, records }: Guarded,
	weights: RowWeights | undefined,
) {
	const needsRobust = units < records || weights !== undefined || design.errorClusters !== undefined;
	return { needsRobust, isRobust: errors === undefined ? needsRobust : errors === "robust" };
}

/** Counts the outcomes outside the family's range, and those that are not whole counts. */
function unfitOutcomes({ rows, y, weight }: Frame, family: GlmFamily | undefined, ignoresWeight: boolean) {
	let outside = 0;
	let fractional = 0;
	for (let row = 0; row < rows && family; row++) {
		if (y[row]! < 0 || y[row]! > family.largest || (y[row] === 0 && family.isPositive)) outside++;
		else if (!family.isWhole(y[row]!, ignoresWeight ? 1 : weight[row]!)) fractional++;
	}
	return [outside, fractional];
}

function refuseOutcome(data: Guarded, spec: FitSpec, family: GlmFamily | undefined, isRobust: boolean): void {
	const outcome = data.design.response.name;
	const [outside, fractional] = data.extra;
	if (spec.family !== "gaussian") {
		if (outside! > 0) throw createRefusal("study.outcome/out_of_range", { outcome, family: spec.family });
		// With robust errors, the estimates need only the model of the mean to be right.
		if (fractional! > 0 && !isRobust)
			throw createRefusal("study.outcome/fractional", { outcome, family: spec.family });
	}
	const isRate = family?.link === log && data.response.mean > 0 && data.offset.spread > 0;
	if (data.response.spread === 0 && !isRate) throw createRefusal("study.outcome/constant", { outcome });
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
