/** Measures the registration of a clinical table beside DuckDB's own full read of it. */
import { execFile } from "node:child_process";
import { mkdtemp, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { type Bench, median } from "../bench.ts";
import { amount, type Cells, describeRun, record } from "../results/results.ts";
import { ID_ROLES, type IdRole, TABLE_FILES, type TableFile, writeClinicalTable } from "./clinicalTable.ts";
import type { RunFigures, RunOrder } from "./registrationRun.ts";

const SMALL_ROWS = 200;
const FILES = Object.keys(TABLE_FILES) as TableFile[];

type Options = Record<"rows" | "runs", readonly number[]> &
	Record<"file" | "id" | "folder" | "record", string>;

export const registration: Bench<Options> = {
	name: "registration",
	summary: "registering a table with ids and dates, beside DuckDB's own read",
	options: {
		rows: { description: "rows of the generated tables", default: [1_000_000] },
		runs: { description: "runs for each number of rows, of which the median is shown", default: [1] },
		file: {
			description: "Parquet, or CSV with ISO or day-first dates",
			default: "all",
			choices: [...FILES, "all"],
		},
		id: { description: "what the schema says of the id", default: "all", choices: [...ID_ROLES, "all"] },
		folder: { description: "where the files are written and removed", default: tmpdir() },
		record: { description: "yes to update the benchmarks page", default: "no", choices: ["yes", "no"] },
	},
	libraries: ["@duckdb/node-api"],
	notes: [
		"Registration is every pass of `data add` over the file, on a streaming thread with the default settings.",
		"DuckDB loads every column into a table, on one thread.",
		"Each runs in a new process, after a file of 200 rows. CPU time and peak memory are those of the whole process.",
	],
	async run(options) {
		const run = describeRun();
		const directory = await mkdtemp(join(options.folder, "althing-registration-"));
		const rows: Cells[] = [];
		try {
			for (const [i, count] of options.rows.entries())
				for (const file of FILES.filter((one) => [one, "all"].includes(options.file)))
					for (const role of ID_ROLES.filter((one) => [one, "all"].includes(options.id)))
						rows.push(await measure(directory, file, role, count, options.runs[i] ?? 1));
		} finally {
			await rm(directory, { recursive: true });
		}

		const setting = "six columns, default settings";
		if (options.record === "yes") await record("clinical", { run, setting, rows });
		return [{ title: setting, rows }];
	},
};

async function measure(
	directory: string,
	file: TableFile,
	role: IdRole,
	rows: number,
	runs: number,
): Promise<Cells> {
	const pathOf = (name: string) => join(directory, `${name}.${file === "parquet" ? "parquet" : "csv"}`);
	const order = { path: pathOf("large"), smallPath: pathOf("small"), file, role };
	await writeClinicalTable(order.smallPath, file, role, SMALL_ROWS);
	await writeClinicalTable(order.path, file, role, rows);
	const { size } = await stat(order.path);

	const own: RunFigures[] = [];
	const engine: RunFigures[] = [];
	for (let run = 0; run < runs; run++) {
		engine.push(await figuresOf({ ...order, reader: "duckdb" }));
		own.push(await figuresOf({ ...order, reader: "althing" }));
	}

	const cpuOf = (figures: readonly RunFigures[]) => median(figures.map(({ cpuSeconds }) => cpuSeconds));
	return {
		Rows: amount(rows),
		File: TABLE_FILES[file],
		Id: role,
		Size: amount(size / 1e6, "MB"),
		"Registration, CPU": amount(cpuOf(own), "s"),
		"DuckDB, CPU": amount(cpuOf(engine), "s"),
		Ratio: (cpuOf(own) / cpuOf(engine)).toFixed(1),
		"Peak memory": amount(Math.max(...own.map(({ peakMiB }) => peakMiB)), "MiB"),
		"CPU per TB, extrapolated": amount(((1e12 / size) * cpuOf(own)) / 3600, "h"),
	};
}

async function figuresOf(order: RunOrder): Promise<RunFigures> {
	const script = join(import.meta.dirname, "registrationRun.ts");
	const { stdout } = await promisify(execFile)(process.execPath, [script, JSON.stringify(order)]);
	return JSON.parse(stdout) as RunFigures;
}
