/** The changes to an analysis that avoid a refusal after approval. They read only the job and the refusal's facts. */
import { compileOutcome } from "../categorical/design.ts";
import { buildCellDesign, readCellFormula } from "../cells/design.ts";
import type { Facts, Finding, JobKeys } from "../contract/finding.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import type { StudySetting } from "../contract/table.ts";
import { findColumn, SITE } from "../formula/columns.ts";
import { buildTermsDesign } from "../formula/design.ts";
import { findLevel } from "../formula/factors.ts";
import { parseFormula } from "../formula/parse.ts";
import { isCall, namesIn, quotedName, textOf } from "../formula/syntax.ts";
import type { DesignOptions } from "../formula/types.ts";
import { kindOf } from "../job/analyses.ts";
import { formulaOfTerms } from "../mixed/clusterTerm.ts";
import { isSurvival } from "../siteFits/siteModel.ts";
import { dropCalls, dropRandomTerms, dropTerm, straightenSpline } from "./dropTerms.ts";
import { changeKind, listKeys } from "./edits.ts";

type Spec = AnalysisSpec &
	Pick<DesignOptions, "reference"> & { readonly formula?: string; readonly order?: readonly unknown[] };

/** New values of an analysis's keys. Undefined removes a key. */
export type Change = JobKeys;

/** Returns undefined if it does not apply. */
export type Remedy = (facts: Facts, spec: Spec, setting: StudySetting) => Change | undefined;

export const set =
	(change: Change): Remedy =>
	() =>
		change;
export const merge: Remedy = ({ canMerge }) => (canMerge === true ? { smallLevels: "merge" } : undefined);
export const ungroup = set({ by: undefined, fisher: undefined, strata: undefined });
export const stratify = set({ baseline: undefined, step: undefined, revealTimes: undefined });
export const overlap = set({ estimand: "overlap", stabilized: undefined });
export const shrink: Remedy = (_, spec) => ({
	ridge: Math.max(1, 10 * Number((spec as { ridge?: number }).ridge ?? 0)),
});
export const dropRandom: Remedy = (_, { formula }) =>
	formula === undefined
		? undefined
		: {
				formula: dropRandomTerms(formula),
				reml: undefined,
				integration: undefined,
				clusterEffects: undefined,
			};
export const straighten: Remedy = ({ spline }, { formula }) =>
	formula === undefined ? undefined : { formula: straightenSpline(formula, String(spline)) };

export const dropSubject: Remedy = ({ subject, factor }, spec, setting) =>
	dropNamed([subject ?? factor], spec, setting);
export const dropAll: Remedy = ({ terms }, spec, setting) => dropNamed([terms].flat(), spec, setting);
/** Of collinear terms, R too leaves out the last. */
export const dropLast: Remedy = ({ terms }, spec, setting) =>
	dropNamed([terms].flat().slice(-1), spec, setting);

export const forgetReference: Remedy = ({ level }, { reference = {} }) => {
	const others = Object.entries(reference).filter(([, chosen]) => String(chosen) !== level);
	return { reference: others.length > 0 ? Object.fromEntries(others) : undefined };
};

/** Joins a period with the next one, or the last period with the one before it. */
export const joinPeriods: Remedy = ({ index }, spec) => {
	const { splitAt: times = [] } = spec as { splitAt?: readonly number[] };
	const splitAt = times.toSpliced(Math.min(Number(index), times.length - 1), 1);
	return splitAt.length > 0 ? { splitAt } : { splitAt: undefined, splitTerms: undefined };
};

/** Leaves out the analysis's own conditions. If it has none, the job's condition is left out instead. */
export const widen: Remedy = set({ where: undefined });

/** Leaves out the interactions, or else all terms but the first. */
export const simplify: Remedy = (_, spec, setting) => {
	if (spec.formula === undefined) return undefined;
	const { terms } = buildSpecDesign(spec.formula, spec, setting);
	const labels = [...new Set(terms.filter(({ columns }) => columns.length > 0).map(({ label }) => label))];
	const interactions = labels.filter((label) => parseFormula(`y ~ ${label}`).predictors.kind === "binary");
	return dropNamed(interactions.length > 0 ? interactions : labels.slice(1), spec, setting);
};

export const dropClusters: Remedy = (_, { formula }) =>
	formula === undefined ? undefined : { formula: dropCalls(formula, "cluster", "strata") };

/** Leaves out the records whose time to the event is 0. */
export const excludeZeroTimes: Remedy = (_, { formula = "", where = [] }) => {
	const { response } = parseFormula(formula);
	if (!isCall(response, "Surv")) return undefined;
	const { value } =
		response.args.find(({ name }) => name === "time") ?? response.args.find(({ name }) => !name)!;
	return { where: [where, `I(${textOf(value)} > 0)`].flat() };
};

export const excludeNegativePersonTime: Remedy = ({ personTime }, { where = [] }) => ({
	where: [where, `I(${personTime} >= 0)`].flat(),
});

/** Gives the rate of all records together. */
export const dropGroups: Remedy = (_, spec) => ({
	formula: `${textOf(readCellFormula(spec.formula ?? "", "").response)} ~ 1`,
});

/** Adjusts for the strata of a two-by-two table in a logistic model, whose sums do not count each cell's outcomes. */
export const adjustForStrata: Remedy = (_, spec, setting) => {
	const parts = readCellFormula(spec.formula ?? "", "");
	const terms = buildCellDesign(parts, setting, {}).factors.map(({ name }) =>
		name === SITE ? `strata(${SITE})` : name,
	);
	const formula = `${textOf(parts.response)} ~ ${terms.join(" + ")}`;
	return { kind: "glm", family: "binomial", formula };
};

export const changeTo =
	(change: Change): Remedy =>
	(_, spec) =>
		changeKind({ ...spec }, change);

/** Fits one model to the records of all sites, whose guards count them together. */
export const pool: Remedy = ({ model }, spec) =>
	changeKind({ ...spec }, model === "cox" ? { kind: "cox" } : { kind: "glm", family: model });

/** Joins each rare level of the outcome with the nearest other level before it, or else after it. */
export const mergeOutcome: Remedy = ({ levels: rare }, spec, setting) => {
	const { formula = "", order, reference = {} } = spec;
	const outcome = compileOutcome(formula, setting);
	const levels = order?.map((level) => outcome.levels[findLevel(outcome, String(level))]!) ?? outcome.levels;
	const common = [...levels.keys()].filter((at) => ![rare].flat().includes(levels[at]));
	if (common.length < 2) return undefined;

	const byNeighbor = Map.groupBy(levels, (_, at) => common.findLast((one) => one <= at) ?? common[0]);
	const groups = [...byNeighbor.values()];
	const lists = groups
		.filter((group) => group.length > 1)
		.map(
			(group) =>
				`${quotedName(group.join(" + "))} = c(${group.map((one) => JSON.stringify(one)).join(", ")})`,
		);
	const { response, predictors } = parseFormula(formula);
	const others = Object.entries(reference).filter(([name]) => name !== outcome.name);
	const change = {
		formula: `fct_collapse(${textOf(response)}, ${lists.join(", ")}) ~ ${textOf(predictors)}`,
		reference: others.length > 0 ? Object.fromEntries(others) : undefined,
	};
	if (groups.length === 2) return changeKind({ ...spec }, { kind: "glm", family: "binomial", ...change });
	const isOrdered = listKeys(spec.kind).includes("order");
	return { ...change, ...(isOrdered && { order: groups.map((group) => group.join(" + ")) }) };
};

/** Follows the advice that ../mixed/ has certified. */
export const followAdvice: Remedy = ({ advice }, spec) => {
	const find = (variant: string) =>
		[advice ?? []].flat().find((one: Finding) => one?.facts?.variant === variant)?.facts;
	const { formula, change, dropsReml } = find("nearest_model") ?? find("simpler_model") ?? {};
	if (formula === undefined) return undefined;
	return {
		formula,
		// The level whose effects the job asks for may be gone.
		...("clusterEffects" in spec && spec.clusterEffects === true && { clusterEffects: undefined }),
		...((change === "no_reml" || dropsReml === true) && { reml: undefined }),
		...("integration" in spec && !String(formula).includes("|") && { integration: undefined }),
		...(change === "per_site_baseline" && { baseline: undefined, step: undefined, revealTimes: undefined }),
	};
};

/** @param names those of coefficients, factors or interactions */
function dropNamed(names: readonly unknown[], spec: Spec, setting: StudySetting): Change | undefined {
	const { formula: stated, reference = {} } = spec;
	if (stated === undefined) return undefined;
	const { terms } = buildSpecDesign(stated, spec, setting);
	const outcomes = namesIn(parseFormula(stated).response).map(({ name }) => findColumn(setting, name)?.name);
	const others = setting.columns.flatMap((one) =>
		"isCluster" in one || outcomes.includes(one.name) ? [] : one.name,
	);

	let formula = stated;
	for (const name of names) {
		// A chosen reference or a merge renames a factor's coefficients, which still begin with its name.
		const label =
			terms.find((term) => term.name === name || term.label === name)?.label ??
			terms.findLast((term) => term.levels.length > 0 && String(name).startsWith(term.label))?.label;
		if (label) formula = dropTerm(formula, label, others) ?? formula;
	}

	const used = [
		...outcomes,
		...buildSpecDesign(formula, spec, setting).terms.flatMap(({ columns }) => columns),
	];
	const kept = Object.entries(reference).filter(([name]) => used.includes(findColumn(setting, name)?.name));
	return formula === stated
		? undefined
		: { formula, reference: kept.length > 0 ? Object.fromEntries(kept) : undefined };
}

function buildSpecDesign(formula: string, spec: Spec, setting: StudySetting) {
	return buildTermsDesign(formulaOfTerms(formula, kindOf(spec)), setting, { survival: isSurvival(formula) });
}
