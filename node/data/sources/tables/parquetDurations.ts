/** Parquet has no type for Arrow's durations. They are plain integers, whose unit is in the metadata. */
import { type TimeUnit, timeUnitIn } from "#src/data/features/durations.ts";
import { sqlName } from "../engine/sql.ts";
import type { TableColumn } from "../engine/table.ts";
import type { ColumnNotes } from "./parquetNotes.ts";

/** Marks a column of durations. @param notes what the file's metadata says of the column */
export function markingDuration(column: TableColumn, notes: ColumnNotes | undefined): TableColumn {
	const cell = sqlName(column.sqlName);
	const unit: TimeUnit | undefined = timeUnitIn(notes?.durationUnit);
	if (unit !== undefined && column.type === "BIGINT") return { ...column, duration: { sql: cell, unit } };

	// fastparquet writes a duration as a time of day.
	const isClock = unit !== undefined && column.type === "TIME";
	// It labels whole seconds as microseconds, without converting them.
	if (isClock && unit === "seconds") return { ...column, duration: { sql: `epoch_us(${cell})`, unit } };
	if (column.type !== "INTERVAL" && !isClock) return column;
	return { ...column, duration: { sql: `epoch(${cell})`, unit: "seconds" } };
}
