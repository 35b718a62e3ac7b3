/** Converts a worksheet to CSV, so that workbooks share one parser with delimited text files. */
import { AlthingError } from "#crypto/error.ts";
import { columnsNamed } from "#src/data/columnOrder.ts";
import { caseless } from "#src/data/features/text.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { closing } from "#src/resources.ts";
import { empty } from "../fileKind.ts";
import { knownNames, MAX_ROWS_ABOVE } from "../header.ts";
import { pastLimit } from "../limits.ts";
import { markAsText } from "../storedNumbers.ts";
import { CommaColumns, withoutDecimalMark } from "./commaColumns.ts";
import type { Sheet, Worksheet } from "./sheet.ts";
import { sheetRows } from "./sheetRows.ts";
import { UsedColumns } from "./usedColumns.ts";
import { openWorkbook, type Workbook } from "./workbook.ts";

/** Shared strings and empty cells let a small workbook expand to a huge table. */
const MAX_TEXT_LENGTH = 2 ** 31;

/**
 * Chooses a sheet and reads it once to find the columns that it uses.
 * @param name optional if only one sheet is non-empty, or only one has the schema's columns
 * @throws AlthingError `data.choose_sheet`, `data.empty`, and as openWorkbook and sheetRows
 */
export async function findSheet(
	path: string,
	name: string | undefined,
	description?: DatasetSchema,
): Promise<Worksheet> {
	const workbook = await openWorkbook(path);
	await using _archive = closing(workbook.archive);
	const names = [...workbook.sheets.keys()];
	if (name === undefined) return await onlySheet(workbook, description);
	// Excel's sheet names ignore case.
	const found = names.find((other) => other.toLowerCase() === name.toLowerCase());
	if (found === undefined) throw chooseSheet(path, `has no sheet "${name}". Its sheets are`, names);
	return await extentOf(workbook, found, description);
}

async function onlySheet(workbook: Workbook, description: DatasetSchema | undefined): Promise<Worksheet> {
	const { path } = workbook.archive;
	const names = new Set(description === undefined ? [] : columnsNamed(description).map(caseless));
	const filled: string[] = [];
	const candidates: string[] = [];
	for (const name of workbook.sheets.keys()) {
		// A faulty sheet may be the intended one. Its fault is reported if it is chosen.
		const known = await mostKnownNames(workbook, name, names).catch(() => names.size);
		if (known === undefined) continue;
		filled.push(name);
		// A codebook has one name in each row. A second part of the table may have renamed some columns.
		if (known >= Math.max(2, names.size / 2)) candidates.push(name);
	}
	if (filled[0] === undefined) throw empty(path);
	if (filled.length === 1) return extentOf(workbook, filled[0], description);
	if (candidates.length !== 1) throw chooseSheet(path, "has several sheets with data", filled);
	return { ...(await extentOf(workbook, candidates[0]!, description)), isFound: true };
}

/** Returns the largest number of known names in any of the first rows, or undefined for an empty sheet. */
async function mostKnownNames(
	workbook: Workbook,
	sheet: string,
	names: ReadonlySet<string>,
): Promise<number | undefined> {
	const known: number[] = [];
	for await (const batch of sheetRows(workbook, sheet)) {
		for (const { cells } of batch.slice(0, MAX_ROWS_ABOVE - known.length)) {
			const texts = cells.map(({ text }) => text);
			known.push(knownNames(texts, names));
		}
		if (known.length >= MAX_ROWS_ABOVE) break;
	}
	return known.length === 0 ? undefined : Math.max(...known);
}

async function extentOf(
	workbook: Workbook,
	name: string,
	description: DatasetSchema | undefined,
): Promise<Worksheet> {
	const { path } = workbook.archive;
	const used = new UsedColumns();
	let rows = 0;
	let textLength = 0;
	const commas = new CommaColumns(description);
	const totalRows: number[] = [];
	for await (const batch of sheetRows(workbook, name)) {
		for (const row of batch) {
			if (row.isTotal) {
				totalRows.push(row.number);
				continue;
			}
			used.add(row);
			for (const { text } of row.cells) textLength += text.length;
			commas.add(row);
		}
		rows += batch.length;
		if (textLength > MAX_TEXT_LENGTH) throw tooLarge(path, name);
	}
	if (rows === totalRows.length) throw empty(path);
	const range = used.findRange();
	if (textLength + rows * range.columns > MAX_TEXT_LENGTH) throw tooLarge(path, name);
	return {
		name,
		...range,
		commaColumns: commas.found(),
		...(totalRows.length > 0 && { totalRows }),
	};
}

/** Yields the sheet in UTF-8 with one line per row, so that line numbers match Excel's row numbers. */
export async function* sheetText(path: string, sheet: Sheet): AsyncGenerator<Buffer> {
	if (sheet.statistics !== undefined)
		return yield* (await import("../statistics/statisticsText.ts")).statisticsText(path, sheet);

	const { name, firstColumn, columns, commaColumns, totalRows } = sheet;
	const workbook = await openWorkbook(path);
	await using _archive = closing(workbook.archive);
	const commas = new Set(commaColumns);
	const totals = new Set(totalRows);
	let written = 0;
	for await (const batch of sheetRows(workbook, name)) {
		const lines = batch.map(({ number, cells: all }) => {
			const cells = all.filter(({ column }) => column >= firstColumn && column < firstColumn + columns);
			if (totals.has(number) || cells.length === 0) return "";
			const row = new Array<string>(columns).fill("");
			for (const { column, text, isNumber } of cells) {
				if (!isNumber) row[column - firstColumn] = quoted(markAsText(text));
				else row[column - firstColumn] = commas.has(column) ? withoutDecimalMark(text) : text;
			}
			const emptyRows = "\n".repeat(number - written - 1);
			written = number;
			return `${emptyRows}${row.join(",")}\n`;
		});
		yield Buffer.from(lines.join(""));
	}
}

/** Only the engine reads this text, so formulas need no neutralizing: that would change the cells. */
function quoted(text: string): string {
	return /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

function tooLarge(path: string, sheet: string): AlthingError {
	return pastLimit(
		path,
		`sheet "${sheet}" is larger than the limit of ${MAX_TEXT_LENGTH / 2 ** 30} GiB as text. Delete stray cells to the right of the table, or save it as Parquet`,
		{ limit: MAX_TEXT_LENGTH },
	);
}

function chooseSheet(path: string, what: string, sheets: readonly string[]): AlthingError {
	return new AlthingError(
		"data.choose_sheet",
		`Data file ${path} ${what}: ${sheets.map((name) => `"${name}"`).join(", ")}. Choose one with --sheet NAME.`,
		{ path, sheets: [...sheets] },
	);
}
