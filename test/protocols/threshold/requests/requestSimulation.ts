/** Members that hold a dealt key and ask each other for uses of it, in the simulator. */

import type { SigningKey } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { PeerId } from "#protocols/contract.ts";
import {
	type CurrentKey,
	decodeKeyRequestMessage,
	encodeKeyRequestMessage,
	type KeyRequestMessage,
	KeyRequests,
	type KeyUse,
	type RequestOutput,
	type Verdict,
} from "#protocols/threshold/requests/index.ts";
import { type DealtKey, dealKey } from "#test/crypto/threshold/dealtKey.ts";
import { MachineSimulation } from "#testnet/simulate/machines.ts";
import { keysForTests } from "../../aggregation/cohortSimulation.ts";

export interface RequestSettings {
	readonly members?: number;
	readonly threshold?: number;
	readonly lossProbability?: number;
	/** What a member says to a request; default: yes. */
	readonly verdict?: (member: number, use: KeyUse) => Verdict;
}

export class RequestSimulation {
	readonly keys: readonly SigningKey[];
	readonly peers: readonly PeerId[];
	readonly simulation: MachineSimulation<KeyRequestMessage, never, never, RequestOutput>;
	readonly machines = new Map<PeerId, KeyRequests>();
	readonly #settings: RequestSettings;
	dealt: DealtKey;

	constructor(settings: RequestSettings = {}) {
		const { members = 5, threshold = 3, lossProbability = 0 } = settings;
		this.#settings = settings;
		this.keys = [...keysForTests(members)].sort((a, b) => (a.peer < b.peer ? -1 : 1));
		this.peers = this.keys.map(({ peer }) => peer);
		this.dealt = dealKey({ holders: this.peers, threshold });
		this.simulation = new MachineSimulation({
			seed: 1,
			lossProbability,
			encode: encodeKeyRequestMessage,
			decode: decodeKeyRequestMessage,
			runTask: () => {
				throw new Error("there is no work");
			},
		});
		for (const i of this.peers.keys()) this.start(i);
		this.simulation.onOutput((peer, output) => {
			if (output.kind !== "asked") return;
			const verdict = this.#settings.verdict?.(this.peers.indexOf(peer), output.use) ?? { kind: "allow" };
			this.judge(peer, output.asker, output.id, verdict);
		});
	}

	peer(i: number): PeerId {
		return this.peers[i] as PeerId;
	}

	keyOf(i: number): CurrentKey {
		const index = this.dealt.keyset.holders.indexOf(this.peer(i));
		return { keyset: this.dealt.keyset, share: this.dealt.shares[index] };
	}

	/** Starts a member, for the first time or anew. */
	start(i: number): void {
		const machine = new KeyRequests({
			self: this.keys[i] as SigningKey,
			random: randomBytes,
		});
		this.machines.set(this.peer(i), machine);
		this.simulation.add(this.peer(i), {
			start: () => machine.setKey(this.keyOf(i)),
			receive: (from, message) => machine.receive(from, message),
			expired: (id) => machine.expired(id),
			completed: () => ({}),
		});
	}

	/** Members move to another epoch, each at a time of its own. */
	reshare(dealt: DealtKey, atMs: (member: number) => number): void {
		this.dealt = dealt;
		for (const [i, peer] of this.peers.entries())
			this.simulation.at(atMs(i), () => {
				const machine = this.machines.get(peer) as KeyRequests;
				if (this.simulation.isRunning(peer)) this.simulation.perform(peer, machine.setKey(this.keyOf(i)));
			});
	}

	judge(peer: PeerId, asker: PeerId, id: string, verdict: Verdict): void {
		this.simulation.perform(peer, (this.machines.get(peer) as KeyRequests).judge(asker, id, verdict));
	}

	/** @returns the request's id */
	request(i: number, use: KeyUse): string {
		this.simulation.run({ untilMs: this.simulation.nowMs });
		const { id, effects } = (this.machines.get(this.peer(i)) as KeyRequests).request(use);
		this.simulation.perform(this.peer(i), effects);
		return id;
	}

	/** What came of a member's request within two minutes. */
	result(i: number, id: string): Uint8Array | undefined {
		const done = () =>
			this.simulation
				.outputs(this.peer(i))
				.find(
					(output): output is Extract<RequestOutput, { kind: "done" }> =>
						output.kind === "done" && output.id === id,
				);
		this.simulation.run({ untilMs: this.simulation.nowMs + 120_000, until: () => done() !== undefined });
		return done()?.result;
	}
}
