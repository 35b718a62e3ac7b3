/** Streams a table from DuckDB in chunks, and detects a stream that ends early. */
import { type DuckDBResult, ResultReturnType } from "@duckdb/node-api";
import type { DataChunk } from "@duckdb/node-bindings";
import { AlthingError } from "#crypto/error.ts";
import { describeShortage, explainOutOfMemory, requireRoom } from "./engineMemory.ts";
import type { LockedEngine } from "./lockedEngine.ts";
import type { Table } from "./table.ts";

/**
 * Yields the result of `copy` for each chunk. The engine's chunk is released first: an object that survives a
 * few minor garbage collections stays until a full one, and keeps half a megabyte alive.
 * @param select SQL expressions
 * @param table its `records` is compared with the number of records read
 * @throws AlthingError `data.unreadable`, `data.malformed`, `data.streaming_memory`, and the engine's errors as the
 *   table translates them
 */
export async function* engineChunks<T>(
	{ connection, limits, allowColumns }: LockedEngine,
	table: Pick<Table, "name" | "from" | "columns" | "records" | "explain">,
	select: readonly string[],
	copy: (chunk: DataChunk, rows: number) => T,
): AsyncGenerator<T> {
	requireRoom(table.name, select.length, table.records);
	await allowColumns(table.columns.length);
	const explained = (error: unknown) =>
		Promise.reject(explainOutOfMemory(table.name, limits, error) ?? table.explain(error));
	const result = await connection.stream(`SELECT ${select.join(", ")} FROM ${table.from}`).catch(explained);
	let read = 0;
	const next = async () => {
		const fetched = await result.fetchChunk().catch(explained);
		if (fetched === null || fetched.rowCount === 0) return undefined;
		read += fetched.rowCount;
		return { copied: copy(fetched.chunk, fetched.rowCount) };
	};
	for (let chunk = await next(); chunk !== undefined; chunk = await next()) yield chunk.copied;
	if (hasFailed(result))
		throw new AlthingError(
			"data.unreadable",
			`${table.name} cannot be read to its end: reading failed after ${read} records. If it is damaged, restore it or export it again. Otherwise it ${describeShortage(limits)}.`,
			{ source: table.name },
		);
	if (table.records !== undefined && read !== table.records)
		throw new AlthingError(
			"data.malformed",
			`${table.name} should have ${table.records} records, but ${read} can be read. Export it again, as CSV in UTF-8 or as Parquet.`,
			{ source: table.name },
		);
}

/** A failed stream ends like a complete one. The Node bindings reveal the failure only as the result's type. */
function hasFailed(result: DuckDBResult): boolean {
	return result.returnType === ResultReturnType.INVALID;
}
