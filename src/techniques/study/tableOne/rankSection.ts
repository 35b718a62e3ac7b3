/** What a Table 1 says about rank tests that are approximate or missing. */
import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import type { TableOne, TableOneRow, TableTest } from "../contract/answer.ts";
import { type Context, labelOf } from "../presentation/context.ts";
import { pText } from "../presentation/numbers.ts";

const BINNED = "‡";

const LEVEL = 0.05;
const MIN_PRINTED = 0.001;

export function findBounds(row: TableOneRow): readonly [number, number] | undefined {
	return row.kind === "withheld" ? undefined : row.test?.pValueBounds;
}

/** Writes the likely range of a binned test's p-value, or one number if both ends have the same digits. */
function describeLikely({ pValue, likelyPValues = [pValue, pValue] }: TableTest): string {
	return [...new Set(likelyPValues.map(pText))].join(" to ");
}

/** Returns the cell of a test's p-value. A test without bins gets `mark`. */
export function describePValue(test: TableTest | undefined, mark: string): string {
	return test?.pValueBounds ? describeLikely(test) + BINNED : pText(test?.pValue) + mark;
}

function describeBounds([lower, upper]: readonly [number, number]): string {
	if (upper < MIN_PRINTED) return `below ${MIN_PRINTED}`;
	return lower < MIN_PRINTED ? `at most ${upper}` : `between ${lower} and ${upper}`;
}

/** Returns the note that explains {@link BINNED}, or none. */
export function describeBinnedRanks({ rows }: TableOne, context: Context): string[] {
	const ranges = rows.flatMap((row) => {
		const bounds = findBounds(row);
		return bounds ? [`${describeBounds(bounds)} for ${labelOf(row.column, context)}`] : [];
	});
	if (ranges.length === 0) return [];
	return [
		`${BINNED}: approximate, because rare values were grouped into bins of at least ${context.setting.smallestCell} records or persons before ranking. The cell shows a range that very likely contains the p-value for the unbinned values: about 99% of the possible orderings of the values within the bins give a p-value in this range. In the worst case, that p-value is ${ranges.join("; ")}.`,
	];
}

/** Warns if the bins may well have moved a p-value across 0.05, or have left a column without its test. */
export function diagnoseRanks({ rows }: TableOne): AnswerWarning[] {
	return rows.flatMap((row) => {
		if (row.kind === "withheld" || !row.isSkewed) return [];
		if (row.test === undefined && row.standardizedDifference !== undefined)
			return {
				code: "study.no_rank_test",
				message: `"${row.column}" has no rank test, because too few of its values differ from the rest. Widen the cohort.`,
			};

		const likely = row.test?.likelyPValues;
		if (likely === undefined || likely[0] >= LEVEL || likely[1] < LEVEL) return [];
		return {
			code: "study.binned_ranks",
			message: `The rank test of "${row.column}" is approximate, because rare values share a rank to protect individual records. It is a valid test of the binned values, but exact ranks could give a p-value on either side of ${LEVEL}: ${describeLikely(row.test!)}.`,
		};
	});
}
