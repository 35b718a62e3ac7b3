/** A cohort that computes one secure sum in the simulator, with inputs and the expected total. */
import { z } from "zod";
import { joined as whole } from "#crypto/encoding/byteParts.ts";
import { decodeCanonical, encodeCanonical, equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import { type SigningKey, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import {
	type AggregationConfig,
	type AggregationMessage,
	type AggregationTask,
	type AggregationTaskResult,
	type CohortParameters,
	decodeMessage,
	encodeMessage,
	SecureSum,
	type SecureSumOptions,
	type SessionRules,
	type SumEffects,
	type SumMessage,
	type SumOutput,
	type SumRecord,
	sumMessages,
	sumRecordSchema,
} from "#protocols/aggregation/index.ts";
import type { Effects, PeerId } from "#protocols/contract.ts";
import { MachineSimulation } from "#testnet/simulate/machines.ts";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import { runSharedTask } from "./sharedWork.ts";

/** What travels, with a session's messages as themselves, so that tests can change them. */
export type CohortMessage =
	(AggregationMessage & { readonly iteration: number }) | Exclude<SumMessage, { kind: "session" | "fast" }>;

/** What one member is configured with. */
export type MemberConfig = SessionRules &
	Pick<AggregationConfig, "self" | "modelHash" | "electorate" | "computations">;

export const SLOT = { scope: "ab".repeat(32), subject: "step", instance: "job/3" };

export interface CohortOptions {
	readonly seed?: number;
	readonly members?: number;
	readonly corruption?: number;
	readonly minimumSurvivors?: number;
	readonly length?: number;
	readonly modulusBits?: number;
	readonly lossProbability?: number;
	/** Changes one member's configuration. */
	readonly configure?: (config: MemberConfig, index: number) => MemberConfig;
	readonly timing?: SecureSumOptions["timing"];
	/** Who holds shares of whom and is masked against whom; everybody by default. */
	readonly cohort?: CohortParameters;
	readonly keys?: readonly SigningKey[];
	/** One member's input; random over the whole ring by default. */
	readonly input?: (index: number, length: number) => Uint32Array;
	/** Carries out what members give to workers. */
	readonly runTask?: (task: AggregationTask) => AggregationTaskResult;
	/** One member's part that everybody sees; none by default. */
	readonly publicPart?: (index: number) => Uint8Array;
}

type Simulation = MachineSimulation<CohortMessage, AggregationTask, AggregationTaskResult, SumOutput>;
type Released = Extract<SumOutput, { kind: "released" }>;

function encodeCohortMessage(message: CohortMessage): Uint8Array {
	if (message.kind === "decision" || message.kind === "heartbeat") return encodeCanonical(message as never);
	const { iteration, ...body } = message;
	return encodeCanonical({ kind: "session", iteration, body: encodeMessage(body as AggregationMessage) });
}

const sumMessageSchema = z.discriminatedUnion("kind", [...sumMessages]);

function decodeCohortMessage(bytes: Uint8Array): CohortMessage {
	return unpacked(sumMessageSchema.parse(decodeCanonical(bytes, 2 ** 26)) as SumMessage);
}

export function keysForTests(count: number, seed = 1): SigningKey[] {
	const random = seededRandomForTests(seed);
	const seeds = Array.from({ length: count }, () => Uint8Array.from({ length: 32 }, () => random() * 256));
	return seeds.map(signingKeyFromSeed).sort((a, b) => (a.peer < b.peer ? -1 : 1));
}

export class CohortSimulation {
	readonly keys: readonly SigningKey[];
	readonly peers: readonly PeerId[];
	readonly inputs: readonly Uint32Array[];
	readonly simulation: Simulation;
	readonly sums = new Map<PeerId, SecureSum>();
	/** Those that have their member's input. */
	readonly #given = new WeakSet<SecureSum>();
	readonly configs: MemberConfig[];
	readonly modulusBits: number;
	readonly #timing: SecureSumOptions["timing"];
	readonly #publicPart: (index: number) => Uint8Array | undefined;
	/** Secrets stored beside the records, by member and iteration. */
	readonly held = new Map<string, Uint8Array>();
	/** Members whose self seed was opened by anybody, in part or whole. */
	readonly openedSeeds: PeerId[] = [];
	/** Answers input_wanted; a test may replace it. */
	provide = true;

	constructor(options: CohortOptions = {}) {
		const members = options.members ?? 5;
		const seed = options.seed ?? 1;
		const length = options.length ?? 40;
		this.modulusBits = options.modulusBits ?? 24;
		this.#timing = options.timing;
		this.#publicPart = options.publicPart ?? (() => undefined);
		this.keys = options.keys ?? keysForTests(members);
		this.peers = this.keys.map(({ peer }) => peer);
		const random = seededRandomForTests(seed + 1000);
		const modulus = 2 ** this.modulusBits;
		const anything = () => Uint32Array.from({ length }, () => Math.floor(random() * modulus));
		this.inputs = this.keys.map((_, index) => options.input?.(index, length) ?? anything());
		this.simulation = new MachineSimulation({
			seed,
			lossProbability: options.lossProbability ?? 0,
			encode: encodeCohortMessage,
			decode: decodeCohortMessage,
			runTask: options.runTask ?? runSharedTask,
		});
		this.configs = this.keys.map((self, index) => {
			const config: MemberConfig = {
				federationId: SLOT.scope,
				jobId: "job",
				round: 3,
				modelHash: new Uint8Array(32).fill(7),
				configHash: new Uint8Array(32).fill(8),
				electorate: { members: this.peers, corruption: options.corruption ?? Math.floor(members / 5) },
				self,
				minimumSurvivors: options.minimumSurvivors ?? Math.ceil(members * 0.6),
				cohort: options.cohort ?? { graph: "complete" },
				graphSeed: new Uint8Array(32).fill(seed),
				length,
				modulusBits: this.modulusBits as MemberConfig["modulusBits"],
				phaseTimeoutMs: 5000,
				random: randomBytes,
				publicBytes: options.publicPart?.(index).length,
			};
			return options.configure?.(config, index) ?? config;
		});
		this.#watchReveals();
		this.simulation.onOutput((peer, output) => {
			if (output.kind === "input_wanted" && this.provide) this.provideInput(peer, output.iteration);
		});
		for (const [index, peer] of this.peers.entries()) this.simulation.add(peer, this.#machine(index, []));
		this.simulation.at(0, () => {
			for (const peer of this.peers) this.tellLinks(peer);
		});
	}

	/**
	 * Invariant, in every test: secrets of one proposal are opened, whoever opens them, and nobody opens both kinds of
	 * secret for one member.
	 */
	#watchReveals(): void {
		const opened = new Map<string, string>();
		const note = (from: PeerId, about: string, what: string): void => {
			const key = `${from} ${about}`;
			if ((opened.get(key) ?? what) !== what) throw new Error(`${from} opened two secrets about ${about}`);
			opened.set(key, what);
		};
		this.simulation.intercept(({ from, message }) => {
			if (message.kind === "shareReply" || message.kind === "edgeReply")
				note("anybody", "the session", toHex(message.sid));
			if (message.kind === "shareReply") {
				for (const { target, part } of message.parts) note(from, target, part);
				this.openedSeeds.push(
					...message.parts.flatMap(({ target, part }) => (part === "seed" ? [target] : [])),
				);
			}
			if (message.kind === "ownEdges") note(from, from, "maskKey");
			if (message.kind === "edgeReply") for (const { peer } of message.edges) note(from, peer, "maskKey");
			if (message.kind === "reveal") {
				const { author, proposalHash } = message.reveal;
				this.openedSeeds.push(author);
				note("anybody", "the proposal", toHex(proposalHash));
				for (const { target, part } of message.parts) note(from, target, part);
				note(from, author, "seed");
			}
			return undefined;
		});
	}

	peer(index: number): PeerId {
		return this.peers[index] as PeerId;
	}

	#machine(index: number, durable: readonly Uint8Array[], changes: Partial<MemberConfig> = {}) {
		const { self, modelHash, electorate, computations, ...rules } = {
			...(this.configs[index] as MemberConfig),
			...changes,
		};
		const records: SumRecord[] = durable.map((bytes) =>
			sumRecordSchema.parse(decodeCanonical(bytes, 2 ** 24)),
		);
		const held = new Map(
			records.flatMap(({ held: iteration }) => {
				const stored = this.held.get(`${self.peer} ${iteration}`);
				return iteration === undefined || stored === undefined ? [] : [[iteration, stored] as const];
			}),
		);
		const sum = new SecureSum({
			self,
			slot: SLOT,
			electorate,
			leaderOf: (iteration) => this.peers[iteration % this.peers.length] as PeerId,
			rulesOf: () => rules,
			timing: this.#timing,
			computations,
			records,
			held,
		});
		this.sums.set(self.peer, sum);
		const own = (effects: SumEffects) => this.#owned(self.peer, effects);
		return {
			start: (nowMs: number) => {
				const started = own(sum.start(nowMs));
				const from = own(sum.startFrom(modelHash, nowMs));
				return joined(started, from);
			},
			receive: (from: PeerId, message: CohortMessage, nowMs: number, blob?: Uint8Array) =>
				own(sum.receive(from, packed(message), nowMs, blob)),
			expired: (id: string, nowMs: number) => own(sum.expired(id, nowMs)),
			completed: (id: string, result: AggregationTaskResult | Error, nowMs: number) =>
				own(sum.completed(id, result, nowMs)),
		};
	}

	/** The driver's part: stores secrets before their records. */
	#owned(peer: PeerId, effects: SumEffects): Effects<CohortMessage, AggregationTask, SumOutput> {
		return {
			...effects,
			persist: effects.persist?.map(({ record, held }) => {
				if (held !== undefined) this.held.set(`${peer} ${record.held}`, whole(held));
				return encodeCanonical(record as never);
			}),
			send: effects.send?.map(({ message, ...rest }) => ({ ...rest, message: unpacked(message) })),
		};
	}

	provideInput(peer: PeerId, iteration = 0): void {
		const index = this.peers.indexOf(peer);
		const input = this.inputs[index] as Uint32Array;
		const part = this.#publicPart(index);
		const sum = this.sums.get(peer) as SecureSum;
		// The owner answers after the step, as a real one does after charging its budget.
		this.simulation.at(this.simulation.nowMs, () => {
			if (this.simulation.isRunning(peer) && this.sums.get(peer) === sum) {
				// As a node does: a further iteration is given the same without its owner having it.
				const given = this.#given.has(sum) ? undefined : input;
				this.#given.add(sum);
				const effects = sum.provideInput(iteration, given, this.simulation.nowMs, part);
				this.simulation.perform(peer, this.#owned(peer, effects));
			}
		});
	}

	/** Hands a member a message at once, past the network. */
	deliver(from: PeerId, to: number, message: CohortMessage, blob?: Uint8Array): void {
		const peer = this.peer(to);
		const sum = this.sums.get(peer) as SecureSum;
		const effects = sum.receive(from, packed(message), this.simulation.nowMs, blob);
		this.simulation.perform(peer, this.#owned(peer, effects));
	}

	/** A member has no input for an iteration now. */
	absent(index: number, iteration: number): void {
		const peer = this.peer(index);
		const sum = this.sums.get(peer) as SecureSum;
		this.simulation.perform(peer, this.#owned(peer, sum.absent(iteration, this.simulation.nowMs)));
	}

	/** Buffered rounds: a member has a contribution ready. */
	offer(index: number, version: number): void {
		const peer = this.peer(index);
		const sum = this.sums.get(peer) as SecureSum;
		this.simulation.perform(peer, this.#owned(peer, sum.offer(version, this.simulation.nowMs)));
	}

	/** Tells a node, and the others about it, which links there are. */
	tellLinks(peer: PeerId): void {
		for (const other of this.peers) {
			if (other === peer) continue;
			this.#tellLink(peer, other);
			this.#tellLink(other, peer);
		}
	}

	#tellLink(node: PeerId, about: PeerId): void {
		if (!this.simulation.isRunning(node)) return;
		const sum = this.sums.get(node) as SecureSum;
		const connected = this.simulation.isRunning(about);
		const effects = sum.connectivity(about, connected, this.simulation.nowMs);
		this.simulation.perform(node, this.#owned(node, effects));
	}

	crash(index: number): void {
		this.simulation.crash(this.peer(index));
		this.tellLinks(this.peer(index));
	}

	/** Starts a crashed node again with what it had written down, unless it is blank. */
	restart(index: number, changes: Partial<MemberConfig> = {}, isBlank = false): void {
		const peer = this.peer(index);
		this.simulation.restart(peer, (durable) => this.#machine(index, isBlank ? [] : durable, changes));
		this.simulation.at(this.simulation.nowMs, () => this.tellLinks(peer));
	}

	released(index: number): Released | undefined {
		return this.output(index, "released");
	}

	output<K extends SumOutput["kind"]>(index: number, kind: K): Extract<SumOutput, { kind: K }> | undefined {
		return this.simulation.outputs(this.peer(index)).find((output) => output.kind === kind) as
			| Extract<SumOutput, { kind: K }>
			| undefined;
	}

	/** The plain sum of some members' inputs. */
	expectedSum(survivors: readonly PeerId[]): Uint32Array {
		const modulus = 2 ** this.modulusBits;
		const first = this.inputs[0] as Uint32Array;
		return Uint32Array.from(first, (_, i) => {
			const total = survivors.reduce(
				(sum, peer) => sum + (this.inputs[this.peers.indexOf(peer)]?.[i] ?? 0),
				0,
			);
			return total % modulus;
		});
	}

	/** Runs until every listed node knows what became of the sum. */
	runUntilEnded(indices: readonly number[] = this.peers.map((_, i) => i), untilMs = 120_000): void {
		const ended = (i: number) =>
			this.simulation.outputs(this.peer(i)).some(({ kind }) => kind === "released" || kind === "spoiled");
		this.simulation.run({ untilMs, until: () => indices.every(ended) });
	}

	/**
	 * Whether a node knows what was decided, and what became of the sum if it was shown the proposal. Who was away, or
	 * was kept out, during the vote may have to take the outcome from others, which is its owner's affair.
	 */
	isOver(index: number): boolean {
		const peer = this.peer(index);
		const sum = this.sums.get(peer);
		if (sum?.value === undefined || !this.simulation.isRunning(peer)) return false;
		if (this.released(index) !== undefined || this.output(index, "spoiled") !== undefined) return true;
		return !sum.written.held.has(sum.value.sum?.iteration as number);
	}

	/** All listed nodes released one sum, which is their survivors'. */
	check(indices: readonly number[] = this.peers.map((_, i) => i)): Released {
		const released = indices.map((index) => this.released(index));
		const first = released[0];
		if (first === undefined) throw new Error("nothing was released");
		const expected = this.expectedSum(first.survivors);
		for (const one of released) {
			const same = one !== undefined && one.survivors.join() === first.survivors.join();
			if (!same || !equalBytes(bytesOf(one.sum), bytesOf(expected)))
				throw new Error("a wrong sum was released");
		}
		return first;
	}
}

function bytesOf({ buffer, byteOffset, byteLength }: Uint32Array): Uint8Array {
	return new Uint8Array(buffer, byteOffset, byteLength);
}

function packed(message: CohortMessage): SumMessage {
	if (message.kind === "decision" || message.kind === "heartbeat") return message;
	const { iteration, ...body } = message;
	return { kind: "session", iteration, body: encodeMessage(body as AggregationMessage) };
}

function unpacked(message: SumMessage): CohortMessage {
	if (message.kind === "fast") throw new Error("a single sum has no fast session");
	return message.kind === "session"
		? { ...decodeMessage(message.body), iteration: message.iteration }
		: message;
}

function joined<M, T, O>(a: Effects<M, T, O>, b: Effects<M, T, O>): Effects<M, T, O> {
	return {
		send: [...(a.send ?? []), ...(b.send ?? [])],
		setTimer: [...(a.setTimer ?? []), ...(b.setTimer ?? [])],
		work: [...(a.work ?? []), ...(b.work ?? [])],
		persist: [...(a.persist ?? []), ...(b.persist ?? [])],
		faults: [...(a.faults ?? []), ...(b.faults ?? [])],
		output: [...(a.output ?? []), ...(b.output ?? [])],
	};
}
