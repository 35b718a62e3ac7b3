/** A two-stage meta-analysis: the sites agree on reference levels, each fits the model alone, and all pool the estimates. */
import { AlthingError, hasCode } from "../../../../crypto/error.ts";
import type { ExactAnalysis, ExactSum, RowWeights, Steps } from "../contract/analysis.ts";
import type { MetaAnalysis, SiteCounts } from "../contract/answer.ts";
import { sumOverBlocks, valuesFrom } from "../contract/scan.ts";
import type { StudySetting } from "../contract/table.ts";
import { findColumn } from "../formula/columns.ts";
import { NO_FAULTS } from "../formula/followUp.ts";
import type { Design } from "../formula/types.ts";
import { outsideWarnings } from "../regression/guards.ts";
import { factorPartitions, unitsByPart } from "../regression/smallCounts.ts";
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
import { poolTerm } from "./pooling.ts";

/** A site's values are its verdict, these counts, and each term's estimate and standard error. */
const COUNTS = ["records", "dropped", "persons", "events"] as const;
const FIRST_ESTIMATE = VERDICT_VALUES + COUNTS.length;
/** Keeps the pooling finite if a site's values are false. */
const MAX_SIZE = 1e50;
const RATIOS = { gaussian: undefined, binomial: "odds", poisson: "rate", cox: "hazard" } as const;

/** @throws AlthingError as {@link siteModelOf} */
export function exactMetaAnalysis(
	stated: MetaAnalysisSpec,
	setting: StudySetting,
): ExactAnalysis<MetaAnalysis> {
	const needsRobust = setting.hasPersons || hasRandomWeights(stated, setting);
	const spec = { ...stated, errors: stated.errors ?? (needsRobust ? "robust" : "model") };
	const model = siteModelOf(spec, setting);
	const { design } = model;
	return {
		maxSums: 2,
		maxLength: Math.max(surveyLength(design), ownResultsLength(valuesPerSite(design), setting)),
		steps: (weights) => stepsOf(spec, model, setting, weights),
	};
}

/** A Cox model's default would depend on each site's weights, but all sites must use one kind of errors. */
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
	const steps = () => fitOwnRecords(model, references, weights);
	const results = yield* ownResults({ name: "site fits", length: valuesPerSite(design), steps }, setting);

	const counted = COUNTS.filter(
		(key) => (key !== "persons" || setting.hasPersons) && (key !== "events" || type === "cox"),
	);
	const countsOf = (all: readonly Float64Array[]) => {
		const totalOf = (at: number) => all.reduce((sum, values) => sum + values[VERDICT_VALUES + at]!, 0);
		return Object.fromEntries(
			counted.map((key) => [key, totalOf(COUNTS.indexOf(key))]),
		) as object as SiteCounts;
	};
	const sites = results.map((values, at) => {
		if (!values.every((value) => Math.abs(value) < MAX_SIZE)) throw new RangeError("false totals");
		const excluded = exclusionOf(values, design, setting.smallestCell);
		return { site: setting.organizations[at]!, ...(excluded ? { excluded } : countsOf([values])) };
	});
	const included = sites.flatMap((one, at) => ("excluded" in one ? [] : [{ ...one, values: results[at]! }]));

	const ratio = RATIOS[type];
	const options = { hasRatio: ratio !== undefined, knappHartung: spec.knappHartung ?? false };
	const pooled = design.terms.flatMap(({ name }, j) => {
		const effects = included.flatMap(({ site, values }) => {
			const [estimate = 0, error = 0] = values.subarray(FIRST_ESTIMATE + 2 * j);
			return error > 1 / MAX_SIZE ? [{ site, estimate, variance: error * error }] : [];
		});
		return effects.length === 0 ? [] : [poolTerm(name, effects, options)];
	});
	const isIndependent = !setting.hasPersons && weights === undefined;
	return {
		kind: "meta_analysis",
		formula: design.formula,
		model: type,
		...(design.response.levels && { eventLevel: design.response.levels[1] }),
		...countsOf(included.map(({ values }) => values)),
		contributors: included.length,
		errors: spec.errors === "model" ? "model" : setting.hasPersons ? "clustered" : "robust",
		...(ratio && { ratio }),
		references,
		sites,
		pooled,
		warnings: [
			...warnings,
			...exclusionWarnings(sites),
			...(spec.errors === "model" && !isIndependent ? [MODEL_ERRORS] : []),
		],
	};
}

/**
 * Counts the sites that have enough units of each level, those with values outside the schema, and faulty times. A factor's reference
 * is its first level that any site can use.
 */
function* surveySites(design: Design, { smallestCell }: StudySetting, weights: RowWeights | undefined) {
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
		...outsideWarnings(columns.filter((column, c) => totals[c]! > 0 && isClamped(column))),
	];
	try {
		return { references: design.withoutEmptyLevels(usable).references, warnings };
	} catch (error) {
		if (!hasCode(error, "study.empty_level")) throw error;
		// Every site will fail on this factor, and say why.
		return { references: design.references, warnings };
	}
}

/** A term that the site cannot estimate gets the standard error 0. */
function* fitOwnRecords(
	{ design, analysis }: SiteModel,
	references: Design["references"],
	weights: RowWeights | undefined,
): Steps<ExactSum, number[]> {
	try {
		const fit = yield* analysis.steps(weights);
		const other = references.find(({ level }, f) => fit.references[f]?.level !== level);
		if (other)
			throw new AlthingError("study.empty_level", "The reference differs.", { subject: other.column });

		const estimates = design.terms.flatMap(({ name }) => {
			const own = fit.coefficients.find(({ term }) => term === name);
			return own?.standardError ? [own.estimate!, own.standardError] : [0, 0];
		});
		const counts: Partial<SiteCounts> = fit;
		return [...INCLUDED, ...COUNTS.map((key) => counts[key] ?? 0), ...estimates];
	} catch (error) {
		return verdictOf(error, design);
	}
}

function valuesPerSite({ terms }: Design): number {
	return FIRST_ESTIMATE + 2 * terms.length;
}

function surveyLength({ columns, factors, time }: Design): number {
	return factors.reduce(
		(sum, { levels }) => sum + levels.length,
		columns.length + (time?.faults.length ?? 0),
	);
}

const MODEL_ERRORS = {
	code: "study.model_errors",
	message:
		"Model errors treat the records as independent, which is wrong for a person's repeated records and for propensity weights. Use `errors: robust`.",
};
