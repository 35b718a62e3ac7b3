/**
 * Opens JSON Lines, or a JSON array of objects, as a DuckDB table. Every value is read as text, like a CSV
 * cell.
 */
import { AlthingError } from "../../../../crypto/error.ts";
import { MAX_JSON_RECORD_BYTES } from "../../files/limits.ts";
import type { LockedEngine } from "../engine/lockedEngine.ts";
import { markingRowNames } from "../engine/rowNames.ts";
import { sqlText } from "../engine/sql.ts";
import type { Table } from "../engine/table.ts";
import { columnsOf, NO_PATH_COLUMNS } from "./parquetTable.ts";

/** Without these options, records with many or rare keys are read as a single column of maps. */
const ALL_KEYS =
	"maximum_depth = 1, sample_size = -1, map_inference_threshold = -1, field_appearance_threshold = 0";

/**
 * @param records the record count obtained without the engine, or undefined for a file that an earlier
 *   release registered
 * @throws AlthingError `data.malformed`
 */
export async function jsonTable(
	engine: LockedEngine,
	path: string,
	gzip: boolean,
	records: number | undefined,
): Promise<Table> {
	const explain = () =>
		new AlthingError(
			"data.malformed",
			`Data file ${path} cannot be read as JSON Lines: it must have one object per line, each with the same keys. Correct it or export it again.`,
			{ path },
		);
	const read = (options: string) =>
		`read_json(${sqlText(path)}, format = 'auto', ${NO_PATH_COLUMNS}, maximum_object_size = ${MAX_JSON_RECORD_BYTES}, compression = '${gzip ? "gzip" : "uncompressed"}', ${options})`;
	const found = await columnsOf(engine, read(ALL_KEYS)).catch(() => {
		throw explain();
	});
	const columns = found.map(({ name }) => markingRowNames({ name, sqlName: name, type: "VARCHAR" }));
	const types = columns.map(({ name }) => `${sqlText(name)}: 'VARCHAR'`).join(", ");
	const from = read(`columns = {${types}}`);
	const hasTypedFractions = async (place: number) => {
		const typed = read(`columns = {${sqlText(columns[place]!.name)}: 'JSON'}`);
		const fractions = `SELECT 1 FROM ${typed} AS cells(cell) WHERE json_type(cell) = 'DOUBLE' LIMIT 1`;
		const result = await engine.connection.runAndReadAll(fractions).catch(() => {
			throw explain();
		});
		return result.currentRowCount > 0;
	};
	return {
		name: `Data file ${path}`,
		from,
		columns,
		records,
		notation: { decimal: "." },
		hasTypedFractions,
		explain,
	};
}
