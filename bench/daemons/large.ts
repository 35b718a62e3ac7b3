/** Measures each daemon's memory, CPU time and disk, by role, while training a large model. */
import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { stringify } from "yaml";
import { AlthingError } from "../../crypto/error.ts";
import type { JobSpec } from "../../src/techniques/training/job/jobSchema.ts";
import { checkJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import type { Daemon } from "../../testnet/daemon.ts";
import { within } from "../../testnet/deadline.ts";
import { EventFeed, endOf } from "../../testnet/eventFeed.ts";
import { foundFederation, linkedUp } from "../../testnet/founding.ts";
import { createReporter } from "../../testnet/reporter.ts";
import type { Bench, Table } from "../bench.ts";
import { withDaemons } from "./builtDaemons.ts";

interface Options {
	readonly [name: string]: readonly number[] | string;
	readonly participants: readonly number[];
	readonly parameters: readonly number[];
	readonly rounds: readonly number[];
	readonly epsilon: readonly number[];
	readonly minutes: readonly number[];
}

type Row = Table["rows"][number];

/** A small dataset, so that training costs little compared with aggregation. */
const DATA = "breast-cancer";
const INPUTS = 30;
const MIB = 2 ** 20;

export const large: Bench<Options> = {
	name: "large",
	summary: "daemon memory, CPU and disk while training a large model",
	options: {
		participants: { description: "daemons, 3 to 20", default: [5] },
		parameters: {
			description: "approximate size of the perceptron",
			default: [25_000_000],
		},
		rounds: { description: "rounds of the job", default: [4] },
		epsilon: {
			description: "epsilon for distributed differential privacy; 0 runs without it, with input validation",
			default: [0, 8],
		},
		minutes: { description: "timeout in minutes", default: [20] },
	},
	libraries: ["libp2p", "onnxruntime-node"],
	notes: [
		"Peaks are each process's maximum resident set (VmHWM) during the job, minus its size before. They include the training engine's parameters, gradients and activations.",
		"Bytes per parameter are also reported by phase: training (including key exchange and, at the coordinator, masked inputs), consensus on the masked sum, and unmasking and updating the model.",
		"CPU seconds per round are the mean from the first round's vote to the last one's. They cover all threads and include training.",
		"All daemons share this machine. The records and the learning task do not matter here.",
	],
	async run({ participants, parameters, rounds, epsilon, minutes }) {
		const rows: Row[] = [];
		for (const members of participants)
			for (const length of parameters)
				for (const budget of epsilon)
					rows.push(
						...(await measure({
							members,
							job: checkJobSpec(largeJobFile(length, rounds[0] ?? 4, budget)),
							timeoutMs: (minutes[0] ?? 20) * 60_000,
						})),
					);
		return [{ title: "resources of each daemon", rows }];
	},
};

/** The maximum width of a hidden layer. More parameters require more layers. */
const WIDEST = 4000;

/** Counts the weights and biases of a perceptron with these hidden layers. */
export function parametersOf(hidden: readonly number[]): number {
	const widths = [INPUTS, ...hidden, 1];
	return hidden.reduce(
		(sum, width, i) => sum + width * ((widths[i] as number) + 1),
		(hidden.at(-1) as number) + 1,
	);
}

/** Returns hidden layers of equal width that stay within the given parameter count. */
export function hiddenLayers(parameters: number): number[] {
	const count = 1 + Math.ceil(parameters / WIDEST ** 2);
	let width = Math.ceil(Math.sqrt(parameters / (count - 1)));
	while (parametersOf(Array(count).fill(width)) > parameters) width--;
	return Array(count).fill(width);
}

/** Returns a job file that leaves timeouts and robustness at their defaults. */
export function largeJobFile(parameters: number, rounds: number, epsilon: number) {
	const isPrivate = epsilon > 0;
	return {
		name: "large",
		technique: "federated_learning",
		data: { set: DATA },
		model: { kind: "multilayer_perceptron", hidden: hiddenLayers(parameters) },
		training: isPrivate
			? { rounds, expectedBatch: 200 }
			: { rounds, algorithm: "fedavg", localEpochs: 1, localBatch: 128, localLearningRate: 0.01 },
		privacy: isPrivate
			? { mechanism: "distributed_gaussian", epsilon, delta: 1e-6, samplingRate: 0.5 }
			: { mechanism: "none" },
	};
}

/** The default of `policy.maximumParameters`. */
const DEFAULT_PARAMETERS = 30_000_000;

/** Returns the limits that an operator raises for a model of this size. */
function largePolicy(parameters: number): Record<string, number> {
	return parameters > DEFAULT_PARAMETERS ? { maximumParameters: parameters, maximumMemoryMiB: 2 ** 16 } : {};
}

async function measure({
	members,
	job,
	timeoutMs,
}: {
	readonly members: number;
	readonly job: JobSpec;
	readonly timeoutMs: number;
}): Promise<Row[]> {
	// Otherwise a stopped benchmark would leave its daemons running.
	process.once("SIGTERM", () => process.exit(1));
	return await withDaemons("large", DATA, members, async (daemons, stopping) => {
		await start(daemons, job, stopping);
		const peaks = new Map(daemons.map((daemon) => [daemon, Peaks.of(daemon)]));
		const atVotes = new Map(daemons.map((daemon) => [daemon, new Map<number, Usage>()]));
		const feed = new EventFeed(daemons, stopping);
		const leaders = new Set<unknown>();
		const completed = new Set<Daemon>();
		const ended = Promise.withResolvers<void>();
		// Polling would add to the CPU time that is measured.
		feed.listen((daemon, event) => {
			const { type, data } = event;
			if (type === "job.coordinator") leaders.add(data.coordinator);
			if (type === "job.stage") peaks.get(daemon)?.enter(String(data.stage));
			if (type === "job.stage" && data.stage === "vote" && Number(data.round) < job.training.rounds)
				atVotes.get(daemon)?.set(Number(data.round), usageOf(daemon));

			const reason = endOf(event);
			if (reason !== undefined) ended.reject(new AlthingError("bench.failed", `The job ended: ${reason}`));
			if (type === "job.state" && data.state === "completed") completed.add(daemon);
			if (completed.size === daemons.length) ended.resolve();
		});

		const [first] = daemons as [Daemon];
		const started = performance.now();
		await Promise.all([
			first.client.call("job.submit", { spec: { ...job } }),
			within(ended.promise, { what: "the job to end", timeoutMs, signal: stopping }),
		]);
		const seconds = (performance.now() - started) / 1000;
		const { model, privacy } = job;
		const parameters = parametersOf((model as { readonly hidden: readonly number[] }).hidden);
		return daemons.map((daemon) => ({
			participants: members,
			parameters,
			mechanism: privacy.mechanism,
			role: leaders.has(daemon.peer) ? "coordinator" : "participant",
			...(peaks.get(daemon) as Peaks).figures(parameters),
			...perRound(atVotes.get(daemon) as Map<number, Usage>),
			diskAtEndMiB: usageOf(daemon).diskBytes / MIB,
			secondsOfJob: seconds,
		}));
	});
}

async function start(daemons: readonly Daemon[], job: JobSpec, signal: AbortSignal): Promise<void> {
	await Promise.all(
		daemons.map(async (daemon) => {
			const { name, configFile, dataFile: path } = daemon.organization;
			const configuration = {
				organization: { name },
				network: { listen: ["/ip4/127.0.0.1/tcp/0"] },
				policy: {
					autoApproveJobs: true,
					exactDisclosures: "allow",
					autoApproveMembers: true,
					maximumDelta: 1e-5,
					...largePolicy(parametersOf((job.model as { readonly hidden: readonly number[] }).hidden)),
				},
				budgets: { epsilon: 24, delta: 1e-3 },
				health: { port: 0 },
			};
			await writeFile(configFile, stringify(configuration), { mode: 0o600 });
			await daemon.start(signal);
			await daemon.client.call("data.add", { name: DATA, path, description: DATA });
		}),
	);
	const silent = createReporter(true, { write: () => true });
	const promise = job.privacy.mechanism === "none" ? undefined : job.privacy;
	await foundFederation(daemons, { traits: { promise } }, silent, signal);
	await linkedUp(daemons, signal);
}

interface Usage {
	readonly cpuSeconds: number;
	readonly diskBytes: number;
}

/** The unit of CPU times in /proc. */
const TICKS_PER_SECOND = 100;

function usageOf({ pid, organization: { dataDirectory } }: Daemon): Usage {
	const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]?.split(" ") ?? [];
	const sizes = readdirSync(dataDirectory, { recursive: true, encoding: "utf8" }).map(
		// The daemon may delete a file after it is listed.
		(name) => statSync(join(dataDirectory, name), { throwIfNoEntry: false })?.size ?? 0,
	);
	return {
		cpuSeconds: (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND,
		diskBytes: sizes.reduce((sum, size) => sum + size, 0),
	};
}

/** Returns a daemon's mean CPU time per round and its disk in the last one, or no figures after a single round. */
function perRound(atVotes: ReadonlyMap<number, Usage>): Row {
	const [first, ...later] = atVotes;
	const last = later.at(-1);
	if (first === undefined || last === undefined) return {};

	return {
		cpuSecondsPerRound: (last[1].cpuSeconds - first[1].cpuSeconds) / (last[0] - first[0]),
		diskAtLastVoteMiB: last[1].diskBytes / MIB,
	};
}

/**
 * Maps the stage that a node reports entering to a part of the round. Other stages belong to the preceding
 * part.
 */
const PARTS: Readonly<Record<string, Part>> = { advertise: "training", vote: "deciding", reveal: "opening" };
type Part = "training" | "deciding" | "opening";

/** Tracks the peak resident set size of a process in each part of a round. */
class Peaks {
	readonly #pid: number;
	readonly #beforeBytes: number;
	readonly #peakBytes = { training: 0, deciding: 0, opening: 0 };
	#part: Part = "training";

	private constructor(pid: number) {
		this.#pid = pid;
		this.#beforeBytes = this.#bytes("VmRSS");
		this.#begin();
	}

	static of({ pid }: Daemon): Peaks {
		return new Peaks(pid as number);
	}

	enter(stage: string): void {
		const next = PARTS[stage];
		if (next === undefined) return;
		this.#end();
		this.#part = next;
		this.#begin();
	}

	figures(parameters: number): Row {
		this.#end();
		const most = Math.max(...Object.values(this.#peakBytes));
		const each = (bytes: number) => (bytes - this.#beforeBytes) / parameters;
		return {
			beforeMiB: this.#beforeBytes / MIB,
			peakMiB: most / MIB,
			bytesPerParameter: each(most),
			training: each(this.#peakBytes.training),
			deciding: each(this.#peakBytes.deciding),
			opening: each(this.#peakBytes.opening),
		};
	}

	/** Resets the kernel's peak counter. */
	#begin(): void {
		writeFileSync(`/proc/${this.#pid}/clear_refs`, "5");
	}

	#end(): void {
		this.#peakBytes[this.#part] = Math.max(this.#peakBytes[this.#part], this.#bytes("VmHWM"));
	}

	#bytes(field: "VmRSS" | "VmHWM"): number {
		const status = readFileSync(`/proc/${this.#pid}/status`, "utf8");
		return Number(new RegExp(`${field}:\\s+(\\d+) kB`).exec(status)?.[1]) * 1024;
	}
}
