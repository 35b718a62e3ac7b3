/** A study's answer as one tidy table: a row for each quantity, with all digits. */

import type { CsvValue } from "../../../csv.ts";
import type { Answered } from "../../../jobs/results/reporting.ts";
import { withoutSmallCounts } from "../cohort/countedWarnings.ts";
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
import { clusterRows } from "../glm/clusterSection.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import { metaAnalysisRows } from "../metaAnalysis/section.ts";
import { type Context, contextsOf } from "../presentation/context.ts";
import { addDispersionWarnings, listDispersionRows } from "../presentation/dispersionText.ts";
import { flowRows } from "../presentation/flowSection.ts";
import { hidesDegrees, partText, withoutSize } from "../presentation/sizes.ts";
import { shownCauses, shownGroupEvents } from "../presentation/smallCells.ts";
import { type AnyFit, namedTerm } from "../presentation/termRows.ts";
import { termTidyRows } from "../presentation/termSection.ts";
import { shownTable } from "../tableOne/section.ts";
import { validationRows } from "../validation/section.ts";
import { hiddenTotals } from "./shownCounts.ts";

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
const SIZES = [
	"records",
	"persons",
	"effectiveRecords",
	"calibrationRecords",
	"count",
	"countWithMissing",
	"missing",
];
const MEASURES = ["concordance", "logLikelihood", "deviance", "nullDeviance", "dispersion", "aic"];

export function tidyRows(job: ResolvedStudyJob, { answer, ...outcome }: Answered): CsvValue[][] {
	const contexts = contextsOf(job, answer as StudyAnswer, outcome);
	const named = (cell: Row["term"]) => (typeof cell === "string" ? namedTerm(cell, outcome) : cell);
	const rows = addDispersionWarnings(job, answer as StudyAnswer).analyses.flatMap((one, at) =>
		[
			...rowsOf(withoutSize(one, contexts[at]!), contexts[at]!),
			...termTidyRows(one),
			...flowRows(one, contexts[at]!),
		].map((row) => {
			const full: Row = {
				...row,
				...hiddenSize(row, one, contexts[at]!),
				analysis: at + 1,
				name: one.name,
				kind: one.kind,
				privacy: job.privacy.mechanism === "none" ? "exact" : "noisy",
			};
			return COLUMNS.map((column) => named(full[column]) ?? undefined);
		}),
	);
	return [[...COLUMNS], ...rows];
}

/** Empties the cells that would give a bounded size. The note has what the tables print. */
function hiddenSize(
	{ quantity, group, estimate }: Row,
	answer: AnalysisAnswer,
	context: Context,
): Partial<Row> {
	const { size, events, flowTexts } = context;
	const isOverall = group === undefined;
	if (quantity === "events" && events) return { estimate: null, ...(isOverall && { note: events }) };
	if (quantity === "dropped" && isOverall) return { note: flowTexts?.incomplete };
	if (size === undefined) return {};

	if (quantity === "records" && isOverall) return { estimate: null, note: size };
	if (SIZES.includes(quantity) && estimate)
		return { estimate: null, note: partText(Number(estimate), context) };
	if (!hidesDegrees(answer, context)) return {};
	return { denominatorDegreesOfFreedom: null, ...(quantity === "coefficient" && { degreesOfFreedom: null }) };
}

function rowsOf(answer: AnalysisAnswer, context: Context): Row[] {
	if ("refused" in answer) return [{ quantity: "refused", note: answer.refused.reason }];
	const warnings = withoutSmallCounts(answer, context.setting).map(({ message }) => ({
		quantity: "warning",
		note: message,
	}));
	const counts = fieldRows({ ...answer, ...hiddenTotals(answer, context) }, COUNTS);
	if (answer.kind === "cumulative_incidence")
		return [...incidenceRows(answer, context), ...counts, ...warnings];
	if (answer.kind === "table_one") return [...counts, ...tableRows(shownTable(answer, context)), ...warnings];
	if (answer.kind === "meta_analysis")
		return [
			...metaAnalysisRows(answer, context),
			...listDispersionRows(answer, context),
			...counts,
			...warnings,
		];
	if (answer.kind === "validation")
		return [...fitRows(answer.fit), ...validationRows(answer), ...counts, ...warnings];
	const results = answer.kind === "kaplan_meier" ? curveRows(answer, context) : fitRows(answer);
	const level = answer.kind === "propensity" ? answer.groups[1]?.group : answer.eventLevel;
	const dispersion = answer.kind === "glm" ? listDispersionRows(answer, context) : [];
	return [
		...results,
		...dispersion,
		...(level === undefined ? [] : [{ quantity: "event", level }]),
		...counts,
		...warnings,
	];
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

function curveRows({ curves, logRank }: KaplanMeier, context: Context): Row[] {
	return [
		...curves.flatMap((curve) => [
			...pointRows(curve, "survival"),
			{ quantity: "median", group: curve.group, ...curve.median },
			...fieldRows({ ...curve, events: shownGroupEvents(curve, curves, context) }, COUNTS, {
				group: curve.group,
			}),
		]),
		...testRows(logRank),
	];
}

function incidenceRows(result: CumulativeIncidence, context: Context): Row[] {
	return result.causes.flatMap(({ cause, curves, test }, at) =>
		[
			...curves.flatMap((curve, group) => [
				...pointRows(curve, "incidence"),
				...fieldRows({ ...curve, events: shownCauses(result, group, context)[at] }, COUNTS, {
					group: curve.group,
				}),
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
				summaryRows(one, { term, group: groups[at - 1]?.group, note }).map((own) =>
					withMissingNote(own, one),
				),
			),
			...[...fieldRows(row, ["standardizedDifference"], { term }), ...testRows(row.test, term)].map((one) =>
				withMissingNote(one, row.overall),
			),
			...(row.hasHidden ? [{ quantity: "hidden", term, note: "Empty values protect a small cell." }] : []),
		];
	});
	return [...sizes, ...summaries];
}

/** Each row has the note, because readers filter rows. */
function withMissingNote(row: Row, summary: NumberSummary | LevelSummary): Row {
	if (!summary.hasFewMissing) return row;
	const note = `Few values are missing. ${"levels" in summary ? "They count in the proportions' denominator" : "The mean, the standard deviation and the comparison are rounded"}.`;
	return { ...row, note: row.note ? `${row.note} (${note})` : note };
}

function summaryRows(summary: NumberSummary | LevelSummary, place: Partial<Row>): Row[] {
	const bounds = (interval?: readonly [number, number]) => ({ lower: interval?.[0], upper: interval?.[1] });
	const counts = fieldRows(summary, ["count", "missing"], place);
	if ("levels" in summary)
		return [
			...counts,
			...summary.levels.flatMap(({ level, count, proportion, interval, withMissing }) => [
				{ ...place, quantity: "count", level, estimate: count },
				{ ...place, quantity: "proportion", level, estimate: proportion, ...bounds(interval) },
				...Object.entries(withMissing ?? {}).map(([key, estimate]) => ({
					...place,
					quantity: `${key}WithMissing`,
					level,
					estimate,
				})),
			]),
		];
	return [
		...counts,
		{ ...place, quantity: "mean", estimate: summary.mean, ...bounds(summary.meanInterval) },
		...fieldRows(summary, ["standardDeviation", "lowerQuartile", "median", "upperQuartile"], place),
	];
}
