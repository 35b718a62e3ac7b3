/**
 * Warnings for the operator about how a delimited text file was parsed. They cite line numbers and column
 * names, never a cell.
 */
import { encodingTitle } from "#src/data/encodingNames.ts";
import { shortList } from "#src/data/shortList.ts";
import type { TextFormat } from "./textFormat.ts";

const MAX_NAMED = 12;

export function textWarnings(format: TextFormat): string[] {
	const { sheet, header, headerRow, literalQuotes, trailingSeparator, doubtfulLines, recordsAbove } = format;
	return [
		format.isEncodingAssumed && assumedEncodingWarning(format),
		sheet?.isFound &&
			`The workbook has several sheets with data. Only "${sheet.name}" has the schema's columns, so it is the one read. Choose another with --sheet NAME.`,
		sheet?.totalRows !== undefined && totalsWarning(sheet.totalRows),
		sheet?.strayCells !== undefined &&
			`Cells far to the side of the table are left out: ${shortList(sheet.strayCells, MAX_NAMED)}. If they belong to it, delete the empty columns in between.`,
		header === "none" && headerlessWarning(format),
		recordsAbove !== undefined &&
			`The header is in line ${headerRow + 1}, and the lines above it are skipped. Possible records in the skipped lines: ${recordsAbove}. To read them, move the header above them.`,
		trailingSeparator &&
			"The records end with a separator that the header lacks. If each record actually begins with a row name, the columns are shifted: pass --layout row-names.",
		literalQuotes && "The file's quotes are read as ordinary characters, and every line as one record.",
		doubtfulLines !== undefined &&
			`Some quoted cells span several lines, each with as many cells as a full record (first in line ${doubtfulLines.join(", ")}). Each quoted text is read as one cell. If these are stray quotes, records are being lost, so remove the quotes.`,
	].filter((warning) => typeof warning === "string");
}

function assumedEncodingWarning({ encoding }: TextFormat): string {
	return `The file is not in UTF-8, and its encoding is assumed to be ${encodingTitle(encoding)}. If that is wrong, some characters are read incorrectly. Specify the encoding with --encoding, such as windows-1252 (Western European), windows-1250 (Central European), windows-1251 (Cyrillic), shift_jis or gbk.`;
}

function totalsWarning(rows: readonly number[]): string {
	return `Rows that the workbook marks as totals, through an Excel table or their formulas, are left out (row${rows.length > 1 ? "s" : ""} ${shortList(rows, MAX_NAMED)}). If one of these rows is a record, replace its formulas with their values.`;
}

export function headerlessWarning({ columns, headerRow }: TextFormat): string {
	return `The file has no header. Line ${headerRow + 1} is read as a record, and the columns are read in this order: ${shortList(columns, MAX_NAMED)}. If that line holds the column names, use them in the schema or, if you have no schema, pass --header-line ${headerRow + 1}. To change the order, list the columns under \`columnOrder\` in the schema.`;
}
