/** A table that the locked engine reads, and the rules for its columns that all readers share. */
import type { AlthingError } from "#crypto/error.ts";
import type { SourceTexts } from "#src/data/columns.ts";
import { ANY_NUMBER, type ReadColumn } from "#src/data/features/cellCodes.ts";
import type { DecidedFormats } from "#src/data/features/columnFormat.ts";
import { type TimeUnit, timeRatio } from "#src/data/features/durations.ts";
import { caseless, normalText } from "#src/data/features/text.ts";
import type { Label } from "#src/data/mapping/fileSchema.ts";
import type { LineFinder } from "#src/data/recordTally.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { LegacyNotation } from "../../files/legacyRawCode.ts";
import { describedColumns } from "./rowNames.ts";

export interface TableColumn {
	/** The name used in errors and schemas. */
	readonly name: string;
	/** The name in the DuckDB table. */
	readonly sqlName: string;
	/** The engine's type. */
	readonly type: string;
	/**
	 * Whether the column holds R or pandas row names, or is empty and unnamed. Such a column is not part of a
	 * record.
	 */
	readonly isRowNames?: boolean | undefined;
	/** For a zoned timestamp, the SQL expression of its local time. */
	readonly localSql?: string;
	/** For durations, the SQL expression of their length in a unit. */
	readonly duration?: { readonly sql: string; readonly unit: TimeUnit };
	/** For durations, the SQL expression of their length in the unit that the dataset's formats name. */
	readonly lengthSql?: string;
	/** For durations, the SQL expression that replaces the stored cell in raw codes: a number, or an interval's text. */
	readonly sketched?: { readonly sql: string; readonly isText: boolean };
	/** The SQL expression of its texts, with a decimal comma in stored numbers. */
	readonly commaSql?: string;
	/** A warning for the operator, shown if the column is read. */
	readonly warning?: string | undefined;
	/** Set if the file lacks this column of its dataset, which is then empty. */
	readonly isAbsent?: boolean | undefined;
	/** What the dataset's files hold in it, and its name in their hashes: see alignment.ts. */
	readonly holds?: SourceTexts["columns"][number]["holds"];
	readonly hashedAs?: string | null | undefined;
	readonly storedUnit?: TimeUnit | undefined;
}

export interface Table {
	/** The name used in errors. */
	readonly name: string;
	/** The FROM clause. */
	readonly from: string;
	/** Present if reading can start at any record. */
	readonly seekable?: {
		/** The row number column, and the FROM clause that provides it. */
		readonly place: string;
		readonly from: string;
		/** A single-column query that returns the number of records in each part, in order. */
		readonly parts: string;
	};
	/** All columns, in source order. */
	readonly columns: readonly TableColumn[];
	/** The source's own count, which every pass must reach. */
	readonly records?: number | undefined;
	/** Warnings for the operator about how the file's structure was read. */
	readonly warnings?: readonly string[];
	readonly linesOf?: LineFinder;
	/** Whether its text columns can hold stored numbers too: see storedNumbers.ts. */
	readonly storesNumbers?: boolean;
	/** The notation used for raw cell codes, and for datasets that were registered without formats. */
	readonly notation: LegacyNotation;
	/** Converts a DuckDB error, whose own message may quote a record. */
	readonly explain: (error: unknown) => AlthingError;
}

/** Gives each column of durations its `lengthSql` and `sketched`, if the formats name units for them. */
export function withLengths(table: Table, formats: DecidedFormats = []): Table {
	const columns = table.columns.map((column): TableColumn => {
		const { duration } = column;
		if (duration === undefined) return column;
		const { durationUnit, sketchedAs } = formats.find((one) => one.column === column.name) ?? {};
		const lengthIn = (unit: TimeUnit) => {
			const { times, over } = timeRatio(duration.unit, unit);
			return `(CAST(${duration.sql} AS DOUBLE) * ${times} / ${over})`;
		};
		const intervalSql = `to_microseconds(TRY_CAST(${lengthIn("microseconds")} AS BIGINT))`;
		const sketched =
			sketchedAs === "interval"
				? { sql: `coalesce(CAST(${intervalSql} AS VARCHAR), '')`, isText: true }
				: sketchedAs && { sql: lengthIn(sketchedAs), isText: false };
		return {
			...column,
			...(durationUnit && { lengthSql: lengthIn(durationUnit) }),
			...(sketched && { sketched }),
		};
	});
	return { ...table, columns };
}

/** Returns the column definition by which the label is parsed. */
export function labelColumn({ label }: { readonly label: Label }): ReadColumn {
	if (label.kind === "none" || label.kind === "survival") return ANY_NUMBER;
	const { mapped } = label;
	if (label.kind === "number") return { ...ANY_NUMBER, missingValues: label.missingValues, mapped };
	const { classes, otherwise } = label;
	const other = otherwise === undefined ? {} : { otherCode: classes.indexOf(otherwise) };
	return { kind: "category", name: "", values: classes.map(normalText), mapped, ...other };
}

/** Sorts columns by caseless name, so that neither their order nor their case matters. A null leaves its column out. */
export function inOrderOfNames(
	names: readonly (string | null)[],
): { readonly place: number; readonly name: string }[] {
	return names
		.flatMap((name, place) => (name === null ? [] : { place, name: caseless(name) }))
		.sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : a.place - b.place));
}

/**
 * Returns the indices of the CSV columns that DuckDB parses as numbers.
 * @param texts indices of numeric columns known to hold other text; undefined for all
 */
export function plainIndexes(
	description: DatasetSchema,
	columns: readonly Pick<TableColumn, "name" | "isRowNames">[],
	source: string,
	texts: readonly number[] | undefined,
): Set<number> {
	if (texts === undefined) return new Set();
	const { features, label } = describedColumns(description, columns, source);
	const numbers = features.filter(({ as }) => as.kind === "number").map(({ place }) => place);
	if (label !== undefined && description.label.kind === "number") numbers.push(label.place);
	return new Set(numbers).difference(new Set(texts));
}
