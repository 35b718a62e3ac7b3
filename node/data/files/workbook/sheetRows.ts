/** Streams the cells of one worksheet as text, row by row. */
import { AlthingError } from "#crypto/error.ts";
import { columnOf, SheetTotals } from "#src/data/sheetTotals.ts";
import { pastLimit } from "../limits.ts";
import { damaged, type XmlVisitor } from "./archive.ts";
import { RichText, tablesOf, unescaped, type Workbook } from "./workbook.ts";

/** Excel's own limits. */
const MAX_ROWS = 2 ** 20;
const MAX_SHEET_COLUMNS = 2 ** 14;

interface SheetCell {
	/** The column index, starting at 0. */
	readonly column: number;
	readonly text: string;
	/** Whether the cell is stored as a number rather than as text. */
	readonly isNumber: boolean;
}

export interface SheetRow {
	/** The row number as Excel shows it, starting at 1. */
	readonly number: number;
	/** The non-empty cells, left to right. There is always at least one. */
	readonly cells: readonly SheetCell[];
	/** Whether the workbook marks the row as a total. */
	readonly isTotal: boolean;
}

/**
 * Yields the non-empty rows in batches. A formula yields its stored result and an error cell its text
 * (`#DIV/0!`), as in Excel's CSV export.
 * @throws AlthingError `data.unreadable`, `data.past_limit`, `data.malformed` for a formula without a stored
 *   result
 */
export async function* sheetRows(workbook: Workbook, sheet: string): AsyncGenerator<readonly SheetRow[]> {
	const part = workbook.sheets.get(sheet) ?? "";
	const visitor = new SheetVisitor(workbook, sheet, new SheetTotals(await tablesOf(workbook.archive, part)));
	for await (const _ of workbook.archive.stream(part, visitor))
		if (visitor.rows.length > 0) yield visitor.rows.splice(0);
}

class SheetVisitor implements XmlVisitor {
	readonly rows: SheetRow[] = [];
	readonly #workbook: Workbook;
	readonly #sheet: string;
	readonly #totals: SheetTotals;
	readonly #inline = new RichText();
	#row = 0;
	#cells: SheetCell[] = [];
	#column = -1;
	#cell: Readonly<Record<string, string>> | undefined;
	#value = "";
	#hasValue = false;
	#isIn: "v" | "f" | undefined;
	#formula: { text: string; readonly sharedIndex: string | undefined } | undefined;
	/** The row's first column whose formula has no stored result. Only a total may have one. */
	#uncalculatedColumn: number | undefined;

	constructor(workbook: Workbook, sheet: string, totals: SheetTotals) {
		this.#totals = totals;
		this.#workbook = workbook;
		this.#sheet = sheet;
	}

	open(name: string, attributes: Readonly<Record<string, string>>): void {
		if (name === "row") {
			this.#row = this.#next(this.#row, attributes.r === undefined ? undefined : Number(attributes.r));
			this.#column = -1;
		} else if (name === "c") {
			this.#column = this.#next(
				this.#column,
				attributes.r === undefined ? undefined : columnOf(attributes.r),
			);
			this.#cell = attributes;
			this.#isIn = undefined;
			this.#value = "";
			this.#hasValue = false;
			this.#formula = undefined;
		} else if (name === "v") {
			this.#hasValue = true;
			this.#isIn = name;
		} else if (name === "f") {
			this.#formula = { text: "", sharedIndex: attributes.si };
			this.#isIn = name;
		} else this.#inline.open(name);
	}

	text(text: string): void {
		if (this.#isIn === "v") this.#value += text;
		else if (this.#isIn === "f") this.#formula!.text += text;
		else this.#inline.text(text);
	}

	close(name: string): void {
		if (name === this.#isIn) this.#isIn = undefined;
		else if (name === "c") this.#endCell();
		else if (name === "row") this.#endRow();
		else this.#inline.close(name);
	}

	#endRow(): void {
		const isTotal = this.#totals.endRow(this.#row);
		if (this.#uncalculatedColumn !== undefined && !isTotal)
			throw this.#uncalculated(this.#uncalculatedColumn);
		if (this.#cells.length > 0) this.rows.push({ number: this.#row, cells: this.#cells, isTotal });
		this.#cells = [];
		this.#uncalculatedColumn = undefined;
	}

	/** Rows and cells may omit their position, and must ascend. */
	#next(previous: number, stated = previous + 1): number {
		if (!(Number.isInteger(stated) && stated > previous)) throw damaged(this.#workbook.archive.path);
		return stated;
	}

	#endCell(): void {
		const { t: type = "n", s: style = "0" } = this.#cell ?? {};
		const { path } = this.#workbook.archive;
		const lacksResult = this.#formula !== undefined && this.#lacksResult(type);
		if (lacksResult) this.#uncalculatedColumn ??= this.#column;
		const text = lacksResult ? "#N/A" : this.#textOf(type, Number(style));
		if (text === undefined) throw damaged(path);
		if (this.#formula !== undefined) this.#totals.addFormula(this.#row, this.#column, this.#formula);
		else if (type === "n" && text !== "") this.#totals.addNumber(this.#column);
		if (text === "") return;
		if (this.#row > MAX_ROWS || this.#column >= MAX_SHEET_COLUMNS)
			throw pastLimit(path, "a cell is beyond Excel's limit of 1,048,576 rows and 16,384 columns", {
				limit: this.#row > MAX_ROWS ? MAX_ROWS : MAX_SHEET_COLUMNS,
			});
		this.#cells.push({ column: this.#column, text, isNumber: type === "n" });
	}

	/** openpyxl stores no result, and XlsxWriter stores 0. */
	#lacksResult(type: string): boolean {
		if (type === "inlineStr") return false;
		if (type === "str") return !this.#hasValue;
		return this.#value === "" || (this.#workbook.isUncalculated && type === "n" && this.#value === "0");
	}

	#textOf(type: string, style: number): string | undefined {
		const value = this.#value;
		if (type === "inlineStr") return this.#inline.take();
		if (value === "") return "";
		switch (type) {
			case "s":
				return this.#workbook.strings[Number(value)];
			case "b":
				return value === "1" || value === "true" ? "TRUE" : "FALSE";
			case "n":
				return Number.isFinite(Number(value)) ? this.#workbook.numberWriters[style]?.(Number(value)) : value;
			default:
				return unescaped(value);
		}
	}

	#uncalculated(column: number): AlthingError {
		const { path } = this.#workbook.archive;
		return new AlthingError(
			"data.malformed",
			`Data file ${path}, sheet "${this.#sheet}", row ${this.#row}, column ${column + 1} has a formula that was never calculated. Open the workbook in Excel or LibreOffice, recalculate it and save it.`,
			{ path, line: this.#row },
		);
	}
}
