/** Cells of a boolean column, which has no spelling of its own: programs export it as t, true, TRUE or 1. */
import type { CellCode, ReadColumn } from "#src/data/features/cellCodes.ts";
import { isEmbedded } from "#src/data/features/embeddedColumns.ts";

const SPELLINGS = {
	true: ["true", "TRUE", "True", "t", "T", "1", "yes"],
	false: ["false", "FALSE", "False", "f", "F", "0", "no"],
};

/**
 * Reads the cells `true` and `false` in the spelling that the schema has for them.
 * @param codeOf the code of a column's texts
 */
export function booleanCodeOf(column: ReadColumn, codeOf: (column: ReadColumn) => CellCode): CellCode {
	// A text column lists no spelling, and would embed each one that is tried.
	if (isEmbedded(column)) return codeOf(column);

	const { otherCode: _, ...listed } = column;
	const [code, listedCode] = [codeOf(column), codeOf(listed)];
	const isListed = (text: string) => Number.isFinite(listedCode(text)) && listedCode(text) >= 0;
	const spelled = new Map(Object.entries(SPELLINGS).map(([cell, texts]) => [cell, texts.find(isListed)]));
	return (cell) => code(spelled.get(cell) ?? cell);
}
