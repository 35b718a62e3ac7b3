/** A two-stage meta-analysis: the sites agree on reference levels, each fits the model alone, and all pool the estimates. */
import { hasCode } from "#crypto/error.ts";
import type { ExactAnalysis, ExactSum, RowWeights, Steps } from "../contract/analysis.ts";
import type { FittedSite, MetaAnalysis, Pearson, SiteCounts } from "../contract/answer.ts";
import type { Finding } from "../contract/finding.ts";
import { sumOverBlocks, valuesFrom } from "../contract/scan.ts";
import type { StudySetting } from "../contract/table.ts";
import { createFinding } from "../findings/shared.ts";
import { withAdvice } from "../findings/table.ts";
import { findColumn } from "../formula/columns.ts";
import { NO_FAULTS } from "../formula/followUp.ts";
import type { Design } from "../formula/types.ts";
import { countDispersionSums, poolDispersions } from "../regression/dispersion.ts";
import { nameErrors } from "../regression/fitEnding.ts";
import { outsideWarnings } from "../regression/guards.ts";
import { factorPartitions, unitsByPart } from "../regression/smallCounts.ts";
import { pooledFitText } from "../siteFits/alternatives.ts";
import {
	exclusionOf,
	exclusionWarnings,
	INCLUDED,
	VERDICT_VALUES,
	verdictOf,
} from "../siteFits/exclusions.ts";
import { ownResults, ownResultsLength } from "../siteFits/ownResults.ts";
import { isSurvival, type SiteModel, siteModelOf } from "../siteFits/siteModel.ts";
import type { MetaAnalysisSpec } from "./keys.ts";
import { fitOwnRecords, type OwnModel } from "./ownFit.ts";
import { poolTerm } from "./pooling.ts";

/** A site's values are its verdict, these counts, each term's estimate and standard error, and any {@link PEARSON_VALUES}. */
const COUNTS = ["records", "dropped", "persons", "events"] as const;
const FIRST_ESTIMATE = VERDICT_VALUES + COUNTS.length;
/** The residual degrees of freedom, Pearson's statistic and the dispersion's standard error. Absent ones are 0. */
const PEARSON_VALUES = 3;
/** In place of the standard error of a term that the site has omitted. */
const OMITTED = -1;
/** Keeps the pooling finite if a site's values are false. */
const MAX_SIZE = 1e50;
const RATIOS = { gaussian: undefined, binomial: "odds", poisson: "rate", cox: "hazard" } as const;

/** @throws AlthingError as {@link siteModelOf} */
export function exactMetaAnalysis(
	stated: MetaAnalysisSpec,
	setting: StudySetting,
): ExactAnalysis<MetaAnalysis> {
	// Without `errors`, a site's fit has robust ones if its persons have several records.
	const spec = {
		...stated,
		errors: stated.errors ?? (hasRandomWeights(stated, setting) ? "robust" : undefined),
	};
	const model = siteModelOf(spec, setting);
	const { design } = model;
	return {
		maxSums: 2,
		maxLength: Math.max(surveyLength(design), ownResultsLength(valuesPerSite(model), setting)),
		steps: (weights) => stepsOf(spec, model, setting, weights),
	};
}

/** A Cox model's default would depend on each site's weights, which the result could not state. */
function hasRandomWeights({ formula, weights }: MetaAnalysisSpec, setting: StudySetting): boolean {
	return weights !== undefined && (isSurvival(formula) || findColumn(setting, weights) === undefined);
}

function* stepsOf(
	spec: MetaAnalysisSpec,
	model: SiteModel,
	setting: StudySetting,
	weights: RowWeights | undefined,
): Steps<ExactSum, MetaAnalysis> {
	const { design, type } = model;
	const { references, warnings } = yield* surveySites(design, setting, weights);
	const steps = () => ownValues({ ...model, keys: spec, setting, references, weights });
	const results = yield* ownResults({ name: "site fits", length: valuesPerSite(model), steps }, setting);

	const counted = COUNTS.filter(
		(key) => (key !== "persons" || setting.hasPersons) && (key !== "events" || type === "cox"),
	);
	const countsOf = (all: readonly Float64Array[]) => {
		const totalOf = (at: number) => all.reduce((sum, values) => sum + values[VERDICT_VALUES + at]!, 0);
		return Object.fromEntries(
			counted.map((key) => [key, totalOf(COUNTS.indexOf(key))]),
		) as object as SiteCounts;
	};
	const sites = results.map((values, at): MetaAnalysis["sites"][number] => {
		if (!values.every((value) => Math.abs(value) < MAX_SIZE)) throw new RangeError("false totals");
		const excluded = exclusionOf(values, design, setting.smallestCell);
		const site = setting.organizations[at]!;
		return excluded
			? { site, excluded }
			: {
					site,
					...countsOf([values]),
					...omissionsIn(values, design),
					...readPearson(values, design),
				};
	});
	const included = sites.flatMap((one, at) => ("excluded" in one ? [] : [{ ...one, values: results[at]! }]));

	const ratio = RATIOS[type];
	const options = { hasRatio: ratio !== undefined, knappHartung: spec.knappHartung ?? false };
	const pooled = design.terms.flatMap(({ name }, j) => {
		const effects = included.flatMap(({ site, values, notAdjustedFor }) => {
			const [estimate = 0, error = 0] = values.subarray(FIRST_ESTIMATE + 2 * j);
			return error > 1 / MAX_SIZE ? [{ site, estimate, variance: error * error, notAdjustedFor }] : [];
		});
		return effects.length === 0 ? [] : [poolTerm(name, effects, options)];
	});
	const advice = pooledAdvice(
		spec,
		model,
		pooled.map(({ term }) => term),
	);
	const counts = countsOf(included.map(({ values }) => values));
	const { records, persons: units = records } = counts;
	const hasRepeats = units < records;
	const isIndependent = !hasRepeats && weights === undefined;
	const isRobust = spec.errors === undefined ? hasRepeats : spec.errors === "robust";
	return {
		kind: "meta_analysis",
		formula: design.formula,
		model: type,
		...(design.response.levels && { eventLevel: design.response.levels[1] }),
		...counts,
		contributors: included.length,
		errors: nameErrors({ records, units }, isRobust),
		...(ratio && { ratio }),
		references,
		sites,
		pooled,
		...poolDispersions(included.map(({ pearson }) => pearson)),
		warnings: [
			...warnings,
			...exclusionWarnings(sites, advice),
			...omissionWarnings(included, included.length < sites.length ? [] : advice),
			...(spec.errors === "model" && !isIndependent
				? [createFinding("study.model_errors/meta_analysis")]
				: []),
		],
	};
}

/**
 * Counts the sites that have enough units of each level, those with values outside the schema, and faulty times. A factor's reference
 * is its first level that any site can use.
 */
function* surveySites(design: Design, setting: StudySetting, weights: RowWeights | undefined) {
	const { smallestCell } = setting;
	const { columns, factors } = design;
	const partitions = factorPartitions(design).slice(0, factors.length);
	const faults = design.time?.faults ?? NO_FAULTS;
	const length = surveyLength(design);
	const firstFault = length - faults.length;
	function* scans() {
		const counts = yield* sumOverBlocks(length, (block) => [
			...columns.map((column) => block.outside(column)),
			...partitions.flatMap((partition) => [...unitsByPart(design.frame(block, weights), partition)]),
			...faults.local(block),
		]);
		const leastAt = (at: number) => (at < columns.length ? 1 : smallestCell);
		return counts.map((count, at) => (at < firstFault ? Number(count >= leastAt(at)) : count));
	}
	const totals: Float64Array = yield {
		name: "levels",
		length,
		span: "counts",
		...valuesFrom(scans),
	} as ExactSum;

	let end = columns.length;
	const usable = factors.map(({ levels }) => {
		end += levels.length;
		return totals.slice(end - levels.length, end);
	});
	const isClamped = (column: string) =>
		!faults.columns.includes(column) || design.terms.some((term) => term.columns.includes(column));
	const warnings = [
		...faults.warnings(totals.subarray(firstFault)),
		...outsideWarnings(
			columns.filter((column, c) => totals[c]! > 0 && isClamped(column)),
			setting,
		),
	];
	// A factor that every site omits must not keep the others from finding their references.
	const all = usable.map((sites) => sites.map(() => 1));
	const counts = usable.map((sites, f) => (referencesUnder(design, all.with(f, sites)) ? sites : all[f]!));
	return { references: referencesUnder(design, counts) ?? design.references, warnings };
}

/** Returns undefined if no site can use one of the factors. Each will then say so. */
function referencesUnder(
	design: Design,
	sitesByLevel: readonly Float64Array[],
): Design["references"] | undefined {
	try {
		return design.withoutEmptyLevels(sitesByLevel).references;
	} catch (error) {
		if (hasCode(error, "study.empty_level")) return undefined;
		throw error;
	}
}

/** A term that the site cannot estimate gets the standard error 0. */
function* ownValues(model: OwnModel): Steps<ExactSum, number[]> {
	const { design } = model;
	try {
		const { fit, omitted, comparable } = yield* fitOwnRecords(model);

		const estimates = design.terms.flatMap((one) => {
			if (omitted.includes(one)) return [0, OMITTED];
			const own = fit.coefficients.find(({ term }) => term === one.name);
			return own?.standardError && comparable.includes(one) ? [own.estimate!, own.standardError] : [0, 0];
		});
		const counts: Partial<SiteCounts> = fit;
		const pearson = fit.kind === "glm" && fit.pearson ? writePearson(fit.pearson) : [];
		return [...INCLUDED, ...COUNTS.map((key) => counts[key] ?? 0), ...estimates, ...pearson];
	} catch (error) {
		return verdictOf(error, design);
	}
}

function omissionsIn(values: Float64Array, { terms }: Design) {
	const labels = terms.flatMap(({ label }, j) =>
		values[FIRST_ESTIMATE + 2 * j + 1] === OMITTED ? label : [],
	);
	return labels.length > 0 ? { notAdjustedFor: [...new Set(labels)] } : {};
}

function omissionWarnings(sites: readonly FittedSite[], advice: readonly Finding[]): Finding[] {
	const omitting = sites.flatMap(({ notAdjustedFor }) => (notAdjustedFor ? [notAdjustedFor] : []));
	if (omitting.length === 0) return [];
	const terms = [...new Set(omitting.flat())];
	return [
		withAdvice(
			createFinding("study.terms_omitted", { omitting: omitting.length, sites: sites.length, terms }),
			advice,
		),
	];
}

/** A Cox model is stratified by organization anyway. */
function pooledAdvice(
	spec: MetaAnalysisSpec,
	{ design, type }: SiteModel,
	estimated: readonly string[],
): Finding[] {
	const hasSlopes = design.hasIntercept && design.terms.length > 1;
	const formula = hasSlopes ? `${spec.formula} + strata(site())` : spec.formula;
	const advice = createFinding("study.advice/stratified_fit", {
		analysis: pooledFitText({ ...spec, formula }, type),
	});
	const variesWithinSites = design.terms.every(({ name, label }) => label === "" || estimated.includes(name));
	if (variesWithinSites || !(hasSlopes || type === "cox")) return [advice];

	const unstratified = { ...spec, ...(type === "cox" && { baseline: "common" }) };
	return [
		advice,
		createFinding("study.advice/unadjusted_fit", { analysis: pooledFitText(unstratified, type) }),
	];
}

function valuesPerSite({ type, design }: SiteModel): number {
	return FIRST_ESTIMATE + 2 * design.terms.length + PEARSON_VALUES * countDispersionSums(type, design);
}

function writePearson({ degreesOfFreedom, statistic, standardError }: Pearson): number[] {
	return [degreesOfFreedom, statistic ?? 0, standardError ?? 0];
}

function readPearson(values: Float64Array, { terms }: Design): { pearson?: Pearson } {
	const [degreesOfFreedom = 0, statistic = 0, standardError = 0] = values.subarray(
		FIRST_ESTIMATE + 2 * terms.length,
	);
	if (degreesOfFreedom === 0) return {};
	if (standardError === 0)
		return { pearson: { statistic: null, degreesOfFreedom, dispersion: null, standardError: null } };
	return {
		pearson: { statistic, degreesOfFreedom, dispersion: statistic / degreesOfFreedom, standardError },
	};
}

function surveyLength({ columns, factors, time }: Design): number {
	return factors.reduce(
		(sum, { levels }) => sum + levels.length,
		columns.length + (time?.faults.length ?? 0),
	);
}
