/** Handles the row names that R and pandas write before a table's columns. They are not part of a record. */
import { columnsNamed } from "#src/data/columnOrder.ts";
import { type SourceColumns, sourceColumns } from "#src/data/features/sourceColumns.ts";
import { caseless } from "#src/data/features/text.ts";
import type { DatasetSchema } from "#src/data/schema.ts";

/** The names that pandas and readr give an unnamed first column, and Arrow an unnamed index. */
const NAMES = /^(?:Unnamed: 0(?:\.\d+)?|\.\.\.1|__index_level_\d+__)$/;

/** Marks a column whose name indicates row names. */
export function markingRowNames<Column extends { readonly name: string }>(
	column: Column,
): Column & { readonly isRowNames?: boolean } {
	return NAMES.test(column.name) ? { ...column, isRowNames: true } : column;
}

interface NamedColumn {
	readonly name: string;
	readonly isRowNames?: boolean | undefined;
	readonly isAbsent?: boolean | undefined;
}

/** Stands in the header for a column that a file lacks, so that it is missing if the schema reads it. */
const ABSENT = "\0";

/**
 * Matches a table's columns with a schema, ignoring row names unless the schema names them or counts them as features.
 * @throws AlthingError as sourceColumns
 */
export function describedColumns(
	description: DatasetSchema,
	columns: readonly NamedColumn[],
	source: string,
): SourceColumns & { readonly ignoredRowNames: readonly string[] } {
	const { features, ignore = [] } = description;
	const named = new Set([...columnsNamed(description), ...ignore].map(caseless));
	const others = columns.filter(({ name, isAbsent }) => !isAbsent && !named.has(caseless(name)));
	const isCounted = "count" in features && features.count === others.length;
	const ignoredRowNames = isCounted
		? []
		: others.filter(({ isRowNames }) => isRowNames).map(({ name }) => name);
	const header = columns.map(({ name, isAbsent }) => (isAbsent ? ABSENT : name));
	return {
		...sourceColumns({ ...description, ignore: [...ignore, ...ignoredRowNames, ABSENT] }, header, source),
		ignoredRowNames,
	};
}

export function rowNamesWarning(name: string): string {
	return `"${name}" is an unnamed column, and is ignored. It is either empty or appears to hold row names from R or pandas.`;
}
