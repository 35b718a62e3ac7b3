/** The thread that measures an uploaded Parquet file or workbook before it is read. */
import { uninterruptedUntilEnding } from "#src/uninterrupted.ts";
import { serveTasks } from "../../workers/serveTasks.ts";
import { type PackedTable, tableExceeds } from "./unpackedSize.ts";

serveTasks<PackedTable, boolean>(async (table) => ({
	result: await uninterruptedUntilEnding((signal) => tableExceeds(table, signal)),
}));
