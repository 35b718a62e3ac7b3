/** Rounds under MPC in the simulator. In each round every participant adds a number of four bits to the state. */
import { toHex } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId, SigningKey } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { Machine } from "#protocols/contract.ts";
import {
	decodeRoundMessage,
	encodeRoundMessage,
	type Gone,
	MpcRounds,
	type RoundMessage,
	type RoundOutput,
	type RoundSetting,
	type RoundTask,
	type RoundTaskResult,
	roundBytesNeeded,
} from "#protocols/mpc/index.ts";
import type { Circuit } from "#src/techniques/mpc/circuit.ts";
import { CircuitBuilder } from "#src/techniques/mpc/circuitBuilder.ts";
import { PartyHost } from "#src/techniques/mpc/execution/host.ts";
import { readResult } from "#src/techniques/mpc/result.ts";
import { MachineSimulation } from "#testnet/simulate/machines.ts";
import { keysForTests } from "../aggregation/cohortSimulation.ts";
import { type OwnedTask, ownedMachine } from "../ownedMachine.ts";
import { HostedParty } from "./hostedParty.ts";

export const FEDERATION = "federation";
export const JOB = "job";
const ROUNDS = 2;
export const PHASE_TIMEOUT_MS = 5000;
const BITS = 4;
export const MAX_INPUT = 2 ** BITS - 1;
/** Enough for every repetition of every round to wait for its hour. */
const LONGEST_RUN_MS = 12 * 3_600_000;

export interface RoundsSettings {
	readonly participants: number;
	/** The size of the committee; all that are left compute by default. One of them may be corrupt. */
	readonly computing?: number;
	/** Whether a participant shares 2 in place of a bit. */
	readonly sharesNoBit?: (index: number, round: number) => boolean;
}

/** What an honest participant adds in a round. */
export const inputOf = (index: number, round: number) => (3 * index + 5 * round + 1) % (MAX_INPUT + 1);

function circuitOf(participants: number, computing: number): Circuit {
	const builder = new CircuitBuilder("p61", computing);
	const weights = builder.constant(Array.from({ length: BITS }, (_, bit) => 2n ** BigInt(bit)));
	const bits = Array.from({ length: participants }, (_, place) => builder.inputBits(place, "bits", BITS));
	const added = builder.combine(bits.map((one) => [one, 1n]));
	builder.output("sum", builder.matmul(added, weights, { rows: 1, inner: BITS, columns: 1 }));
	return builder.build();
}

type RoundsMachine = Machine<RoundMessage, OwnedTask<RoundTask>, RoundTaskResult, RoundOutput>;

/** Doubles the pause between requests while nothing progresses: an hour of silence would take 3,600 of them. */
function backingOff(machine: RoundsMachine): RoundsMachine {
	let pauseMs = 1000;
	return {
		...machine,
		completed(id, result, nowMs) {
			pauseMs = 1000;
			return machine.completed(id, result, nowMs);
		},
		expired(id, nowMs) {
			const effects = machine.expired(id, nowMs);
			if (!id.endsWith("/tick")) return effects;
			pauseMs = Math.min(2 * pauseMs, 600_000);
			const setTimer = effects.setTimer?.map((timer) => (timer.id === id ? { id, afterMs: pauseMs } : timer));
			return { ...effects, setTimer };
		},
	};
}

export class RoundsSimulation {
	readonly keys: readonly SigningKey[];
	readonly peers: readonly PeerId[];
	readonly simulation: MachineSimulation<RoundMessage, OwnedTask<RoundTask>, RoundTaskResult, RoundOutput>;
	/** Each time that a participant shared its inputs. */
	readonly shared: { readonly index: number; readonly round: number; readonly session: string }[] = [];
	/** By participant and round: the sum that it applied. */
	readonly sums: number[][];
	readonly #settings: RoundsSettings;
	readonly #disks: Map<string, Uint8Array>[];
	/** By participant, then by its place and the number of participants. */
	readonly #hosts: Map<string, HostedParty>[];
	/** By participant: the number of journal records that it has discarded. */
	readonly #discarded: number[];

	constructor(settings: RoundsSettings) {
		this.#settings = settings;
		this.keys = keysForTests(settings.participants);
		this.peers = this.keys.map(({ peer }) => peer);
		this.sums = this.peers.map(() => []);
		this.#disks = this.peers.map(() => new Map());
		this.#hosts = this.peers.map(() => new Map());
		this.#discarded = this.peers.map(() => 0);
		this.simulation = new MachineSimulation({
			seed: 1,
			encode: encodeRoundMessage,
			decode: decodeRoundMessage,
			runTask: ({ peer, task }) => this.#run(this.peers.indexOf(peer), task),
		});
		for (const index of this.peers.keys()) this.#add(index, []);
	}

	peer(index: number): PeerId {
		return this.peers[index] as PeerId;
	}

	/** Crashes a participant and starts it again. @param isBlank whether it discards its journal */
	restart(index: number, isBlank = false): void {
		const records = this.simulation.durable(this.peer(index));
		this.simulation.crash(this.peer(index));
		this.#hosts[index]!.clear();
		if (isBlank) this.#discarded[index] = records.length;
		this.#add(index, records.slice(this.#discarded[index]));
	}

	/** Runs until the job is over for these participants. */
	run(awaited: readonly number[], until = () => awaited.every((index) => this.isOver(index))): void {
		this.simulation.run({ untilMs: this.simulation.nowMs + LONGEST_RUN_MS, until });
	}

	isOver(index: number): boolean {
		return this.simulation.outputs(this.peer(index)).some(({ kind }) => kind === "done" || kind === "ended");
	}

	outputs<Kind extends RoundOutput["kind"]>(
		index: number,
		kind: Kind,
	): Extract<RoundOutput, { kind: Kind }>[] {
		return this.simulation
			.outputs(this.peer(index))
			.filter((output): output is Extract<RoundOutput, { kind: Kind }> => output.kind === kind);
	}

	#add(index: number, writeAheads: readonly Uint8Array[]): void {
		const disk = this.#disks[index]!;
		const machine = new MpcRounds({
			self: this.keys[index]!,
			federationId: FEDERATION,
			jobId: JOB,
			participants: this.peers,
			corruption: 1,
			settingWithout: (gone) => this.#settingWithout(gone),
			rounds: ROUNDS,
			initialState: Buffer.from("0"),
			phaseTimeoutMs: PHASE_TIMEOUT_MS,
			random: randomBytes,
			writeAheads,
			stored: new Map(roundBytesNeeded(writeAheads).map((hash) => [hash, disk.get(hash)!])),
		});
		this.simulation.add(this.peer(index), backingOff(ownedMachine(this.peer(index), disk, machine)));
	}

	#settingWithout(gone: readonly Gone[]): RoundSetting | undefined {
		const left = this.peers.filter((peer) => !gone.some((one) => one.peer === peer));
		const { computing = left.length } = this.#settings;
		if (left.length < Math.max(3, computing)) return undefined;
		return {
			placesIn: (round, _, trial) => left.map((__, place) => left[(place + round + trial) % left.length]!),
			computing,
			threshold: 1,
			stages: 1,
			planHash: hashFields("test/plan", ...left),
		};
	}

	#run(index: number, task: RoundTask): RoundTaskResult {
		const { round } = task;
		if (task.kind === "apply") {
			const sum = Number(readResult(task.opened[0]!).sum![0]);
			this.sums[index]![round] = sum;
			return { kind: "applied", state: Buffer.from(`${Buffer.from(task.state)} ${sum}`), metrics: {} };
		}
		const { place, gone, task: step } = task;
		const participants = this.peers.length - gone.length;
		const { computing = participants, sharesNoBit } = this.#settings;
		const [hosts, name] = [this.#hosts[index]!, `${place}/${participants}`];
		const party =
			hosts.get(name) ??
			new HostedParty(new PartyHost([circuitOf(participants, computing)], place, 1, participants));
		hosts.set(name, party);
		return party.run(step, {
			load: (hash) => (place < computing ? this.#disks[index]!.get(toHex(hash)) : undefined),
			inputs: () => {
				this.shared.push({ index, round, session: "session" in step ? toHex(step.session) : "" });
				const bits = Float64Array.from({ length: BITS }, (_, bit) => (inputOf(index, round) >> bit) & 1);
				return { bits: sharesNoBit?.(index, round) ? bits.fill(2) : bits };
			},
		});
	}
}
