/** Partition columns: subfolders named `key=value`, as Hive, Spark, Arrow and DuckDB write them. */

import { dirname, relative, sep } from "node:path";
import { unescape as percentDecoded } from "node:querystring";
import { caseless, normalText } from "../../../../src/data/features/text.ts";
import { widened } from "../engine/alignment.ts";
import { sqlName, sqlText } from "../engine/lockedEngine.ts";
import type { Table } from "../engine/table.ts";

/** The cells that a file's path gives to all its records. */
export type Partition = readonly { readonly name: string; readonly value: string }[];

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

/** Appends a partition's columns to a table, as text. */
export function withPartition(table: Table, partition: Partition): Table {
	const added = notAmong(partition, table.columns).map((cell) => ({
		...cell,
		alias: cell.name + ALIAS_SUFFIX,
	}));
	if (added.length === 0) return table;
	const cells = added.map(({ value, alias }) => `${sqlText(value)} AS ${sqlName(alias)}`);
	return {
		...widened(table, cells),
		columns: [
			...table.columns,
			...added.map(({ name, alias }) => ({ name, sqlName: alias, type: "VARCHAR" })),
		],
	};
}
