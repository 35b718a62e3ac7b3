/** Gives `glm` random slopes, nested levels, and the clusters' own effects. */
import { refuseJob } from "../contract/addedKeys.ts";
import type { GlmFit } from "../contract/answer.ts";
import type { AnalysisKind } from "../contract/kind.ts";
import type { StudySetting } from "../contract/table.ts";
import { parseFormula } from "../formula/parse.ts";
import { sharedPart } from "../mixed/clusteredGlm.ts";
import { hasComponents, listBars } from "../mixed/clusterTerm.ts";
import { describeComponentSums, describeEffectSums } from "../mixed/componentDisclosures.ts";
import { buildMixedModel } from "../mixed/mixedModel.ts";
import { buildMixedDesign } from "../mixed/randomDesign.ts";
import { glmReveals } from "../regression/fitDisclosures.ts";
import { withFamily } from "../regression/glm.ts";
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
			checkRandomKeys(spec, setting);
			return hasComponents(spec.formula) ? buildMixedModel(spec, setting) : kind.exact(spec, setting);
		},
		private(spec, setting, bounds) {
			checkRandomKeys(spec, setting);
			if (!hasComponents(spec.formula)) return kind.private!(spec, setting, bounds);
			throw refuseJob(
				"Random effects have no differentially private form. Remove the terms, or set privacy.mechanism to none.",
			);
		},
	};
}

function checkRandomKeys(spec: StatedGlm, setting: StudySetting): void {
	const isMixed = () => listBars(parseFormula(spec.formula).predictors).length > 0;
	if (spec.clusterEffects && !isMixed())
		throw refuseJob("`clusterEffects` applies only to a model with random terms. Remove it.");
	if (spec.integration === undefined) return;
	if (!isMixed() || withFamily(sharedPart(spec), setting).family === "gaussian")
		throw refuseJob(
			"`integration` applies only to a logistic or Poisson model with random intercepts. Remove it.",
		);
}
