/** An exact GLM with its measures of fit, and what the keys of `glm` mean under the public schema. */

import { log } from "#src/statistics/elementary.ts";
import type { ExactAnalysis, ExactSum, Steps } from "../contract/analysis.ts";
import type { GlmFit } from "../contract/answer.ts";
import { alongside, pastGuards } from "../contract/composition.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import { isRefusal } from "../findings/table.ts";
import { findColumn } from "../formula/columns.ts";
import { designOf } from "../formula/design.ts";
import { parseFormula } from "../formula/parse.ts";
import type { Design, DesignOptions } from "../formula/types.ts";
import { hasScale } from "./dispersedFamilies.ts";
import { countDispersionSums, findResiduals, measureDispersion } from "./dispersion.ts";
import { type FittedGlm, fitLength, fitModel, guardGlm, MAX_FIT_SUMS, profileLikelihood } from "./glmFit.ts";
import { type GlmModel, lossSize, meanOnly, nullModel, rowReader, solve } from "./glmModel.ts";
import type { GlmSpec, StatedGlm } from "./keys.ts";
import { clusterGuardSums } from "./localGuards.ts";
import { MAX_NEWTON_SUMS, MAX_START_SUMS, newtonLength } from "./newton.ts";
import { notConverged } from "./noEstimate.ts";
import { preciseSum } from "./preciseSum.ts";
import { TermRefusal } from "./refusedTerm.ts";
import { countThetaWords } from "./theta.ts";

const MAX_NULL_SUMS = 3;
/** The greatest relative rounding error of a null deviance that needs no further sum. */
const NULL_PRECISION = 1e-7;

/** @throws AlthingError as {@link glmDesign} */
export function exactGlm(stated: StatedGlm, setting: StudySetting): ExactAnalysis<GlmFit> {
	const spec = withFamily(stated, setting);
	const design = glmDesign(spec, setting);
	// The plan of an imputation reserves its longest sum for each copy and sweep.
	const sharesRounds = !("impute" in spec && spec.impute);
	return {
		maxSums:
			MAX_FIT_SUMS +
			MAX_START_SUMS +
			MAX_NEWTON_SUMS +
			(sharesRounds ? 1 + MAX_NULL_SUMS : 1) +
			clusterGuardSums(design) +
			countDispersionSums(spec.family, design),
		maxLength:
			fitLength(design) +
			(sharesRounds ? newtonLength(1) : 0) +
			(hasScale(spec.family) ? countThetaWords(design.terms.length) : 0),
		*steps(weights) {
			const model = yield* guardGlm(spec, design, setting, weights);
			const fitting = pastGuards(advisingStrata(fitModel(model, spec, setting, weights)));
			const [fitted, nullSums] = yield* fitWithNull(fitting, model, {
				hasRowWeights: weights !== undefined,
				sharesRounds,
			});

			const pearson = yield* pastGuards(measureDispersion(model, findResiduals(fitted)));

			const hasCriterion = fitted.hasLikelihood && weights === undefined && !spec.ridge;
			const { logLikelihood, aic, ...measures } = measuresOf(fitted, nullSums);
			const criterion = hasCriterion && { logLikelihood, aic };
			const event = design.response.levels && { eventLevel: design.response.levels[1] };
			return {
				kind: "glm",
				family: spec.family,
				...event,
				...fitted.fit,
				...measures,
				...pearson,
				...criterion,
			};
		},
	};
}

/** An organization without events has no finite intercept, which only `strata(site())` can do without. */
function* advisingStrata(steps: Steps<ExactSum, FittedGlm>): Steps<ExactSum, FittedGlm> {
	try {
		return yield* steps;
	} catch (error) {
		if (!isRefusal(error, "study.separation")) throw error;
		const terms = error.facts.terms as readonly string[];
		if (!terms.some((term) => term.startsWith("site()"))) throw error;
		throw new TermRefusal("site", createRefusal("study.separation/sites", { terms }));
	}
}

/** @throws AlthingError `job.invalid` for a bad formula or column */
export function glmDesign(spec: StatedGlm & Pick<DesignOptions, "grouping">, setting: StudySetting): Design {
	const { formula, reference, offset, weights, grouping } = spec;
	const column = weights === undefined ? undefined : findColumn(setting, weights);
	const isBinomial = spec.family === "binomial" || spec.family === "quasibinomial";
	const takesTrials = isBinomial || spec.family === undefined;
	const options = { reference, offset, grouping, takesTrials, weights: column?.name };
	const design = designOf(formula, setting, options);
	const [low, high] = design.response.bounds;
	const isOneOrTwo = isBinomial && low === 1 && high === 2;
	return isOneOrTwo ? designOf(formula, setting, { ...options, binary: true }) : design;
}

/**
 * Fills in the link of the gamma family, and the family from the outcome's public schema. A column with the bounds 0 and 1 may also hold proportions.
 * The binomial family is safe for those: it refuses them unless the errors are robust, and then it is valid.
 */
export function withFamily(spec: StatedGlm, setting: StudySetting): GlmSpec {
	if (spec.family === "gamma") return { ...spec, family: spec.family, link: spec.link ?? "inverse" };
	if (spec.family !== undefined) return { ...spec, family: spec.family };
	const { levels, bounds, hasTrials } = glmDesign(spec, setting).response;
	const isUnitColumn =
		bounds[0] === 0 && bounds[1] === 1 && parseFormula(spec.formula).response.kind === "name";
	return { ...spec, family: levels !== undefined || hasTrials || isUnitColumn ? "binomial" : "gaussian" };
}

/** The null model's loss, and the part of the log likelihood that no coefficient changes. */
type NullSums = readonly [nullLoss: number, constant: number];

/** Fits the null model too, in the same rounds or afterward. */
function* fitWithNull(
	fitting: Steps<ExactSum, FittedGlm>,
	model: GlmModel,
	{ hasRowWeights, sharesRounds }: { readonly hasRowWeights: boolean; readonly sharesRounds: boolean },
): Steps<ExactSum, [FittedGlm, NullSums]> {
	const { design, organizations } = model.data;
	const isMeanEnough = !design.hasIntercept || !(design.weights || design.offset || hasRowWeights);
	function* fitNull(full: GlmModel, beta?: Float64Array): Steps<ExactSum, NullSums> {
		const nullBeta = isMeanEnough ? meanOnly(nullModel(full)) : (yield* solve(nullModel(full))).beta;
		return yield* closingSum(full, beta, nullBeta, sharesRounds && hasNullModel(full) ? MAX_NULL_SUMS : 1);
	}
	// As in `glm.nb`, the null model has the theta of the full one.
	if (!sharesRounds || model.family?.scale === "theta") {
		const fitted = yield* fitting;
		return [fitted, yield* fitNull(fitted.model, fitted.solution.beta)];
	}

	const [fitted, nullSums] = yield* alongside(fitting, fitNull(model), organizations);
	// A record whose mean is half of its limit would alone have a greater loss than this.
	const mayBeLimited = model.family?.link === log && -fitted.solution.logLikelihood > model.maxExpected / 4;
	if (mayBeLimited) yield* closingSum(model, fitted.solution.beta, meanOnly(nullModel(model)));
	return [fitted, nullSums];
}

/** With the inverse link, a linear predictor of 0 gives no mean. */
function hasNullModel({ data, family }: GlmModel): boolean {
	return data.design.hasIntercept || !family?.isInverse;
}

/** Returns the measures of fit, as R's `glm` defines them. */
function measuresOf(
	{ model, solution, dispersion, scaleParameters }: FittedGlm,
	[nullLoss, constant]: NullSums,
) {
	const { data, family, weightUnit } = model;
	const { design, records } = data;
	const deviance = 2 * weightUnit * Math.abs(solution.logLikelihood);
	const logLikelihood = family
		? constant + profileLikelihood(data, family, deviance)
		: (constant - records * (log((2 * Math.PI * deviance) / records) + 1)) / 2;
	return {
		dispersion,
		deviance,
		...(hasNullModel(model) && { nullDeviance: 2 * weightUnit * nullLoss }),
		logLikelihood,
		aic: 2 * (design.terms.length + scaleParameters - logLikelihood),
	};
}

/** @throws AlthingError `study.not_converged` if `beta` is given, and puts a record's mean near its limit */
function* closingSum(
	model: GlmModel,
	beta: Float64Array | undefined,
	nullBeta: Float64Array,
	maxSums = 1,
): Steps<ExactSum, NullSums> {
	const { data, family } = model;
	const unlimited = { ...nullModel(model), maxExpected: Number.POSITIVE_INFINITY };
	const local = (table: StudyTable) => {
		const frame = data.frameOf(table);
		const [readNull, read] = [rowReader(unlimited, frame, nullBeta), beta && rowReader(model, frame, beta)];
		const sums = new Float64Array(3);
		for (let row = 0; row < frame.rows; row++) {
			if (hasNullModel(model)) sums[0]! += readNull(row).loss;
			sums[1]! += family ? family.saturated(frame.y[row]!, frame.weight[row]!) : log(frame.weight[row]!);
			if (family && !family.isInverse && read && read(row).variance > model.maxExpected / 2) sums[2]!++;
		}
		return sums;
	};
	const constantSpan = 32 * data.records * (family && family.ratio !== "odds" ? data.weight.mean : 1);
	for (let pass = 1, lossSpan = 64 * lossSize(model); ; pass++) {
		const name = pass === 1 ? "null deviance" : `null deviance ${pass}`;
		const span = Float64Array.of(lossSpan, constantSpan, data.records);
		const { total, rounding } = yield* preciseSum({ name, length: 3, span, local }, data.organizations);
		const [loss = 0, constant = 0, limited = 0] = total;
		// Where the loss was continued in a straight line, its minimum is not the model's estimate.
		if (limited > 0.5) throw notConverged();
		if (pass === maxSums || rounding * lossSpan <= NULL_PRECISION * loss) return [loss, constant];

		// An offset that explains most of the outcome leaves a far smaller loss than expected.
		lossSpan = 2 * (Math.abs(loss) + rounding * lossSpan);
	}
}
