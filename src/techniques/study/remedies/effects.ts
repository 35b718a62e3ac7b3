/** Says how a suggested analysis changes what is estimated, so that nobody takes its results for those that they asked for. */
import type { JobKeys } from "../contract/finding.ts";
import { compareFormulas } from "./repairFormula.ts";

/** A clause that follows "This line changes the analysis:". */
export interface Effect {
	readonly effect: string;
}

export const OTHER_COHORT: Effect = { effect: "it covers a different set of records" };
const OTHER_MODEL = "it fits a different kind of model, whose coefficients have a different meaning";

/** These only choose which results there are, or how they are shown. Any other key has an effect. */
const OUTPUT_KEYS = [
	"name",
	"columns",
	"times",
	"horizons",
	"thresholds",
	"sites",
	"crude",
	"levelCounts",
	"subgroups",
	"standardize",
	"restrictedMean",
	"clusterEffects",
	"proportionalHazardsTest",
	"proportionalOddsTest",
];

/** By key, the effect of leaving it out. */
const OF_REMOVAL = new Map([
	[
		"competing",
		"it censors the competing events, and so gives cause-specific hazard ratios instead of those of a Fine-Gray model",
	],
	["weights", "it is not weighted, and loses any adjustment that the weights made"],
	["offset", "it no longer adjusts for the offset, such as the time at risk"],
	["horizon", "it uses all of the follow-up"],
	["impute", "it drops incomplete records instead of imputing"],
	["ridge", "its coefficients are not penalized"],
	["baseline", "it is stratified by organization, and so compares records only within each"],
	["splitAt", "it has one hazard ratio for the whole follow-up"],
	["correlation", "it estimates the coefficients as if a cluster's records were independent"],
	["by", "it pools the groups and does not compare them"],
	["strata", "its test is not adjusted for the strata"],
]);

/** By key, the effect of any other change. */
const OF_CHANGE = new Map([
	["kind", OTHER_MODEL],
	["family", "it assumes a different distribution for the outcome"],
	["link", "its coefficients are on a different scale"],
	["where", OTHER_COHORT.effect],
	["onePerPerson", OTHER_COHORT.effect],
	["competing", "it censors the causes that are no longer listed as competing"],
	["estimand", "it estimates the effect in a different population"],
	["ridge", "a penalty shrinks its coefficients toward 0"],
	["baseline", "it approximates one baseline hazard for all organizations"],
	["splitAt", "its hazard ratios are for different periods"],
	["step", "it rounds the times differently"],
	["errors", "it computes the standard errors differently"],
	["reference", "it uses a different reference level"],
	["smallLevels", "it changes which levels are merged"],
]);

/** @param after the analysis that replaces `before`, other than by a corrected spelling */
export function describeEffects(before: JobKeys, after: JobKeys): Effect[] {
	const changed = [...new Set([...Object.keys(after), ...Object.keys(before)])].filter(
		(key) => !OUTPUT_KEYS.includes(key) && JSON.stringify(before[key]) !== JSON.stringify(after[key]),
	);
	const effects = changed.flatMap((key) => {
		if (key === "formula") return describeTerms(String(before.formula), String(after.formula));
		const known = (after[key] === undefined ? OF_REMOVAL.get(key) : undefined) ?? OF_CHANGE.get(key);
		if (key === "family" && changed.includes("kind")) return [];
		if (known !== undefined) return known;
		return after[key] === undefined
			? `it does not apply \`${key}\`, so its results can differ`
			: `it changes \`${key}\`, so its results can differ`;
	});
	return effects.map((effect) => ({ effect }));
}

function describeTerms(before: string, after: string): string[] {
	const { removed = [], added = [] } = compareFormulas(before, after) ?? {};
	const [old, fresh] = [removed.join(" + "), added.join(" + ")];
	// These only mark a calculation, or quote a name.
	const strip = (text: string) => text.replace(/\b[IQ]\(|[()"`\s]/g, "");
	if (strip(old) === strip(fresh)) return [];
	if (fresh === "" && old === "0") return ["its model has an intercept"];
	if (fresh === "") return [`its estimates are no longer adjusted for ${old}`];
	return ["its formula describes a different model, with different estimates"];
}
