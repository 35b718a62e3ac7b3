/** Gives a kind of regression the key `impute`. README.md has the method. */

import { needsOf } from "../cohort/needs.ts";
import { extendKeys, refuseJob } from "../contract/addedKeys.ts";
import type { ExactAnalysis, ExactSum, Steps } from "../contract/analysis.ts";
import type { AnalysisResult, Fit, FittedBaseline, Pearson } from "../contract/answer.ts";
import { cachedView, overView } from "../contract/composition.ts";
import type { AnalysisKind, AnalysisSpec } from "../contract/kind.ts";
import type { StudySetting } from "../contract/table.ts";
import { createFinding, createRefusal } from "../findings/shared.ts";
import { columnOf, findColumn, groupingOf } from "../formula/columns.ts";
import { parseFormula } from "../formula/parse.ts";
import { namesIn } from "../formula/syntax.ts";
import type { Design, DesignOptions } from "../formula/types.ts";
import { averageDispersions } from "../regression/dispersion.ts";
import { poolBaselines } from "../survival/baselineHazard.ts";
import { type Completed, completedCopies } from "./chain.ts";
import { DEFAULT_MAX_SWEEPS, type Imputing, imputeKey, imputingOf } from "./imputeKey.ts";
import { chainLength, limitsOf } from "./limits.ts";
import { pooledTable } from "./rubin.ts";
import {
	MAX_SURVEY_SUMS,
	type Subject,
	type Survey,
	survey,
	surveyLength,
	withPlaceholders,
} from "./survey.ts";
import { curvedTermWarnings, skewWarnings, strongEffectWarnings, unsettledWarnings } from "./warnings.ts";

type AnyFit = AnalysisResult &
	Fit & { readonly events?: number; readonly pearson?: Pearson; readonly baselineHazard?: FittedBaseline };

/** What all copies' fits share. A likelihood, and whatever follows from it, has no pooled value. */
const SHARED_FIELDS = [
	...["kind", "formula", "family", "link", "method", "errors", "ratio", "references", "eventLevel"],
	...["records", "dropped", "persons", "events", "intervals", "termMeans"],
];

const REVEALED = [
	"for the imputation, the number of records or persons that lack each column, and each column's own counts, mean and variance",
	"at every step of the imputation, sums of the products of any two columns, the outcome included, over the records that have one of them (if the model adjusts for organizations, around each one's own means, so that with few organizations those means can follow)",
	"all sums of the fit once for each imputed copy; the copies differ only in the incomplete records, so comparing them can reveal those records' other values, more easily if they are few",
	"whether an organization streams records that name persons",
];

function revealedBySweeps(maxSweeps = DEFAULT_MAX_SWEEPS): string[] {
	return [
		`those sums of products for each imputed copy in each of up to ${maxSweeps} sweeps, on the scale of the model's logarithms and square roots; they differ only in the records that have one column and lack another, however few, so comparing them can reveal those records' other values, more easily with more sweeps`,
		"for each copy, sweep and imputed column, sums over the records that lack it: of the imputed values, their squares, and their products with the outcome, the cumulative hazard and the offset",
		"for each imputed number, the sums of its known values, their squares and their cubes on that scale",
	];
}

/** @param designOf throws for a model that cannot be imputed */
export function withImputation<Spec extends AnalysisSpec, Result extends AnyFit>(
	kind: AnalysisKind<Spec, Result>,
	designOf: (spec: Spec, setting: StudySetting) => Design,
): AnalysisKind<Spec & Imputing, Result> {
	return {
		...kind,
		keys: extendKeys(kind.keys, { impute: imputeKey.optional() }),
		needs(spec, setting) {
			const needs = kind.needs!(spec, setting);
			if (!spec.impute) return needs;
			const { columns, required } = subjectOf(spec, designOf(spec, setting), setting);
			const filled = cachedView((table) => withPlaceholders(table, columns, required));
			return needs.map((need) => ({ ...need, values: (table) => need.values(filled(table)) }));
		},
		columns(spec, setting) {
			const auxiliary = imputingOf(spec)?.auxiliary.map((name) => columnOf(setting, name).name) ?? [];
			return [...new Set([...kind.columns(spec, setting), ...auxiliary])];
		},
		exact(spec, setting) {
			const fit = kind.exact(spec, setting);
			const imputing = imputingOf(spec);
			return imputing ? imputedFit(fit, subjectOf(spec, designOf(spec, setting), setting), imputing) : fit;
		},
		private(spec, setting, bounds) {
			if (!spec.impute) return kind.private!(spec, setting, bounds);
			throw refuseJob("A differentially private study cannot impute. Remove `impute`, or use exact mode.");
		},
		reveals(spec, setting) {
			const imputing = imputingOf(spec);
			const bySweeps = revealedBySweeps(imputing?.maxSweeps);
			return [...kind.reveals(spec, setting), ...(imputing ? REVEALED.toSpliced(2, 0, ...bySweeps) : [])];
		},
	};
}

function subjectOf(
	spec: AnalysisSpec & Imputing & Pick<DesignOptions, "horizon">,
	design: Design,
	setting: StudySetting,
): Subject {
	if (spec.weights !== undefined && findColumn(setting, spec.weights) === undefined)
		throw refuseJob(
			"Propensity weights come from complete records, so they cannot be used with `impute`. Remove one of the two.",
		);
	if (design.start !== undefined)
		throw refuseJob(
			"Imputation does not support start-stop data, because each of a person's intervals would get a different imputed value. Remove `impute` or the start time.",
		);
	if ("proportionalHazardsTest" in spec && spec.proportionalHazardsTest)
		throw refuseJob(
			"The proportional hazards test cannot be pooled across imputations. Run it in an analysis without `impute`.",
		);

	const own = new Set([...design.terms.flatMap(({ columns }) => columns), ...design.strataColumns]);
	const auxiliary = imputingOf(spec)!.auxiliary.map((name) => columnOf(setting, name).name);
	const repeated = auxiliary.find((name) => design.columns.includes(name));
	if (repeated !== undefined)
		throw refuseJob(`The model already has "${repeated}". Remove it from \`impute.auxiliary\`.`);
	if (own.size === 0) throw refuseJob("The model has no column to impute. Remove `impute`.");

	const factors = needsOf(design, setting).flatMap(({ subject, isGrouping }) =>
		isGrouping ? [subject] : [],
	);
	const columns = [...new Set([...own, ...auxiliary])].map((name) => {
		const column = columnOf(setting, name);
		if (column.kind !== "number") return column;
		const { listed: _, ...number } = column;
		return factors.includes(name) ? { ...number, listed: groupingOf(column).levels.map(Number) } : number;
	});
	const inOutcome = namesIn(parseFormula(design.formula).response).map(
		({ name }) => findColumn(setting, name)?.name,
	);
	const required = columns.filter(({ name }) => inOutcome.includes(name));
	return {
		design,
		setting,
		horizon: spec.horizon,
		adjustsForSites: adjustsForSites(spec, design),
		columns,
		required,
	};
}

function adjustsForSites(spec: AnalysisSpec & { readonly baseline?: string }, design: Design): boolean {
	return design.usesSite || (design.time !== undefined && spec.baseline !== "common");
}

function imputedFit<Result extends AnyFit>(
	fit: ExactAnalysis<Result>,
	subject: Subject,
	{ copies, maxSweeps }: NonNullable<ReturnType<typeof imputingOf>>,
): ExactAnalysis<Result> {
	const { columns, setting } = subject;
	const maxLength = Math.max(surveyLength(subject), chainLength(columns, copies), copies * fit.maxLength);
	const limits = limitsOf(columns, maxSweeps, maxLength * (setting.imputingAnalyses ?? 1));
	return {
		// A copy's fit may wait while another one counts.
		maxSums: MAX_SURVEY_SUMS + limits.maxSums + Math.ceil(1.25 * fit.maxSums),
		maxLength,
		*steps(): Steps<ExactSum, Result> {
			const surveyed = yield* survey(subject);
			if (surveyed.variables.every(({ missing }) => missing === 0)) {
				const complete = yield* overView(fit.steps(), surveyed.eligible);
				return {
					...complete,
					warnings: [...complete.warnings, ...surveyed.warnings, createFinding("study.not_imputed/nothing")],
				};
			}

			const completed = yield* completedCopies(surveyed, copies, limits);
			const fits = yield* completed.onEachCopy(() => fit.steps());
			return pooledFit(fits, surveyed, completed);
		},
	};
}

function pooledFit<Result extends AnyFit>(
	fits: readonly Result[],
	surveyed: Survey,
	completed: Completed,
): Result {
	const { variables, adjustsForSites, warnings } = surveyed;
	const first = fits[0]!;
	const shapeOf = ({ records, coefficients }: Result) =>
		JSON.stringify([records, coefficients.map(({ term }) => term)]);
	if (fits.some((fit) => shapeOf(fit) !== shapeOf(first))) throw createRefusal("study.imputed_outside");

	const size = first.events ?? first.persons ?? first.records;
	const completeDegrees = first.degreesOfFreedom ?? Math.max(1, size - first.coefficients.length);
	const columns = variables.flatMap(({ column, missing }) =>
		missing > 0 ? [{ column: column.name, missing }] : [],
	);
	const table = pooledTable(fits, completeDegrees);
	const baselineHazard = poolBaselines(fits.map((fit) => fit.baselineHazard));
	const distinct = new Map(fits.flatMap((fit) => fit.warnings.map((one) => [JSON.stringify(one), one])));
	return {
		...Object.fromEntries(Object.entries(first).filter(([field]) => SHARED_FIELDS.includes(field))),
		...table,
		...averageDispersions(fits.map(({ pearson }) => pearson)),
		...(baselineHazard && { baselineHazard }),
		imputation: {
			copies: fits.length,
			sweeps: completed.sweeps,
			hasSettled: completed.unsettled.length === 0,
			adjustsForSites,
			columns,
		},
		warnings: [
			...unsettledWarnings(completed),
			...curvedTermWarnings(surveyed),
			...skewWarnings(completed),
			...strongEffectWarnings(surveyed, first, table.coefficients),
			...distinct.values(),
			...warnings,
		],
	} as unknown as Result;
}
