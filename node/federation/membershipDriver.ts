/** Runs the membership protocol's machine on the network and the journal, for a member or a candidate. */
import { decodeCanonical, encodeCanonical } from "../../crypto/encoding/cbor.ts";
import type { PeerId, SigningKey } from "../../crypto/primitives/identity.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import {
	type CharterChain,
	type Claim,
	decodeFederationMessage,
	encodeFederationMessage,
	type FederationMessage,
	type FederationOutput,
	Membership,
} from "../../protocols/federation/index.ts";
import type { JsonObject } from "../api/common.ts";
import { defineRecordKind } from "../api/restoreRules.ts";
import type { Logger } from "../logging/logger.ts";
import { MachineDriver } from "../machineDriver.ts";
import type { Libp2pNetwork } from "../network/libp2p/index.ts";
import { messageIn, packetOf } from "../network/longMessages.ts";
import type { Store } from "../store/index.ts";

export const WRITE_AHEAD_KIND = defineRecordKind("federation", "discard");

/** How long a departing node waits for its last messages to be delivered. */
const LAST_WORDS_MS = 3_000;

const CHANNEL = "federation";
const JOIN = "federation/join";

export type Input = (nowMs: number) => ReturnType<Membership["receive"]>;

export interface DriverOptions {
	readonly self: SigningKey;
	readonly store: Store;
	readonly records: ReadonlyMap<string, readonly Uint8Array[]>;
	readonly autoApproveMembers: boolean;
	readonly log: Logger;
	readonly nowMs: () => number;
	readonly publish: (event: { type: string; data: JsonObject }) => void;
	readonly onFatal: (error: unknown) => void;
}

interface Deps extends DriverOptions {
	readonly network: Libp2pNetwork;
	/** Replaces the machine's stored records. */
	readonly writeAheads: readonly Uint8Array[] | undefined;
	readonly claim: Claim | undefined;
	/** Returns the stored chain, which a candidate lacks. */
	readonly chain: () => CharterChain | undefined;
	readonly onOutput: (output: FederationOutput) => Promise<void>;
	/** Called whenever a member has answered this candidate. */
	readonly onAnswered: () => Promise<void>;
}

export class MembershipDriver {
	readonly machine: Membership;
	readonly #deps: Deps;
	readonly #driver: MachineDriver<FederationMessage, never, never, FederationOutput, Uint8Array>;
	/** Messages for candidates, delivered on their next request. */
	readonly #mailboxes = new Map<PeerId, FederationMessage[]>();
	/** Messages in flight. */
	readonly #sending = new Set<Promise<void>>();

	constructor(deps: Deps) {
		this.#deps = deps;
		this.machine = new Membership({
			self: deps.self,
			chain: deps.chain(),
			claim: deps.claim,
			policy: { autoApprove: ({ change }) => deps.autoApproveMembers && change.kind === "join" },
			writeAheads: deps.writeAheads ?? deps.records.get(WRITE_AHEAD_KIND) ?? [],
			random: randomBytes,
			unixMs: Date.now,
		});
		this.#driver = new MachineDriver(this.machine, {
			persist: async (record) => {
				await deps.store.journal.append(WRITE_AHEAD_KIND, record);
			},
			send: (to, message) => {
				const sent = this.#send(to, message);
				const done = sent.catch(() => undefined).finally(() => this.#sending.delete(done));
				this.#sending.add(done);
				return sent;
			},
			execute: () => Promise.reject(new Error("membership has no work")),
			onOutput: deps.onOutput,
			onFault: (fault) => {
				// A signed proof may be old and relayed by others, so it does not count against the link.
				if (!fault.proof) deps.network.reportFault(fault.peer, fault.code);
				deps.log.warn({ peer: fault.peer, code: fault.code }, fault.message);
				deps.publish({
					type: "federation.fault",
					data: { peer: fault.peer, code: fault.code, message: fault.message, proof: fault.proof },
				});
			},
			onError: deps.onFatal,
			onUndelivered: (to, error) =>
				deps.log.debug({ peer: to, err: error }, "federation message not delivered"),
			nowMs: deps.nowMs,
		});
	}

	start(): void {
		const { network, publish } = this.#deps;
		const [machine, driver] = [this.machine, this.#driver];
		network.onPeerChange((peer, connected) => {
			publish({ type: connected ? "peer.connected" : "peer.disconnected", data: { peer } });
			driver.step((nowMs) => machine.linked(peer, connected, nowMs));
		});
		network.onMessage(CHANNEL, (from, _channel, packet) => this.#receive(from, messageIn(packet)));
		network.onRequest(
			JOIN,
			async (from, packet) => {
				this.#receive(from, packet.body);
				await driver.idle();
				const messages = this.#mailboxes.get(from) ?? [];
				this.#mailboxes.delete(from);
				return { body: encodeCanonical(messages.map(encodeFederationMessage)) };
			},
			{ open: "candidates" },
		);

		driver.step((nowMs) => machine.start(nowMs));
		for (const { peer, connected } of network.peers())
			if (connected) driver.step((nowMs) => machine.linked(peer, true, nowMs));
	}

	stop(): Promise<void> {
		return this.#driver.stop();
	}

	/** Steps the machine. An error is fatal to the node. */
	step(input: Input): void {
		this.#driver.step(input);
	}

	/** Steps the machine with a command that it may refuse, and throws the refusal to the caller. */
	attempt(command: Input): void {
		let refused: unknown;
		this.#driver.step((nowMs) => {
			try {
				return command(nowMs);
			} catch (error) {
				refused = error;
				return {};
			}
		});
		if (refused !== undefined) throw refused;
	}

	/** Waits briefly for the messages in flight. */
	async drain(): Promise<void> {
		await Promise.race([
			Promise.all(this.#sending),
			new Promise((resolve) => setTimeout(resolve, LAST_WORDS_MS).unref()),
		]);
	}

	/** Sends to members over the federation channel. Candidates poll, so their messages wait in a mailbox. */
	async #send(to: PeerId, message: FederationMessage): Promise<void> {
		const { network } = this.#deps;
		const chain = this.#deps.chain();
		const body = encodeFederationMessage(message);
		if (chain === undefined) return await this.#askAsCandidate(to, body);
		if (chain.hasMember(to)) return await network.send(to, CHANNEL, packetOf(body));

		const waiting = this.#mailboxes.get(to) ?? [];
		if (this.#mailboxes.size < 256 && waiting.length < 64) this.#mailboxes.set(to, [...waiting, message]);
	}

	async #askAsCandidate(to: PeerId, body: Uint8Array): Promise<void> {
		const answer = await this.#deps.network.request(to, JOIN, { body });
		for (const reply of decodeCanonical(answer.body) as unknown as Uint8Array[]) this.#receive(to, reply);
		// Let a refusal in the answer take effect before the request counts as delivered.
		await this.#driver.idle();
		await this.#deps.onAnswered();
	}

	#receive(from: PeerId, body: Uint8Array): void {
		let message: FederationMessage;
		try {
			message = decodeFederationMessage(body);
		} catch (error) {
			this.#deps.log.warn({ peer: from, err: error }, "dropped a malformed federation message");
			this.#deps.network.reportFault(from, "federation.malformed");
			return;
		}
		this.#driver.step((nowMs) => this.machine.receive(from, message, nowMs));
	}
}
