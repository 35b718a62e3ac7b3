/** How a finding says which rows a job or an analysis selects. */
import { listText } from "../../../jobs/results/methods.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import { oneLine } from "../job/analysisText.ts";

/** Every finding repeats a condition, which may list thousands of values. The job's details have all of it. */
const MAX_QUOTED_CHARACTERS = 100;

/**
 * Returns phrases such as "where `los <= 45`", and none if all rows are selected.
 * @param cohort the job's `data.where`
 */
export function selectionPhrases(
	cohort: string | undefined,
	{ where = [], onePerPerson }: Pick<AnalysisSpec, "where" | "onePerPerson"> = {},
): string[] {
	const conditions = [cohort ?? [], where].flat().map(quoted);
	return [
		...(conditions.length > 0 ? [`where ${listText(conditions)}`] : []),
		...Object.entries(onePerPerson ?? {}).map(
			([end, column]) => `each person's ${end} row by ${quoted(column)}`,
		),
	];
}

function quoted(text: string): string {
	const characters = [...oneLine(text)];
	const rest = characters.length > MAX_QUOTED_CHARACTERS ? " [shortened]" : "";
	return `\`${characters.slice(0, MAX_QUOTED_CHARACTERS).join("")}\`${rest}`;
}
