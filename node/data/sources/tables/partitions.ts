/** Partition columns: subfolders named `key=value`, as Hive, Spark, Arrow and DuckDB write them. */
import { dirname, relative, sep } from "node:path";
import { unescape as percentDecoded } from "node:querystring";
import { caseless, normalText } from "#src/data/features/text.ts";
import { widened } from "../engine/alignment.ts";
import { sqlList, sqlName, sqlText } from "../engine/sql.ts";
import type { Table } from "../engine/table.ts";

/** The cells that a file's path gives to all its records. */
export type Partition = readonly { readonly name: string; readonly value: string }[];

/** DuckDB's virtual column that numbers the files of a statement from 0. */
export const FILE_INDEX = "file_index";
const MISSING = "__HIVE_DEFAULT_PARTITION__";
const ALIAS_SUFFIX = "=(partition)";

export function partitionOf(folder: string, path: string): Partition {
	return relative(folder, dirname(path))
		.split(sep)
		.flatMap((segment) => {
			const [, name, value = ""] = /^([^=]+)=(.*)$/s.exec(segment) ?? [];
			if (name === undefined) return [];
			return {
				name: normalText(percentDecoded(name)),
				value: value === MISSING ? "" : percentDecoded(value),
			};
		});
}

/** Some writers keep a partition column in the files too. The file's own cells are then read. */
export function notAmong(partition: Partition, columns: readonly { readonly name: string }[]): Partition {
	return partition.filter(({ name }) => !columns.some((column) => caseless(column.name) === caseless(name)));
}

/**
 * Appends a partition's columns to a table, as text.
 * @param later the partitions of the table's further files, with the same names
 */
export function withPartition(table: Table, partition: Partition, later: readonly Partition[] = []): Table {
	const added = notAmong(partition, table.columns).map((cell) => {
		const values = [cell.value, ...later.map((other) => other[partition.indexOf(cell)]!.value)];
		const sql = later.length === 0 ? sqlText(cell.value) : `${sqlList(values)}[${FILE_INDEX}::BIGINT + 1]`;
		return { name: cell.name, sql, alias: cell.name + ALIAS_SUFFIX };
	});
	if (added.length === 0) return table;
	const cells = added.map(({ sql, alias }) => `${sql} AS ${sqlName(alias)}`);
	return {
		...widened(table, cells),
		columns: [
			...table.columns,
			...added.map(({ name, alias }) => ({ name, sqlName: alias, type: "VARCHAR" })),
		],
	};
}
