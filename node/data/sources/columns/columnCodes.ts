/** Readers for the columns in a source's schema, using the formats stored at registration. */
import {
	type CellCode,
	codeOf,
	missingCodeValues,
	type ReadColumn,
	type ValueReader,
} from "#src/data/features/cellCodes.ts";
import type { DecidedFormats } from "#src/data/features/columnFormat.ts";
import { writtenOfNumbers } from "#src/data/features/writtenCells.ts";
import { type LegacyNotation, legacyDayIn, legacyNumberIn } from "../../files/legacyRawCode.ts";
import { type NumberCode, numberCodeOf } from "./numberColumn.ts";

export interface ColumnCodes {
	/** @param name the column's name in the source */
	ofTexts(name: string, column: ReadColumn): CellCode;
	/** @param type the engine's type of a column that holds numbers */
	ofNumbers(name: string, column: ReadColumn, type: string): NumberCode;
	/** See {@link writtenOfNumbers}. */
	writtenOfNumbers(name: string, column: ReadColumn): NumberCode | undefined;
}

/**
 * @param formats undefined for a dataset that was registered with one notation for its whole file
 * @param notation the notation used to read such a dataset's numbers and dates
 */
export function columnCodes(formats: DecidedFormats | undefined, notation: LegacyNotation): ColumnCodes {
	const byName = new Map(formats?.map((format) => [format.column, format]));
	return {
		ofTexts: (name, column) =>
			codeOf(column, byName.get(name), formats === undefined ? legacyReader(column, notation) : undefined),
		writtenOfNumbers(name, column) {
			const format = byName.get(name);
			return writtenOfNumbers(column, format, format?.durationUnit !== undefined);
		},
		ofNumbers(name, column, type) {
			const code = numberCodeOf(column, type);
			const missing = missingCodeValues(column, byName.get(name));
			if (missing.size === 0) return code;
			return (number) => {
				const value = code(number);
				return missing.has(value) ? Number.NaN : value;
			};
		},
	};
}

function legacyReader({ kind }: ReadColumn, notation: LegacyNotation): ValueReader | undefined {
	if (kind === "date") return (text) => legacyDayIn(text, notation);
	if (kind !== "number") return undefined;
	return (text) => {
		const value = legacyNumberIn(text.replace("\u2212", "-"), notation);
		return Number.isFinite(Math.fround(value)) ? value : undefined;
	};
}
