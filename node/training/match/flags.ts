/** Handles flags that a proposal describes as numbers, because a noisy measurement cannot show that a column holds only 0 and 1. */
import type { ColumnMapping } from "#src/data/mapping/keys.ts";
import { type Answers, type Cells, findAnswer, type Outcome, type Pair } from "./findings.ts";
import { readNumbers } from "./ranges.ts";
import { pairOpposites } from "./spellings.ts";

const FLAG = new Map([
	["0", 1],
	["1", 1],
]);
const REVERSAL = { factor: -1, offset: 1 };
const RECODINGS = {
	"1 means 0, and 2 means 1": { factor: 1, offset: -1 },
	"1 means 1, and 2 means 0": { factor: -1, offset: 2 },
};

/** Whether an entry converts the codes 1 and 2 to 0 and 1. */
export function isFlagRecoding({ factor = 1, offset = 0 }: ColumnMapping): boolean {
	return Object.values(RECODINGS).some((one) => one.factor === factor && one.offset === offset);
}

function isWithinFlag({ expectedRange }: Pair): boolean | undefined {
	return expectedRange && expectedRange.low >= 0 && expectedRange.high <= 1;
}

/** Returns 0 or 1 for each word in a numeric column, such as `yes` and `no`, or `F` and `M` in a column `male`. */
export function translateFlag(
	pair: Pair,
	present: Cells,
	unknown: Cells,
	isEvent = false,
): Map<string, string> {
	const { column, fileColumn, isTarget } = pair;
	if (column.kind !== "number" || !(isWithinFlag(pair) ?? !isTarget)) return new Map();
	// Beside numbers, a word means something else, such as T for a trace.
	if (unknown.size < present.size) return new Map();
	return pairOpposites({ name: fileColumn, cells: present }, { name: column.name, cells: FLAG }, isEvent);
}

/** Whether a column of 0 and 1 is named for the opposite of the schema's, as `survived` is for `died`. */
function isOppositeFlag({ column, fileColumn }: Pair, codes: readonly number[]): boolean {
	const paired = pairOpposites({ name: fileColumn, cells: FLAG }, { name: column.name, cells: FLAG }, false);
	return codes.every((code) => code === 0 || code === 1) && paired.get("1") === "0";
}

/**
 * Reverses a flag with the opposite name, and asks what the codes 1 and 2 mean where 0 and 1 are expected. Returns
 * undefined for any other column.
 */
export function matchFlagCodes(pair: Pair, answers: Answers): Outcome | undefined {
	const { column, fileColumn, entry } = pair;
	if ((entry.factor ?? entry.offset) !== undefined) return undefined;
	const codes = [...new Set(readNumbers(pair.cells).map(([value]) => value))];
	const facts = { id: `codes:${column.name}`, column: column.name, fileColumn };
	const suggest = (conversion: typeof REVERSAL): Outcome => ({
		findings: [{ ...facts, code: "other_unit", status: "suggested", conversion }],
		entry: { ...entry, ...conversion },
	});
	if (answers.get(`unit:${column.name}`) === "") return undefined;
	if (codes.length > 0 && entry.values === undefined && isOppositeFlag(pair, codes)) return suggest(REVERSAL);
	if (!isWithinFlag(pair) || entry.missingValues !== undefined || codes.sort().join() !== "1,2")
		return undefined;

	const choices = Object.keys(RECODINGS);
	const answer = findAnswer(answers, facts.id, choices);
	if (answer) return suggest(RECODINGS[answer as keyof typeof RECODINGS]);
	if (answer === "" && !pair.isTarget)
		return { findings: [], entry: { ...entry, missingValues: ["1", "2"] } };
	const unread = { ...facts, code: "unknown_values", values: ["1", "2"] as string[], share: 1 } as const;
	return {
		findings: [
			{ ...unread, status: pair.isTarget ? "blocking" : "question", choices, countsAsMissing: true },
		],
		entry: { ...entry, missingValues: ["1", "2"] },
	};
}
