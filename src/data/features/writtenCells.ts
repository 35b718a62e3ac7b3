/**
 * How a cell was written, which its code no longer shows. With the code, it tells registration whether the cell became
 * missing, was merged with others or was converted. Each cell is judged alone, in the pass that decodes it.
 */
import { categoryIndex } from "./categories.ts";
import { type CellCode, isMissingMark, missingCodesOf, type ReadColumn, withoutBlanks } from "./cellCodes.ts";
import type { ColumnFormat } from "./columnFormat.ts";
import { omitsCentury } from "./dateTexts.ts";
import { isEmbedded } from "./embeddedColumns.ts";
import { isDated, isLenient } from "./featureColumns.ts";
import { normalText } from "./text.ts";
import { withoutTimeComma } from "./timestamps.ts";

export const WRITTEN = {
	/** Empty, or a mark such as `NA`. */
	absent: 0,
	plain: 1,
	/** It counts as a listed value that other spellings or codes have too. */
	merged: 2,
	/** It is read in another unit or as another value, or loses a part of its time. */
	converted: 3,
	/** Converted too: its year has two digits, and the column's bounds choose the century. */
	shortYear: 4,
} as const;

/** Builds the function from a cell to its {@link WRITTEN}, or returns undefined for free text and images. */
export function writtenOf(column: ReadColumn): CellCode | undefined {
	if (isEmbedded(column)) return undefined;
	const ofValue = valueJudge(column);
	// Dates seldom repeat, and normalizing each would slow registration.
	const isDate = isDated(column);
	return (cell) => {
		const text = isDate ? cell.trim() : normalText(cell);
		const written = text === "" ? WRITTEN.absent : ofValue(text);
		return written === WRITTEN.plain && isMissingMark(text) ? WRITTEN.absent : written;
	};
}

function valueJudge(column: ReadColumn): (text: string) => number {
	const { mapped } = column;
	if (column.kind === "number") {
		const replaced = new Set(mapped?.numbers?.map(([text]) => withoutBlanks(text)));
		const ofOther = (text: string) =>
			mapped?.changesUnit && !isMissingMark(text) ? WRITTEN.converted : WRITTEN.plain;
		if (replaced.size === 0) return ofOther;
		return (text) => (replaced.has(withoutBlanks(text)) ? WRITTEN.converted : ofOther(text));
	}
	if (isDated(column)) {
		const losesTime = column.kind === "date" ? hasTime : hasMinutes;
		return (text) => {
			if (omitsCentury(withoutTimeComma(text))) return WRITTEN.shortYear;
			return losesTime(text) ? WRITTEN.converted : WRITTEN.plain;
		};
	}

	const codes = mapped?.codes ?? [];
	const placeOf = categoryIndex(codes.map(([text]) => text));
	const listed = column.kind === "category" && !column.hashed ? column.values.map(normalText) : [];
	const indexOf = categoryIndex(listed);
	return (text) => {
		const code = codes[placeOf(text)];
		if (code !== undefined) return code[1];
		const value = listed[indexOf(text)];
		if (value === undefined) return column.otherCode === undefined ? WRITTEN.plain : WRITTEN.merged;
		// Programs write integers as 4.0 in a column with gaps.
		return value === text || value === text.replace(/[.,]0+$/, "") ? WRITTEN.plain : WRITTEN.merged;
	};
}

/** SAS puts a colon between the year and the time, which must not pass for one between hours and minutes. */
const MINUTES = /(?:\dT|\d[ ,]+|[A-Za-z]{3}\d{2,4}:)\d\d?:(?!00(?::00|(?!:)))\d\d/i;
const AFTER_MIDNIGHT = /(?:\dT|\d[ ,]+|[A-Za-z]{3}\d{2,4}:)(?!0?0:|12:00(?::00)? ?AM)\d\d?:\d\d/i;

function hasTime(text: string): boolean {
	return text.includes(":") && (AFTER_MIDNIGHT.test(text) || MINUTES.test(text));
}

/** Whether a timestamp lies between two full hours. */
export function hasMinutes(text: string): boolean {
	return MINUTES.test(text);
}

/**
 * As {@link writtenOf}, for a column that its source stores as numbers. Returns undefined if no cell can change.
 * @param isDuration whether the numbers are durations, which are converted to the schema's unit
 */
export function writtenOfNumbers(
	column: ReadColumn,
	format: ColumnFormat | undefined,
	isDuration: boolean,
): ((value: number) => number) | undefined {
	const written = isDuration || column.mapped?.changesUnit ? WRITTEN.converted : WRITTEN.plain;
	if (written === WRITTEN.plain && missingCodesOf(column, format).length === 0 && !isLenient(column))
		return undefined;
	return (value) => (Number.isNaN(value) ? WRITTEN.absent : written);
}
