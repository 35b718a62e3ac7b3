/**
 * Opens JSON Lines, or a JSON array of objects, as a DuckDB table. Every value is read as text, like a CSV
 * cell.
 */
import { AlthingError } from "#crypto/error.ts";
import {
	MAX_COLUMNS,
	MAX_JSON_RECORD_BYTES,
	MAX_NARROW_COLUMNS,
	tooManyColumns,
} from "../../files/limits.ts";
import { STORED_FRACTION } from "../../files/storedNumbers.ts";
import { explainOutOfMemory } from "../engine/engineMemory.ts";
import type { LockedEngine } from "../engine/lockedEngine.ts";
import { markingRowNames } from "../engine/rowNames.ts";
import { sqlName, sqlText } from "../engine/sql.ts";
import type { Table } from "../engine/table.ts";
import { columnsOf, NO_PATH_COLUMNS } from "./parquetTable.ts";

/** Without these options, records with many or rare keys are read as a single column of maps. */
const ALL_KEYS =
	"maximum_depth = 1, sample_size = -1, map_inference_threshold = -1, field_appearance_threshold = 0";

/**
 * @param records the record count obtained without the engine, or undefined for a file that an earlier
 *   release registered
 * @throws AlthingError `data.malformed`, `data.past_limit`, `data.streaming_memory`
 */
export async function jsonTable(
	engine: LockedEngine,
	path: string,
	gzip: boolean,
	records: number | undefined,
	hasComma: (column: string) => boolean,
): Promise<Table> {
	const explain = () =>
		new AlthingError(
			"data.malformed",
			`Data file ${path} cannot be read as JSON Lines: it must have one object per line, each with the same keys. Correct it or export it again.`,
			{ path },
		);
	const file = `${sqlText(path)}, format = 'auto', ${NO_PATH_COLUMNS}, maximum_object_size = ${MAX_JSON_RECORD_BYTES}, compression = '${gzip ? "gzip" : "uncompressed"}'`;
	const names = await findKeys(engine, file).catch((error: unknown) => {
		throw explainOutOfMemory(`Data file ${path}`, engine.limits, error) ?? explain();
	});
	if (names.length > MAX_COLUMNS) throw tooManyColumns(path);
	const columns = names.map((name) => markingRowNames({ name, sqlName: name, type: "VARCHAR" }));
	// Only the type JSON tells a text from a number, and it is slower to read.
	const types = names.map((name) => `${sqlText(name)}: ${hasComma(name) ? "'JSON'" : "'VARCHAR'"}`);
	const read = `read_json(${file}, columns = {${types.join(", ")}})`;
	const marked = names
		.filter(hasComma)
		.map(sqlName)
		.map((cell) => `regexp_replace(${cell}, '^"(${STORED_FRACTION})"$', '"\\1 "') ->> '$' AS ${cell}`);
	return {
		name: `Data file ${path}`,
		from: marked.length === 0 ? read : `(SELECT * REPLACE (${marked.join(", ")}) FROM ${read})`,
		columns,
		records,
		notation: { decimal: "." },
		storesNumbers: true,
		explain,
	};
}

/**
 * Returns the keys of all records, in the order in which they first appear.
 * @param file the arguments of the engine's reader
 */
async function findKeys(engine: LockedEngine, file: string): Promise<string[]> {
	const lists = `SELECT json_keys(json) AS keys FROM read_json_objects(${file})`;
	const first = await engine.connection.runAndReadAll(`SELECT len(keys) FROM (${lists} LIMIT 1)`);
	const width = Number(first.getRows()[0]?.[0] ?? 0);

	// The engine's own detection takes time by the square of the number of keys.
	if (width > MAX_NARROW_COLUMNS) {
		await engine.allowColumns(width);
		const places = `SELECT unnest(keys) AS key, row, generate_subscripts(keys, 1) AS place FROM (SELECT keys, row_number() OVER () AS row FROM (${lists}))`;
		const found = await engine.connection.runAndReadAll(
			`SELECT key FROM (${places}) GROUP BY key ORDER BY min(row * ${2 * MAX_COLUMNS} + place)`,
		);
		const keys = found.getRows().map(([key]) => String(key));
		// It renames keys that are empty, or differ only in case.
		const distinct = new Set(keys.map((key) => key.toLowerCase()));
		if (keys.length > MAX_COLUMNS || (distinct.size === keys.length && !distinct.has(""))) return keys;
	}
	return (await columnsOf(engine, `read_json(${file}, ${ALL_KEYS})`)).map(({ name }) => name);
}
