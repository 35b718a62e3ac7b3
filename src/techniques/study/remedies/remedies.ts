/**
 * Derives from a refusal the nearest analysis that avoids its cause. It reads only the job and the refusal's facts, and is
 * not certified. A refusal whose only cure is other records has none.
 */
import { AlthingError } from "../../../../crypto/error.ts";
import type { Cause, Facts, Finding } from "../contract/finding.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import type { StudySetting } from "../contract/table.ts";
import { findColumn } from "../formula/columns.ts";
import { designOfTerms } from "../formula/design.ts";
import { parseFormula } from "../formula/parse.ts";
import { namesIn } from "../formula/syntax.ts";
import type { DesignOptions } from "../formula/types.ts";
import { kindOf, settingOf, studyOf } from "../job/analyses.ts";
import { type ResolvedStudyJob, studyJobSchema } from "../job/studyJob.ts";
import { formulaOfTerms } from "../mixed/clusterTerm.ts";
import { isSurvival } from "../siteFits/siteModel.ts";
import { dropRandomTerms, dropTerm, straightenSpline } from "./dropTerms.ts";

type Spec = AnalysisSpec & Pick<DesignOptions, "reference"> & { readonly formula?: string };

/** New values of an analysis's keys. Undefined removes a key. */
type Change = Readonly<Record<string, unknown>>;

/** Returns undefined if it does not apply. */
type Remedy = (facts: Facts, spec: Spec, setting: StudySetting) => Change | undefined;

const set =
	(change: Change): Remedy =>
	() =>
		change;
const merge: Remedy = ({ canMerge }) => (canMerge === true ? { smallLevels: "merge" } : undefined);
const ungroup = set({ by: undefined, fisher: undefined });
const stratify = set({ baseline: undefined, step: undefined });
const overlap = set({ estimand: "overlap", stabilized: undefined });
const shrink: Remedy = (_, spec) => ({
	ridge: Math.max(1, 10 * Number((spec as { ridge?: number }).ridge ?? 0)),
});
const dropRandom: Remedy = (_, { formula }) =>
	formula === undefined
		? undefined
		: { formula: dropRandomTerms(formula), reml: undefined, clusterEffects: undefined };
const straighten: Remedy = ({ spline }, { formula }) =>
	formula === undefined ? undefined : { formula: straightenSpline(formula, String(spline)) };

const dropSubject: Remedy = ({ subject, factor }, spec, setting) =>
	dropNamed([subject ?? factor], spec, setting);
const dropAll: Remedy = ({ terms }, spec, setting) => dropNamed([terms].flat(), spec, setting);
/** Of collinear terms, R too leaves out the last. */
const dropLast: Remedy = ({ terms }, spec, setting) => dropNamed([terms].flat().slice(-1), spec, setting);

const forgetReference: Remedy = ({ level }, { reference = {} }) => {
	const others = Object.entries(reference).filter(([, chosen]) => String(chosen) !== level);
	return { reference: others.length > 0 ? Object.fromEntries(others) : undefined };
};

/** Joins a period with the next one, or the last period with the one before it. */
const joinPeriods: Remedy = ({ index }, spec) => {
	const { splitAt: times = [] } = spec as { splitAt?: readonly number[] };
	const splitAt = times.toSpliced(Math.min(Number(index), times.length - 1), 1);
	return splitAt.length > 0 ? { splitAt } : { splitAt: undefined, splitTerms: undefined };
};

/** By the finding's key, in the order of preference. */
const REMEDIES: Readonly<Record<string, readonly Remedy[]>> = {
	"study.disclosive/rare_levels": [merge, dropSubject],
	"study.disclosive/curve_groups": [merge, ungroup],
	"study.disclosive/table_group": [merge, ungroup],
	"study.disclosive/curve_sites": [ungroup],
	"study.disclosive/curve_cohort": [ungroup],
	"study.disclosive/table_site": [ungroup],
	"study.disclosive/rare_combination": [dropSubject],
	"study.disclosive/rare_value": [dropSubject],
	"study.disclosive/far_values": [dropSubject],
	"study.disclosive/outcome_cells": [dropSubject],
	"study.disclosive/knots": [straighten],
	"study.disclosive/weights": [overlap],
	"study.disclosive/treatment_weights": [overlap],
	"study.disclosive/grid_interval": [set({ step: undefined })],
	"study.disclosive/chosen_interval": [stratify],
	"study.disclosive/few_at_risk": [stratify],
	"study.disclosive/few_competing": [set({ competing: undefined })],
	"study.disclosive/few_in_period": [joinPeriods],
	"study.disclosive/random_persons": [dropRandom],
	"study.empty_level/one_level": [dropSubject],
	"study.empty_level/reference": [forgetReference],
	"study.outcome/fractional": [set({ errors: "robust" })],
	"study.outcome/random_perfect_fit": [dropRandom],
	"study.collinear/terms": [dropLast],
	"study.collinear/cox": [dropLast],
	"study.collinear/outcome_levels": [dropLast],
	"study.collinear/knots": [straighten],
	"study.collinear/random": [dropRandom],
	"study.collinear/components": [dropRandom],
	"study.separation/terms": [dropAll, shrink],
	"study.separation/cox": [dropAll, shrink],
	"study.separation/outcome_levels": [dropAll],
	"study.not_converged/fit": [shrink],
	"study.not_converged/inverse_link": [set({ link: "log" })],
	"study.not_converged/theta": [set({ family: "quasipoisson" })],
	"study.not_converged/random": [dropRandom],
	"study.not_converged/components": [dropRandom],
	"study.too_few_records/random_sites": [dropRandom],
	"study.too_few_records/random_persons": [dropRandom],
	"study.too_few_records/random_clusters": [dropRandom],
	"study.overflow/hazards": [stratify],
	"study.too_many_times/events": [set({ baseline: "common" })],
};

/** Follows the advice that ../mixed/ has certified. */
const followAdvice: Remedy = ({ advice }, spec) => {
	const find = (variant: string) =>
		[advice ?? []].flat().find((one: Finding) => one?.facts?.variant === variant)?.facts;
	const { formula, change, dropsReml } = find("nearest_model") ?? find("simpler_model") ?? {};
	if (formula === undefined) return undefined;
	return {
		formula,
		// The level whose effects the job asks for may be gone.
		...("clusterEffects" in spec && spec.clusterEffects === true && { clusterEffects: undefined }),
		...((change === "no_reml" || dropsReml === true) && { reml: undefined }),
		...(change === "per_site_baseline" && { baseline: undefined, step: undefined }),
	};
};

/** @param names those of coefficients, factors or interactions */
function dropNamed(names: readonly unknown[], spec: Spec, setting: StudySetting): Change | undefined {
	const { formula: stated, reference = {} } = spec;
	if (stated === undefined) return undefined;
	const designFor = (formula: string) =>
		designOfTerms(formulaOfTerms(formula, kindOf(spec)), setting, { survival: isSurvival(formula) });
	const { terms } = designFor(stated);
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

	const used = [...outcomes, ...designFor(formula).terms.flatMap(({ columns }) => columns)];
	const kept = Object.entries(reference).filter(([name]) => used.includes(findColumn(setting, name)?.name));
	return formula === stated
		? undefined
		: { formula, reference: kept.length > 0 ? Object.fromEntries(kept) : undefined };
}

/** Returns the refusal with its remedy, if it has one that the job would accept. A second call changes nothing. */
export function addRemedy(job: ResolvedStudyJob, index: number, refused: Cause): Cause {
	const { code, facts, reason = "" } = refused;
	const spec = job.analyses[index];
	if (spec === undefined || typeof facts !== "object" || facts === null || refused.remedy !== undefined)
		return refused;

	for (const remedy of [followAdvice, ...(REMEDIES[`${code}/${facts.variant}`] ?? [])]) {
		const analysis = tryRemedy(job, index, () => remedy(facts, spec, settingOf(job)));
		if (analysis === undefined) continue;
		const line = Object.entries(analysis).map(([key, value]) => `${key}: ${JSON.stringify(value)}`);
		const advice = `To continue, run this analysis instead: { ${line.join(", ")} }`;
		return { ...refused, reason: `${reason}${reason.endsWith(".") ? "" : "."} ${advice}`, remedy: analysis };
	}
	return refused;
}

/** Returns the changed analysis, unless it is the same or is not valid. */
function tryRemedy(
	job: ResolvedStudyJob,
	index: number,
	findChange: () => Change | undefined,
): Change | undefined {
	const spec: Change = { ...job.analyses[index] };
	try {
		const change = findChange() ?? {};
		if (Object.keys(change).every((key) => JSON.stringify(change[key]) === JSON.stringify(spec[key])))
			return undefined;

		const entries = Object.entries({ kind: spec.kind, ...spec, ...change });
		const changed = Object.fromEntries(entries.filter(([, value]) => value !== undefined));
		const parsed = studyJobSchema.shape.analyses.element.safeParse(changed).data;
		if (parsed === undefined) return undefined;
		// It needs only the analyses that give weights, and the job's labels may name expressions that are gone.
		const sources = job.analyses.slice(0, index).filter((one) => kindOf(one).givesWeights);
		studyOf({ ...job, labels: undefined, analyses: [...sources, parsed] });
		return changed;
	} catch (error) {
		if (error instanceof AlthingError) return undefined;
		throw error;
	}
}
