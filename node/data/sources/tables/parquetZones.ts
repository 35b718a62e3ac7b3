/** Parquet stores a zoned timestamp in UTC. Its zone is in the metadata that Arrow or pandas adds. */
import { z } from "zod";
import { type LockedEngine, sqlName, sqlText } from "../engine/lockedEngine.ts";
import type { TableColumn } from "../engine/table.ts";

const ZONED = "TIMESTAMP WITH TIME ZONE";
const OFFSET = /^(?:UTC)?([+-])(\d\d):?(\d\d)?$/;

const pandasSchema = z.object({
	columns: z.array(
		z.object({ field_name: z.unknown(), metadata: z.object({ timezone: z.string().nullish() }).nullish() }),
	),
});

/** Gives each zoned column its local time, which is what a CSV export of the same data frame holds. */
export async function withLocalTimes(
	engine: LockedEngine,
	location: string,
	columns: readonly TableColumn[],
): Promise<readonly TableColumn[]> {
	const int96 = await int96Columns(engine, location);
	if (int96.size === 0 && !columns.some(({ type }) => type === ZONED)) return columns;
	const zones = await zonesOf(engine, location);
	const named = await engine.connection.runAndReadAll("SELECT name FROM pg_timezone_names()");
	const known = new Set(named.getRows().flat());
	return columns.map((column) => {
		// The metadata may show that an INT96 column never had a zone.
		const isInt96 = column.type === "TIMESTAMP" && int96.has(column.name) && zones.get(column.name) !== "";
		if (column.type !== ZONED && !isInt96) return column;
		const cell = isInt96 ? `timezone('UTC', ${sqlName(column.sqlName)})` : sqlName(column.sqlName);
		const zone = zones.get(column.name) ?? "";
		if (known.has(zone)) return { ...column, localSql: `timezone(${sqlText(zone)}, ${cell})` };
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

/** Spark and Hive store timestamps as INT96, in UTC, and the engine reads them as local times. */
async function int96Columns({ connection }: LockedEngine, location: string): Promise<Set<unknown>> {
	const query = `SELECT name FROM parquet_schema(${sqlText(location)}) WHERE type = 'INT96'`;
	return new Set((await connection.runAndReadAll(query)).getRows().flat());
}

/**
 * Returns each column's time zone by column name, empty for a column without one. Unparsable metadata yields
 * no zones.
 */
async function zonesOf(engine: LockedEngine, location: string): Promise<Map<unknown, string>> {
	const query = `SELECT decode(key), decode(value) FROM parquet_kv_metadata(${sqlText(location)}) WHERE key IN ('ARROW:schema', 'pandas')`;
	const metadata = new Map((await engine.connection.runAndReadAll(query)).getRows() as [string, string][]);
	const [arrow, pandas] = [metadata.get("ARROW:schema"), metadata.get("pandas")];
	try {
		if (arrow !== undefined) return await arrowZones(arrow);
		const { columns } = pandasSchema.parse(JSON.parse(pandas ?? ""));
		return new Map(columns.map(({ field_name: name, metadata: about }) => [name, about?.timezone ?? ""]));
	} catch {
		return new Map();
	}
}

/** @param schema an Arrow IPC schema message, in base64 */
async function arrowZones(schema: string): Promise<Map<string, string>> {
	const { tableFromIPC } = await import("@uwdata/flechette");
	const { fields } = tableFromIPC(new Uint8Array(Buffer.from(schema, "base64"))).schema;
	return new Map(fields.map(({ name, type }) => [name, ("timezone" in type && type.timezone) || ""]));
}
