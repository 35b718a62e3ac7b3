/** The analysis `glm`. */
import { needsOf } from "../cohort/needs.ts";
import type { GlmFit } from "../contract/answer.ts";
import type { AnalysisKind } from "../contract/kind.ts";
import { privateGlm } from "../privateRegression/analyses.ts";
import { foreseeIntervals } from "../privateRegression/foresee.ts";
import { exactGlm, glmDesign, withFamily } from "../regression/glm.ts";
import { glmKeys, type StatedGlm } from "../regression/keys.ts";
import { glmReveals } from "./fitDisclosures.ts";

export const glmKind: AnalysisKind<StatedGlm, GlmFit> = {
	keys: glmKeys,
	budgetWeight: 4,
	resolved: withFamily,
	columns: (spec, setting) => glmDesign(spec, setting).columns,
	needs: (spec, setting) => needsOf(glmDesign(spec, setting), setting, spec.offset),
	reveals: (spec, setting) => [
		...glmReveals(spec, setting),
		"the same sums for the model with only an intercept, and the part of the log likelihood that depends on the outcomes and weights alone",
	],
	private: (spec, setting, bounds) =>
		privateGlm(withFamily(spec, setting), glmDesign(spec, setting), setting, bounds),
	foresee: (spec, setting, prospect) =>
		foreseeIntervals(glmDesign(spec, setting), prospect, spec.family !== "gaussian"),
	exact: exactGlm,
};
