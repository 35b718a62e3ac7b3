/** Members that keep a threshold key, in the simulator. */
import { toHex } from "#crypto/encoding/cbor.ts";
import type { PeerId, SigningKey } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { combineValues } from "#crypto/threshold/dealing.ts";
import { GROUPS, PURPOSES, publicKey } from "#crypto/threshold/keyset.ts";
import { weightsAt } from "#crypto/threshold/polynomial.ts";
import { type Change, signChangeRequest } from "#protocols/federation/charter/changeRequest.ts";
import { CharterChain, issueTicket, rulesSchema } from "#protocols/federation/index.ts";
import {
	type CurrentKey,
	decodeKeyMessage,
	decodeKeyWriteAhead,
	encodeKeyMessage,
	type KeyMessage,
	type KeyOutput,
	type KeyTask,
	type KeyTaskResult,
	runKeyTask,
	ThresholdKeys,
} from "#protocols/threshold/index.ts";
import { MachineSimulation } from "#testnet/simulate/machines.ts";
import { keysForTests } from "../aggregation/cohortSimulation.ts";
import { decided } from "../federation/links.ts";
import { declarationOf, seededRandomForTests } from "../federation/simulation.ts";

const START = Date.parse("2030-01-01T00:00:00Z");

/** Runs a task without pauses. */
export function resultOf(task: KeyTask): KeyTaskResult {
	const steps = runKeyTask(task);
	for (;;) {
		const { done, value } = steps.next();
		if (done === true) return value;
	}
}

export class KeySimulation {
	readonly keys: readonly SigningKey[];
	readonly simulation: MachineSimulation<KeyMessage, KeyTask, KeyTaskResult, KeyOutput>;
	readonly machines = new Map<PeerId, ThresholdKeys>();
	chain: CharterChain;
	/** Time that has gone by without anything happening. */
	passedMs = 0;
	/** Whether a member has approved a request. By default, none has. */
	hasApproved: (index: number, requestId: string) => boolean = () => false;
	readonly #seed: number;
	readonly #disks: readonly (readonly Uint8Array[])[];
	#lives = 0;

	/**
	 * @param settings.joined members at the start; the other keys may join later
	 * @param settings.disks the records that each member starts with, from another simulation with these members
	 */
	constructor(
		settings: {
			readonly members?: number;
			readonly joined?: number;
			readonly seed?: number;
			readonly lossProbability?: number;
			readonly rules?: object;
			readonly disks?: readonly (readonly Uint8Array[])[];
		} = {},
	) {
		const { members = 5, joined = members, seed = 1, lossProbability = 0, rules = {} } = settings;
		this.#seed = seed;
		this.#disks = settings.disks ?? [];
		this.keys = keysForTests(members, seed);
		const [founder] = this.keys as [SigningKey];
		this.chain = CharterChain.found(founder, {
			federation: "keys",
			rules: rulesSchema.parse(rules),
			declaration: declarationOf("org-0"),
			createdAt: new Date(START).toISOString(),
		});
		for (let from = 1; from < joined; from += 16)
			this.#extend(
				this.keys
					.slice(from, Math.min(joined, from + 16))
					.map((key, i) => ({ key, change: this.#joining(from + i) })),
			);
		this.simulation = new MachineSimulation({
			seed,
			lossProbability,
			encode: encodeKeyMessage,
			decode: decodeKeyMessage,
			runTask: resultOf,
		});
		for (const index of this.keys.keys()) if (index < joined) this.add(index);
	}

	peer(index: number): PeerId {
		return (this.keys[index] as SigningKey).peer;
	}

	machine(index: number): ThresholdKeys {
		return this.machines.get(this.peer(index)) as ThresholdKeys;
	}

	/** Starts a member, again where it ran before. @param durable what its disk holds, by default all it wrote */
	add(index: number, durable?: readonly Uint8Array[]): void {
		const peer = this.peer(index);
		const build = (records: readonly Uint8Array[]) => {
			const isSecret = (record: Uint8Array) => decodeKeyWriteAhead(record).kind === "secrets";
			const machine = new ThresholdKeys({
				self: this.keys[index] as SigningKey,
				chain: this.chain,
				writeAheads: records.filter((record) => !isSecret(record)),
				secrets: records.findLast(isSecret),
				hasApproved: (requestId) => this.hasApproved(index, requestId),
				random: seededRandomForTests(`${this.#seed}/${index}/${this.#lives++}/${this.#disks.length}`),
				unixMs: () => START + this.passedMs + Math.floor(this.simulation.nowMs),
			});
			this.machines.set(peer, machine);
			return machine;
		};
		if (this.machines.has(peer)) this.simulation.restart(peer, () => build(durable ?? this.disk(index)));
		else this.simulation.add(peer, build(this.#disks[index] ?? []));
		this.simulation.at(this.simulation.nowMs + 1, () => {
			for (const other of this.running) if (other !== index) this.#link(index, other, true);
		});
	}

	/** Every record that a member has written. */
	disk(index: number): Uint8Array[] {
		return [...(this.#disks[index] ?? []), ...this.simulation.durable(this.peer(index))];
	}

	crash(index: number): void {
		this.simulation.crash(this.peer(index));
		for (const other of this.running) this.#tell(other, index, false);
	}

	/** A certified version of the charter, known to all members that run. */
	change(...changes: { readonly by: number; readonly change: Change }[]): void {
		this.#extend(changes.map(({ by, change }) => ({ key: this.keys[by] as SigningKey, change })));
		for (const index of this.running)
			this.simulation.perform(
				this.peer(index),
				this.machine(index).charterChanged(this.chain, this.simulation.nowMs),
			);
	}

	join(index: number): void {
		this.change({ by: index, change: this.#joining(index) });
		this.add(index);
	}

	leave(index: number): void {
		this.crash(index);
		const joinedVersion = this.chain.head.members.find(
			({ peer }) => peer === this.peer(index),
		)?.joinedVersion;
		this.change({ by: index, change: { kind: "leave", joinedVersion: joinedVersion as number } });
	}

	expel(index: number): void {
		const peer = this.peer(index);
		const joinedVersion = this.chain.head.members.find((member) => member.peer === peer)
			?.joinedVersion as number;
		const by = this.running.find((other) => other !== index) as number;
		this.change({ by, change: { kind: "expel", peer, joinedVersion, reason: "break-in" } });
	}

	/** Lets time pass, also where nothing is due. */
	wait(ms: number): void {
		const untilMs = this.simulation.nowMs + ms;
		this.simulation.at(untilMs, () => undefined);
		this.simulation.run({ untilMs });
	}

	/** Restarts a member without its secrets. */
	loseShare(index: number): void {
		const records = this.disk(index);
		this.crash(index);
		this.add(
			index,
			records.filter((record) => decodeKeyWriteAhead(record).kind !== "secrets"),
		);
	}

	/** The running members at which a repair of this holder's share waits for approval. */
	waitingAt(holder: number): number[] {
		return this.running.filter((index) =>
			this.machine(index).view.waitingRepairs.some(({ peer }) => peer === this.peer(holder)),
		);
	}

	/** Approves the repair of a holder's share, by default at every member where it waits after a second. */
	approve(holder: number, approvers?: readonly number[]): void {
		if (approvers === undefined) this.wait(1000);
		for (const index of approvers ?? this.waitingAt(holder))
			this.simulation.perform(this.peer(index), this.machine(index).approveRepair(this.peer(holder)));
	}

	/** Asks for new shares in a member's name. */
	refresh(index: number): void {
		const { simulation } = this;
		simulation.perform(this.peer(index), this.machine(index).refresh(simulation.nowMs));
	}

	/** Starts a member that wrote all this and then crashed; what it had not written is lost. */
	restart(index: number, records = this.disk(index).length): void {
		if (this.running.includes(index)) this.crash(index);
		this.add(index, this.disk(index).slice(0, records));
	}

	/** Whom the others have proven guilty, and of what. */
	convicted(index: number): [number, string][] {
		return this.machine(index).view.convicted.map(({ peer, what }) => [
			this.keys.findIndex((key) => key.peer === peer),
			what,
		]);
	}

	get running(): number[] {
		return [...this.keys.keys()].filter(
			(index) => this.machines.has(this.peer(index)) && this.simulation.isRunning(this.peer(index)),
		);
	}

	key(index: number): CurrentKey | undefined {
		return this.machine(index).current;
	}

	/** Until every member that runs has its share of one epoch, this one or a later one. */
	run(epoch = 1, withinMs = 120_000): void {
		const isDone = () =>
			this.running.every((index) => {
				const key = this.key(index);
				return key?.share !== undefined && key.keyset.epoch >= epoch;
			});
		this.simulation.run({ untilMs: this.simulation.nowMs + withinMs, until: isDone });
		if (!isDone())
			throw new Error(`no common key: ${this.running.map((index) => this.key(index)?.keyset.epoch)}`);
	}

	/** The one key of all that run, which their shares make. @throws Error when they do not */
	get common(): CurrentKey["keyset"] {
		const keys = this.running.flatMap((index) => this.key(index) ?? []);
		const [first] = keys;
		if (first === undefined) throw new Error("nobody has a key");
		const { keyset } = first;
		for (const key of keys)
			if (
				toHex(publicKey(key.keyset, "signing")) !== toHex(publicKey(keyset, "signing")) ||
				key.keyset.epoch !== keyset.epoch
			)
				throw new Error("two members have different keys");
		const shares = keys.flatMap(({ share }) => share ?? []).slice(-keyset.threshold);
		if (shares.length < keyset.threshold) throw new Error("too few shares");
		const weights = weightsAt(
			0,
			shares.map(({ index }) => index),
		);
		const secrets = combineValues(
			shares.map(({ values }) => values),
			weights,
		);
		for (const purpose of PURPOSES)
			if (toHex(GROUPS[purpose].multiplyBase(secrets[purpose])) !== toHex(publicKey(keyset, purpose)))
				throw new Error(`the shares do not make the key for ${purpose}`);
		return keyset;
	}

	#link(a: number, b: number, isUp: boolean): void {
		this.#tell(a, b, isUp);
		this.#tell(b, a, isUp);
	}

	#tell(index: number, other: number, isUp: boolean): void {
		const peer = this.peer(index);
		if (this.simulation.isRunning(peer))
			this.simulation.perform(peer, this.machine(index).linked(this.peer(other), isUp));
	}

	#joining(index: number): Change {
		const [inviter] = this.keys.filter(({ peer }) => this.chain.electorate.members.includes(peer)) as [
			SigningKey,
		];
		const organization = `org-${index}`;
		const ticket = issueTicket(
			inviter,
			{
				federation: "keys",
				federationId: this.chain.federationId,
				organization,
				expiresAt: new Date(START + 3_600_000_000).toISOString(),
				addresses: ["/ip4/127.0.0.1/tcp/4001"],
			},
			randomBytes,
		);
		return { kind: "join", ticket, declaration: declarationOf(organization) };
	}

	#extend(changes: readonly { readonly key: SigningKey; readonly change: Change }[]): void {
		const at = new Date(START + 1000 * this.chain.links.length).toISOString();
		const requests = changes.map(({ key, change }) =>
			signChangeRequest(key, this.chain.federationId, at, change),
		);
		this.chain = this.chain.extend(decided(this.chain, this.chain.next(requests, at), this.keys));
	}
}

const firstEpochs = new Map<string, Uint8Array[][]>();

/** A federation whose members have just restarted with their shares of epoch 1, which is made once for each setting. */
export function withKey(
	settings: { readonly members?: number; readonly joined?: number; readonly rules?: object } = {},
): KeySimulation {
	const name = JSON.stringify(settings);
	if (!firstEpochs.has(name)) {
		const first = new KeySimulation(settings);
		first.run();
		first.wait(1000);
		firstEpochs.set(
			name,
			first.running.map((index) => first.disk(index)),
		);
	}
	return new KeySimulation({ ...settings, disks: firstEpochs.get(name) ?? [] });
}
