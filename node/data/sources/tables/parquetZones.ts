/** Parquet stores a zoned timestamp in UTC. Its zone is in the metadata that Arrow or pandas adds. */
import type { LockedEngine } from "../engine/lockedEngine.ts";
import { sqlName, sqlText } from "../engine/sql.ts";
import type { TableColumn } from "../engine/table.ts";

const ZONED = "TIMESTAMP WITH TIME ZONE";
const OFFSET = /^(?:UTC)?([+-])(\d\d):?(\d\d)?$/;

/** The engine's time zones. Listing them takes longer than reading a small file. */
let knownZones: ReadonlySet<unknown> | undefined;

/**
 * Gives each zoned column its local time, which is what a CSV export of the same data frame holds.
 * @param int96 the columns in which Spark or Hive store times in UTC, which the engine reads as local times
 */
export async function withLocalTimes(
	{ connection }: LockedEngine,
	columns: readonly TableColumn[],
	zones: ReadonlyMap<unknown, string>,
	int96: ReadonlySet<string>,
): Promise<readonly TableColumn[]> {
	if (zones.size > 0)
		knownZones ??= new Set(
			(await connection.runAndReadAll("SELECT name FROM pg_timezone_names()")).getRows().flat(),
		);
	return columns.map((column) => {
		// The metadata may show that an INT96 column never had a zone.
		const isInt96 = column.type === "TIMESTAMP" && int96.has(column.name) && zones.get(column.name) !== "";
		if (column.type !== ZONED && !isInt96) return column;
		const cell = isInt96 ? `timezone('UTC', ${sqlName(column.sqlName)})` : sqlName(column.sqlName);
		const zone = zones.get(column.name) ?? "";
		if (knownZones?.has(zone)) return { ...column, localSql: `timezone(${sqlText(zone)}, ${cell})` };
		const utc = `timezone('UTC', ${cell})`;
		const [, sign, hours, minutes = "0"] = OFFSET.exec(zone) ?? [];
		if (sign !== undefined)
			return { ...column, localSql: `(${utc} ${sign} to_minutes(${60 * Number(hours) + Number(minutes)}))` };
		return {
			...column,
			localSql: utc,
			warning: `The file names no known time zone for column "${column.name}", so its days are taken in UTC. If they were recorded in another zone, export the column as dates or as local times.`,
		};
	});
}
