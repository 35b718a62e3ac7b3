/** Whole trees of cohorts in the simulator: latency, crashes, restarts from what was written, liars above the sessions. */
import { z } from "zod";
import { joined } from "#crypto/encoding/byteParts.ts";
import { decodeCanonical, encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import {
	assignCohorts,
	decodeTreeMessage,
	encodeTreeMessage,
	type TreeMessage,
	TreeSum,
} from "#protocols/aggregation/hierarchy/index.ts";
import {
	type AggregationTask,
	type AggregationTaskResult,
	type RoundEffects,
	type RoundMessage,
	runAggregationTask,
	type SumOutput,
	type SumRecord,
	sumMessages,
	sumRecordSchema,
} from "#protocols/aggregation/index.ts";
import type { AssignedCohort } from "#protocols/aggregation/sum/treeProtocol.ts";
import type { Effects, PeerId } from "#protocols/contract.ts";
import { MachineSimulation } from "#testnet/simulate/machines.ts";
import { seededRandomForTests } from "../../federation/simulation.ts";
import { contradictionsForTests } from "../../training/contradiction.ts";
import { keysForTests } from "../cohortSimulation.ts";

export const LENGTH = 7;
export const MODULUS_BITS = 16;
export const ROUND = { federationId: "cd".repeat(32), jobId: "job", round: 2 };
export const SLOT = { scope: ROUND.federationId, subject: "step", instance: "job/2" };

const roundMessageSchema = z.discriminatedUnion("kind", [...sumMessages]);

type Released = Extract<SumOutput, { kind: "released" }>;

export class HierarchySimulation {
	readonly #random = seededRandomForTests("hierarchy");
	readonly keys: readonly SigningKey[];
	readonly peers: readonly PeerId[];
	readonly cohorts: readonly AssignedCohort[];
	readonly simulation: MachineSimulation<RoundMessage, AggregationTask, AggregationTaskResult, SumOutput>;
	readonly #corruption: number;
	readonly #sums = new Map<PeerId, TreeSum>();
	/** Secrets stored beside the records, by member and iteration. */
	readonly #held = new Map<string, Uint8Array>();

	/** @param options.lost members that crash when their input is asked for */
	constructor(
		options: {
			readonly members?: number;
			readonly cohortSize?: number;
			readonly corruption?: number;
			readonly lost?: (peer: PeerId) => boolean;
		} = {},
	) {
		const { members = 24, cohortSize = 8, corruption = 2, lost = () => false } = options;
		this.#corruption = corruption;
		this.keys = keysForTests(members, 8);
		this.peers = this.keys.map(({ peer }) => peer);
		this.cohorts = assignCohorts({
			members: this.peers,
			corruption,
			cohortSize,
			toleratedDropout: 0.25,
			seed: new Uint8Array(32).fill(4),
		});
		this.simulation = new MachineSimulation({
			seed: 1,
			encode: (message) => encodeCanonical(message as never),
			decode: (bytes) => roundMessageSchema.parse(decodeCanonical(bytes, 2 ** 24)),
			runTask: runAggregationTask,
			latencyMs: [10, 120],
		});
		for (const self of this.keys) this.simulation.add(self.peer, this.#machine(self, []));
		this.simulation.onOutput((peer, output) => {
			if (output.kind !== "input_wanted") return;
			this.simulation.at(this.simulation.nowMs, () => {
				if (lost(peer)) this.crash(peer);
				else if (this.simulation.isRunning(peer)) this.#provide(peer, output.iteration);
			});
		});
		this.simulation.at(0, () => {
			this.tellLinks();
		});
	}

	#provide(peer: PeerId, iteration: number): void {
		const sum = this.#sums.get(peer) as TreeSum;
		const effects = sum.provideInput(iteration, this.input(peer), this.simulation.nowMs);
		this.simulation.perform(peer, this.#owned(peer, effects));
	}

	#machine(self: SigningKey, durable: readonly Uint8Array[]) {
		const { peer } = self;
		const records: SumRecord[] = durable.map((bytes) =>
			sumRecordSchema.parse(decodeCanonical(bytes, 2 ** 24)),
		);
		const held = records.flatMap(({ held: iteration }) => {
			const secrets = this.#held.get(`${peer} ${iteration}`);
			return iteration === undefined || secrets === undefined ? [] : [[iteration, secrets] as const];
		});
		const round = { federationId: SLOT.scope, round: 2 };
		const sum = new TreeSum({
			...round,
			jobId: "job",
			self,
			slot: SLOT,
			electorate: { members: this.peers, corruption: this.#corruption },
			leaderOf: (iteration) => this.combinerOf(iteration),
			cohortLeaderOf: ({ members }, iteration) => members[iteration % members.length] as PeerId,
			cohorts: this.cohorts,
			rules: {
				...round,
				configHash: new Uint8Array(32).fill(1),
				length: LENGTH,
				modulusBits: MODULUS_BITS,
				phaseTimeoutMs: 5000,
				random: this.#random,
			},
			records,
			held: new Map(held),
		});
		this.#sums.set(peer, sum);
		const own = (effects: RoundEffects) => this.#owned(peer, effects);
		return {
			start: (nowMs: number) => {
				this.simulation.at(nowMs, () => {
					if (this.simulation.isRunning(peer))
						this.simulation.perform(peer, own(sum.startFrom(new Uint8Array(32), nowMs)));
				});
				return own(sum.start(nowMs));
			},
			receive: (from: PeerId, message: RoundMessage, nowMs: number, blob?: Uint8Array) =>
				own(sum.receive(from, message, nowMs, blob)),
			expired: (id: string, nowMs: number) => own(sum.expired(id, nowMs)),
			completed: (id: string, result: AggregationTaskResult | Error, nowMs: number) =>
				own(sum.completed(id, result, nowMs)),
		};
	}

	/** The driver's part: stores secrets before their records. */
	#owned(peer: PeerId, effects: RoundEffects): Effects<RoundMessage, AggregationTask, SumOutput> {
		const persist = effects.persist?.map(({ record, held }) => {
			if (held !== undefined) this.#held.set(`${peer} ${record.held}`, joined(held));
			return encodeCanonical(record as never);
		});
		return { ...effects, persist };
	}

	/** Everybody learns who is there. */
	tellLinks(): void {
		for (const peer of this.peers) this.#tellLinks(peer);
	}

	#tellLinks(peer: PeerId): void {
		for (const other of this.peers) {
			if (other === peer) continue;
			for (const [node, about] of [
				[peer, other],
				[other, peer],
			] as const) {
				if (!this.simulation.isRunning(node)) continue;
				const sum = this.#sums.get(node) as TreeSum;
				const connected = this.simulation.isRunning(about);
				this.simulation.perform(
					node,
					this.#owned(node, sum.connectivity(about, connected, this.simulation.nowMs)),
				);
			}
		}
	}

	/** A member believes another to be gone, though messages get through. */
	losesSightOf(peer: PeerId, other: PeerId): void {
		const { nowMs } = this.simulation;
		const sum = this.#sums.get(peer) as TreeSum;
		this.simulation.perform(peer, this.#owned(peer, sum.connectivity(other, false, nowMs)));
	}

	crash(peer: PeerId): void {
		if (!this.simulation.isRunning(peer)) return;
		this.simulation.crash(peer);
		this.#tellLinks(peer);
	}

	restart(peer: PeerId): void {
		const self = this.keys.find((key) => key.peer === peer) as SigningKey;
		this.simulation.restart(peer, (durable) => this.#machine(self, durable));
		this.simulation.at(this.simulation.nowMs, () => this.#tellLinks(peer));
	}

	/** Of a cohort. */
	members(index: number): readonly PeerId[] {
		return this.cohorts[index]?.electorate.members ?? [];
	}

	/** Who leads a cohort's sum first, and speaks for it. */
	speaker(index: number): PeerId {
		return this.members(index)[0] as PeerId;
	}

	combinerOf(iteration: number): PeerId {
		return this.speaker(iteration % this.cohorts.length);
	}

	get combiner(): PeerId {
		return this.combinerOf(0);
	}

	input(peer: PeerId): Uint32Array {
		return Uint32Array.from(
			{ length: LENGTH },
			(_, i) => (this.peers.indexOf(peer) * 2711 + i * 97) % 65_536,
		);
	}

	/** The last release, also of an earlier life. */
	released(peer: PeerId): Released | undefined {
		return this.simulation.outputs(peer).findLast((output) => output.kind === "released") as Released;
	}

	expected(peers: readonly PeerId[]): Uint32Array {
		return Uint32Array.from({ length: LENGTH }, (_, i) =>
			peers.reduce((total, peer) => (total + (this.input(peer)[i] as number)) % 65_536, 0),
		);
	}

	run(until: readonly PeerId[], untilMs = 200_000): void {
		this.simulation.run({ untilMs, until: () => until.every((peer) => this.released(peer) !== undefined) });
	}

	/** Calls `change` with every message above the sessions; it may replace it and its vector, or drop it with null. */
	rewrite(
		change: (
			message: TreeMessage,
			at: { readonly from: PeerId; readonly to: PeerId; readonly blob: Uint8Array | undefined },
		) => { readonly message: TreeMessage; readonly blob?: Uint8Array | undefined } | null | undefined,
	): void {
		this.simulation.intercept((envelope) => {
			const { from, to, message, blob } = envelope;
			if (message.kind !== "tree") return undefined;
			const changed = change(decodeTreeMessage(message.body), { from, to, blob });
			if (changed === undefined) return undefined;
			if (changed === null) return [];
			const body = encodeTreeMessage(changed.message);
			return [{ ...envelope, message: { kind: "tree", body }, blob: changed.blob ?? blob }];
		});
	}

	/** Delivers a message above the sessions. */
	send(from: PeerId, to: PeerId, message: TreeMessage): void {
		this.simulation.inject({ from, to, message: { kind: "tree", body: encodeTreeMessage(message) } });
	}

	/** Calls `action` once, after the first message of a kind that `from` sends above the sessions. */
	onSent(kind: TreeMessage["kind"], from: PeerId, action: () => void): void {
		let isDone = false;
		this.rewrite((message, at) => {
			if (isDone || at.from !== from || message.kind !== kind) return undefined;
			isDone = true;
			this.simulation.at(this.simulation.nowMs, action);
			return undefined;
		});
	}

	/** What any member's journal says that excludes something else in it. */
	contradictions(): string[] {
		return this.peers.flatMap((peer) => {
			const records = this.simulation
				.durable(peer)
				.map((bytes) => sumRecordSchema.parse(decodeCanonical(bytes, 2 ** 24)));
			return contradictionsForTests(
				records.flatMap(({ kept, cohort = false }) =>
					kept.flatMap((one) => ("statement" in one ? [{ slot: `${cohort}`, ...one.statement }] : [])),
				),
			);
		});
	}
}

/** Hex, to compare what members released. */
export function nameForTests(released: Released | undefined): string {
	if (released === undefined) return "nothing";
	return `${toHex(new Uint8Array(released.sum.slice().buffer))} ${released.survivors.join()} ${toHex(released.beacon)}`;
}
