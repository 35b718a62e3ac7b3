/** Training jobs in the simulator: a fake learner, connectivity, restarts from the journal, and what must always hold. */

import { expect } from "vitest";
import { encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields, sha256 } from "#crypto/primitives/hash.ts";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import {
	decodeFastMessage,
	type FastMessage,
	type FastMessageOf,
} from "#protocols/aggregation/fast/messages.ts";
import { type AggregationMessage, decodeMessage, encodeMessage } from "#protocols/aggregation/index.ts";
import type { Machine, PeerId } from "#protocols/contract.ts";
import {
	blobsNeeded,
	decodeTrainingMessage,
	encodeTrainingMessage,
	type JobParticipants,
	type RoundResult,
	recordsThatCount,
	resultHash,
	TrainingJob,
	type TrainingJobOptions,
	type TrainingMessage,
	type TrainingOutput,
	type TrainingTask,
	type TrainingTaskResult,
} from "#protocols/training/index.ts";
import { hashOfState, type JobState } from "#protocols/training/jobState.ts";
import { decodeWriteAhead } from "#protocols/training/writeAhead.ts";
import { MachineSimulation } from "#testnet/simulate/machines.ts";
import { exactContribution, opened } from "../../src/privacy/kernel/unpaid.ts";
import { keysForTests } from "../aggregation/cohortSimulation.ts";
import { runSharedTask } from "../aggregation/sharedWork.ts";
import { seededRandomForTests } from "../federation/simulation.ts";
import { type OwnedTask, owned, ownedMachine } from "../ownedMachine.ts";
import { contradictionsForTests } from "./contradiction.ts";

export interface JobSimulationOptions {
	readonly seed?: number;
	readonly members?: number;
	readonly corruption?: number;
	readonly minimumSurvivors?: number;
	readonly rounds?: number;
	/** The number of coordinates. */
	readonly length?: number;
	/** The job finishes with the sum of this round. */
	readonly finishesWith?: number;
	readonly roundsPerEpoch?: number;
	readonly lossProbability?: number;
	readonly latencyMs?: readonly [number, number];
	/** Whether all members allow fast rounds. */
	readonly fast?: boolean;
	readonly configure?: (options: TrainingJobOptions, index: number) => TrainingJobOptions;
	readonly jobId?: string;
	/** Who begins the job; the others join it by {@link JobSimulation.join}. Everybody where absent. */
	readonly beginners?: readonly number[];
	/** Virtual time that a task takes at a participant; one millisecond where undefined. */
	readonly taskMs?: (index: number, task: TrainingTask) => number | undefined;
	/** Does a task in place of the fake learner; undefined leaves it to that. */
	readonly execute?: (index: number, task: TrainingTask) => TrainingTaskResult | undefined;
	/** Whether an input depends on the state, so that {@link JobSimulation.check} finds one from another state. */
	readonly readsState?: boolean;
	/** What a member contributes instead of {@link contributionOf}. */
	readonly contribution?: (index: number, round: number) => Uint32Array | undefined;
}

type Sim = MachineSimulation<TrainingMessage, OwnedTask<TrainingTask>, TrainingTaskResult, TrainingOutput>;

const LENGTH = 20;
const MODULUS_BITS = 24;

/** What a site contributes to a round. */
export function contributionOf(peer: PeerId, round: number, length = LENGTH): Uint32Array {
	const digest = hashFields("test/contribution", peer, round);
	const values = new Uint32Array(length);
	for (let i = 0; i < length; i++) values[i] = digest[i % 31]! * 1000;
	return values;
}

/** The state after adding a sum. */
function added(state: Uint8Array, sum: Uint32Array): Uint8Array {
	const next = new Uint32Array(state.slice().buffer);
	for (let i = 0; i < next.length; i++) next[i]! += sum[i] ?? 0;
	return new Uint8Array(next.buffer);
}

export class JobSimulation {
	readonly keys: readonly SigningKey[];
	readonly peers: readonly PeerId[];
	readonly simulation: Sim;
	readonly jobs = new Map<PeerId, TrainingJob>();
	/** Sites whose budget is used up. */
	readonly broke = new Set<PeerId>();
	/** Every session message sent, by kind of its body: `from/kind`. */
	readonly sent = new Map<string, number>();
	readonly options: readonly TrainingJobOptions[];
	readonly #settings: JobSimulationOptions;
	/** Further generations of participants, which every running node hears of when it asks for them at the latest. */
	readonly #later: JobParticipants[] = [];
	readonly #known = new Map<PeerId, number>();
	readonly #states = new Map<PeerId, Map<string, Uint8Array>>();
	readonly #charged = new Set<string>();
	/** Buffered rounds: the round that each prepared contribution went into. */
	readonly #finished = new Map<string, number>();
	#cut: readonly (readonly PeerId[])[] | undefined;

	constructor(settings: JobSimulationOptions = {}) {
		const members = settings.members ?? 5;
		this.#settings = settings;
		this.keys = keysForTests(members);
		this.peers = this.keys.map(({ peer }) => peer);
		this.simulation = new MachineSimulation({
			seed: settings.seed ?? 1,
			lossProbability: settings.lossProbability ?? 0,
			...(settings.latencyMs && { latencyMs: settings.latencyMs }),
			encode: encodeTrainingMessage,
			decode: decodeTrainingMessage,
			runTask: ({ peer, task: asked }) => {
				const task = "state" in asked ? { ...asked, state: this.#read(peer, asked.state) } : asked;
				return settings.execute?.(this.peers.indexOf(peer), task) ?? this.#execute({ peer, task });
			},
			taskMs: ({ peer, task }) => settings.taskMs?.(this.peers.indexOf(peer), task) ?? 1,
		});
		const beginners = settings.beginners?.map((index) => this.peer(index)).sort() ?? this.peers;
		this.options = this.keys.map((self, index) => {
			const options: TrainingJobOptions = {
				self,
				federationId: "ab".repeat(32),
				charterHash: new Uint8Array(32).fill(3),
				jobId: settings.jobId ?? "job",
				configHash: new Uint8Array(32).fill(4),
				mayHaveJoined: (peer) => this.peers.includes(peer),
				electorate: { members: beginners, corruption: settings.corruption ?? Math.floor(members / 5) },
				rounds: settings.rounds ?? 3,
				roundsPerEpoch: settings.roundsPerEpoch ?? 10,
				minimumSurvivors: settings.minimumSurvivors ?? Math.ceil(members * 0.6),
				length: settings.length ?? LENGTH,
				modulusBits: MODULUS_BITS,
				phaseTimeoutMs: 3000,
				seed: new Uint8Array(32).fill(5),
				initialState: new Uint8Array(4 * (settings.length ?? LENGTH)),
				// Every other node has its states on the disk alone.
				...(index % 2 === 0 ? {} : { leastStoredBytes: 1 }),
				writeAheads: [],
				blobs: new Map(),
				random: seededRandomForTests(`${settings.seed ?? 1}/${index}`),
				timing: { heartbeatMs: 1000, suspicionMs: 3000, stallMs: 20_000 },
				voidAfterMs: 10_000,
				...(settings.fast && { fast: { isAllowedBy: () => true } }),
			};
			return settings.configure?.(options, index) ?? options;
		});
		this.#watch();
		for (const [index, peer] of this.peers.entries()) {
			this.#states.set(peer, new Map());
			if (beginners.includes(peer)) this.simulation.add(peer, this.#machine(index, []));
		}
		this.simulation.onOutput((peer, output) => {
			if (output.kind === "generation_wanted" && this.jobs.has(peer)) this.#inform(peer);
			if (output.kind === "state_wanted") {
				const { to, content, state } = output;
				const blob = this.#read(peer, state);
				const effects = { send: [{ to, message: { kind: "state" as const, content }, blob }] };
				this.simulation.perform(peer, owned(peer, this.#states.get(peer)!, effects));
			}
		});
		this.simulation.at(0, () => this.#connectAll());
	}

	peer(index: number): PeerId {
		return this.peers[index] as PeerId;
	}

	job(index: number): TrainingJob {
		return this.jobs.get(this.peer(index)) as TrainingJob;
	}

	/** Who coordinates now, in the eyes of the first running node. */
	get coordinator(): number {
		const running = this.peers.find((peer) => this.simulation.isRunning(peer)) as PeerId;
		return this.peers.indexOf((this.jobs.get(running) as TrainingJob).coordinator);
	}

	crash(index: number): void {
		const peer = this.peer(index);
		if (!this.simulation.isRunning(peer)) return;
		this.simulation.crash(peer);
		for (const other of this.peers) this.#tellLink(other, peer, false);
	}

	/** Everything that a node has stored by hash is damaged; its journal is whole. */
	loseBlobs(index: number): void {
		this.#states.get(this.peer(index))?.clear();
	}

	/** What a node has stored by hash. */
	blobs(index: number): ReadonlyMap<string, Uint8Array> {
		return this.#states.get(this.peer(index)) as Map<string, Uint8Array>;
	}

	#read(peer: PeerId, state: JobState): Uint8Array {
		const bytes =
			state instanceof Uint8Array ? state : this.#states.get(peer)?.get(toHex(hashOfState(state)));
		if (bytes !== undefined) return bytes;
		throw new Error(`${peer} was asked for a state that it has not stored`);
	}

	/** Starts a node from its journal and the states stored by hash; everything else is lost. */
	restart(index: number): void {
		const peer = this.peer(index);
		if (this.simulation.isRunning(peer)) return;
		this.simulation.restart(peer, (durable) => this.#machine(index, durable));
		this.#introduce(peer);
	}

	#introduce(peer: PeerId): void {
		this.simulation.at(this.simulation.nowMs, () => {
			for (const other of this.peers) {
				if (!this.#linked(peer, other)) continue;
				this.#tellLink(other, peer, true);
				this.#tellLink(peer, other, true);
			}
		});
	}

	/**
	 * The next generation of the job's start is decided: these members join.
	 * @param informed who knows of it at once, beside them
	 */
	join(joining: readonly number[], informed: readonly number[] = this.running): void {
		const [first] = this.options as readonly [TrainingJobOptions];
		const before = this.#later.at(-1) ?? first;
		const joined = [
			...(before.joined ?? before.electorate.members),
			...joining.map((index) => this.peer(index)),
		];
		const { electorate, length, modulusBits, minimumSurvivors, selection } = first;
		this.#later.push({
			electorate: { ...electorate, members: [...joined].sort() },
			joined,
			configHash: new Uint8Array(32).fill(4 + joined.length),
			length,
			modulusBits,
			minimumSurvivors,
			selection,
		});
		for (const index of informed) this.#inform(this.peer(index));
		for (const index of joining) {
			this.simulation.add(this.peer(index), this.#machine(index, []));
			this.#introduce(this.peer(index));
		}
	}

	/** Tells a node who takes part by now. */
	#inform(peer: PeerId): void {
		const job = this.jobs.get(peer) as TrainingJob;
		for (const participants of this.#later.slice(job.generations - 1))
			this.simulation.perform(
				peer,
				owned(peer, this.#states.get(peer)!, job.admit(participants, this.simulation.nowMs)),
			);
		this.#known.set(peer, this.#later.length);
	}

	/** What a member's part in a round is computed from is not there now. */
	absent(index: number, round: number): void {
		const peer = this.peer(index);
		const effects = this.job(index).absent(round, this.simulation.nowMs);
		this.simulation.perform(peer, owned(peer, this.#states.get(peer)!, effects));
	}

	/** The people of a member agree that the job goes on. */
	agree(index: number): void {
		const peer = this.peer(index);
		this.simulation.perform(
			peer,
			owned(peer, this.#states.get(peer)!, this.job(index).agree(this.simulation.nowMs)),
		);
	}

	partition(groups: readonly (readonly number[])[]): void {
		this.#cut = groups.map((group) => group.map((index) => this.peer(index)));
		this.simulation.partition(this.#cut);
		for (const a of this.peers)
			for (const b of this.peers) if (!this.#linked(a, b)) this.#tellLink(a, b, false);
	}

	heal(): void {
		this.#cut = undefined;
		this.simulation.heal();
		this.#connectAll();
	}

	/** All of a member's connections break and are replaced at once, so that new messages overtake those in transit. */
	reconnect(index: number): void {
		const peer = this.peer(index);
		for (const other of this.peers.filter((one) => this.#linked(peer, one))) {
			this.simulation.breakLink(peer, other);
			for (const connected of [false, true]) {
				this.#tellLink(other, peer, connected);
				this.#tellLink(peer, other, connected);
			}
		}
	}

	/** Calls `action` once, when the numbered message of this kind is sent (by `from`, if given), within the step. */
	onSend(
		kind: string,
		action: (from: number) => void,
		options: { readonly from?: number; readonly nth?: number; readonly round?: number } = {},
	): void {
		let left = options.nth ?? 1;
		this.simulation.intercept(({ from, message }) => {
			if (options.from !== undefined && from !== this.peer(options.from)) return undefined;
			if (options.round !== undefined && "round" in message && message.round !== options.round)
				return undefined;
			if (kindOf(message) === kind && left > 0 && --left === 0)
				this.simulation.at(this.simulation.nowMs, () => action(this.peers.indexOf(from)));
			return undefined;
		});
	}

	/** Replaces aggregation messages of one kind that one member sends; null drops them. */
	rewrite<K extends AggregationMessage["kind"]>(
		index: number,
		kind: K,
		change: (message: Extract<AggregationMessage, { kind: K }>, to: number) => AggregationMessage | null,
	): void {
		this.simulation.intercept((envelope) => {
			const { from, to, message } = envelope;
			if (from !== this.peer(index) || message.kind !== "sum" || message.message.kind !== "session")
				return undefined;
			const inner = decodeMessage(message.message.body);
			if (inner.kind !== kind) return undefined;
			const changed = change(inner as Extract<AggregationMessage, { kind: K }>, this.peers.indexOf(to));
			if (changed === null) return [];
			const body = encodeMessage(changed);
			return [{ ...envelope, message: { ...message, message: { ...message.message, body } } }];
		});
	}

	/** Like {@link rewrite}, for the messages of fast sessions. */
	rewriteFast<K extends FastMessage["kind"]>(
		index: number,
		kind: K,
		change: (message: FastMessageOf<K>, to: number, round: number) => FastMessage | null,
	): void {
		this.simulation.intercept((envelope) => {
			const { from, to, message } = envelope;
			if (from !== this.peer(index) || message.kind !== "sum" || message.message.kind !== "fast")
				return undefined;
			const inner = decodeFastMessage(message.message.body);
			if (inner.kind !== kind) return undefined;
			const changed = change(inner as FastMessageOf<K>, this.peers.indexOf(to), message.round);
			if (changed === null) return [];
			const body = encodeCanonical(changed as never);
			return [{ ...envelope, message: { ...message, message: { ...message.message, body } } }];
		});
	}

	/** Runs until every running (or listed) job is done, or the time is over. */
	run(untilMs = 300_000, until?: () => boolean): void {
		this.simulation.run({
			untilMs,
			until: until ?? (() => this.running.every((index) => this.job(index).done)),
			maxEvents: 2_000_000,
		});
	}

	kind(message: TrainingMessage): string {
		return kindOf(message);
	}

	get running(): number[] {
		return [...this.peers.keys()].filter((index) => this.simulation.isRunning(this.peer(index)));
	}

	outputs<K extends TrainingOutput["kind"]>(index: number, kind: K): Extract<TrainingOutput, { kind: K }>[] {
		return this.simulation.outputs(this.peer(index)).filter((output) => output.kind === kind) as Extract<
			TrainingOutput,
			{ kind: K }
		>[];
	}

	/** The certified results that any node reported, in order; fails when two nodes differ. */
	results(): RoundResult[] {
		const results = new Map<number, RoundResult>();
		for (const index of this.peers.keys()) {
			for (const { content } of this.outputs(index, "round")) {
				const known = results.get(content.round);
				if (known !== undefined) expect(toHex(resultHash(content))).toBe(toHex(resultHash(known)));
				results.set(content.round, content);
			}
		}
		return [...results.values()].sort((a, b) => a.round - b.round);
	}

	faultCodes(index: number): string[] {
		return this.simulation.faults(this.peer(index)).map(({ code }) => code);
	}

	/** What must hold after every run, whatever happened in it. */
	check(expected: { readonly done?: boolean; readonly ignore?: readonly number[] } = {}): RoundResult[] {
		const results = this.results();
		const { length = LENGTH } = this.#settings;
		let state: Uint8Array = new Uint8Array(4 * length);
		let previous: Uint8Array | undefined;
		for (const [round, content] of results.entries()) {
			expect(content.round).toBe(round);
			if (previous !== undefined) expect(toHex(content.previous)).toBe(toHex(previous));
			previous = resultHash(content);
			if (content.outcome === "released") {
				expect(content.survivors.length).toBeGreaterThanOrEqual(this.options[0]?.minimumSurvivors ?? 2);
				const start = state;
				for (const survivor of content.survivors) state = added(state, this.#train(survivor, round, start));
			} else expect(content.survivors).toEqual([]);
			expect(toHex(content.stateHash)).toBe(toHex(sha256(state)));
		}
		for (const peer of this.peers) this.#checkJournal(peer);
		if (expected.done === false) return results;
		const { finishesWith = (this.options[0]?.rounds ?? 0) - 1 } = this.#settings;
		const rounds = finishesWith + 1;
		expect(results).toHaveLength(rounds);
		for (const index of this.running) {
			if (expected.ignore?.includes(index)) continue;
			expect(this.job(index).round).toBe(rounds);
			expect(toHex(hashOfState(this.job(index).state))).toBe(toHex(sha256(state)));
		}
		return results;
	}

	#checkJournal(peer: PeerId): void {
		const statements = this.simulation
			.durable(peer)
			.map(decodeWriteAhead)
			.flatMap((promise) =>
				promise.kind === "sum"
					? promise.record.kept.flatMap((kept) =>
							"statement" in kept ? [{ slot: `${promise.round}`, ...kept.statement }] : [],
						)
					: [],
			);
		expect(contradictionsForTests(statements)).toEqual([]);
	}

	/** Invariant of every message: charged before input, each iteration by itself. */
	#watch(): void {
		this.simulation.intercept(({ from, message }) => {
			const kind = kindOf(message);
			const key = `${this.peers.indexOf(from)}/${kind}`;
			this.sent.set(key, (this.sent.get(key) ?? 0) + 1);
			if (message.kind !== "sum" || !["input", "fast input", "fast slice"].includes(kind)) return undefined;
			const inner = message.message;
			if (!this.#charged.has(`${from}/${message.round}/${inner.kind === "session" ? inner.iteration : 0}`))
				throw new Error(`${from} sent an input it was not charged for`);
			return undefined;
		});
	}

	#linked(a: PeerId, b: PeerId): boolean {
		if (a === b || !this.simulation.isRunning(a) || !this.simulation.isRunning(b)) return false;
		return this.#cut === undefined || this.#cut.some((group) => group.includes(a) && group.includes(b));
	}

	#tellLink(node: PeerId, about: PeerId, connected: boolean): void {
		if (node === about || !this.simulation.isRunning(node)) return;
		const job = this.jobs.get(node) as TrainingJob;
		this.simulation.perform(
			node,
			owned(node, this.#states.get(node)!, job.connectivity(about, connected, this.simulation.nowMs)),
		);
	}

	#connectAll(): void {
		for (const a of this.peers)
			for (const b of this.peers) if (this.#linked(a, b)) this.#tellLink(a, b, true);
	}

	#machine(
		index: number,
		durable: readonly Uint8Array[],
	): Machine<TrainingMessage, OwnedTask<TrainingTask>, TrainingTaskResult, TrainingOutput> {
		const peer = this.peer(index);
		const stored = this.#states.get(peer) as Map<string, Uint8Array>;
		// Some starts find a summary of the journal, others all of it.
		const writeAheads = durable.length % 2 === 0 ? [...durable] : [...recordsThatCount(durable)];
		const blobs = new Map(
			blobsNeeded(writeAheads).flatMap((hash) => {
				const state = stored.get(hash);
				return state === undefined ? [] : [[hash, state] as const];
			}),
		);
		const options = this.options[index] as TrainingJobOptions;
		const isJoining = !options.electorate.members.includes(peer);
		const later = isJoining ? this.#later : this.#later.slice(0, this.#known.get(peer) ?? 0);
		const job = new TrainingJob({ ...options, later, writeAheads, blobs });
		this.jobs.set(peer, job);
		return ownedMachine(peer, stored, job);
	}

	#train(peer: PeerId, round: number, state: Uint8Array): Uint32Array {
		const values = contributionOf(peer, round, this.#settings.length);
		if (this.#settings.readsState) values.set(sha256(state).subarray(0, 4));
		return values;
	}

	#execute({ peer, task }: OwnedTask<TrainingTask>): TrainingTaskResult {
		switch (task.kind) {
			case "contribute": {
				const other = this.#settings.contribution?.(this.peers.indexOf(peer), task.round);
				return exactContribution(other ?? this.#train(peer, task.round, inMemory(task.state)));
			}
			case "prepare":
				return { kind: "prepared" };
			case "finish": {
				const before = this.#finished.get(`${peer}/${task.version}`);
				if (before !== undefined)
					throw new Error(`${peer} used version ${task.version} in round ${before} already`);
				this.#finished.set(`${peer}/${task.version}`, task.round);
				return exactContribution(contributionOf(peer, task.round));
			}
			case "charge":
				if (this.broke.has(peer))
					throw new AlthingError("budget.exceeded", "the data set's budget is used up");
				this.#charged.add(`${peer}/${task.round}/${task.attempt}`);
				return { kind: "charged", output: task.output && opened(task.output) };
			case "apply":
				return {
					kind: "applied",
					state: added(inMemory(task.state), task.sum),
					metrics: { loss: 1 / (task.round + 3) },
					finished: task.round === this.#settings.finishesWith,
				};
			case "beacon":
				return { kind: "drawn", beacon: drawnBeacon(task.key, task.round) };
			case "aggregate":
				return { kind: "aggregated", result: runSharedTask(task.task) };
		}
	}
}

/** Of a task, which is given the bytes. */
export function inMemory(state: JobState): Uint8Array {
	if (state instanceof Uint8Array) return state;
	throw new Error("a task was given the name of a state");
}

/** What the federation's key gives in these tests. */
export function drawnBeacon(key: Uint8Array, round: number): Uint8Array {
	return hashFields("test/drawn", key, round);
}

/** The kind of a training message; of what it carries, if that is an aggregation message or a statement. */
function kindOf(message: TrainingMessage): string {
	if (message.kind !== "sum") return message.kind;
	const inner = message.message;
	if (inner.kind === "session") return decodeMessage(inner.body).kind;
	if (inner.kind === "fast") return `fast ${decodeFastMessage(inner.body).kind}`;
	if (inner.kind !== "decision") return inner.kind;
	const { statements, certificates } = inner.message;
	if (statements[0] !== undefined) return statements[0].statement.kind;
	const last = certificates.at(-1)?.statement.kind;
	return last === undefined ? "asks" : { vote: "notarized", skip: "skipped", final: "decided" }[last];
}
