/**
 * Runs one aggregation of a whole cohort. The coordinator runs in this thread and the participants in worker
 * threads, exchanging encoded protocol messages.
 */
import { setFlagsFromString } from "node:v8";
import { Worker } from "node:worker_threads";
import { signingKeyFromSeed, verifySignature } from "../../crypto/primitives/identity.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import {
	runAggregationTask,
	type SecureSum,
	type SumEffects,
	type SumMessage,
} from "../../protocols/aggregation/index.ts";
import type { PeerId } from "../../protocols/contract.ts";
import { ThreadMemory } from "./secaggMemory.ts";
import type { FromParticipants, ParticipantRow, SharedCost, ToParticipants } from "./secaggParticipants.ts";
import {
	createAggregation,
	decodeSumMessage,
	encodeSumMessage,
	inputOf,
	kindOf,
	type Packet,
	type Setting,
} from "./secaggSetting.ts";

/** The coordinator's traffic in one kind of message. */
interface Traffic {
	messages: number;
	bytesSent: number;
	bytesReceived: number;
	/** The length of the longest chain of messages that ends in one of this kind. */
	delays: number;
}

export interface CohortRun {
	readonly wallSeconds: number;
	readonly cpuSeconds: number;
	readonly rows: readonly ParticipantRow[];
	readonly shared: readonly SharedCost[];
	readonly coordinator: {
		readonly seconds: Readonly<Record<string, number>>;
		readonly sent: number;
		readonly received: number;
		readonly traffic: ReadonlyMap<string, Traffic>;
		/** The peak heap and buffer memory of the coordinator's thread, above its baseline. */
		readonly peakMiB: number;
	};
}

/**
 * @param measuresMemory measures memory by collecting garbage repeatedly, which invalidates the run's
 *   timings; without it, peaks are 0
 */
export async function runCohort(
	setting: Setting,
	threads: number,
	measuresMemory = false,
): Promise<CohortRun> {
	const indices = setting.peers.map((_, index) => index).slice(1);
	const workers = Array.from({ length: Math.min(threads, indices.length) }, (_, thread) => {
		const own = indices.filter((_, place) => place % threads === thread);
		const url = new URL("./secaggParticipants.ts", import.meta.url);
		const resourceLimits = { maxYoungGenerationSizeMb: YOUNG_MIB };
		const workerData = { setting, indices: own, measuresMemory };
		return { worker: new Worker(url, { workerData, resourceLimits }), own };
	});
	try {
		await Promise.all(workers.map(({ worker }) => ready(worker)));
		return await new Coordination(setting, workers, measuresMemory).run();
	} finally {
		await Promise.all(workers.map(({ worker }) => worker.terminate()));
	}
}

/**
 * A thread that simulates hundreds of participants retains hundreds of times as much data, so it runs fewer,
 * longer collections.
 */
const YOUNG_MIB = 96;

class Coordination {
	readonly #setting: Setting;
	readonly #workers: readonly { readonly worker: Worker; readonly own: readonly number[] }[];
	readonly #workerOf = new Map<PeerId, number>();
	readonly #sum: SecureSum;
	readonly #self: PeerId;
	readonly #seconds = new Map<string, number>();
	readonly #traffic = new Map<string, Traffic>();
	readonly #memory: ThreadMemory | undefined;
	readonly #blobs = new WeakMap<Uint8Array, Uint8Array>();
	#outgoing: Packet[][];
	#phase = "start";
	#released = 0;
	#delays = 0;
	#settle: { resolve: () => void; reject: (error: Error) => void } | undefined;

	constructor(
		setting: Setting,
		workers: readonly { readonly worker: Worker; readonly own: readonly number[] }[],
		measuresMemory: boolean,
	) {
		this.#setting = setting;
		this.#workers = workers;
		for (const [thread, { own }] of workers.entries())
			for (const index of own) this.#workerOf.set(setting.peers[index] as PeerId, thread);
		this.#outgoing = workers.map(() => []);
		const self = signingKeyFromSeed(setting.seeds[0] as Uint8Array);
		this.#self = self.peer;
		this.#memory = measuresMemory ? new ThreadMemory(setting.peers.length) : undefined;
		this.#sum = createAggregation(setting, self, randomBytes);
	}

	async run(): Promise<CohortRun> {
		const wallStart = performance.now();
		const cpuStart = process.cpuUsage();
		const survivors = this.#setting.peers.length - this.#setting.dropped.length;
		const finished = new Promise<void>((resolve, reject) => {
			this.#settle = { resolve, reject };
		});
		for (const { worker } of this.#workers) {
			worker.on("error", (error) => this.#settle?.reject(error as Error));
			worker.on("message", (message: FromParticipants) => {
				if (message.kind !== "sent") return;
				this.#released += message.released;
				for (const packet of message.packets) this.#route(packet);
				for (const index of message.gone) {
					const peer = this.#setting.peers[index] as PeerId;
					this.#perform(this.#metered(() => this.#sum.connectivity(peer, false, 0)));
				}
				this.#flush();
				if (this.#released === survivors) this.#settle?.resolve();
			});
		}
		for (const { worker } of this.#workers) worker.postMessage({ kind: "begin" } satisfies ToParticipants);
		this.#perform(this.#metered(() => this.#sum.start(0)));
		this.#perform(this.#metered(() => this.#sum.startFrom(new Uint8Array(32), 0)));
		this.#flush();
		await finished;
		const wallSeconds = (performance.now() - wallStart) / 1000;
		const { user, system } = process.cpuUsage(cpuStart);
		const reports = await Promise.all(this.#workers.map(({ worker }) => report(worker)));
		const rows = reports.flatMap((one) => one.rows);
		const wrong = rows.find(({ correct }) => !correct);
		if (wrong !== undefined) throw new Error(`participant ${wrong.index} has no sum, or a wrong one`);
		const traffic = [...this.#traffic.values()];
		return {
			wallSeconds,
			cpuSeconds: (user + system) / 1e6,
			rows,
			shared: reports.map((one) => one.shared),
			coordinator: {
				seconds: Object.fromEntries(this.#seconds),
				sent: traffic.reduce((total, { bytesSent }) => total + bytesSent, 0),
				received: traffic.reduce((total, { bytesReceived }) => total + bytesReceived, 0),
				traffic: this.#traffic,
				peakMiB: this.#memory?.peakMiB ?? 0,
			},
		};
	}

	#route(packet: Packet): void {
		const thread = this.#workerOf.get(packet.to);
		if (thread !== undefined) {
			this.#outgoing[thread]?.push(packet);
			return;
		}
		const { from, body, blob, delays } = packet;
		this.#delays = Math.max(this.#delays, delays);
		const message = this.#metered(() => decodeSumMessage(body));
		this.#count(kindOf(message), "bytesReceived", packet);
		this.#perform(this.#metered(() => this.#sum.receive(from, message, 0, blob)));
		this.#memory?.look();
	}

	#count(kind: string, direction: "bytesSent" | "bytesReceived", { body, blob, delays }: Packet): void {
		const traffic = this.#traffic.get(kind) ?? { messages: 0, bytesSent: 0, bytesReceived: 0, delays: 0 };
		this.#traffic.set(kind, traffic);
		traffic.messages++;
		traffic[direction] += body.length + (blob?.length ?? 0);
		traffic.delays = Math.max(traffic.delays, delays);
	}

	#perform(effects: SumEffects): void {
		let last: { readonly message: SumMessage; readonly body: Uint8Array } | undefined;
		const { send = [] } = effects;
		for (const [i, { to, message, blob }] of send.entries()) {
			// Encode a broadcast once, as a node does.
			if (last?.message !== message) last = { message, body: this.#metered(() => encodeSumMessage(message)) };
			const { body } = last;
			const isOnly = send[i - 1]?.message !== message && send[i + 1]?.message !== message;
			const packet = {
				from: this.#self,
				to,
				body,
				blob: blob && this.#sharedBetweenThreads(blob),
				delays: this.#delays + 1,
				isOnly,
			};
			this.#count(kindOf(message), "bytesSent", packet);
			this.#outgoing[this.#workerOf.get(to) ?? 0]?.push(packet);
		}
		for (const output of effects.output ?? []) {
			if (output.kind === "phase") this.#phase = output.phase;
			if (output.kind === "failed") this.#settle?.reject(output.error);
			if (output.kind === "skipped") this.#settle?.reject(new Error(`no sum: ${output.reason}`));
			if (output.kind === "released") this.#released++;
			if (output.kind !== "input_wanted") continue;
			const values = inputOf(0, this.#setting);
			this.#perform(this.#metered(() => this.#sum.provideInput(0, values, 0)));
		}
		for (const { id, task } of effects.work ?? []) {
			const result = this.#metered(() => runAggregationTask(task), `work: ${task.kind}`);
			this.#perform(this.#metered(() => this.#sum.completed(id, result, 0)));
		}
	}

	/** A broadcast is copied once, not once per thread and turn. */
	#sharedBetweenThreads(blob: Uint8Array): Uint8Array {
		const known = this.#blobs.get(blob);
		if (known !== undefined) return known;
		const shared = new Uint8Array(new SharedArrayBuffer(blob.length));
		shared.set(blob);
		this.#blobs.set(blob, shared);
		return shared;
	}

	#flush(): void {
		for (const [thread, packets] of this.#outgoing.entries()) {
			if (packets.length === 0) continue;
			this.#outgoing[thread] = [];
			const moved = packets.filter(({ isOnly }) => isOnly).map(({ body }) => body.buffer as ArrayBuffer);
			this.#workers[thread]?.worker.postMessage({ kind: "deliver", packets } satisfies ToParticipants, moved);
		}
	}

	#metered<T>(run: () => T, kind = this.#phase): T {
		const before = process.threadCpuUsage();
		const result = run();
		const { user, system } = process.threadCpuUsage(before);
		this.#seconds.set(kind, (this.#seconds.get(kind) ?? 0) + (user + system) / 1e6);
		return result;
	}
}

/** The clock starts when all threads have loaded their code. */
function ready(worker: Worker): Promise<void> {
	return new Promise((resolve, reject) => {
		worker.once("error", reject);
		worker.on("message", (message: FromParticipants) => message.kind === "ready" && resolve());
	});
}

function report(worker: Worker): Promise<Extract<FromParticipants, { kind: "report" }>> {
	return new Promise((resolve) => {
		worker.on("message", (message: FromParticipants) => message.kind === "report" && resolve(message));
		worker.postMessage({ kind: "report" } satisfies ToParticipants);
	});
}

// By default, V8 scans a thread's whole heap after every 64 MiB of buffers, and here that heap holds hundreds
// of nodes.
setFlagsFromString("--external-memory-accounted-in-global-limit");

/**
 * The minimum number of signatures that a participant checks per neighbor and round: advert, sharing, input
 * and vote.
 */
const SIGNATURES_OF_A_KEY = 4;

/**
 * Measures the seconds that one signature check costs a running node, including its share of parsing a new
 * key.
 */
export function verificationSeconds(): number {
	// Warm up, so that the code is compiled.
	secondsOfChecks(300);
	return secondsOfChecks(300);
}

function secondsOfChecks(signers: number): number {
	const keys = Array.from({ length: signers }, () => signingKeyFromSeed(randomBytes(32)));
	const signed = Array.from({ length: SIGNATURES_OF_A_KEY }, () => randomBytes(256)).flatMap((message) =>
		keys.map((key) => [key.peer, message, key.sign(message)] as const),
	);
	const before = process.threadCpuUsage();
	for (const check of signed) verifySignature(...check);
	const { user, system } = process.threadCpuUsage(before);
	return (user + system) / 1e6 / signed.length;
}
