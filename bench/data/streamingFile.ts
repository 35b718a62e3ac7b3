/**
 * Writes random records for the streaming benchmark, in a separate process so that the writer's memory is not
 * measured: `node streamingFile.ts FILE ROWS FEATURES [LABEL_SQL]`.
 */
import { DuckDBInstance } from "@duckdb/node-api";

/** These rows are drawn once and written repeatedly. No row group is long enough to contain a value twice. */
const BASE_ROWS = 131_072;

const [path = "", rows = "", features = "", label = "range % 10"] = process.argv.slice(2);
const instance = await DuckDBInstance.create(":memory:", {
	memory_limit: "2GB",
	preserve_insertion_order: "false",
});
const connection = await instance.connect();
const names = Array.from({ length: Number(features) }, (_, i) => `x${i}`);
const columns = names.map((name) => `CAST(random() * 16 AS FLOAT) AS ${name}`);
await connection.run(
	`CREATE TABLE base AS SELECT ${names.join(", ")}, CAST(${label} AS VARCHAR) AS label FROM (SELECT range, ${columns.join(", ")} FROM range(${Math.min(BASE_ROWS, Number(rows))}))`,
);
const repeats = Math.ceil(Number(rows) / BASE_ROWS);
const format = path.endsWith(".csv")
	? "FORMAT csv, HEADER"
	: "FORMAT parquet, ROW_GROUP_SIZE 122880, COMPRESSION uncompressed, DICTIONARY_SIZE_LIMIT 1";
await connection.run(
	`COPY (SELECT base.* FROM range(${repeats}) CROSS JOIN base LIMIT ${Number(rows)}) TO '${path}' (${format})`,
);
connection.closeSync();
instance.closeSync();
