/** Reads a table's cells as text, for detecting number and date formats. */
import bindings from "@duckdb/node-bindings";
import type { SourceTexts } from "../../../../src/data/columns.ts";
import { standInFor } from "../../../../src/data/formats/standIns.ts";
import { textsOf, wholeText } from "./chunkTexts.ts";
import { engineChunks } from "./engineChunks.ts";
import { type LockedEngine, sqlName } from "./lockedEngine.ts";
import type { Table, TableColumn } from "./table.ts";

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

const standInOrText: typeof wholeText = (bytes, start, end) =>
	standInFor(bytes, start, end) ?? wholeText(bytes, start, end);

export function tableTexts(engine: LockedEngine, table: Table): SourceTexts {
	return {
		columns: table.columns.map((column) => ({
			name: column.name,
			isRowNames: column.isRowNames,
			warning: column.warning,
			hashedAs: column.hashedAs,
			holds:
				column.holds ??
				(isNumeric(column) ? "numbers" : /^(?:DATE|TIMESTAMP)/.test(column.type) ? "dates" : "texts"),
		})),
		warnings: table.warnings,
		linesOf: table.linesOf,
		hasTypedFractions: table.hasTypedFractions,
		chunks(places, withStandIns) {
			const selected = places.map((place) => textSql(table.columns[place]!));
			return engineChunks(engine, table, selected, (chunk, rows) =>
				places.map((place, i) =>
					textsOf(
						bindings.data_chunk_get_vector(chunk, i),
						rows,
						withStandIns?.has(place) ? standInOrText : wholeText,
					),
				),
			);
		},
	};
}
