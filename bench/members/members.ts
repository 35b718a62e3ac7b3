/** The cost for one member of admitting another, agreeing on a job and running a round, by the federation's size. */
import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { MAX_MEMBERS } from "../../protocols/federation/charter/rules.ts";
import type { Bench } from "../bench.ts";
import { amount, type Cells, describeRun, record } from "../results/results.ts";
import { generatedAgreement } from "./agreeing.ts";
import type { Cost, Replay } from "./aloneThread.ts";
import { keyCost } from "./keyCost.ts";
import { STEPS, type Step, scenarioOf } from "./steps.ts";
import { COORDINATES } from "./summing.ts";
import { runWhole, type Trace } from "./wholeRun.ts";

type Options = {
	readonly members: readonly number[];
	readonly whole: readonly number[];
	readonly step: string;
	readonly record: string;
};

export const members: Bench<Options> = {
	name: "members",
	summary: "CPU, messages and bytes per member in simulated federations of hundreds to thousands",
	options: {
		members: {
			description: "sizes of the federation",
			default: [256, 1024, 4096, 10_000],
		},
		whole: {
			description: "above this size, only agreement runs, against generated peers",
			default: [MAX_MEMBERS],
		},
		step: { description: "what to measure", default: "all", choices: ["all", ...STEPS, "key"] },
		record: {
			description: "write the results to the benchmarks page",
			default: "no",
			choices: ["no", "yes"],
		},
	},
	libraries: ["zod"],
	notes: [
		"No daemon runs. Every member is the product's state machine in the simulator, with the default rules and no faults. Steps take no virtual time, so no member times out from load.",
		"whole: all members run, sharing verified signatures and decoded broadcasts. The members with the median and the most bytes then run again alone, on the same inputs in a new thread, which gives their CPU time.",
		"sampled: one real member runs against generated peers. extrapolated: scaled from one dealing among 256.",
		"Messages and bytes count both directions. Transport, storage, the audit log and training are not included.",
	],
	async run(options) {
		const run = describeRun();
		const isWanted = (step: string) => options.step === "all" || options.step === step;
		const rows: Cells[] = [];
		for (const step of STEPS.filter(isWanted))
			for (const size of options.members) {
				if (size <= Math.min(MAX_MEMBERS, ...options.whole)) rows.push(...(await wholeRows(step, size)));
				else if (step === "agree") rows.push(await sampledRow(size));
			}
		if (isWanted("key")) {
			const costAt = keyCost();
			for (const size of options.members)
				rows.push(rowOf("Check a key epoch's dealings", size, "extrapolated", [costAt(size)]));
		}
		const setting = `simulated, 20% assumed corrupt, vectors of ${amount(COORDINATES)} coordinates`;
		if (options.record === "yes") await record("members", { run, setting, rows });
		return [{ title: "typical member / busiest member", rows }];
	},
};

function titleOf(step: Step): string {
	return { join: "Admit a member", agree: "Agree on a job", sum: "One-round job, one sum" }[step];
}

async function wholeRows(step: Step, size: number): Promise<Cells[]> {
	const traces = runWhole(scenarioOf(step, size));
	const newcomer = step === "join" ? traces.pop() : undefined;
	traces.sort((a, b) => a.bytes - b.bytes);
	const again = async ({ index, inputs, messages, bytes }: Trace) => {
		const cost = await alone({ step, size, index, inputs });
		if (cost.messages !== messages || cost.bytes !== bytes)
			throw new Error(`member ${index} acted differently alone`);
		return cost;
	};
	const costs = [await again(traces[traces.length >> 1] as Trace), await again(traces.at(-1) as Trace)];
	const rows = [rowOf(titleOf(step), size, "whole", costs)];
	if (newcomer !== undefined)
		rows.push(rowOf("Join, as the newcomer", size, "whole", [await again(newcomer)]));
	return rows;
}

async function sampledRow(size: number): Promise<Cells> {
	const { typical, busiest } = generatedAgreement(size);
	const costs = [
		await alone({ step: "agree", size, ...typical }),
		await alone({ step: "agree", size, ...busiest }),
	];
	return rowOf(titleOf("agree"), size, "sampled", costs);
}

async function alone(workerData: Replay): Promise<Cost> {
	const [cost] = await once(
		new Worker(new URL("./aloneThread.ts", import.meta.url), { workerData }),
		"message",
	);
	return cost;
}

function rowOf(title: string, size: number, method: string, costs: readonly Partial<Cost>[]): Cells {
	const cell = (key: keyof Cost, unit = 1) =>
		costs.map((cost) => amount((cost[key] ?? Number.NaN) / unit)).join(" / ");
	return {
		Step: title,
		Members: size.toLocaleString("en"),
		Method: method,
		"CPU (s)": cell("cpuSeconds"),
		"Signatures verified": cell("signatures"),
		Messages: cell("messages"),
		MB: cell("bytes", 1e6),
	};
}
