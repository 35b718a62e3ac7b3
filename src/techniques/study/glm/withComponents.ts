/** Gives `glm` random slopes, nested levels, and the clusters' own effects. */
import { AlthingError } from "../../../../crypto/error.ts";
import type { GlmFit } from "../contract/answer.ts";
import type { AnalysisKind } from "../contract/kind.ts";
import { parseFormula } from "../formula/parse.ts";
import { sharedPart } from "../mixed/clusteredGlm.ts";
import { hasComponents, listBars } from "../mixed/clusterTerm.ts";
import { describeComponentSums, describeEffectSums } from "../mixed/componentDisclosures.ts";
import { buildMixedModel } from "../mixed/mixedModel.ts";
import { buildMixedDesign } from "../mixed/randomDesign.ts";
import { glmReveals } from "../regression/fitDisclosures.ts";
import type { StatedGlm } from "../regression/keys.ts";
import { summedModel } from "../summedSets.ts";

type GlmKind = AnalysisKind<StatedGlm, GlmFit>;

export function withComponents(kind: GlmKind): GlmKind {
	return {
		...kind,
		columns: (spec, setting) =>
			hasComponents(spec.formula)
				? buildMixedDesign(spec, setting).fixed.columns
				: kind.columns(spec, setting),
		needs: (spec, setting) =>
			hasComponents(spec.formula) ? buildMixedDesign(spec, setting).listNeeds() : kind.needs!(spec, setting),
		summed: (spec, setting) =>
			hasComponents(spec.formula)
				? [buildMixedDesign(spec, setting).describeSums((design) => summedModel(design, {}))]
				: kind.summed(spec, setting),
		reveals: (spec, setting) => [
			...(hasComponents(spec.formula)
				? [...glmReveals(sharedPart(spec), setting), ...describeComponentSums(spec.formula, setting)]
				: kind.reveals(spec, setting)),
			...describeEffectSums(spec, setting),
		],
		exact(spec, setting) {
			checkEffectsKey(spec);
			return hasComponents(spec.formula) ? buildMixedModel(spec, setting) : kind.exact(spec, setting);
		},
		private(spec, setting, bounds) {
			checkEffectsKey(spec);
			if (!hasComponents(spec.formula)) return kind.private!(spec, setting, bounds);
			throw new AlthingError(
				"job.invalid",
				"Random effects have no differentially private form. Remove the terms, or set privacy.mechanism to none.",
			);
		},
	};
}

function checkEffectsKey({ formula, clusterEffects }: StatedGlm): void {
	if (clusterEffects && listBars(parseFormula(formula).predictors).length === 0)
		throw new AlthingError(
			"job.invalid",
			"`clusterEffects` applies only to a model with random terms. Remove it.",
		);
}
