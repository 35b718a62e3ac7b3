/** Measures the wait for `althing train` at default settings, beside DP-EBM and XGBoost in the same run. */
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { builtProgram } from "#scripts/builtPackage.ts";
import { type Bench, median, type Table } from "../../bench.ts";
import { listTopFunctions } from "../../cpuProfiles.ts";
import { amount, type Cells, describeRun, record } from "../../results/results.ts";
import { buildCrashTables, README_ROWS } from "./crashTable.ts";
import { type Cost, timeAlthing, timePeer } from "./runs.ts";

const PROFILES = join(import.meta.dirname, "../../../reports/profiles");
const NODES = 3;
const CASES = ["alone", "three", "exact"] as const;

type Case = (typeof CASES)[number];

interface Options {
	readonly [name: string]: readonly number[] | string;
	readonly only: string;
	readonly rows: readonly number[];
	readonly runs: readonly number[];
	readonly python: string;
	readonly package: string;
	readonly profile: string;
	readonly record: string;
}

export const timeToModel: Bench<Options> = {
	name: "time-to-model",
	summary: "the wait for `althing train` on one node and on three, compared with DP-EBM and XGBoost",
	options: {
		only: {
			description: "one node, three nodes with noise, or three nodes without",
			default: "all",
			choices: ["all", ...CASES],
		},
		rows: {
			description: "sizes of the table; three nodes share the first",
			default: [README_ROWS, 100_000, 1_000_000],
		},
		runs: { description: "alternating runs of each system, whose median counts", default: [3] },
		python: {
			description: "a Python with pandas, scikit-learn, interpret-core and xgboost, or none",
			default: "python3",
		},
		package: { description: "the folder of another build to measure", default: "" },
		profile: {
			description: "yes to profile one run of Althing instead, into reports/profiles",
			default: "no",
			choices: ["yes", "no"],
		},
		record: { description: "yes to update the benchmarks page", default: "no", choices: ["yes", "no"] },
	},
	libraries: ["libp2p", "@duckdb/node-api"],
	notes: [
		"Requires Linux. Each run is the first training on new nodes that are already running, from the command's start to the exported model.",
		"Althing's CPU time covers all daemons and commands. The peers' times include Python's start and reading the file.",
		"A table of more than 26,217 rows repeats the real ones, so its AUC says nothing about accuracy.",
	],
	async run(options) {
		const run = describeRun();
		const trials = CASES.filter((one) => options.only === "all" || options.only === one).flatMap((kind) =>
			(kind === "alone" ? options.rows : options.rows.slice(0, 1)).map((rows) => ({ kind, rows })),
		);
		const tables: Table[] = [];
		if (options.profile === "yes") {
			for (const trial of trials) tables.push(await profile(trial, options));
			return tables;
		}

		const rows: Cells[] = [];
		for (const trial of trials) rows.push(await compare(trial, options));
		const setting = `the README's table, default settings, medians of ${options.runs[0]} runs`;
		if (options.record === "yes") await record("timeToModel", { run, setting, rows });
		return [{ title: setting, rows }];
	},
};

interface Trial {
	readonly kind: Case;
	readonly rows: number;
}

function train(
	{ kind, rows }: Trial,
	options: Options,
	profileFolder?: string,
): ReturnType<typeof timeAlthing> {
	return timeAlthing({
		program:
			options.package === "" ? builtProgram("althing.mjs") : resolve(options.package, "bin/althing.mjs"),
		tables: buildCrashTables(rows, kind === "alone" ? 1 : NODES),
		isExact: kind === "exact",
		profileFolder,
	});
}

async function profile(trial: Trial, options: Options): Promise<Table> {
	const folder = join(PROFILES, `${trial.kind}-${trial.rows}`);
	await rm(folder, { recursive: true, force: true });
	await mkdir(folder, { recursive: true });
	const { seconds, cpuSeconds, auc, span } = await train(trial, options, folder);
	const title = `${describeTrial(trial)}: ${amount(seconds, "s")}, CPU ${amount(cpuSeconds, "s")}, AUC ${amount(auc)}`;
	return { title, rows: await listTopFunctions(folder, 30, span) };
}

function describeTrial({ kind, rows }: Trial): string {
	const names = { alone: "One node", three: "Three nodes", exact: "Three nodes without noise" };
	return `${names[kind]}, ${rows.toLocaleString("en")} rows`;
}

async function compare(trial: Trial, options: Options): Promise<Cells> {
	const [own, others]: [Cost[], Cost[]] = [[], []];
	for (let run = 0; run < options.runs[0]!; run++) {
		own.push(await train(trial, options));
		if (options.python !== "none") others.push(await timeYardstick(trial, options));
	}

	const take = (costs: readonly Cost[], figure: keyof Cost) => median(costs.map((cost) => cost[figure]));
	const compared = trial.kind === "alone" ? "seconds" : "cpuSeconds";
	const yardstick = { alone: "DP-EBM, time", three: "One node, CPU", exact: "XGBoost, CPU" }[trial.kind];
	return {
		Training: describeTrial(trial),
		Time: amount(take(own, "seconds"), "s"),
		CPU: amount(take(own, "cpuSeconds"), "s"),
		"Peak memory": amount(take(own, "peakMiB"), "MiB"),
		"Compared with": `${yardstick} ${amount(take(others, compared), "s")}`,
		Ratio: amount(take(own, compared) / take(others, compared)),
		"AUC, Althing / other": `${amount(take(own, "auc"))} / ${amount(take(others, "auc"))}`,
	};
}

async function timeYardstick({ kind, rows }: Trial, options: Options): Promise<Cost> {
	if (kind === "three") return train({ kind: "alone", rows }, options);

	const folder = await mkdtemp(join(tmpdir(), "althing-peer-"));
	try {
		const file = join(folder, "crashes.csv");
		await writeFile(file, buildCrashTables(rows, 1)[0]!);
		return await timePeer(options.python, kind === "alone" ? "dp-ebm" : "xgboost", file);
	} finally {
		await rm(folder, { recursive: true, force: true });
	}
}
