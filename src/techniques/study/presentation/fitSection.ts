/** What the sections and the methods sentences of all regressions share. */

import { listText } from "#src/jobs/results/methods.ts";
import { capitalized, type PrintedTable } from "#src/jobs/results/presentation.ts";
import type { ClusterCount, Coefficient, Fit } from "../contract/answer.ts";
import { describeFinding } from "../findings/shared.ts";
import { SITE } from "../formula/columns.ts";
import type { Context, SectionBody } from "./context.ts";
import { imputationMethod, imputationNotes } from "./imputationText.ts";
import {
	chooseColumnDecimals,
	countText,
	createEstimateFormat,
	decimalsOf,
	fixed,
	pText,
	upTo,
} from "./numbers.ts";
import { hidesDegrees } from "./sizes.ts";
import { namedTerm, type TermRow, termRows } from "./termRows.ts";

export const INTERCEPT = "(Intercept)";

export const ERRORS: Record<Fit["errors"], string> = {
	model: "model-based standard errors",
	robust: "robust (sandwich) standard errors",
	clustered: "robust standard errors clustered by person",
};

/** Whether the errors of `cluster()` have a small-sample correction. Those of estimating equations have none. */
function isCorrected(fit: Pick<Fit, "errorClusters">): boolean {
	return fit.errorClusters !== undefined && !("workingCorrelation" in fit);
}

function errorsText(fit: Pick<Fit, "errors" | "errorClusters">): string {
	if (fit.errorClusters === undefined) return ERRORS[fit.errors];
	const factor = isCorrected(fit) ? ", with the variance factor G/(G − 1)" : "";
	return `cluster-robust standard errors over G = ${countedText(fit.errorClusters)}${factor}`;
}

/** Such as `Odds ratio`. */
export function effectName(fit: Pick<Fit, "ratio">): string {
	if ("competing" in fit) return "Subdistribution hazard ratio";
	const { ratio } = fit;
	return ratio === undefined ? "Coefficient" : `${capitalized(ratio)} ratio`;
}

/**
 * Returns a function that writes a ratio, or else a coefficient, with its interval.
 * @param column all that are shown together, which get the same decimals. Baseline odds or rates do not add any
 */
export function createEffectFormat(column: readonly Coefficient[]): (one: Coefficient) => string {
	const isRatio = column.some(({ ratio }) => ratio !== undefined);
	const effects = column.filter(({ term }) => !isRatio || term !== INTERCEPT || column.length === 1);
	const format = createEstimateFormat(
		effects.map((one) => one.ratio ?? one),
		isRatio,
	);
	return (one) => format(one.ratio ?? one) + (one.caution === undefined ? "" : " †");
}

/** Explains the marks of {@link createEffectFormat}. */
export function cautionNotes({ coefficients }: Fit): string[] {
	return [
		...new Set(
			coefficients.flatMap(({ caution }) => (caution === undefined ? [] : [`† ${describeFinding(caution)}`])),
		),
	];
}

export function referenceText({ ratio }: Fit): string {
	return `${ratio === undefined ? 0 : 1} (reference)`;
}

/** What one kind of regression adds to the section that all share. */
interface OwnParts {
	/** Ends the sentence that states the formula. */
	readonly outcomeClause: string;
	readonly summary?: readonly string[];
	readonly tables?: readonly PrintedTable[];
	/** Notes on how well the model fits. They precede the note on its intervals, and `notes` follow it. */
	readonly measures: readonly string[];
	readonly notes?: readonly string[];
}

export function fitSection(fit: Fit, context: Context, own: OwnParts): SectionBody {
	const { outcomeClause, summary = [], tables = [], measures, notes = [] } = own;
	return {
		summary: [`Model: ${fit.formula}${outcomeClause}.`, ...summary],
		tables: [coefficientTable(fit, context), ...tables],
		notes: [
			...cautionNotes(fit),
			...measures,
			inferenceNote(fit, context),
			...notes,
			...imputationNotes(fit, context),
			...withheldNotes(fit, context),
		],
	};
}

export function coefficientTable(fit: Fit, context: Context): PrintedTable {
	const rows = termRows(fit, context);
	const hasRatio = fit.ratio !== undefined;
	const columns = [
		"Variable",
		`${effectName(fit)} (95% CI)`,
		"p",
		...(hasRatio ? ["Coefficient"] : []),
		"SE",
		"Term",
	];
	const format = createEffectFormat(fit.coefficients);
	const countDecimals = ({ standardError, estimate }: Coefficient) =>
		decimalsOf(standardError ?? estimate, 2);
	const shared = chooseColumnDecimals(fit.coefficients.map(countDecimals), hasRatio ? 3 : 0);
	const cellsOf = (row: TermRow): string[] => {
		if (!("coefficient" in row))
			return [
				row.label,
				row.kind === "reference" ? referenceText(fit) : "",
				row.joint ? pText(row.joint.pValue) : "",
			];
		const { term, estimate, standardError, pValue } = row.coefficient;
		const decimals = Math.max(shared, countDecimals(row.coefficient));
		return [
			row.label,
			format(row.coefficient),
			pText(pValue),
			...(hasRatio ? [fixed(estimate, decimals)] : []),
			fixed(standardError, decimals),
			namedTerm(term, context),
		];
	};
	// The terms only differ from the labels if there is a factor.
	const shown = rows.some(({ kind }) => kind === "factor") ? columns : columns.slice(0, -1);
	return {
		title: `${effectName(fit)}s`,
		columns: shown,
		rows: rows.map(cellsOf).map((cells) => shown.map((_, at) => cells[at] ?? "")),
		indented: rows.flatMap(({ kind }, at) => (kind === "level" || kind === "reference" ? [at] : [])),
	};
}

/** Returns one sentence with the measures that have a value, or none. */
export function describeMeasures(
	measures: readonly [name: string, value: number | undefined, minDecimals: number][],
): string[] {
	const known = measures.flatMap(([name, value, minDecimals]) =>
		value === undefined ? [] : [`${name} ${upTo(value, decimalsOf(value, 3, minDecimals))}`],
	);
	return known.length === 0 ? [] : [`${capitalized(known.join("; "))}.`];
}

function inferenceNote(fit: Fit, context: Context): string {
	const { errorClusters, degreesOfFreedom } = fit;
	const student =
		degreesOfFreedom === undefined
			? ""
			: ` and Student's t${hidesDegrees(fit, context) ? "" : ` with ${countText(degreesOfFreedom)} df`}`;
	const intercept =
		fit.ratio !== undefined && hasIntercept(fit)
			? ` The intercept gives the baseline ${fit.ratio}, not a ratio.`
			: noInterceptNote(fit);
	return `Wald intervals and two-sided tests, with ${errorsText(fit)}${errorClusters ? "" : " (SE)"}${student}.${intercept}`;
}

function hasIntercept({ coefficients }: Fit): boolean {
	return coefficients[0]?.term === INTERCEPT;
}

/** Returns a sentence with a leading space, or nothing. */
export function noInterceptNote(fit: Fit): string {
	if (
		fit.ratio === "hazard" ||
		"siteStrata" in fit ||
		"thresholds" in fit ||
		fit.clusterStrata ||
		fit.ratio === undefined ||
		hasIntercept(fit)
	)
		return "";
	return ` The model has no intercept, so for a factor without a reference level, each estimate is that level's baseline ${fit.ratio}, not a ratio.`;
}

function withheldNotes({ coefficients }: Fit, context: Context): string[] {
	const withheld = coefficients.filter((one) => one.withheld !== undefined);
	return [...Map.groupBy(withheld, (one) => describeFinding(one.withheld!))].map(
		([reason, group]) =>
			`No interval for ${listText(group.map(({ term }) => namedTerm(term, context)))}: ${reason}`,
	);
}

/** Such as `54 clusters (hospital)`. */
export function countedText({ column, clusters }: ClusterCount): string {
	return `${countText(clusters)} ${column === SITE ? "organizations" : `clusters (${column})`}`;
}

export function horizonText({ spec: { horizon } }: Context): string {
	return horizon === undefined ? "" : `, with follow-up censored at ${horizon}`;
}

/** Ends a methods sentence about a fit, with a leading comma. */
export function fitText(
	fit: Pick<Fit, "errors" | "errorClusters" | "imputation">,
	{ spec, hasPropensityWeights }: Context,
): string {
	const { weights, offset, ridge } = spec;
	const weighted = hasPropensityWeights
		? `the propensity weights "${weights}" (treated as known)`
		: `the weights in ${weights}`;
	return `, with ${listText([
		...(weights === undefined ? [] : [weighted]),
		...(offset === undefined ? [] : [`the offset ${offset}`]),
		...(ridge ? [`a ridge penalty of ${ridge}`] : []),
		`Wald intervals from ${errorsText(fit)}${isCorrected(fit) ? " and Student's t with G − 1 degrees of freedom" : ""}`,
	])}${imputationMethod(fit, spec)}`;
}
