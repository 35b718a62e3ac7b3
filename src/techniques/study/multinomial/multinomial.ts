/** An exact multinomial logistic model, with the tests of its terms over all levels. */
import { buildDesign, compileOutcome, findOutcomeReference } from "../categorical/design.ts";
import { type CategoricalModel, fitLevels, planFit } from "../categorical/fit.ts";
import type { CategoricalKeys } from "../categorical/keys.ts";
import { type CategoricalFit, sliceFit } from "../categorical/result.ts";
import type { ExactAnalysis } from "../contract/analysis.ts";
import type { Coefficient, HypothesisTest } from "../contract/answer.ts";
import type { SplineTerm } from "../contract/modelTerms.ts";
import type { StudySetting } from "../contract/table.ts";
import { type Factor, withReference } from "../formula/factors.ts";
import type { Spline } from "../formula/splines.ts";
import type { Design } from "../formula/types.ts";
import { knotsOf, listBends, splineEffect } from "../terms/describeTerms.ts";
import { contrastTest } from "../terms/jointTests.ts";
import { splinesOf } from "../terms/withTerms.ts";
import { buildMultinomialLikelihood } from "./likelihood.ts";

export type MultinomialSpec = CategoricalKeys & { readonly kind: "multinomial" };

/**
 * The log odds of each level against the first of `levels`, as in R's `nnet::multinom`. Each further level has one
 * coefficient for each column of `predictor`, with a name such as `severe:age`. The tests of `terms` cover all levels.
 */
export interface MultinomialFit extends CategoricalFit {
	readonly kind: "multinomial";
	readonly coefficients: readonly (Coefficient & { readonly level: string })[];
	readonly splines?: readonly MultinomialSpline[];
}

/** Its test of `nonlinearity` covers all levels. */
interface MultinomialSpline extends Omit<SplineTerm, "curve"> {
	/** One for each level after the reference. */
	readonly byLevel: readonly (Pick<SplineTerm, "curve" | "nonlinearity"> & { readonly level: string })[];
}

/** @throws AlthingError `job.invalid` */
export function buildMultinomialModel(spec: MultinomialSpec, setting: StudySetting): CategoricalModel {
	const outcome = chooseReference(compileOutcome(spec.formula, setting), spec, setting);
	const design = buildDesign(spec, setting, outcome, (levels, columns) => (levels - 1) * columns);
	return { ...design, buildLikelihood: buildMultinomialLikelihood };
}

function chooseReference(factor: Factor, spec: MultinomialSpec, setting: StudySetting): Factor {
	const level = findOutcomeReference(factor, spec, setting);
	return level === undefined ? factor : withReference(factor, String(level));
}

/** @throws AlthingError as {@link buildMultinomialModel} */
export function exactMultinomial(
	spec: MultinomialSpec,
	setting: StudySetting,
): ExactAnalysis<MultinomialFit> {
	const model = buildMultinomialModel(spec, setting);
	return {
		...planFit(model),
		*steps(weights) {
			const { fit, data } = yield* fitLevels(model, spec, setting, weights);
			const { design } = data;
			const { terms } = design;
			const labels = [...new Set(terms.slice(1).map(({ label }) => label))];
			const splines = splinesOf({ kind: spec.kind, formula: spec.formula }, setting).map((spline) =>
				describeSpline(spline, design, fit, setting),
			);
			return {
				kind: "multinomial",
				...(fit as Omit<CategoricalFit, "splines">),
				coefficients: fit.coefficients.map((one, at) => ({
					...one,
					level: fit.levels[1 + Math.floor(at / terms.length)]!,
				})),
				terms: labels.map((term) => {
					const test = testAllLevels(fit, design, term);
					return { term, ...(test && { test }) };
				}),
				...(splines.length > 0 && { splines }),
				predictor: { columns: terms.map(({ expression }) => expression) },
			};
		},
	};
}

/**
 * Returns one level's coefficients, under the names of the design's columns.
 * @param index counts the levels after the reference, from 0
 */
export function selectLevel(fit: CategoricalFit, index: number): CategoricalFit {
	const width = fit.coefficients.length / (fit.levels.length - 1);
	const own = sliceFit(fit, index * width, (index + 1) * width);
	const prefix = `${fit.levels[index + 1]}:`;
	const coefficients = own.coefficients.map(({ level: _, ...one }: Coefficient & { level?: string }) => ({
		...one,
		term: one.term.slice(prefix.length),
	}));
	return { ...own, coefficients };
}

/**
 * Tests that some combinations of a term's coefficients are 0 at every level.
 * @param combinations by default, each coefficient alone
 */
function testAllLevels(
	fit: CategoricalFit,
	{ terms }: Design,
	label: string,
	combinations?: readonly (readonly number[])[],
): HypothesisTest | undefined {
	const own = [...terms.keys()].filter((j) => terms[j]!.label === label);
	const rows = combinations ?? own.map((j) => own.map((other) => Number(other === j)));
	const levels = [...fit.levels.slice(1).keys()];
	const contrasts = levels.flatMap((level) =>
		rows.flatMap((row) => levels.flatMap((other) => row.map((value) => (other === level ? value : 0)))),
	);
	const places = levels.flatMap((level) => own.map((j) => level * terms.length + j));
	return contrastTest(fit, places, Float64Array.from(contrasts));
}

function describeSpline(
	spline: Spline,
	design: Design,
	fit: CategoricalFit,
	setting: StudySetting,
): MultinomialSpline {
	const byLevel = fit.levels
		.slice(1)
		.map((level, index) => ({ level, ...splineEffect(spline, design, selectLevel(fit, index), true) }));
	const bends = listBends(spline);
	// A spline that is only in interactions has no curve.
	const nonlinearity =
		byLevel[0]!.curve && bends.length > 0 && testAllLevels(fit, design, spline.name, bends);
	return { ...knotsOf(spline, setting.knots !== undefined), ...(nonlinearity && { nonlinearity }), byLevel };
}
