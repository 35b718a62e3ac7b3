/** A study's answer as one tidy table: a row for each quantity, with all digits. */

import type { CsvValue } from "#src/csv.ts";
import type { Answered } from "#src/jobs/results/reporting.ts";
import type { AnalysisAnswer, AnalysisResult } from "../contract/answer.ts";
import { type KindReport, TIDY_COLUMNS, type TidyRow } from "../contract/presentation.ts";
import { describeFinding } from "../findings/shared.ts";
import { listOwnWarnings } from "../job/labeledWarnings.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import { COUNTS, fieldRows } from "../presentation/commonRows.ts";
import type { Context } from "../presentation/context.ts";
import { flowRows } from "../presentation/flowSection.ts";
import { hidesDegrees, isRounded, partText } from "../presentation/sizes.ts";
import { namedTerm } from "../presentation/termRows.ts";
import { termTidyRows } from "../presentation/termSection.ts";
import { readOutcome } from "./contexts.ts";

const SIZES = [
	"records",
	"persons",
	"effectiveRecords",
	"calibrationRecords",
	"count",
	"countWithMissing",
	"missing",
];

/** @param reports by the name of each kind */
export function tidyRows(
	job: ResolvedStudyJob,
	outcome: Answered,
	reports: ReadonlyMap<string, KindReport<AnalysisResult>>,
): CsvValue[][] {
	const { answer, contexts } = readOutcome(job, outcome);
	const named = (cell: TidyRow["term"]) => (typeof cell === "string" ? namedTerm(cell, outcome) : cell);
	const rows = answer.analyses.flatMap((one, at) =>
		[
			...rowsOf(one, contexts[at]!, reports.get(one.kind)!),
			...termTidyRows(one),
			...flowRows(one, contexts[at]!),
		].map((row) => {
			const precision = contexts[at]!.size || ("warnings" in one && isRounded(one)) ? "rounded" : "exact";
			const full: TidyRow = {
				...row,
				...noteApproximation(row, one, contexts[at]!),
				analysis: at + 1,
				name: one.name,
				kind: one.kind,
				privacy: contexts[at]!.isPrivate ? "noisy" : precision,
			};
			return TIDY_COLUMNS.map((column) => named(full[column]) ?? undefined);
		}),
	);
	return [[...TIDY_COLUMNS], ...rows];
}

/** Moves a rounded count from its cell to the note, where it reads as in the tables. */
function noteApproximation(
	{ quantity, group, estimate }: TidyRow,
	answer: AnalysisAnswer,
	context: Context,
): Partial<TidyRow> {
	const { size, events, flowTexts } = context;
	const isOverall = group === undefined;
	if (quantity === "events" && events) return { estimate: null, ...(isOverall && { note: events }) };
	if (quantity === "dropped" && isOverall) return { note: flowTexts?.incomplete };
	if (size === undefined) return {};

	if (quantity === "records" && isOverall) return { estimate: null, note: size };
	if (quantity === "persons" && isOverall && estimate === (answer as AnalysisResult).records)
		return { estimate: null, note: "about as many as records" };
	if (SIZES.includes(quantity) && estimate)
		return { estimate: null, note: partText(Number(estimate), context) };
	if (!hidesDegrees(answer, context)) return {};
	return { denominatorDegreesOfFreedom: null, ...(quantity === "coefficient" && { degreesOfFreedom: null }) };
}

function rowsOf(answer: AnalysisAnswer, context: Context, report: KindReport<AnalysisResult>): TidyRow[] {
	if ("refused" in answer) return [{ quantity: "refused", note: describeFinding(answer.refused) }];
	const warnings = listOwnWarnings(answer).map(({ message }) => ({
		quantity: "warning",
		note: message,
	}));
	const counts = fieldRows(answer, COUNTS).filter(
		({ quantity }) => !(context.countsOnlyPersons && quantity === "records"),
	);
	const own = report.rows(answer, context);
	return report.startsWithCounts ? [...counts, ...own, ...warnings] : [...own, ...counts, ...warnings];
}
