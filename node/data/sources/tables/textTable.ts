/** Opens a delimited text file with a known dialect as a DuckDB table. */
import { AlthingError } from "#crypto/error.ts";
import { unreadable } from "../../files/fileKind.ts";
import { lineTooLong, MAX_LINE_BYTES, MAX_NARROW_COLUMNS } from "../../files/limits.ts";
import { conversionNotices } from "../../files/statistics/statisticsTable.ts";
import type { TextFormat } from "../../files/textFormat.ts";
import { linesOfRecords } from "../../files/textStructure.ts";
import { textWarnings } from "../../files/textWarnings.ts";
import { markingRowNames } from "../engine/rowNames.ts";
import { sqlName, sqlText } from "../engine/sql.ts";
import type { Table, TableColumn } from "../engine/table.ts";
import { NO_PATH_COLUMNS } from "./parquetTable.ts";

export interface TextTableOptions {
	/** The path shown in messages. */
	readonly path: string;
	/** The UTF-8 copy that DuckDB reads instead. */
	readonly copy?: string | undefined;
	/**
	 * Indices of columns that DuckDB parses as numbers, which is faster than decoding text. All their cells
	 * must be empty or plain numbers.
	 */
	readonly plain?: ReadonlySet<number>;
}

/** The engine counts the line end too. */
const LINE_END_BYTES = 2;
/** By default, each open text would take buffers of 32 MiB, which cost more to allocate than to fill. */
const BUFFER_BYTES = 2 * MAX_LINE_BYTES;

/** The names of a text's columns, and which of them hold row names. */
export function textColumns(format: TextFormat): Pick<TableColumn, "name" | "isRowNames">[] {
	const { columns, rowNames, emptyColumns = [] } = format;
	const unnamed = new Set(rowNames ? [0, ...emptyColumns] : emptyColumns);
	return columns.map((name, place) =>
		unnamed.has(place) ? { name, isRowNames: true } : markingRowNames({ name }),
	);
}

export function textTable(format: TextFormat, { path, copy, plain = new Set() }: TextTableOptions): Table {
	const cells = Array.from({ length: format.cells }, (_, place) => ({
		sqlName: `c${place}`,
		type: plain.has(place) ? "DOUBLE" : "VARCHAR",
	}));
	const columns = textColumns(format).map((column, place) => ({ ...column, ...cells[place]! }));
	const types = cells.map(({ sqlName: name, type }) => `${sqlText(name)}: ${sqlText(type)}`);
	// Only empty rows need padding, because the format check found no short records.
	const padding = format.blankRows === "short" ? "null_padding = true, parallel = false, " : "";
	const quote = sqlText(format.literalQuotes ? "" : '"');
	const read =
		`read_csv(${sqlText(copy ?? path)}, auto_detect = false, ${NO_PATH_COLUMNS}, strict_mode = ${format.oneLineEnd}, ` +
		`buffer_size = ${BUFFER_BYTES}, max_line_size = ${MAX_LINE_BYTES + LINE_END_BYTES}, header = ${format.header !== "none"}, skip = ${format.headerRow}, delim = ${sqlText(format.separator)}, quote = ${quote}, escape = ${quote}, comment = '', nullstr = '', decimal_separator = '${format.decimal}', ` +
		`${padding}compression = '${format.gzip && copy === undefined ? "gzip" : "none"}', columns = {${types.join(", ")}})`;
	return {
		name: `Data file ${path}`,
		from:
			format.blankRows === "none" ? read : `(SELECT * FROM ${read} WHERE NOT (${buildBlankTest(columns)}))`,
		columns,
		// Release 0.1 did not scan its texts.
		records: format.bytes === 0 ? undefined : format.records,
		notation: format,
		storesNumbers: format.sheet !== undefined,
		linesOf: (records) =>
			linesOfRecords(copy ?? path, copy === undefined ? format : asCopied(format), records),
		warnings: [
			...textWarnings(format),
			...(format.sheet?.statistics ? conversionNotices(format.sheet, format.records) : []),
		],
		explain: (error) => explained(path, error),
	};
}

/** Returns the SQL condition for a row without a value. */
function buildBlankTest(columns: readonly TableColumn[]): string {
	// A test for each column ends early, but has its own buffers.
	if (columns.length > MAX_NARROW_COLUMNS)
		return `trim(concat(${columns.map((column) => sqlName(column.sqlName)).join()}), ' \t') = ''`;
	const tests = columns.map(({ sqlName: name, type }) =>
		type === "VARCHAR" ? `coalesce(trim(${sqlName(name)}, ' \t'), '') = ''` : `${sqlName(name)} IS NULL`,
	);
	return tests.join(" AND ");
}

function asCopied(format: TextFormat): TextFormat & { readonly linesAreRows: boolean } {
	const linesAreRows = format.sheet !== undefined;
	return {
		...format,
		linesAreRows,
		gzip: false,
		encoding: "utf-8",
		sheet: undefined,
		blankSeparated: undefined,
	};
}

/** DuckDB's messages quote lines of the file, so only the kind of error is kept. */
function explained(path: string, error: unknown): AlthingError {
	const said = error instanceof Error ? error.message : "";
	if (/^(?:IO|HTTP) Error/.test(said)) return unreadable(path, "it cannot be read to its end");
	const line = /^.*CSV Error on Line: (\d+)$/m.exec(said)?.[1];
	// The characters of a code page can take more bytes in UTF-8.
	if (line !== undefined && /^Maximum line size of/m.test(said)) return lineTooLong(path, Number(line));
	return new AlthingError(
		"data.malformed",
		`Data file ${path}${line === undefined ? "" : `, line ${line}`} is not well-formed. Correct it or export it again.`,
		{ path, ...(line === undefined ? {} : { line: Number(line) }) },
	);
}
