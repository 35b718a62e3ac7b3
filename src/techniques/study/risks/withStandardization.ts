/** Gives a kind of regression the key `standardize`. README.md has the method. */
import { extendKeys, refuseExactKey, refuseJob } from "../contract/addedKeys.ts";
import type { ExactSum, RowWeights, Steps } from "../contract/analysis.ts";
import type { AnalysisResult, Fit } from "../contract/answer.ts";
import type { FindingTable } from "../contract/finding.ts";
import type { AnalysisKind, AnalysisSpec } from "../contract/kind.ts";
import type { Quantity, Summed, SummedScenarios } from "../contract/summed.ts";
import type { StudySetting } from "../contract/table.ts";
import { isRefusal } from "../findings/table.ts";
import { parseFormula } from "../formula/parse.ts";
import type { Design } from "../formula/types.ts";
import { columnsIn } from "../formula/variables.ts";
import { listComparisonRows } from "../presentation/contrastTables.ts";
import { summedModel } from "../summedSets.ts";
import { fittedDesign } from "../terms/describeTerms.ts";
import { type Averaged, type AveragedResult, countAverageWords, MAX_AVERAGE_SUMS } from "./averages.ts";
import { standardizationFindings } from "./findings.ts";
import { applyScenario, listScenarios, type Standardizing, standardizeKey } from "./scenarios.ts";
import { describeStandardization, withStandardizedTables } from "./section.ts";

/** What differs between the kinds. */
export interface Averaging<Spec, Result> {
	/** @throws AlthingError `job.invalid` for a model that cannot be standardized */
	buildDesign(spec: Spec, setting: StudySetting): Design;
	/** Returns the number of times, or 1, and how many values the last sum adds to each estimate's gradient. */
	measure(spec: Spec, design: Design): { readonly times: number; readonly further: number };
	/** Whether the slopes of two scenarios can differ by more than a constant factor. */
	variesSlopes(spec: Spec, hasChangedTerms: boolean): boolean;
	average(fit: Averaged, result: Result, spec: Spec, setting: StudySetting): Steps<ExactSum, AveragedResult>;
	/** Returns noun phrases for what those further values reveal. */
	reveals(spec: Spec): readonly string[];
}

type Keys = AnalysisSpec &
	Standardizing & {
		readonly impute?: unknown;
		readonly ridge?: number | undefined;
		readonly times?: readonly number[] | undefined;
	};

const REVEALED = [
	"to standardize, for each scenario and time, the mean and the variance of the predictions and of their derivatives with respect to the linear predictor, even if one record's extreme prediction dominates them and stops the standardization",
	"the summed products of those derivatives for any two scenarios and times, which can reveal an extreme prediction, and the number of records or persons that each additional scenario and time would single out (if it would single out a few, the terms are then summed with smoothed weights, or not at all)",
	"for each scenario and time, the sum of every term, weighted by those derivatives; comparing these sums can reveal the totals of a few records with extreme predictions, and combining them with other analyses can reveal one record's values without being flagged by the local trial",
];

/** The guard's time grows with the square of the scenarios times the times. */
const MAX_ESTIMATES = 40;

export function withStandardization<Spec extends Keys, Result extends AnalysisResult & Fit>(
	kind: AnalysisKind<Spec, Result>,
	averaging: Averaging<Spec, Result>,
): AnalysisKind<Spec & Standardizing, Result> {
	const { presentation } = kind;
	return {
		...kind,
		keys: extendKeys(kind.keys, { standardize: standardizeKey.optional() }),
		findings: joinFindings(kind.findings, standardizationFindings),
		exact(spec, setting) {
			const fit = kind.exact(spec, setting);
			if (spec.standardize === undefined) return fit;
			if (spec.impute || spec.ridge)
				throw refuseJob(
					`\`standardize\` cannot be combined with \`${spec.impute ? "impute" : "ridge"}\`. Remove one of the two.`,
				);

			const design = averaging.buildDesign(spec, setting);
			const { times, further } = averaging.measure(spec, design);
			const estimates = times * listScenarios(spec.standardize, design, setting).length;
			if (estimates > MAX_ESTIMATES)
				throw refuseJob(
					`\`standardize\` asks for ${estimates} estimates (one for each scenario and time), and the limit is ${MAX_ESTIMATES}. List fewer scenarios or times.`,
				);
			return {
				maxSums: fit.maxSums + MAX_AVERAGE_SUMS,
				maxLength: Math.max(fit.maxLength, countAverageWords(design.terms.length, estimates, further)),
				*steps(weights) {
					const result = yield* fit.steps(weights);
					return yield* standardize(result, { spec, setting, design, weights }, averaging);
				},
			};
		},
		private(spec, setting, bounds) {
			if (spec.standardize === undefined) return kind.private!(spec, setting, bounds);
			throw refuseExactKey("standardize");
		},
		reveals: (spec, setting) => [
			...kind.reveals(spec, setting),
			...(spec.standardize === undefined ? [] : [...REVEALED, ...averaging.reveals(spec)]),
		],
		summed(spec, setting) {
			const sets = kind.summed(spec, setting);
			if (spec.standardize === undefined) return sets;
			const design = averaging.buildDesign(spec, setting);
			const further = listChangedTerms(spec, design, setting);
			const scenarios =
				averaging.variesSlopes(spec, further.length > 0) && describeScenarios(spec, design, setting);
			return sets.map(
				(set, at): Summed =>
					at > 0
						? set
						: { ...set, quantities: [...set.quantities, ...further], ...(scenarios && { scenarios }) },
			);
		},
		presentation: {
			...presentation,
			section: (result, context) =>
				withStandardizedTables(presentation.section(result, context), result, context),
			method: (result, context) => presentation.method(result, context) + describeStandardization(result),
		},
		async loadReport() {
			const report = await kind.loadReport();
			const listRows = ({ standardized }: Result) =>
				standardized
					? listComparisonRows(
							standardized.quantity === "risk" ? "standardizedRisk" : "standardizedMean",
							standardized,
						)
					: [];
			return { ...report, rows: (result, context) => [...report.rows(result, context), ...listRows(result)] };
		},
	};
}

function joinFindings(own: FindingTable | undefined, added: FindingTable): FindingTable {
	return {
		shapes: { ...own?.shapes, ...added.shapes },
		sentences: { ...own?.sentences, ...added.sentences },
	};
}

interface Fitted<Spec> {
	readonly spec: Spec;
	readonly setting: StudySetting;
	readonly design: Design;
	readonly weights: RowWeights | undefined;
}

function* standardize<Spec extends Keys, Result extends Fit>(
	result: Result,
	{ spec, setting, design: whole, weights }: Fitted<Spec>,
	averaging: Averaging<Spec, Result>,
): Steps<ExactSum, Result> {
	try {
		const design = fittedDesign(whole, result);
		const beta = Float64Array.from(result.coefficients, ({ estimate }) => estimate ?? Number.NaN);
		const covariance = Float64Array.from(result.covariance.flat(), (entry) => entry ?? Number.NaN);
		if (design === undefined || beta.includes(Number.NaN) || covariance.includes(Number.NaN))
			throw standardizationFindings.refuse("study.not_standardized/no_estimates");

		const scenarios = listScenarios(spec.standardize!, design, setting);
		const fit: Averaged = {
			design,
			beta,
			covariance,
			scenarios,
			records: result.records,
			units: result.persons ?? result.records,
			organizations: setting.organizations.length,
			smallestCell: setting.smallestCell,
			frameOf: (table) => design.frame(table, weights),
		};
		const { warnings, ...averaged } = yield* averaging.average(fit, result, spec, setting);
		const standardized = {
			...averaged,
			scenarios: scenarios.map(({ group, values }) => ({ group, values })),
		};
		return {
			...result,
			...(averaged.estimates.length > 0 && { standardized }),
			warnings: [...result.warnings, ...warnings],
		};
	} catch (error) {
		if (!isRefusal(error, "study.not_standardized")) throw error;
		return { ...result, warnings: [...result.warnings, error.finding] };
	}
}

/** Returns the interactions that a scenario changes without making them constant, for the local trial. */
function listChangedTerms({ standardize }: Keys, design: Design, setting: StudySetting): Quantity[] {
	const { quantities } = summedModel(design, {});
	return listScenarios(standardize!, design, setting).flatMap((scenario) =>
		design.terms
			.filter(({ columns }) => new Set(columns.map((column) => scenario.codes.has(column))).size > 1)
			.map(({ name }): Quantity => {
				const { values } = quantities.findLast((one) => one.name === name)!;
				return {
					name: `${name} if ${scenario.group}`,
					groups: [],
					values: (table) => values(applyScenario(table, scenario)),
				};
			}),
	);
}

function describeScenarios(
	{ standardize, times }: Keys,
	design: Design,
	setting: StudySetting,
): SummedScenarios {
	const scenarios = listScenarios(standardize!, design, setting);
	const columns = [...new Set(scenarios.flatMap(({ codes }) => [...codes.keys()]))];
	const terms = design.terms.filter((term) => term.columns.length > 0);
	return {
		outcome: {
			index: design.time ? 1 : 0,
			columns: columnsIn(parseFormula(design.formula).response, setting),
		},
		terms: terms.map(({ name }) => name),
		fixed: terms.flatMap((term) => (term.columns.every((one) => columns.includes(one)) ? term.name : [])),
		columns,
		estimates: scenarios.flatMap(({ group }) => times?.map((time) => `${group} at ${time}`) ?? group),
	};
}
