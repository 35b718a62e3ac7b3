/** The item of the disclosure statement that all models share, because they share most of what they reveal. */
import type { AnalysisSpec, SpecWithKind, SumsItem } from "../contract/kind.ts";
import type { StudySetting } from "../contract/table.ts";
import { clusterHeadlines } from "../mixed/clusterDisclosures.ts";
import { formulaOfTerms } from "../mixed/clusterTerm.ts";
import { showsOwnEffects } from "../mixed/componentDisclosures.ts";
import { usesSite } from "../regression/fitDisclosures.ts";

/** @param addition a noun phrase for what this kind reveals beyond a model's sums */
export function discloseAsModel(addition?: string): SumsItem {
	return { id: "model_sums", describe: describeModelSums, addition, showsOwnTotals };
}

function showsOwnTotals({ spec, kind }: SpecWithKind, setting: StudySetting): boolean {
	const model = { ...(spec as AnalysisSpec & { formula: string }), clusters: kind.clusters };
	if (usesSite(formulaOfTerms(model.formula, model))) return true;
	return showsOwnEffects(model, setting);
}

function describeModelSums(analyses: readonly SpecWithKind[], setting: StudySetting): string {
	const models = analyses.map(({ spec, kind }) => ({
		...(spec as AnalysisSpec & { formula: string; baseline?: string; family?: string }),
		clusters: kind.clusters,
	}));
	const byKind = analyses.toSorted((a, b) => (a.spec.kind < b.spec.kind ? -1 : 1));
	return [
		"for each model, counts of levels and sums of products of its terms at every step, which reveal more than the coefficients, possibly one organization's totals or a single record's values",
		...(models.some((model) => usesSite(formulaOfTerms(model.formula, model)))
			? ["with site(), each organization's own totals"]
			: []),
		...clusterHeadlines(models, setting),
		...(models.some((model) => "correlation" in model && model.correlation !== undefined)
			? ["with a working correlation, the totals of a person or cluster with an unusual number of records"]
			: []),
		...new Set(byKind.flatMap(({ kind }) => kind.disclosedAs.addition ?? [])),
		...(models.some(({ family }) => family === "negative_binomial")
			? [
					"with the negative binomial family, how many records have each count, even a rare or the largest one",
				]
			: []),
		...(models.some(({ baseline }) => baseline === "common")
			? ["with a common baseline, counts and sums of the terms in each time interval"]
			: []),
		...(models.some((model) => "revealTimes" in model && model.revealTimes)
			? ["with `revealTimes`, the time of every single event"]
			: []),
		...(models.some(({ clusters }) => clusters === "baselines")
			? ["for a Cox model's baseline hazard, counts of events and summed risks in intervals of time"]
			: []),
	].join("; ");
}
