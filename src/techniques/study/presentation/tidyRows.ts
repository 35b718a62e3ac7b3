/** A study's answer as one tidy table: a row for each quantity, with all digits. */

import type { CsvValue } from "../../../csv.ts";
import type { Answered } from "../../../jobs/results/reporting.ts";
import type {
	AnalysisAnswer,
	CumulativeIncidence,
	Curve,
	HypothesisTest,
	KaplanMeier,
	LevelSummary,
	NumberSummary,
	StudyAnswer,
	TableOne,
} from "../contract/answer.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import { clusterRows } from "./clusterSection.ts";
import { flowRows } from "./flowSection.ts";
import { metaAnalysisRows } from "./metaAnalysisSection.ts";
import { type AnyFit, namedTerm } from "./termRows.ts";
import { termTidyRows } from "./termSection.ts";
import { validationRows } from "./validationSection.ts";

const COLUMNS = [
	"analysis",
	"name",
	"kind",
	"quantity",
	"term",
	"level",
	"group",
	"time",
	"estimate",
	"standardError",
	"lower",
	"upper",
	"statistic",
	"degreesOfFreedom",
	"denominatorDegreesOfFreedom",
	"pValue",
	"atRisk",
	"events",
	"censored",
	"privacy",
	"note",
] as const;

type Row = { readonly quantity: string } & {
	readonly [Column in (typeof COLUMNS)[number]]?: CsvValue | null;
};

const COUNTS = ["records", "dropped", "persons", "events", "contributors"];
const MEASURES = ["concordance", "logLikelihood", "deviance", "nullDeviance", "dispersion", "aic"];

export function tidyRows(
	{ privacy, analyses }: ResolvedStudyJob,
	{ answer, nameOf }: Answered,
): CsvValue[][] {
	const named = (cell: Row["term"]) => (typeof cell === "string" ? namedTerm(cell, { nameOf }) : cell);
	const rows = (answer as StudyAnswer).analyses.flatMap((one, at) =>
		[...rowsOf(one), ...termTidyRows(one), ...flowRows(one, analyses[at]!)].map((row) => {
			const full: Row = {
				...row,
				analysis: at + 1,
				name: one.name,
				kind: one.kind,
				privacy: privacy.mechanism === "none" ? "exact" : "noisy",
			};
			return COLUMNS.map((column) => named(full[column]) ?? undefined);
		}),
	);
	return [[...COLUMNS], ...rows];
}

function rowsOf(answer: AnalysisAnswer): Row[] {
	if ("refused" in answer) return [{ quantity: "refused", note: answer.refused.reason }];
	const warnings = answer.warnings.map(({ message }) => ({ quantity: "warning", note: message }));
	const counts = fieldRows(answer, COUNTS);
	if (answer.kind === "cumulative_incidence") return [...incidenceRows(answer), ...counts, ...warnings];
	if (answer.kind === "table_one") return [...counts, ...tableRows(answer), ...warnings];
	if (answer.kind === "meta_analysis") return [...metaAnalysisRows(answer), ...counts, ...warnings];
	if (answer.kind === "validation")
		return [...fitRows(answer.fit), ...validationRows(answer), ...counts, ...warnings];
	const results = answer.kind === "kaplan_meier" ? curveRows(answer) : fitRows(answer);
	const level = answer.kind === "propensity" ? answer.groups[1]?.group : answer.eventLevel;
	return [...results, ...(level === undefined ? [] : [{ quantity: "event", level }]), ...counts, ...warnings];
}

/** Returns a row for each of these numeric fields that the object has. */
function fieldRows(object: object, keys: readonly string[], place: Partial<Row> = {}): Row[] {
	const fields = object as Record<string, number | null | undefined>;
	return keys.flatMap((key) =>
		fields[key] === undefined ? [] : [{ ...place, quantity: key, estimate: fields[key] }],
	);
}

function testRows(test: HypothesisTest | undefined, term?: string): Row[] {
	if (test === undefined) return [];
	const { name: note, statistic, pValue } = test;
	const [degreesOfFreedom, denominatorDegreesOfFreedom] = test.degreesOfFreedom;
	return [{ quantity: "test", term, statistic, degreesOfFreedom, denominatorDegreesOfFreedom, pValue, note }];
}

function fitRows(fit: AnyFit): Row[] {
	const { coefficients, degreesOfFreedom } = fit;
	return [
		...coefficients.map(({ ratio: _, withheld, caution, missingInformation: __, ...values }) => ({
			quantity: "coefficient",
			degreesOfFreedom,
			...values,
			note: withheld ?? caution,
		})),
		...coefficients.flatMap(({ term, ratio, pValue, withheld, caution }) =>
			ratio ? [{ quantity: `${fit.ratio}Ratio`, term, ...ratio, pValue, note: withheld ?? caution }] : [],
		),
		...coefficients.flatMap((one) => fieldRows(one, ["missingInformation"], { term: one.term })),
		...fit.references.map(({ column, level }) => ({ quantity: "reference", term: column, level })),
		...fieldRows(fit, MEASURES),
		...(fit.kind === "glm" ? clusterRows(fit) : []),
		...(fit.kind === "cox" ? (fit.tests ?? []).flatMap((test) => testRows(test)) : []),
		...(fit.kind === "propensity"
			? [
					...fit.groups.flatMap((one) =>
						fieldRows(one, ["records", "effectiveRecords"], { group: one.group }),
					),
					...fit.balance.flatMap(({ term, before, after }) => [
						{ quantity: "differenceBeforeWeighting", term, estimate: before },
						{ quantity: "differenceAfterWeighting", term, estimate: after },
					]),
				]
			: []),
	];
}

function curveRows({ curves, logRank }: KaplanMeier): Row[] {
	return [
		...curves.flatMap((curve) => [
			...pointRows(curve, "survival"),
			{ quantity: "median", group: curve.group, ...curve.median },
			...fieldRows(curve, COUNTS, { group: curve.group }),
		]),
		...testRows(logRank),
	];
}

function incidenceRows({ causes }: CumulativeIncidence): Row[] {
	return causes.flatMap(({ cause, curves, test }) =>
		[
			...curves.flatMap((curve) => [
				...pointRows(curve, "incidence"),
				...fieldRows(curve, COUNTS, { group: curve.group }),
			]),
			...testRows(test),
		].map((row) => ({ ...row, level: cause })),
	);
}

function pointRows({ group, points, atTimes = [] }: Curve, quantity: string): Row[] {
	return [
		...points.map((point) => ({ quantity, group, ...point })),
		...atTimes.map((point) => ({ quantity: `${quantity}At`, group, ...point })),
	];
}

/** The rows for all records have no group. */
function tableRows({ groups, rows }: TableOne): Row[] {
	const sizes = groups.flatMap((one) => fieldRows(one, COUNTS, { group: one.group }));
	const summaries = rows.flatMap((row): Row[] => {
		const term = row.column;
		if (row.kind === "withheld") return [{ quantity: "withheld", term, note: row.reason }];
		const note = row.kind === "date" ? "Dates are days since 1970-01-01." : undefined;
		return [
			...[row.overall, ...row.groups].flatMap((one, at) =>
				summaryRows(one, { term, group: groups[at - 1]?.group, note }),
			),
			...fieldRows(row, ["standardizedDifference"], { term }),
			...testRows(row.test, term),
			...(row.hasHidden ? [{ quantity: "hidden", term, note: "Empty values protect a small cell." }] : []),
		];
	});
	return [...sizes, ...summaries];
}

function summaryRows(summary: NumberSummary | LevelSummary, place: Partial<Row>): Row[] {
	const bounds = (interval?: readonly [number, number]) => ({ lower: interval?.[0], upper: interval?.[1] });
	const counts = fieldRows(summary, ["count", "missing"], place);
	if ("levels" in summary)
		return [
			...counts,
			...summary.levels.flatMap(({ level, count, proportion, interval }) => [
				{ ...place, quantity: "count", level, estimate: count },
				{ ...place, quantity: "proportion", level, estimate: proportion, ...bounds(interval) },
			]),
		];
	return [
		...counts,
		{ ...place, quantity: "mean", estimate: summary.mean, ...bounds(summary.meanInterval) },
		...fieldRows(summary, ["standardDeviation", "lowerQuartile", "median", "upperQuartile"], place),
	];
}
