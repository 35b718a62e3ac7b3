/** Two to a hundred organizations that compare their keys in the simulator, with everything that they compute. */
import { AlthingError } from "#crypto/error.ts";
import { hashFields, sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { tagsFor } from "#crypto/psi/commonList.ts";
import { commonTags } from "#crypto/psi/commonTags.ts";
import { namesOf } from "#crypto/psi/keyedValues.ts";
import {
	decodeManyMessage,
	encodeManyMessage,
	type ManyMessage,
	type ManyOptions,
	type ManyOutput,
	type ManyTask,
	type ManyTaskResult,
	multiPartyPsi,
	runKeyWork,
} from "#protocols/psi/many/index.ts";
import { MachineSimulation } from "#testnet/simulate/machines.ts";
import { keysForTests } from "../aggregation/cohortSimulation.ts";
import { type OwnedTask, ownedMachine } from "../ownedMachine.ts";

export const keys = keysForTests(101);
export const PLAN = sha256(Uint8Array.of(1));
/** All have these; every two that follow each other have one more in common, and each has one of its own. */
export const COMMON = [0, 1, 2];
const keysOf = (place: number) => [...COMMON, 100 + place, 101 + place, 1000 + place];

export class Comparison {
	readonly simulation: MachineSimulation<ManyMessage, OwnedTask<ManyTask>, ManyTaskResult, ManyOutput>;
	/** By place: common keys, in the order in which the organization lists them. */
	readonly lists: (number[] | undefined)[] = [];
	readonly machines: ReturnType<typeof multiPartyPsi>[] = [];
	readonly disks = keys.map(() => new Map<string, Uint8Array>());
	readonly parties: readonly PeerId[];
	/** Kinds of the tasks that fail, by place. */
	readonly broken = new Map<number, [kind: string, code: string]>();
	readonly #change: Partial<ManyOptions>;
	readonly #keysOf: (place: number) => readonly number[];

	/** @param ownKeys by place */
	constructor(
		count: number,
		change: Partial<ManyOptions> = {},
		lossProbability = 0,
		ownKeys: (place: number) => readonly number[] = keysOf,
	) {
		this.parties = keys.slice(0, count).map(({ peer }) => peer);
		this.#change = change;
		this.#keysOf = ownKeys;
		this.simulation = new MachineSimulation({
			seed: 5,
			lossProbability,
			encode: encodeManyMessage,
			decode: decodeManyMessage,
			runTask: ({ peer, task }) => this.#run(this.parties.indexOf(peer), task),
		});
		for (const place of this.parties.keys()) this.add(place);
	}

	/** Adds an organization, or starts it again. */
	add(place: number, change: Partial<ManyOptions> = {}): void {
		const self = keys[place] as (typeof keys)[0];
		const machine = multiPartyPsi({
			self,
			jobId: "job",
			parties: this.parties,
			planHash: PLAN,
			recipients: this.parties,
			fewest: 0,
			maximumKeys: 1000,
			phaseTimeoutMs: 5000,
			random: randomBytes,
			writeAheads: this.machines[place] === undefined ? [] : this.simulation.durable(self.peer),
			stored: this.disks[place] as Map<string, Uint8Array>,
			...this.#change,
			...change,
		});
		this.machines[place] = machine;
		this.simulation.add(self.peer, ownedMachine(self.peer, this.disks[place] as never, machine));
	}

	crash(place: number): void {
		this.simulation.crash(this.parties[place] as PeerId);
	}

	finish(untilMs = 60_000): void {
		const until = () => this.machines.every(({ done }) => done);
		this.simulation.run({ untilMs: this.simulation.nowMs + untilMs, until });
	}

	ended(place: number): Extract<ManyOutput, { kind: "ended" }> | undefined {
		return this.simulation.outputs(this.parties[place] as PeerId).find((output) => output.kind === "ended");
	}

	#run(place: number, task: ManyTask): ManyTaskResult {
		const [kind, code] = this.broken.get(place) ?? [];
		if (code !== undefined && (task.kind === "compute" ? task.work.kind : task.kind) === kind)
			throw new AlthingError(code, "broken");
		const own = this.#keysOf(place);
		const hashes = Buffer.concat(own.map((key) => hashFields("key", key)));
		switch (task.kind) {
			case "hash":
				return { kind: "hashed", hashes };
			case "compute":
				return { kind: "computed", bytes: runKeyWork(task.work) };
			case "list": {
				const { own: tags, others } = tagsFor(task.common, namesOf(hashes));
				const common = Array.from(commonTags(tags, others), (i) => own[i] as number);
				this.lists[place] = common;
				return { kind: "listed", learned: { matches: common.length, records: common.length, unreadable: 0 } };
			}
		}
	}
}
