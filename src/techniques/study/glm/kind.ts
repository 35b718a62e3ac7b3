/** The analysis `glm`. */

import { needsOf } from "../cohort/needs.ts";
import { withComparisons } from "../comparisons/withComparisons.ts";
import { refuseJob } from "../contract/addedKeys.ts";
import type { GlmFit } from "../contract/answer.ts";
import type { AnalysisKind } from "../contract/kind.ts";
import type { StudySetting } from "../contract/table.ts";
import { withCorrelation } from "../gee/withCorrelation.ts";
import { withImputation } from "../imputation/imputedKind.ts";
import { clusterReveals } from "../mixed/clusterDisclosures.ts";
import { clusteredGlm, sharedPart } from "../mixed/clusteredGlm.ts";
import { type ClusterTerm, clusterTermOf, hasComponents } from "../mixed/clusterTerm.ts";
import { buildMixedDesign } from "../mixed/randomDesign.ts";
import { privateGlm } from "../privateRegression/analyses.ts";
import { foreseeIntervals } from "../privateRegression/foresee.ts";
import { hasScale } from "../regression/dispersedFamilies.ts";
import { countDispersionSums } from "../regression/dispersion.ts";
import { describeDispersionSum, describeScaleSums, glmReveals } from "../regression/fitDisclosures.ts";
import { exactGlm, glmDesign, withFamily } from "../regression/glm.ts";
import { glmKeys, type StatedGlm } from "../regression/keys.ts";
import { withStandardization } from "../risks/withStandardization.ts";
import { listModelSets } from "../summedSets.ts";
import { discloseAsModel } from "../terms/modelSums.ts";
import { checkFamily, requireBasicFamily } from "./familyLimits.ts";
import { glmAsModel } from "./model.ts";
import { glmCells, glmPresentation } from "./section.ts";
import { glmAveraging } from "./standardization.ts";
import { withComponents } from "./withComponents.ts";

declare module "../contract/answer.ts" {
	interface ResultsByKind {
		glm: GlmFit;
	}
}

const ofCompleteRecords: AnalysisKind<StatedGlm, GlmFit> = {
	keys: glmKeys,
	budgetWeight: 4,
	resolved(spec, setting) {
		const { family, link } = withFamily(sharedPart(spec), setting);
		return { ...spec, family, ...(link && { link }) };
	},
	columns: (spec, setting) => glmDesign(sharedPart(spec), setting).columns,
	needs: (spec, setting) => needsOf(glmDesign(sharedPart(spec), setting), setting, spec.offset),
	reveals(spec, setting) {
		const term = clusterTermOf(spec.formula, setting);
		const shared = sharedPart(spec);
		return [
			...glmReveals(shared, setting),
			...describeDispersionSums(shared, setting),
			...(term ? clusterReveals(term, setting) : [NULL_MODEL]),
		];
	},
	private(spec, setting, bounds) {
		if (checkedTerm(spec, setting) !== undefined)
			throw refuseJob(
				"Random intercepts and strata() have no differentially private form. Remove the term, or set privacy.mechanism to none.",
			);
		return privateGlm(
			requireBasicFamily(withFamily(spec, setting)),
			glmDesign(spec, setting),
			setting,
			bounds,
		);
	},
	foresee: (spec, setting, prospect) =>
		foreseeIntervals(glmDesign(spec, setting), prospect, spec.family !== "gaussian"),
	exact(spec, setting) {
		const term = checkedTerm(spec, setting);
		return term ? clusteredGlm(spec, term, setting) : exactGlm(spec, setting);
	},
	disclosedAs: discloseAsModel(),
	// An intercept for each site or person is not an expression that the submitter chose.
	summed: (spec, setting) => listModelSets(glmDesign(sharedPart(spec), setting), spec, setting),
	clusters: "intercepts",
	smallCells: glmCells,
	presentation: glmPresentation,
	model: glmAsModel,
	loadReport: async () => (await import("./report.ts")).glmReport,
};

export const glmKind = withComparisons(
	withImputation(
		withStandardization(withCorrelation(withComponents(ofCompleteRecords)), glmAveraging),
		glmDesign,
	),
	(spec, setting) =>
		hasComponents(spec.formula)
			? buildMixedDesign(spec, setting).fixed
			: glmDesign(sharedPart(spec), setting),
);

function describeDispersionSums(spec: StatedGlm, setting: StudySetting): string[] {
	if (hasScale(spec.family)) return describeScaleSums(withFamily(spec, setting), setting);
	const sums = countDispersionSums(withFamily(spec, setting).family, glmDesign(spec, setting));
	return sums > 0 ? [describeDispersionSum(setting)] : [];
}

const NULL_MODEL =
	"the same sums for the model with only an intercept, and the part of the log likelihood that depends on the outcomes and weights alone";

/** @throws AlthingError `job.invalid`, also if `reml` would have no effect */
function checkedTerm(spec: StatedGlm, setting: StudySetting): ClusterTerm | undefined {
	const term = clusterTermOf(spec.formula, setting);
	checkFamily(spec, term);
	if (
		spec.reml === undefined ||
		(term?.isRandom && withFamily(sharedPart(spec), setting).family === "gaussian")
	)
		return term;
	throw refuseJob("`reml` applies only to the gaussian family with random effects. Remove it.");
}
