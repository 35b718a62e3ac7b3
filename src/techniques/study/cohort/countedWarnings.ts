/** Takes small counts out of the warnings that count records. It reads their text, which is all that a stored answer has. */
import type { AnswerWarning } from "../../../jobs/results/answerWarnings.ts";
import type { AnalysisResult } from "../contract/answer.ts";
import type { StudySetting } from "../contract/table.ts";
import { isSmall } from "../regression/smallCounts.ts";

/** By the warning's code: the words that hold its count, and those that replace them. */
const COUNTED: Readonly<Record<string, readonly [RegExp, string]>> = {
	"study.negative_times": [/(\d+) records?(?=, which the analysis dropped)/, "some records"],
	"study.late_times": [/(\d+) records?(?=, so follow-up was censored)/, "some records"],
	"study.rounded_times": [/(?<=^The times of )(\d+)/, "some"],
};

export function withoutSmallCounts(
	{ warnings, records, flow }: Pick<AnalysisResult, "warnings" | "records" | "flow">,
	{ smallestCell, hasPersons }: StudySetting,
): AnswerWarning[] {
	// The count may include dropped rows, so the flow's counts could be subtracted from it.
	const others = [0, records, ...(flow ? [flow.selected, ...flow.dropped.map((one) => one.records)] : [])];
	// Any number of rows may be a few persons'.
	const isTelling = (count: number) =>
		hasPersons || others.some((other) => isSmall(Math.abs(count - other), smallestCell));

	return warnings.map((warning) => {
		const counted = COUNTED[warning.code];
		if (counted === undefined) return warning;
		const [words, instead] = counted;
		const message = warning.message.replace(words, (text, count) =>
			isTelling(Number(count)) ? instead : text,
		);
		return { ...warning, message };
	});
}
