/** An exact proportional odds model, and the order of its outcome's levels. */
import { AlthingError } from "#crypto/error.ts";
import { buildDesign, compileOutcome, findOutcomeReference, type Outcome } from "../categorical/design.ts";
import { categoricalFindings } from "../categorical/findings.ts";
import { type CategoricalModel, fitLevels, planFit } from "../categorical/fit.ts";
import type { CategoricalFit } from "../categorical/result.ts";
import type { ExactAnalysis } from "../contract/analysis.ts";
import { pastGuards } from "../contract/composition.ts";
import type { StudySetting } from "../contract/table.ts";
import { type Factor, findLevel, withLevels } from "../formula/factors.ts";
import { parseFormula } from "../formula/parse.ts";
import { CUT_FUNCTIONS } from "../formula/spellings.ts";
import { isCall } from "../formula/syntax.ts";
import { isExposedByFit, isExposedByTest } from "./exposure.ts";
import type { OrdinalSpec } from "./keys.ts";
import { buildOrdinalLikelihood } from "./likelihood.ts";
import { countTestWords, type ProportionalOdds, testProportionalOdds } from "./oddsTest.ts";

/**
 * logit P(Y ≤ level) = threshold − linear predictor, as in R's `MASS::polr`. The `coefficients` are the slopes, one for
 * each column of `predictor`, and then the thresholds between the `levels`. Those have names such as `mild|severe`, and no
 * `ratio`. An odds ratio above 1 favors higher levels.
 */
export interface OrdinalFit extends CategoricalFit {
	readonly kind: "ordinal";
	readonly proportionalOdds?: ProportionalOdds;
}

/** @throws AlthingError `job.invalid` */
export function buildOrdinalModel(spec: OrdinalSpec, setting: StudySetting): CategoricalModel {
	const factor = compileOutcome(spec.formula, setting);
	if (factor.isChosen || findOutcomeReference(factor, spec, setting) !== undefined)
		throw new AlthingError(
			"job.invalid",
			`An ordered outcome has no reference level. List the levels of "${factor.name}" under \`order\` instead.`,
		);
	const design = buildDesign(
		spec,
		setting,
		orderLevels(factor, spec),
		(levels, columns) => levels + columns - 2,
	);
	return { ...design, buildLikelihood: buildOrdinalLikelihood, exposesGroup: isExposedByFit };
}

/** A schema often lists a category's values alphabetically, so their order there says nothing. */
function orderLevels(factor: Factor, { formula, order }: OrdinalSpec): Outcome {
	const { name, column, levels } = factor;
	const all = [...levels.keys()];
	if (order === undefined) {
		if (isCall(parseFormula(formula).response, ...CUT_FUNCTIONS)) return factor;
		if (column?.kind === "number" && levels.every((level) => Number.isFinite(Number(level))))
			return withLevels(
				factor,
				all.sort((a, b) => Number(levels[a]) - Number(levels[b])),
			);
		throw new AlthingError(
			"job.invalid",
			`The levels of "${name}" have no known order. Add the key \`order\`, and arrange these levels in it from the lowest to the highest: ${JSON.stringify(levels)}`,
		);
	}

	const listed = order.map((level) => findLevel(factor, String(level)));
	if (new Set(listed).size < listed.length)
		throw new AlthingError("job.invalid", `\`order\` has a level of "${name}" twice. List each level once.`);
	const others = all.filter((level) => !listed.includes(level));
	return { ...withLevels(factor, [...listed, ...others]), unordered: others.length };
}

/** @throws AlthingError as {@link buildOrdinalModel} */
export function exactOrdinal(spec: OrdinalSpec, setting: StudySetting): ExactAnalysis<OrdinalFit> {
	const model = buildOrdinalModel(spec, setting);
	const { maxSums, maxLength } = planFit(model);
	const mayTest = spec.proportionalOddsTest !== false;
	const shape = { thresholds: model.outcome.levels.length - 1, width: model.design.terms.length };
	return {
		maxSums: maxSums + Number(mayTest),
		maxLength: Math.max(maxLength, mayTest ? countTestWords(shape) : 0),
		*steps(weights) {
			const { fit, data, solution } = yield* fitLevels(model, spec, setting, weights);
			// The test treats every record and unit of weight as independent.
			const isTested = mayTest && fit.errors === "model";
			const { smallestCell } = data;
			const isWithheld = isTested && data.groups.some((units) => isExposedByTest(units, smallestCell));
			const tests =
				isTested && !isWithheld ? yield* pastGuards(testProportionalOdds(data, solution.beta)) : {};
			const warnings = isWithheld
				? [...fit.warnings, categoricalFindings.create("study.no_odds_test", { smallestCell })]
				: fit.warnings;

			const columns = data.design.terms.slice(1).map(({ expression }) => expression);
			const coefficients = [
				...fit.coefficients.slice(0, columns.length),
				...fit.coefficients.slice(columns.length).map(({ ratio: _, ...threshold }) => threshold),
			];
			return { kind: "ordinal", ...fit, coefficients, predictor: { columns }, ...tests, warnings };
		},
	};
}
