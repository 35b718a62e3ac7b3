/** Streams the cells of one worksheet as text, row by row. */
import { AlthingError } from "../../../../crypto/error.ts";
import { pastLimit } from "../limits.ts";
import { damaged, type XmlVisitor } from "./archive.ts";
import { RichText, unescaped, type Workbook } from "./workbook.ts";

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
}

/**
 * Yields the non-empty rows in batches. A formula yields its stored result and an error cell its text
 * (`#DIV/0!`), as in Excel's CSV export.
 * @throws AlthingError `data.unreadable`, `data.past_limit`, `data.malformed` for a formula without a stored
 *   result
 */
export async function* sheetRows(workbook: Workbook, sheet: string): AsyncGenerator<readonly SheetRow[]> {
	const visitor = new SheetVisitor(workbook, sheet);
	for await (const _ of workbook.archive.stream(workbook.sheets.get(sheet) ?? "", visitor))
		if (visitor.rows.length > 0) yield visitor.rows.splice(0);
}

class SheetVisitor implements XmlVisitor {
	readonly rows: SheetRow[] = [];
	readonly #workbook: Workbook;
	readonly #sheet: string;
	readonly #inline = new RichText();
	#row = 0;
	#cells: SheetCell[] = [];
	#column = -1;
	#cell: Readonly<Record<string, string>> | undefined;
	#value = "";
	#hasValue = false;
	#isInValue = false;
	#hasFormula = false;

	constructor(workbook: Workbook, sheet: string) {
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
			this.#value = "";
			this.#hasValue = false;
			this.#hasFormula = false;
		} else if (name === "v") {
			this.#hasValue = true;
			this.#isInValue = true;
		} else if (name === "f") this.#hasFormula = true;
		else this.#inline.open(name);
	}

	text(text: string): void {
		if (this.#isInValue) this.#value += text;
		else this.#inline.text(text);
	}

	close(name: string): void {
		if (name === "v") this.#isInValue = false;
		else if (name === "c") this.#endCell();
		else if (name !== "row") this.#inline.close(name);
		else if (this.#cells.length > 0) {
			this.rows.push({ number: this.#row, cells: this.#cells });
			this.#cells = [];
		}
	}

	/** Rows and cells may omit their position, and must ascend. */
	#next(previous: number, stated = previous + 1): number {
		if (!(Number.isInteger(stated) && stated > previous)) throw damaged(this.#workbook.archive.path);
		return stated;
	}

	#endCell(): void {
		const { t: type = "n", s: style = "0" } = this.#cell ?? {};
		const { path } = this.#workbook.archive;
		if (this.#hasFormula && this.#lacksResult(type)) throw this.#uncalculated();
		const text = this.#textOf(type, Number(style));
		if (text === undefined) throw damaged(path);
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

	#uncalculated(): AlthingError {
		const { path } = this.#workbook.archive;
		return new AlthingError(
			"data.malformed",
			`Data file ${path}, sheet "${this.#sheet}", row ${this.#row}, column ${this.#column + 1} has a formula that was never calculated. Open the workbook in Excel or LibreOffice, recalculate it and save it.`,
			{ path, line: this.#row },
		);
	}
}

/** Returns the zero-based column of a reference such as `AB12`. */
function columnOf(reference: string): number {
	let column = 0;
	for (let i = 0; reference.charCodeAt(i) >= 65; i++) column = 26 * column + reference.charCodeAt(i) - 64;
	return column - 1;
}
