/** Opens a local or remote Parquet file as a DuckDB table. */
import { AlthingError } from "#crypto/error.ts";
import { MAX_COLUMNS, tooManyColumns } from "../../files/limits.ts";
import { explainOutOfMemory } from "../engine/engineMemory.ts";
import type { LockedEngine } from "../engine/lockedEngine.ts";
import { markingRowNames } from "../engine/rowNames.ts";
import { sqlList, sqlText } from "../engine/sql.ts";
import type { Table, TableColumn } from "../engine/table.ts";
import { markingDuration } from "./parquetDurations.ts";
import { notesIn } from "./parquetNotes.ts";
import { withLocalTimes } from "./parquetZones.ts";

/** Folders that are named like `year=2024` add no columns. */
export const NO_PATH_COLUMNS = "hive_partitioning = false";
/** DuckDB's virtual row number column. */
const PLACE = "file_row_number";
/** All that the footer says about the type of a column. */
const FIELD = "(name, type, repetition_type, num_children, converted_type, logical_type, duckdb_type)";
/** The codecs of the format that DuckDB lacks. */
const OTHER_CODECS: Readonly<Record<string, string>> = { LZO: "LZO", LZ4: "Hadoop's LZ4" };

export interface Footer {
	readonly columns: readonly TableColumn[];
	/** Undefined if the writer has left the count at 0. */
	readonly records: number | undefined;
}

/**
 * @param known the file's footer, if it has been read together with others
 * @throws AlthingError as {@link footersOf}
 */
export async function parquetTable(
	engine: LockedEngine,
	location: string,
	name: string,
	known?: Footer,
): Promise<Table> {
	const { columns, records } = known ?? (await footersOf(engine, [location], name))[0]!;
	// Row groups can be read in any order, because DuckDB skips the others.
	const seekable = {
		place: PLACE,
		from: `read_parquet(${sqlText(location)}, ${NO_PATH_COLUMNS}, ${PLACE} = true)`,
		parts: `SELECT row_group_num_rows FROM parquet_metadata(${sqlText(location)}) WHERE column_id = 0 ORDER BY row_group_id`,
	};
	return {
		name,
		from: recordsSql(location),
		columns,
		records,
		notation: { decimal: "." },
		explain: () => damaged(name),
		// A column of that name in the file hides the engine's own.
		...(columns.some((column) => column.name.toLowerCase() === PLACE) ? {} : { seekable }),
	};
}

/**
 * Reads and checks the footers of several files at once.
 * @param name the files' name in errors
 * @throws AlthingError `data.unreadable`, `data.past_limit`, or `data.wrong_format` for encryption or a codec that the engine lacks
 */
export async function footersOf(
	engine: LockedEngine,
	locations: readonly string[],
	name: string,
): Promise<Footer[]> {
	const fail = (error: Error) => {
		if (error instanceof AlthingError) throw error;
		if (error.message.includes("' is encrypted, but")) throw encrypted(name);
		throw explainOutOfMemory(name, engine.limits, error) ?? damaged(name);
	};
	const layouts = await layoutsOf(engine, locations).catch(fail);

	// The footer may be plain although columns are encrypted. The engine then takes the cipher's bytes for text.
	const stated = await rowsByFile(engine, locations, "file_metadata", "num_rows, encryption_algorithm").catch(
		(error: Error) => (error.message.includes("Invalid unicode") ? undefined : fail(error)),
	);
	if (stated === undefined || stated.some(([row]) => row?.[1])) throw encrypted(name);

	// Checked now, because a stream that fails midway gives no reason. Other faults show when the file is read.
	const lacking = `WHERE compression IN ${sqlList(Object.keys(OTHER_CODECS))} LIMIT 1`;
	const [found] = (
		await rowsByFile(engine, locations, "metadata", "compression", lacking).catch(() => [])
	).flat();
	if (found !== undefined) {
		const what = `compressed with ${OTHER_CODECS[String(found[0])]}`;
		throw unsupported(name, what, "with Snappy, Zstandard, gzip, Brotli or LZ4_RAW");
	}

	return layouts.map((columns, i) => ({ columns, records: Number(stated[i]![0]?.[0]) || undefined }));
}

/**
 * Returns each file's columns. Files with the same schema, time zones and units of durations get the same array.
 * @throws the engine's own errors, and AlthingError `data.past_limit`
 */
export async function layoutsOf(
	engine: LockedEngine,
	locations: readonly string[],
): Promise<(readonly TableColumn[])[]> {
	const fields = `list(name) FILTER (type = 'INT96'), list(name), string_agg(${FIELD}::VARCHAR ORDER BY column_id)`;
	const schemas = await rowsByFile(engine, locations, "schema", fields, "GROUP BY file_name");
	const keys = "WHERE key IN ('ARROW:schema', 'pandas')";
	const metadata = await rowsByFile(
		engine,
		locations,
		"kv_metadata",
		"decode(key), try(decode(value))",
		keys,
	);

	const distinct = new Map<string, readonly TableColumn[]>();
	const layouts = [];
	for (const [i, location] of locations.entries()) {
		const [int96, names, schema] = schemas[i]![0] as [string[] | null, string[], string];
		const stored = new Set(names);
		// The first name is that of the schema's root.
		if (names.length > MAX_COLUMNS + 1) throw tooManyColumns(location);
		await engine.allowColumns(names.length);
		const mayHaveZones = int96 !== null || schema.includes("WITH TIME ZONE");
		const notes = await notesIn(new Map(metadata[i] as [string, string][]));
		const zones = new Map(mayHaveZones ? [...notes].map(([name, { zone }]) => [name, zone]) : []);
		const durations = [...notes].filter(([, { durationUnit }]) => durationUnit !== undefined);
		const key = JSON.stringify([schema, [...zones], durations]);
		if (!distinct.has(key)) {
			const columns = (await columnsOf(engine, recordsSql(location)))
				.map(markingRowNames)
				.map((column) => (stored.has(column.name) ? column : markingRenamed(column)))
				.map((column) => markingDuration(column, notes.get(column.name)));
			distinct.set(key, await withLocalTimes(engine, columns, zones, new Set(int96)));
		}
		layouts.push(distinct.get(key)!);
	}
	return layouts;
}

/** The engine numbers the names that differ only in case. Registered schemas use its names, so they stay. */
function markingRenamed(column: TableColumn): TableColumn {
	const stored = column.name.replace(/_\d+$/, "");
	const warning = `The file's column "${stored}" is called "${column.name}", because another has the same name apart from case.`;
	return stored === column.name ? column : { ...column, warning };
}

/** Returns the column names and types as the engine sees them, without fetching any records. */
export async function columnsOf(engine: LockedEngine, from: string): Promise<TableColumn[]> {
	const result = await engine.connection.run(`SELECT * FROM ${from} LIMIT 0`);
	return result.columnNames().map((name, i) => ({ name, sqlName: name, type: String(result.columnType(i)) }));
}

/** Returns each file's rows in the engine's table `parquet_PART`. */
async function rowsByFile(
	{ connection }: LockedEngine,
	locations: readonly string[],
	part: "schema" | "metadata" | "file_metadata" | "kv_metadata",
	cells: string,
	clause = "",
): Promise<unknown[][][]> {
	const query = `SELECT ${cells}, file_name FROM parquet_${part}(${sqlList(locations)}) ${clause}`;
	const rows = (await connection.runAndReadAll(query)).getRowsJS();
	// The engine may spell an address differently.
	if (locations.length === 1) return [rows];
	const byName = Map.groupBy(rows, (row) => row.at(-1));
	return locations.map((location) => byName.get(location) ?? []);
}

function recordsSql(location: string): string {
	return `read_parquet(${sqlText(location)}, ${NO_PATH_COLUMNS})`;
}

function damaged(name: string): AlthingError {
	return new AlthingError(
		"data.unreadable",
		`${name} cannot be read as Parquet: it is missing, damaged or in another format. Check the file, and that the daemon's user can read it.`,
		{ source: name },
	);
}

function encrypted(name: string): AlthingError {
	return unsupported(name, "with encryption", "without encryption, to an encrypted disk if necessary");
}

function unsupported(name: string, what: string, how: string): AlthingError {
	return new AlthingError(
		"data.wrong_format",
		`${name} is Parquet ${what}, which Althing does not read. Export it again ${how}.`,
		{ source: name },
	);
}
