/** The table of the registration benchmark: a long text id, a date, two numbers and two categories. */
import { DuckDBInstance } from "@duckdb/node-api";
import { datasetSchemaShape } from "../../src/data/schema.ts";

export const TABLE_FILES = { parquet: "Parquet", iso: "CSV, ISO dates", dmy: "CSV, day first" } as const;
export type TableFile = keyof typeof TABLE_FILES;

/** What the schema says of the id. */
export const ID_ROLES = ["ignored", "key", "person"] as const;
export type IdRole = (typeof ID_ROLES)[number];

/** Persons have several rows, far apart. Ten million rows then stay below the limit on persons. */
const ROWS_PER_PERSON = 4;
const WARDS = ["icu", "surgery", "cardiology", "internal medicine", "emergency department", "oncology"];

export function clinicalSchema(role: IdRole, file: TableFile) {
	const columns = {
		admitted: {
			kind: "date",
			bounds: ["2010-01-01", "2030-01-01"],
			...(file === "dmy" && { dateFormat: "dmy" }),
		},
		age: { kind: "number", bounds: [0, 110] },
		crp: { kind: "number", bounds: [0, 500], missing: 5 },
		ward: { kind: "category", values: WARDS },
	};
	return datasetSchemaShape.parse({
		name: "visits",
		label: { kind: "class", column: "outcome", classes: ["home", "transfer", "died"] },
		features: { scale: "symmetric", columns },
		...(role === "ignored" ? { ignore: ["id"] } : { [role]: "id" }),
	});
}

/** Writes the same rows in every run. Ids are UUIDs, dates span ten years, and one `crp` in twenty is missing. */
export async function writeClinicalTable(
	path: string,
	file: TableFile,
	role: IdRole,
	rows: number,
): Promise<void> {
	const draw = (salt: number, count: number) => `CAST(hash(i * 8 + ${salt}) % ${count} AS INTEGER)`;
	const oneOf = (salt: number, values: readonly string[]) =>
		`['${values.join("', '")}'][1 + ${draw(salt, values.length)}]`;
	const ids = role === "person" ? Math.ceil(rows / ROWS_PER_PERSON) : rows;
	const columns = [
		`CAST(CAST(md5('${rows}/' || i % ${ids}) AS UUID) AS VARCHAR) AS id`,
		`DATE '2015-01-01' + ${draw(0, 3650)} AS admitted`,
		`18 + ${draw(1, 80)} AS age`,
		`if(${draw(2, 20)} = 0, NULL, ${draw(3, 3000)} / 10) AS crp`,
		`${oneOf(4, WARDS)} AS ward`,
		`${oneOf(5, ["home", "transfer", "died"])} AS outcome`,
	];
	const format = { parquet: "FORMAT parquet", iso: "FORMAT csv", dmy: "FORMAT csv, DATEFORMAT '%d/%m/%Y'" }[
		file
	];

	const instance = await DuckDBInstance.create(":memory:");
	const connection = await instance.connect();
	await connection.run(
		`COPY (SELECT ${columns.join(", ")} FROM range(${rows}) t(i)) TO '${path}' (${format})`,
	);
	connection.closeSync();
	instance.closeSync();
}
