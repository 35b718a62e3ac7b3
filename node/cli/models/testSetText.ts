/** An exact evaluation on this organization's test set, or of a study's fit on a dataset, as text. */
import { describeWeights, explainPerformance } from "#src/jobs/results/performance/notes.ts";
import { tabulatePerformance } from "#src/jobs/results/performance/tables.ts";
import type { ResultView } from "#src/jobs/results/presentation.ts";
import { sideBySideTable, TESTED_FIT_NOTE } from "#src/techniques/evaluation/comparisonTable.ts";
import { evaluationResult } from "#src/techniques/evaluation/presentation.ts";
import type { LocalEvaluation } from "../../api/jobs/evaluation.ts";
import type { PerformanceReport } from "../../api/jobs/performance.ts";
import type { Output } from "../common/output.ts";
import { printable } from "../common/text.ts";
import { resultText } from "../jobs/resultText.ts";

const NO_REPORT =
	"The test set is too large for calibration and decision curves. To get them, select fewer records with --where.";
const CLAMPED =
	"Some labels lie outside the schema's bounds. They are clamped to the bounds only in the table of gaps between subgroups.";
const SHARED_PERSONS =
	"A person with rows in several groups is weighted in each group by the fraction of their rows that are in it.";

/** @param isOtherDataset whether the user chose the dataset */
export function formatTestSet(
	found: LocalEvaluation,
	isOtherDataset: boolean,
	out: Pick<Output, "colors">,
): string {
	const { model, dataset, records, apparent, unit, performance, notes } = found;
	const counted = unit === "person" ? "persons" : "records";
	const { tables = [], summary = [] } =
		performance === undefined ? evaluationResult(found, counted) : presentReport(found, performance, counted);
	const closing = [
		...(performance === undefined ? [NO_REPORT] : []),
		...(notes ?? []),
		...(isOtherDataset && notes === undefined
			? ["If the model has seen none of the dataset's records, use them all with --all-records."]
			: []),
		"These metrics are exact and not charged to a privacy budget, so do not share them.",
	];

	// A study has no test set, and the ID of its fit ends with the number of its analysis.
	const scope = /-a\d+$/.test(model) ? counted : `test ${counted}`;
	const subject = apparent ? "Apparent performance of model" : "Model";
	const heading = `${subject} ${model} on ${records} ${scope} of ${dataset}.${describeEvents(performance)}`;
	// Without the full report, the title of the table says how persons are weighted.
	const opening = [heading, ...describeWeights(performance ?? {})].map(printable).join("\n");
	return `${opening}\n\n${resultText({ tables, summary: [...summary, ...closing] }, out)}`;
}

function describeEvents(performance: PerformanceReport | undefined): string {
	if (performance?.events === undefined) return "";
	const { events, positiveClass } = performance;
	const outcome = positiveClass === undefined ? "the event" : `the label "${positiveClass}"`;
	return ` ${events} ${events === 1 ? "row has" : "rows have"} ${outcome}.`;
}

/** The full report is followed by the figures that only the short form has. */
function presentReport(
	{ measures, distance, groups, comparison, testedFit }: LocalEvaluation,
	performance: PerformanceReport,
	counted: "records" | "persons",
): ResultView {
	const once = performance.weights === "rows" ? ", in which each person counts once" : "";
	const tabulateShort = (title: string, part: Parameters<typeof evaluationResult>[0]) =>
		(evaluationResult(part, counted).tables ?? []).map((table) => ({ ...table, title: title + once }));
	const { f1, calibrationError, meanAbsoluteError } = measures;
	const isClamped = once === "" && meanAbsoluteError?.value !== performance.measures.meanAbsoluteError?.value;
	return {
		tables: [
			...tabulatePerformance(performance),
			...tabulateShort("Gaps between subgroups", { measures: {}, groups }),
			...tabulateShort("Further measures", { measures: { f1, calibrationError }, distance }),
			...(comparison === undefined ? [] : sideBySideTable(comparison)),
		],
		summary: [
			...(comparison === undefined ? [] : [comparison.summary, ...comparison.notes]),
			...explainPerformance(performance),
			...(groups !== undefined && isClamped ? [CLAMPED] : []),
			...(groups !== undefined && counted === "persons" ? [SHARED_PERSONS] : []),
			...(testedFit ? [TESTED_FIT_NOTE] : []),
		],
	};
}
