/** A study's answer as one tidy table: a row for each quantity, with all digits. */

import type { CsvValue } from "#src/csv.ts";
import type { Answered } from "#src/jobs/results/reporting.ts";
import type { AnalysisAnswer, AnalysisResult, StudyAnswer } from "../contract/answer.ts";
import { type KindReport, TIDY_COLUMNS, type TidyRow } from "../contract/presentation.ts";
import { describeFinding } from "../findings/shared.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import { COUNTS, fieldRows } from "../presentation/commonRows.ts";
import type { Context } from "../presentation/context.ts";
import { flowRows } from "../presentation/flowSection.ts";
import { hidesDegrees, partText } from "../presentation/sizes.ts";
import { namedTerm } from "../presentation/termRows.ts";
import { termTidyRows } from "../presentation/termSection.ts";
import { contextsOf } from "./contexts.ts";
import { showStudyAnswer } from "./shownAnswer.ts";
import { hiddenFields, listShownWarnings, withoutSize } from "./shownCounts.ts";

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
	{ answer, ...outcome }: Answered,
	reports: ReadonlyMap<string, KindReport<AnalysisResult>>,
): CsvValue[][] {
	const contexts = contextsOf(job, answer as StudyAnswer, outcome);
	const named = (cell: TidyRow["term"]) => (typeof cell === "string" ? namedTerm(cell, outcome) : cell);
	const rows = showStudyAnswer(job, answer as StudyAnswer).analyses.flatMap((one, at) =>
		[
			...rowsOf(withoutSize(one, contexts[at]!), contexts[at]!, reports.get(one.kind)!),
			...termTidyRows(one),
			...flowRows(one, contexts[at]!),
		].map((row) => {
			const full: TidyRow = {
				...row,
				...hiddenSize(row, one, contexts[at]!),
				analysis: at + 1,
				name: one.name,
				kind: one.kind,
				privacy: job.privacy.mechanism === "none" ? "exact" : "noisy",
			};
			return TIDY_COLUMNS.map((column) => named(full[column]) ?? undefined);
		}),
	);
	return [[...TIDY_COLUMNS], ...rows];
}

/** Empties the cells that would give a bounded size. The note has what the tables print. */
function hiddenSize(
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
	if (SIZES.includes(quantity) && estimate)
		return { estimate: null, note: partText(Number(estimate), context) };
	if (!hidesDegrees(answer, context)) return {};
	return { denominatorDegreesOfFreedom: null, ...(quantity === "coefficient" && { degreesOfFreedom: null }) };
}

function rowsOf(answer: AnalysisAnswer, context: Context, report: KindReport<AnalysisResult>): TidyRow[] {
	if ("refused" in answer) return [{ quantity: "refused", note: describeFinding(answer.refused) }];
	const warnings = listShownWarnings(answer, context.setting).map(({ message }) => ({
		quantity: "warning",
		note: message,
	}));
	const counts = fieldRows({ ...answer, ...hiddenFields(answer, context) }, COUNTS).filter(
		({ quantity }) => !(context.countsOnlyPersons && quantity === "records"),
	);
	const own = report.rows(answer, context);
	return report.startsWithCounts ? [...counts, ...own, ...warnings] : [...own, ...counts, ...warnings];
}
