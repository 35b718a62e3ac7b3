/** The model of a meta-analysis or a validation: Cox's if the outcome is `Surv()`, and otherwise a GLM. */

import { needsOf } from "../cohort/needs.ts";
import { refuseJob } from "../contract/addedKeys.ts";
import type { ExactAnalysis } from "../contract/analysis.ts";
import type { BasicFamily, CoxFit, GlmFit, ModelType } from "../contract/answer.ts";
import type { AnalysisSpec, Need } from "../contract/kind.ts";
import type { StudySetting } from "../contract/table.ts";
import { parseFormula } from "../formula/parse.ts";
import { isCall } from "../formula/syntax.ts";
import type { Design } from "../formula/types.ts";
import { exactGlm, glmDesign, withFamily } from "../regression/glm.ts";
import type { StatedGlm } from "../regression/keys.ts";
import { exactCox } from "../survival/cox.ts";
import { coxDesignOf } from "../survival/coxModel.ts";

export type ModelKeys = Pick<
	StatedGlm,
	"formula" | "reference" | "weights" | "offset" | "errors" | "ridge"
> & { readonly family?: BasicFamily | undefined; readonly horizon?: number | undefined };

export interface SiteModel {
	readonly type: ModelType;
	/** With all levels of the schema. A fit lacks the terms of the levels that its records lack. */
	readonly design: Design;
	readonly analysis: ExactAnalysis<GlmFit | CoxFit>;
}

export function isSurvival(formula: string): boolean {
	return isCall(parseFormula(formula).response, "Surv");
}

/** Whether an analysis of any kind models a time to an event. */
export function isSurvivalModel({ formula }: AnalysisSpec & { readonly formula?: string }): boolean {
	return formula !== undefined && isSurvival(formula);
}

/** @throws AlthingError `job.invalid` for a bad formula or combination of keys */
export function siteModelOf(keys: ModelKeys, setting: StudySetting): SiteModel {
	const model = isSurvival(keys.formula) ? coxOf(keys, setting) : glmOf(keys, setting);
	if (model.design.usesSite)
		throw refuseJob(
			"This analysis treats each site separately, so its formula cannot use site(). Remove it.",
		);

	// Fits are matched by the names of their terms.
	const names = model.design.terms.map(({ name }) => name);
	const repeated = names.find((name, j) => names.indexOf(name) < j);
	if (repeated !== undefined)
		throw refuseJob(`Two terms are named "${repeated}". Put the numeric column in I(), or rename it.`);
	return model;
}

/** Fills in a GLM's family, so that approvers see it. */
export function withModelFamily<Keys extends ModelKeys>(keys: Keys, setting: StudySetting): Keys {
	const { type } = siteModelOf(keys, setting);
	return type === "cox" ? keys : { ...keys, family: type };
}

export function modelNeeds(keys: ModelKeys, setting: StudySetting): Need[] {
	return needsOf(siteModelOf(keys, setting).design, setting, keys.offset);
}

function coxOf(keys: ModelKeys, setting: StudySetting): SiteModel {
	const { formula, reference, weights, errors, ridge, horizon } = keys;
	if (keys.family !== undefined) throw refuseJob("A Surv() outcome means a Cox model. Remove `family`.");
	if (keys.offset !== undefined) throw refuseJob("Write a Cox model's offset in its formula, as offset(x).");
	const spec = { kind: "cox", formula, reference, weights, errors, ridge, horizon } as const;
	return { type: "cox", design: coxDesignOf(spec, setting), analysis: exactCox(spec, setting) };
}

function glmOf(keys: ModelKeys, setting: StudySetting): SiteModel {
	const { formula, family, reference, weights, offset, errors, ridge } = keys;
	if (keys.horizon !== undefined) throw refuseJob("`horizon` needs a Surv() outcome. Remove it.");
	const spec = withFamily(
		{ kind: "glm", formula, family, reference, weights, offset, errors, ridge },
		setting,
	);
	return {
		type: spec.family as BasicFamily,
		design: glmDesign(spec, setting),
		analysis: exactGlm(spec, setting),
	};
}
