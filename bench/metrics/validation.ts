/** Measures `althing model evaluate --data FILE` on a large file, with models that one daemon has trained. */
import { execFile } from "node:child_process";
import { createWriteStream } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { promisify } from "node:util";
import { builtProgram } from "../../scripts/builtPackage.ts";
import { seededRandomForTests } from "../../src/data/testnetPartition.ts";
import type { Daemon } from "../../testnet/daemon.ts";
import type { Bench } from "../bench.ts";
import { withDaemons } from "../daemons/builtDaemons.ts";
import { cpuSecondsOf, peakMBOf } from "../processes.ts";
import { amount, type Cells, describeRun, record } from "../results/results.ts";

const TRAINING_ROWS = 4000;
const MARKERS = ["a", "b", "c", "d", "e", "f", "g", "h"];
const WARDS = ["icu", "surgery", "cardiology", "emergency", "oncology"];
const OUTCOMES = ["ill", "days", "died"];
const MODELS = {
	"Private classifier": ["--label", "ill", "--epsilon", "2"],
	"Classifier without noise": ["--label", "ill", "--exact"],
	"Survival model without noise, 3 horizons": ["--time", "days", "--event", "died", "--exact"],
};

export const validation: Bench<{ rows: readonly number[]; record: string }> = {
	name: "validation",
	summary: "CPU time and memory of evaluating a model on every row of a file",
	options: {
		rows: { description: "rows of the evaluated file", default: [1_000_000] },
		record: { description: "yes to update the benchmarks page", default: "no", choices: ["yes", "no"] },
	},
	libraries: ["@duckdb/node-api"],
	notes: [
		"Requires Linux. CPU time and peak memory are those of the whole daemon, which is restarted before each evaluation.",
		"They include reading the file, the search for training rows, and all metrics overall and in five subgroups.",
	],
	async run(options) {
		const run = describeRun();
		const rows = await withDaemons("validation", "breast-cancer", 1, async ([daemon], signal) => {
			const measured: Cells[] = [];
			for (const count of options.rows) measured.push(...(await measure(daemon!, count, signal)));
			return measured;
		});
		const setting = "a CSV file with ten features, five subgroups, default settings";
		if (options.record === "yes") await record("validation", { run, setting, rows });
		return [{ title: setting, rows }];
	},
};

async function measure(daemon: Daemon, rows: number, signal: AbortSignal): Promise<Cells[]> {
	const { name, home, configFile, dataDirectory } = daemon.organization;
	const configuration = {
		organization: { name },
		network: { listen: ["/ip4/127.0.0.1/tcp/0"] },
		policy: { techniques: ["differential_privacy", "local_training", "query"] },
		budgets: { epsilon: 24, delta: 1e-5 },
		health: { port: 0 },
	};
	await writeFile(configFile, JSON.stringify(configuration), { mode: 0o600 });
	const althing = async (...args: string[]) => {
		const command = [builtProgram("althing.mjs"), "--data-dir", dataDirectory, "--json", ...args];
		return JSON.parse((await promisify(execFile)(process.execPath, command, { maxBuffer: 2 ** 26 })).stdout);
	};
	const large = join(home, "large.csv");
	await pipeline(simulatePatients(rows, 1), createWriteStream(large));

	const measured: Cells[] = [];
	await daemon.start(signal);
	for (const [index, [model, flags]] of Object.entries(MODELS).entries()) {
		const small = join(home, `training-${rows}-${index}.csv`);
		await pipeline(simulatePatients(TRAINING_ROWS, rows + index + 2), createWriteStream(small));
		const ignored = OUTCOMES.filter((column) => !flags.includes(column)).map(
			(column) => `--ignore=${column}`,
		);
		const output = ["--output", `${small}-model`];
		const { job } = await althing("train", small, ...flags, ...ignored, ...output);
		await daemon.stop();
		await daemon.start(signal);

		const before = cpuSecondsOf([daemon.pid!]);
		const { records } = await althing("model", "evaluate", job, "--data", large, "--by", "ward");
		measured.push({
			Model: model,
			Rows: amount(records),
			CPU: amount(cpuSecondsOf([daemon.pid!]) - before, "s"),
			"Peak memory": amount((peakMBOf(daemon.pid!) * 1e6) / 2 ** 20, "MiB"),
		});
	}
	await daemon.stop();
	return measured;
}

/** Yields the lines of a table whose risk has an interaction, so that boosted splines need trees. */
function* simulatePatients(rows: number, seed: number): Iterable<string> {
	const uniform = seededRandomForTests(seed);
	let lines = [[...MARKERS, "sex", "ward", ...OUTCOMES].join()];
	for (let row = 0; row < rows; row++) {
		const markers = MARKERS.map(() => 2 * (uniform() + uniform() + uniform()) - 3);
		const [a = 0, b = 0, c = 0, d = 0] = markers;
		const score = a + 0.5 * b + c * d;
		const ill = uniform() < 1 / (1 + Math.exp(1.5 - score));
		const [event, censoring] = [(-3000 * Math.log(1 - uniform())) / Math.exp(score), 3650 * uniform()];
		const cells = [
			...markers.map((marker) => (50 + 10 * marker).toFixed(2)),
			uniform() < 0.5 ? "female" : "male",
			WARDS[Math.floor(WARDS.length * uniform())],
			ill ? "yes" : "no",
			Math.ceil(Math.min(event, censoring)),
			event <= censoring ? "yes" : "no",
		];
		if (lines.push(cells.join()) < 10_000) continue;
		yield `${lines.join("\n")}\n`;
		lines = [];
	}
	if (lines.length > 0) yield `${lines.join("\n")}\n`;
}
