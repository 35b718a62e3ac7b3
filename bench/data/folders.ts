/** Measures passes over a generated folder, on one core and on all. */
import { execFile } from "node:child_process";
import { mkdtemp, rm, stat } from "node:fs/promises";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { DuckDBInstance } from "@duckdb/node-api";
import { sqlText } from "../../node/data/sources/engine/lockedEngine.ts";
import type { Bench } from "../bench.ts";
import type { FolderFigures, FolderOrder } from "./folderPass.ts";

const FEATURES = Array.from({ length: 64 }, (_, i) => `x${i}`);

type Options = {
	readonly "size-gb": readonly number[];
	readonly files: readonly number[];
	readonly folder: string;
};

export const folders: Bench<Options> = {
	name: "folders",
	summary: "Passes over a folder of Parquet files, on one core and on all",
	options: {
		"size-gb": { description: "size of the generated folder, GB (10^9 bytes)", default: [0.05] },
		files: { description: "files in the folder", default: [8] },
		folder: { description: "where the files are written and removed", default: tmpdir() },
	},
	libraries: ["@duckdb/node-api"],
	notes: [
		"Each pass runs in a new process, and includes the start of its threads. Registration reads one file at a time.",
	],
	async run(options) {
		const tables = [];
		for (const sizeGb of options["size-gb"])
			for (const files of options.files) {
				const path = await mkdtemp(join(options.folder, "althing-folders-"));
				try {
					tables.push({
						title: `${sizeGb} GB in ${files} files`,
						rows: await measure(path, await generate(path, sizeGb, files)),
					});
				} finally {
					await rm(path, { recursive: true });
				}
			}
		return tables;
	},
};

/** @returns the gigabytes written */
async function generate(path: string, sizeGb: number, files: number): Promise<number> {
	const engine = await DuckDBInstance.create(":memory:");
	const connection = await engine.connect();
	const rows = Math.ceil((sizeGb * 1e9) / files / (4 * FEATURES.length));
	const cells = FEATURES.map((name) => `random()::FLOAT AS ${name}`).join(", ");
	let bytes = 0;
	for (let i = 0; i < files; i++) {
		const file = join(path, `part-${i}.parquet`);
		await connection.run(
			`COPY (SELECT ${cells}, if(random() < 0.5, 'a', 'b') AS y FROM range(${rows})) TO ${sqlText(file)}`,
		);
		bytes += (await stat(file)).size;
	}
	connection.closeSync();
	engine.closeSync();
	return bytes / 1e9;
}

async function measure(path: string, sizeGb: number) {
	const script = fileURLToPath(new URL("./folderPass.ts", import.meta.url));
	const rows = [];
	for (const pass of ["registration", "query", "evaluation"] as const) {
		let reference: string | undefined;
		for (const cores of pass === "registration" ? [1] : new Set([1, availableParallelism()])) {
			const order: FolderOrder = { path, pass, cores, features: FEATURES };
			const { stdout } = await promisify(execFile)(process.execPath, [script, JSON.stringify(order)]);
			const { seconds, cpuSeconds, peakMiB, result }: FolderFigures = JSON.parse(stdout);
			const equal = reference === undefined ? "" : result === reference ? "yes" : "NO";
			reference ??= result;
			rows.push({
				pass,
				cores,
				"time s": seconds,
				"CPU s per GB": cpuSeconds / sizeGb,
				"peak MiB": peakMiB,
				"equal to one core": equal,
			});
		}
	}
	return rows;
}
