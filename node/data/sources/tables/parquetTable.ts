/** Opens a local or remote Parquet file as a DuckDB table. */
import { AlthingError } from "../../../../crypto/error.ts";
import { type LockedEngine, sqlText } from "../engine/lockedEngine.ts";
import { markingRowNames } from "../engine/rowNames.ts";
import type { Table, TableColumn } from "../engine/table.ts";
import { withLocalTimes } from "./parquetZones.ts";

/** Folders that are named like `year=2024` add no columns. */
export const NO_PATH_COLUMNS = "hive_partitioning = false";
/** DuckDB's virtual row number column. */
const PLACE = "file_row_number";

/** @throws AlthingError `data.unreadable` */
export async function parquetTable(engine: LockedEngine, location: string, name: string): Promise<Table> {
	const explain = () =>
		new AlthingError(
			"data.unreadable",
			`${name} cannot be read as Parquet: it is missing, damaged or in another format. Check the file, and that the daemon's user can read it.`,
			{ source: name },
		);
	const from = `read_parquet(${sqlText(location)}, ${NO_PATH_COLUMNS})`;
	const readFooter = async () => ({
		columns: await withLocalTimes(engine, location, (await columnsOf(engine, from)).map(markingRowNames)),
		records: await statedRecords(engine, location),
	});
	const { columns, records } = await readFooter().catch(() => {
		throw explain();
	});
	// A column of that name in the file hides the engine's own.
	const hidden = columns.some((column) => column.name.toLowerCase() === PLACE);
	return {
		name,
		from,
		columns,
		records,
		notation: { decimal: "." },
		explain,
		...(hidden ? {} : { seekable: seekable(location) }),
	};
}

/** Returns the record count in the footer. Some writers leave it at 0. */
async function statedRecords({ connection }: LockedEngine, location: string): Promise<number | undefined> {
	const result = await connection.runAndReadAll(
		`SELECT num_rows FROM parquet_file_metadata(${sqlText(location)})`,
	);
	return Number(result.getRows()[0]?.[0]) || undefined;
}

/** Row groups can be read in any order, because DuckDB skips the others. */
function seekable(location: string): NonNullable<Table["seekable"]> {
	return {
		place: PLACE,
		from: `read_parquet(${sqlText(location)}, ${NO_PATH_COLUMNS}, ${PLACE} = true)`,
		parts: `SELECT row_group_num_rows FROM parquet_metadata(${sqlText(location)}) WHERE column_id = 0 ORDER BY row_group_id`,
	};
}

/** Returns the column names and types as the engine sees them, without fetching any records. */
export async function columnsOf(engine: LockedEngine, from: string): Promise<TableColumn[]> {
	const result = await engine.connection.run(`SELECT * FROM ${from} LIMIT 0`);
	return result.columnNames().map((name, i) => ({ name, sqlName: name, type: String(result.columnType(i)) }));
}
