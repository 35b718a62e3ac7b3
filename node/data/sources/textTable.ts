/** A delimited text as the engine reads it, once its format is known. */
import { AlthingError } from "../../../crypto/error.ts";
import { unreadable } from "../files/fileKind.ts";
import type { TextFormat } from "../files/textFormat.ts";
import { sqlName, sqlText } from "./lockedEngine.ts";
import { notPlain, type Table } from "./table.ts";

export interface TextTableOptions {
	/** As people know it. */
	readonly path: string;
	/** What the engine reads in its place: a copy in UTF-8. */
	readonly copy?: string | undefined;
	/**
	 * Places of columns that are read as numbers, which costs less than a text that is then looked at. A cell that is
	 * neither empty nor a plain number then ends the pass with {@link notPlain}.
	 */
	readonly plain?: ReadonlySet<number>;
}

export function textTable(format: TextFormat, { path, copy, plain = new Set() }: TextTableOptions): Table {
	const cells = Array.from({ length: format.cells }, (_, place) => ({
		name: format.columns[place] ?? "",
		sqlName: `c${place}`,
		type: plain.has(place) ? "DOUBLE" : "VARCHAR",
	}));
	const columns = cells.slice(0, format.columns.length);
	const types = cells.map(({ sqlName: name, type }) => `${sqlText(name)}: ${sqlText(type)}`);
	// Padding is for empty rows alone: the format has been found to have no short record.
	const padding = format.blankRows === "short" ? "null_padding = true, parallel = false, " : "";
	const read =
		`read_csv(${sqlText(copy ?? path)}, auto_detect = false, strict_mode = ${format.oneLineEnd}, ` +
		`header = true, skip = ${format.headerRow}, delim = ${sqlText(format.separator)}, quote = '"', escape = '"', comment = '', nullstr = '', decimal_separator = '${format.decimal}', ` +
		`${padding}compression = '${format.gzip && copy === undefined ? "gzip" : "none"}', columns = {${types.join(", ")}})`;
	const blank = columns.map(({ sqlName: name, type }) =>
		type === "VARCHAR" ? `coalesce(trim(${sqlName(name)}, ' \t'), '') = ''` : `${sqlName(name)} IS NULL`,
	);
	return {
		name: `Data file ${path}`,
		from: format.blankRows === "none" ? read : `(SELECT * FROM ${read} WHERE NOT (${blank.join(" AND ")}))`,
		columns,
		notation: format,
		explain: (error) => explained(path, error),
	};
}

/** What the engine says quotes lines of the file, so that only its kind is taken from it. */
function explained(path: string, error: unknown): AlthingError {
	const said = error instanceof Error ? error.message : "";
	const place = /^Error when converting column "c(\d+)"\./m.exec(said)?.[1];
	if (place !== undefined) return notPlain(path, Number(place));
	if (said.startsWith("Out of Memory Error"))
		return new AlthingError(
			"data.streaming_memory",
			`Data file ${path} has too many columns for the reading engine's memory. Raise data.streaming.engineMemoryMiB.`,
			{ path },
		);
	if (/^(?:IO|HTTP) Error/.test(said)) return unreadable(path, "it cannot be read to its end");
	const line = /^.*CSV Error on Line: (\d+)$/m.exec(said)?.[1];
	return new AlthingError(
		"data.malformed",
		`Data file ${path}${line === undefined ? "" : `, line ${line}`} is not well-formed. Correct it or export it again.`,
		{ path, ...(line === undefined ? {} : { line: Number(line) }) },
	);
}
