/**
 * Takes one measurement of the registration benchmark in a fresh process: `node registrationRun.ts '{"reader": ...}'`
 * prints {@link RunFigures}.
 */
import { DuckDBInstance } from "@duckdb/node-api";
import { StreamThread } from "../../node/data/streaming/streamThread.ts";
import { clinicalSchema, type IdRole, type TableFile } from "./clinicalTable.ts";

export interface RunOrder {
	readonly reader: "althing" | "duckdb";
	readonly path: string;
	/** A few rows of the same kind. They are read first, so that loading the code is not measured. */
	readonly smallPath: string;
	readonly file: TableFile;
	readonly role: IdRole;
}

export interface RunFigures {
	readonly cpuSeconds: number;
	readonly peakMiB: number;
}

/** The defaults of `data.streaming`. */
const SETTINGS = { batchMemoryMiB: 512, engineMemoryMiB: 512, engineThreads: 1 };

type Read = (path: string) => Promise<unknown>;

async function loader(): Promise<Read> {
	const instance = await DuckDBInstance.create(":memory:", { threads: String(SETTINGS.engineThreads) });
	const connection = await instance.connect();
	return (path) => connection.run(`CREATE OR REPLACE TABLE loaded AS FROM '${path}'`);
}

function registrar({ role, file }: RunOrder): Read {
	const thread = new StreamThread();
	const key = new Uint8Array(32);
	const set = {
		description: clinicalSchema(role, file),
		split: role === "person" ? "person" : "occurrences",
		splitKey: key,
		sketchKey: key,
		settings: SETTINGS,
	} as const;
	return (path) => thread.run({ kind: "survey", set: { ...set, location: { kind: "file", path } } });
}

const order = JSON.parse(process.argv[2] ?? "{}") as RunOrder;
const read = order.reader === "duckdb" ? await loader() : registrar(order);
await read(order.smallPath);

const before = process.cpuUsage();
await read(order.path);
const { user, system } = process.cpuUsage(before);

const figures: RunFigures = {
	cpuSeconds: (user + system) / 1e6,
	peakMiB: process.resourceUsage().maxRSS / 1024,
};
process.stdout.write(JSON.stringify(figures));
