/** Measures a tree job on a streamed file. */
import { execFileSync } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openLocation } from "../../node/data/sources/openLocation.ts";
import { HistogramStream } from "../../node/data/streaming/histogramStream.ts";
import type { JobRecords } from "../../node/data/streaming/jobRecords.ts";
import { surveySet } from "../../node/data/streaming/surveySet.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { tableOf } from "../../src/techniques/trees/job/table.ts";
import { TREE_KINDS } from "../../src/techniques/trees/job/treeJob.ts";
import { initialTreeState } from "../../src/techniques/trees/rounds/schedule.ts";
import { applySum, Contributor } from "../../src/techniques/trees/rounds/treeRound.ts";
import { decodeTreeState, encodeTreeState } from "../../src/techniques/trees/state/treeState.ts";
import { trees } from "../../src/techniques/trees/technique.ts";
import type { Bench } from "../bench.ts";

const COLUMNS = 10;
const SETTINGS = { batchMemoryMiB: 256, engineMemoryMiB: 256, engineThreads: 1 };
const DESCRIPTION: DatasetSchema = {
	name: "passes",
	label: { kind: "class", column: "label", classes: ["0", "1"] },
	features: { count: COLUMNS, bounds: [0, 16], scale: "unit" },
};
/** The label in SQL. A pair of columns determines it, except for one record in ten. */
const LABEL = "CAST(((x0 > 8) <> (x1 > 5)) <> (random() < 0.1) AS INTEGER)";

export const treePasses: Bench<{
	rows: readonly number[];
	rate: readonly number[];
	rounds: readonly number[];
}> = {
	name: "tree-passes",
	summary: "time and memory of tree models on streamed data",
	options: {
		rows: { description: "records in the file", default: [10_000_000] },
		rate: { description: "privacy.samplingRate", default: [0.01] },
		rounds: { description: "of each job", default: [100] },
	},
	libraries: ["@duckdb/node-api"],
	notes: [
		`One participant, a Parquet file with ${COLUMNS} numeric columns that repeats its first 131,072 records, epsilon 1, one evaluation. The best possible accuracy is 90%.`,
	],
	async run({ rows: [rows = 0], rate: [rate = 1], rounds: [rounds = 2] }) {
		const directory = await mkdtemp(join(tmpdir(), "althing-tree-passes-"));
		try {
			const path = join(directory, "records.parquet");
			execFileSync(process.execPath, [
				join(import.meta.dirname, "../data/streamingFile.ts"),
				path,
				`${rows}`,
				`${COLUMNS}`,
				LABEL,
			]);
			const { signal } = new AbortController();
			const set = {
				description: DESCRIPTION,
				splitKey: new Uint8Array(32),
				split: "raw",
				settings: SETTINGS,
			} as const;
			const surveyed = await surveySet({ ...set, location: { kind: "file", path } }, signal);
			const open = () => openLocation(surveyed.location, DESCRIPTION, SETTINGS, { raw: true });
			const records = { ...SETTINGS, open, signal, records: { ...set, ...surveyed } };
			const measured = [];
			for (const kind of TREE_KINDS) measured.push({ kind, ...(await trained(records, kind, rate, rounds)) });
			return [{ title: "Whole jobs", rows: measured }];
		} finally {
			await rm(directory, { recursive: true });
		}
	},
};

async function trained(records: JobRecords, kind: string, samplingRate: number, rounds: number) {
	const job = trees.schema.parse({
		name: "passes",
		technique: "federated_learning",
		data: { set: "passes", maximumRecordsPerSite: records.records.trainingRows },
		model: { kind },
		training: { rounds, evaluateEveryRounds: rounds },
		privacy: { mechanism: "site_gaussian", epsilon: 1, delta: 1e-8, samplingRate },
	});
	const spec = trees.resolved(job, DESCRIPTION);
	const table = tableOf(spec);
	const plan = trees.plan(spec, { participants: 1, corruption: 0, minimumSurvivors: 1 });
	const [stream, contributor] = [new HistogramStream(records, spec), new Contributor(table, plan)];
	const before = process.cpuUsage();
	let state = encodeTreeState(initialTreeState(table, new Uint8Array(32)));
	let accuracy = 0;
	for (let round = 0; round < rounds; round++) {
		const { vector: sum } = contributor.contribute(round, await stream.sums(round, state));
		const applied = applySum(table, plan, decodeTreeState(state), { round, sum, survivors: 1 });
		state = applied.state;
		accuracy = applied.metrics.accuracy ?? accuracy;
	}
	await stream.close();
	const { user, system } = process.cpuUsage(before);
	return {
		"CPU s": (user + system) / 1e6,
		"peak MiB": process.resourceUsage().maxRSS / 1024,
		"% right": 100 * accuracy,
	};
}
