/** Computations on shares in the simulator: real shares, two stages, crashes and cheats, and what must always hold. */

import assert from "node:assert/strict";
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import {
	bytesNeeded,
	decodeMpcMessage,
	encodeMpcMessage,
	MpcJob,
	type MpcMessage,
	type MpcOptions,
	type MpcOutput,
	type MpcTask,
	type MpcTaskResult,
} from "#protocols/mpc/index.ts";
import type { Circuit } from "#src/techniques/mpc/circuit.ts";
import { CircuitBuilder } from "#src/techniques/mpc/circuitBuilder.ts";
import { PartyHost } from "#src/techniques/mpc/execution/host.ts";
import { readResult } from "#src/techniques/mpc/result.ts";
import { MachineSimulation } from "#testnet/simulate/machines.ts";
import { keysForTests } from "../aggregation/cohortSimulation.ts";
import { type OwnedTask, ownedMachine } from "../ownedMachine.ts";
import { HostedParty, type Inputs } from "./hostedParty.ts";

export interface MpcSettings {
	readonly seed?: number;
	readonly parties?: number;
	/** So many of them compute; the others share a number with these. */
	readonly computing?: number;
	readonly lossProbability?: number;
	readonly tamper?: (options: MpcOptions, index: number) => MpcOptions;
	/** Whether the thread that holds a party's vectors is ended in place of carrying out a task. */
	readonly breaks?: (index: number, task: MpcTask) => boolean;
	/** Replaces the two stages below. */
	readonly program?: { readonly circuits: readonly Circuit[]; inputsOf(index: number): Inputs };
	/** Shows everybody's messages of a turn, as a party that has shared its inputs receives them. */
	readonly onTurnAfterInputs?: (index: number, received: readonly Uint8Array[]) => void;
}

/** The product of the first two parties' numbers, plus those of who does not compute, plus noise; then a stage without inputs. */
function stages(parties: number, participants: number): Circuit[] {
	const first = new CircuitBuilder("p61", parties);
	const outside = Array.from({ length: participants - parties }, (_, i) => first.input(parties + i, "x", 1));
	const factors = first.multiply(first.input(0, "x", 1), first.input(1, "x", 1));
	const product = first.combine([factors, ...outside].map((one) => [one, 1n]));
	const noise = Array.from({ length: parties }, (_, party) => first.input(party, "noise", 1));
	first.output("product", product);
	first.output("noised", first.combine([product, ...noise].map((one) => [one, 1n])));
	const second = new CircuitBuilder("p61", parties);
	const random = second.random(1);
	second.output("square", second.multiply(random, random));
	return [first.build(), second.build()];
}

export class MpcSimulation {
	readonly peers: readonly PeerId[];
	readonly simulation: MachineSimulation<MpcMessage, OwnedTask<MpcTask>, MpcTaskResult, MpcOutput>;
	readonly jobs = new Map<PeerId, MpcJob>();
	readonly #settings: MpcSettings;
	readonly #hosts = new Map<PeerId, HostedParty>();
	readonly #circuits: readonly Circuit[];
	readonly #disks = new Map<PeerId, Map<string, Uint8Array>>();
	/** By party: the number of journal records that it has discarded. */
	readonly #discarded = new Map<PeerId, number>();
	/** By party: the attempts in which it shared its inputs. */
	readonly timesShared: number[] = [];
	/** Draws of noise, each another number. */
	#draws = 0;

	constructor(settings: MpcSettings = {}) {
		this.#settings = settings;
		this.peers = keysForTests(settings.parties ?? 3).map(({ peer }) => peer);
		const { length } = this.peers;
		this.#circuits = settings.program?.circuits ?? stages(settings.computing ?? length, length);
		this.simulation = new MachineSimulation({
			seed: settings.seed ?? 1,
			lossProbability: settings.lossProbability ?? 0,
			encode: encodeMpcMessage,
			decode: decodeMpcMessage,
			runTask: ({ peer, task }) => this.#run(peer, task),
		});
		for (const peer of this.peers) this.#add(peer, []);
	}

	peer(index: number): PeerId {
		return this.peers[index] as PeerId;
	}

	crash(index: number): void {
		this.simulation.crash(this.peer(index));
		this.jobs.delete(this.peer(index));
		this.#hosts.delete(this.peer(index));
	}

	/** @param isBlank whether it discards its journal, as a cheater may */
	restart(index: number, isBlank = false): void {
		const peer = this.peer(index);
		const records = this.simulation.durable(peer);
		if (isBlank) this.#discarded.set(peer, records.length);
		this.#add(peer, records.slice(this.#discarded.get(peer) ?? 0));
	}

	run(untilMs = 120_000, until = () => this.peers.every((peer) => this.jobs.get(peer)?.done === true)): void {
		this.simulation.run({ untilMs: this.simulation.nowMs + untilMs, until });
	}

	/** What a party learned, by output. */
	learned(index: number): Record<string, bigint[]> {
		const learned = [...(this.jobs.get(this.peer(index))?.learned.values() ?? [])];
		return Object.assign({}, ...learned.map(readResult));
	}

	outputs<Kind extends MpcOutput["kind"]>(index: number, kind: Kind): Extract<MpcOutput, { kind: Kind }>[] {
		return this.simulation
			.outputs(this.peer(index))
			.filter((output): output is Extract<MpcOutput, { kind: Kind }> => output.kind === kind);
	}

	/** Everybody has learned the same, once: one draw of noise was ever opened. */
	checkResults(product = 42n): void {
		const results = this.peers.map((_, index) => this.learned(index));
		for (const result of results) assert.deepEqual(result, results[0]);
		assert.deepEqual(results[0]?.product, [product]);
		assert.equal(results[0]?.square?.length, 1);
		assert(Number(results[0]?.noised?.[0]) > 1000);
	}

	#add(peer: PeerId, writeAheads: readonly Uint8Array[]): void {
		const disk = this.#disks.get(peer) ?? new Map<string, Uint8Array>();
		this.#disks.set(peer, disk);
		const options: MpcOptions = {
			self: peer,
			federationId: "ab".repeat(32),
			jobId: "job",
			planHash: sha256(Uint8Array.of(9)),
			parties: this.peers,
			computing: this.#settings.computing,
			stages: this.#circuits.length,
			recipients: this.peers,
			phaseTimeoutMs: 5000,
			random: randomBytes,
			writeAheads,
			stored: new Map(bytesNeeded(writeAheads).map((hash) => [hash, disk.get(hash) as Uint8Array])),
		};
		const job = new MpcJob(this.#settings.tamper?.(options, this.peers.indexOf(peer)) ?? options);
		this.jobs.set(peer, job);
		this.simulation.add(peer, ownedMachine(peer, disk, job));
	}

	#run(peer: PeerId, task: MpcTask): MpcTaskResult {
		const participants = this.peers.length;
		const { computing = participants } = this.#settings;
		const place = this.peers.indexOf(peer);
		if (this.#settings.breaks?.(place, task)) {
			this.#hosts.delete(peer);
			throw new AlthingError("workers.crashed", "a worker's thread ended");
		}
		const threshold = Math.floor((computing - 1) / 2);
		const party =
			this.#hosts.get(peer) ?? new HostedParty(new PartyHost(this.#circuits, place, threshold, participants));
		this.#hosts.set(peer, party);
		if (task.kind === "turn" && party.hasInputs) this.#settings.onTurnAfterInputs?.(place, task.received);
		return party.run(task, {
			load: (hash) => (place < computing ? this.#disks.get(peer)?.get(toHex(hash)) : undefined),
			inputs: () => {
				this.timesShared[place] = (this.timesShared[place] ?? 0) + 1;
				const own = this.#settings.program?.inputsOf(place);
				return own ?? { x: Float64Array.of(6 + place), noise: Float64Array.of(1000 * ++this.#draws) };
			},
		});
	}
}
