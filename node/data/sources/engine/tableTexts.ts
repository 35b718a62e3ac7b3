/** Reads a table's cells as text, for detecting number and date formats. */
import bindings, { type Vector } from "@duckdb/node-bindings";
import type { CellGroup, SourceTexts } from "#src/data/columns.ts";
import { CellDictionary } from "#src/data/features/cellDictionary.ts";
import { standInFor } from "#src/data/formats/standIns.ts";
import { MAX_NARROW_COLUMNS } from "../../files/limits.ts";
import { STORED_FRACTION } from "../../files/storedNumbers.ts";
import { repeatedTextsOf, SHORT_BYTES, slicingDecoder, textsOf, wholeText } from "./chunkTexts.ts";
import { engineChunks } from "./engineChunks.ts";
import type { LockedEngine } from "./lockedEngine.ts";
import { sqlName } from "./sql.ts";
import type { Table, TableColumn } from "./table.ts";

/** In a smaller table, the further queries cost more than they save. */
const MIN_GROUPED_RECORDS = 200_000;
const NUMERIC = /^(?:U?(?:TINYINT|SMALLINT|INTEGER|BIGINT|HUGEINT)|FLOAT|DOUBLE|BOOLEAN|DECIMAL\(\d+,\d+\))$/;

/** Whether the engine has a column's cells as numbers. */
export function isNumeric({ type }: TableColumn): boolean {
	return NUMERIC.test(type);
}

/** Returns SQL for a column's cells as text. A missing value becomes the empty string. */
export function textSql({
	sqlName: name,
	type,
	localSql = sqlName(name),
}: Omit<TableColumn, "name">): string {
	return `coalesce(${type === "VARCHAR" ? localSql : `CAST(${localSql} AS VARCHAR)`}, '')`;
}

/** Like {@link textSql}, but with durations in their unit. The split, the sketches and ids keep the stored cells. */
export function valueTextSql(column: TableColumn): string {
	const { lengthSql, commaSql } = column;
	if (commaSql !== undefined) return commaSql;
	if (lengthSql === undefined) return textSql(column);
	return `coalesce(regexp_replace(CAST(${lengthSql} AS VARCHAR), '\\.0$', ''), '')`;
}

/** Gives the stored numbers of some columns a decimal comma. */
export function withCommas(table: Table, hasComma: (column: string) => boolean): Table {
	const columns = table.columns.map((column) => {
		const mayBeStored = table.storesNumbers || column.type !== "VARCHAR";
		if (!mayBeStored || !hasComma(column.name)) return column;
		return {
			...column,
			commaSql: `regexp_replace(${valueTextSql(column)}, '^${STORED_FRACTION}$', '\\1,\\2')`,
		};
	});
	return { ...table, columns };
}

/** Returns a decoder that makes few strings: a short cell gets the one that it had before. */
function sparingDecoder(columns: number, hasStandIns: boolean): typeof wholeText {
	const dictionary = new CellDictionary(columns);
	const known: string[] = [];
	const sliced = slicingDecoder();
	return (bytes, start, end) => {
		const standIn = hasStandIns ? standInFor(bytes, start, end) : undefined;
		if (standIn !== undefined || end - start > SHORT_BYTES) return standIn ?? sliced(bytes, start, end);
		const number = dictionary.numberOf(bytes, start, end);
		if (dictionary.isNew) known[number] = wholeText(bytes, start, end);
		return known[number]!;
	};
}

/** @param hasStandIns undefined if the caller may keep any cell, which must then be no slice of a longer string */
function chooseReader(
	columns: number,
	hasStandIns: boolean | undefined,
): (vector: Vector, rows: number) => string[] {
	if (hasStandIns !== undefined) {
		const decode = sparingDecoder(columns, hasStandIns);
		return (vector, rows) => textsOf(vector, rows, decode);
	}
	// A wide table often has few records, and then its dictionaries would be larger than its cells.
	return columns > MAX_NARROW_COLUMNS ? textsOf : repeatedTextsOf(new CellDictionary(columns));
}

function groupsIn(engine: LockedEngine, table: Table, places: readonly number[]): AsyncIterable<CellGroup[]> {
	const names = places.map((place) => `t${place}`);
	const texts = places.map((place) => `${valueTextSql(table.columns[place]!)} AS t${place}`);
	const from = `(SELECT ${texts.join()} FROM ${table.from}) GROUP BY GROUPING SETS (${names.join()})`;
	const place = `CASE ${places.map((place) => `WHEN t${place} IS NOT NULL THEN '${place}'`).join(" ")} END`;
	const select = [place, `coalesce(${names.join()})`, "CAST(count(*) AS VARCHAR)"];
	return engineChunks(engine, { ...table, from, records: undefined }, select, (chunk, rows) => {
		const [indices, cells, counts] = select.map((_, i) =>
			textsOf(bindings.data_chunk_get_vector(chunk, i), rows),
		);
		return cells!.map((cell, row) => [Number(indices![row]), cell, Number(counts![row])] as const);
	});
}

export function tableTexts(engine: LockedEngine, table: Table): SourceTexts {
	return {
		columns: table.columns.map((column) => ({
			name: column.name,
			isRowNames: column.isRowNames,
			warning: column.warning,
			hashedAs: column.hashedAs,
			...((column.storedUnit ?? column.duration) && {
				storedUnit: column.storedUnit ?? column.duration?.unit,
			}),
			holds:
				column.holds ??
				(isNumeric(column) || column.duration
					? "numbers"
					: /^(?:DATE|TIMESTAMP)/.test(column.type)
						? "dates"
						: "texts"),
		})),
		warnings: table.warnings,
		linesOf: table.linesOf,
		groups:
			(table.records ?? 0) < MIN_GROUPED_RECORDS ? undefined : (places) => groupsIn(engine, table, places),
		chunks(places, withStandIns) {
			const selected = places.map((place) => valueTextSql(table.columns[place]!));
			const readers = places.map((place) => chooseReader(places.length, withStandIns?.has(place)));
			return engineChunks(engine, table, selected, (chunk, rows) =>
				readers.map((read, i) => read(bindings.data_chunk_get_vector(chunk, i), rows)),
			);
		},
	};
}
