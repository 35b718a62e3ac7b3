/** Measures passes over a folder of many small files, beside DuckDB's own read of them. */
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { type DuckDBConnection, DuckDBInstance } from "@duckdb/node-api";
import { tableFromArrays, tableToIPC, timestamp } from "@uwdata/flechette";
import { sqlText } from "../../node/data/sources/engine/sql.ts";
import type { Bench } from "../bench.ts";
import { amount } from "../results/results.ts";
import { measured } from "./folderMeter.ts";

type Format = "parquet" | "csv";

const ZONE = "Europe/Berlin";
const DATE = { kind: "date", bounds: ["2020-01-01", "2030-01-01"] };
const CSV_COLUMNS =
	"{patient_id: VARCHAR, admitted: DATE, seen: TIMESTAMPTZ, risk: DOUBLE, dose: DOUBLE, sex: VARCHAR, y: VARCHAR}";
const SCHEMA = {
	features: ["risk", "dose"],
	others: {
		columns: { admitted: DATE, seen: DATE, sex: { kind: "category", values: ["f", "m"] } },
		ignore: ["patient_id"],
	},
};

export const smallFiles: Bench<Record<"files" | "rows", readonly number[]>> = {
	name: "small-files",
	summary: "registration and a query over many small Parquet and CSV files, beside DuckDB",
	options: {
		files: { description: "files in the folder", default: [500] },
		rows: { description: "records in each file", default: [100] },
	},
	libraries: ["@duckdb/node-api"],
	notes: [
		"A record has a text id, a date, a zoned timestamp, two numbers and two categories.",
		"Each pass runs in a new process, from source, and includes starting its threads. DuckDB fetches every cell.",
	],
	async run({ files: [files = 0], rows: [records = 0] }) {
		const root = await mkdtemp(join(tmpdir(), "althing-small-files-"));
		const engine = await DuckDBInstance.create(":memory:");
		const connection = await engine.connect();
		const rows = [];
		try {
			await connection.run(`SET TimeZone = ${sqlText(ZONE)}`);
			for (const format of ["parquet", "csv"] as const) {
				const path = join(root, format);
				await writeFolder(connection, path, format, files, records);

				const order = {
					...SCHEMA,
					path,
					registered: `${path}.json`,
					cores: availableParallelism(),
					ray: undefined,
				};
				const passes = {
					"DuckDB's read": await readByDuckDb(connection, path, format),
					registration: await measured({ ...order, pass: "registration" }),
					query: await measured({ ...order, pass: "query" }),
				};
				for (const [Pass, { seconds, cpuSeconds }] of Object.entries(passes))
					rows.push({ Format: format, Pass, Time: amount(seconds, "s"), CPU: amount(cpuSeconds, "s") });
			}
		} finally {
			connection.closeSync();
			engine.closeSync();
			await rm(root, { recursive: true });
		}
		return [{ title: `${files} files of ${records} records`, rows }];
	},
};

/** Like pandas, it gives a Parquet file its time zone in an Arrow schema. */
async function writeFolder(
	connection: DuckDBConnection,
	path: string,
	format: Format,
	files: number,
	rows: number,
) {
	const zoned = tableFromArrays({ seen: [] }, { types: { seen: timestamp(2, ZONE) } });
	const schema = Buffer.from(tableToIPC(zoned, {})!).toString("base64");
	const options = format === "csv" ? "" : `, KV_METADATA {'ARROW:schema': '${schema}'}`;
	const cells = `printf('P%07d', range) AS patient_id, DATE '2020-01-01' + (random() * 1500)::INT AS admitted,
		to_timestamp(1.6e9 + floor(random() * 1e8)) AS seen, round(random(), 2) AS risk, round(random(), 4) AS dose,
		if(random() < 0.5, 'f', 'm') AS sex, if(random() < 0.5, 'a', 'b') AS y`;

	await mkdir(path);
	for (let i = 0; i < files; i++)
		await connection.run(
			`COPY (SELECT ${cells} FROM range(${i * rows}, ${(i + 1) * rows}))
			TO ${sqlText(join(path, `part-${i}.${format}`))} (FORMAT ${format}${options})`,
		);
}

async function readByDuckDb(connection: DuckDBConnection, path: string, format: Format) {
	// Guessing the dialect of each text would take far longer than reading it.
	const options = format === "csv" ? `, auto_detect = false, header = true, columns = ${CSV_COLUMNS}` : "";
	const [startMs, before] = [performance.now(), process.cpuUsage()];
	const result = await connection.stream(`FROM read_${format}(${sqlText(join(path, "*"))}${options})`);
	while ((await result.fetchChunk())?.rowCount);

	const { user, system } = process.cpuUsage(before);
	return { seconds: (performance.now() - startMs) / 1000, cpuSeconds: (user + system) / 1e6 };
}
