/**
 * Signs checkpoints of this node's log as it grows, and connects protocols/audit/witnessing to the network
 * and the store.
 */

import { EventEmitter, once } from "node:events";
import { z } from "zod";
import { encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { deriveAuditKeys, noteOf } from "#protocols/audit/witnessing/keys.ts";
import {
	type Alarm,
	type ConsistencyProof,
	type CosignedHead,
	decodeWitnessMessage,
	decodeWitnessRecord,
	recordName,
	type WitnessMessage,
} from "#protocols/audit/witnessing/messages.ts";
import type { ProofTask, WitnessingState, WitnessOutput } from "#protocols/audit/witnessing/state.ts";
import { requiredCosignatures, Witnessing } from "#protocols/audit/witnessing/witnessing.ts";
import type { Fault } from "#protocols/contract.ts";
import type { Electorate } from "#protocols/decision/index.ts";
import type { CharterChain } from "#protocols/federation/index.ts";
import { electorateOf } from "#protocols/federation/index.ts";
import { consistencyProof } from "#src/audit/tree/proofs.ts";
import type { JsonObject } from "../../api/common.ts";
import type { Logger } from "../../logging/logger.ts";
import { MachineDriver } from "../../machineDriver.ts";
import type { Libp2pNetwork } from "../../network/libp2p/index.ts";
import type { Collection } from "../../store/collection.ts";
import { defineCollection } from "../../store/collection.ts";
import type { Store } from "../../store/index.ts";
import { alarmView } from "./alarms.ts";

const CHANNEL = "witnessing";
const storedRecord = z.custom<Uint8Array>((value) => value instanceof Uint8Array);
const WITNESSING = defineCollection("witnessing", storedRecord, {
	subject: "Witnesses",
	advice:
		"The audit log is whole up to the backup, and lacks all later entries. Members cosign it anew once the node has joined.",
});
const MIN_INTERVAL_MS = 10_000;
/** Limits a witness to writing about one head per second, regardless of the federation's size. */
const INTERVAL_PER_MEMBER_MS = 1000;
/** How long a caller waits for connected witnesses that do not answer. */
const PATIENCE_MS = 5000;

export interface CheckpointsOptions {
	readonly identitySeed: Uint8Array;
	readonly organization: string;
	readonly store: Pick<Store, "audit" | "collection">;
	readonly log: Logger;
	readonly publish: (event: { type: string; data: JsonObject }) => void;
	/** Called when a witness proves that this node's own log was rolled back or forked. */
	readonly onRollback?: () => Promise<void>;
	readonly onFatal: (error: unknown) => void;
}

interface Membership {
	readonly network: Pick<Libp2pNetwork, "send" | "onMessage" | "onPeerChange" | "peers" | "reportFault">;
	readonly federation: {
		readonly chain: CharterChain | undefined;
		organizations(): ReadonlyMap<PeerId, string>;
	};
	readonly unsubscribe: readonly (() => void)[];
}

export class Checkpoints {
	readonly #options: CheckpointsOptions;
	readonly #machine: Witnessing;
	readonly #driver: MachineDriver<
		WitnessMessage,
		ProofTask,
		readonly ConsistencyProof[],
		WitnessOutput,
		Uint8Array
	>;
	readonly #changes = new EventEmitter().setMaxListeners(0);
	#membership: Membership | undefined;
	#formerNames: ReadonlyMap<PeerId, string> = new Map();
	#latest: CosignedHead | undefined;
	/**
	 * Indices of entries about checkpoints. They must not trigger a new checkpoint, or an idle log would grow
	 * forever.
	 */
	#aboutCheckpoints: number[] = [];
	/** The size that was signed one full interval ago. */
	#overdueSize = 0;
	#timer: NodeJS.Timeout | undefined;

	private constructor(options: CheckpointsOptions, stored: Collection<Uint8Array>, records: Uint8Array[]) {
		this.#options = options;
		this.#machine = new Witnessing({
			keys: deriveAuditKeys(options.identitySeed),
			records,
			unixMs: Date.now,
		});
		this.#driver = new MachineDriver(this.#machine, {
			persist: (record) => stored.put(recordName(decodeWitnessRecord(record)), record),
			send: async (to, message) =>
				this.#membership?.network.send(to, CHANNEL, { body: encodeCanonical(message) }),
			execute: (task) => this.#prove(task),
			onOutput: (output) => this.#onOutput(output),
			onFault: (fault) => this.#onFault(fault),
			onError: options.onFatal,
			nowMs: () => performance.now(),
		});
		this.#driver.step(() => this.#machine.start());
		this.#signLater();
	}

	static async open(options: CheckpointsOptions): Promise<Checkpoints> {
		const stored = options.store.collection(WITNESSING);
		return new Checkpoints(options, stored, await stored.list());
	}

	get state(): Readonly<Omit<WitnessingState, "own" | "write" | "pin" | "raise">> {
		return this.#machine.state;
	}

	/** Whether the node holds two checkpoints that it signed and that contradict each other. */
	get isRolledBack(): boolean {
		return this.state.alarms.has(this.state.self);
	}

	/** The federation's members, or only this node if it has no federation. */
	get electorate(): Electorate {
		const charter = this.#membership?.federation.chain?.head;
		return charter === undefined ? { members: [this.state.self], corruption: 0 } : electorateOf(charter);
	}

	get required(): number {
		return requiredCosignatures(this.electorate);
	}

	/** Whether a checkpoint is overdue for a quorum of cosignatures. */
	get lacksWitnesses(): boolean {
		return this.#overdueSize > (this.state.witnessed?.head.size ?? 0);
	}

	organizationOf(peer: PeerId): string {
		const named = this.#membership?.federation.organizations().get(peer) ?? this.#formerNames.get(peer);
		return named ?? (peer === this.state.self ? this.#options.organization : peer);
	}

	/**
	 * Returns a checkpoint of the whole log with the cosignatures of the members that answer, which may be
	 * fewer than a quorum. After an alarm about this node's log, returns the last checkpoint that it signed.
	 * @throws AlthingError `audit.not_ready`
	 */
	async current(leastSize = 0): Promise<CosignedHead> {
		const { signed } = this.state;
		const isCurrent = signed !== undefined && signed.size >= leastSize && !this.#hasNews();
		this.#driver.step(() => this.#machine.checkpoint(isCurrent ? signed : this.#options.store.audit.head()));
		await this.#driver.idle();
		const signal = AbortSignal.timeout(PATIENCE_MS);
		// `once` rejects only when the signal aborts.
		while (this.#awaitsWitnesses() && !signal.aborted)
			await once(this.#changes, "change", { signal }).catch(() => undefined);
		if (this.#latest === undefined)
			throw new AlthingError("audit.not_ready", "The audit log has no entry yet.");
		return this.#latest;
	}

	/** Names the members of earlier federations, whose logs this node has witnessed. */
	remember(formerNames: ReadonlyMap<PeerId, string>): void {
		this.#formerNames = formerNames;
	}

	attach(network: Membership["network"], federation: Membership["federation"]): void {
		const linked = (peer: PeerId, isConnected: boolean) => {
			this.#driver.step(() => this.#machine.linked(peer, isConnected));
			this.#changes.emit("change");
		};
		const unsubscribe = [
			network.onPeerChange(linked),
			network.onMessage(CHANNEL, (from, _channel, { body }) => this.#receive(from, body)),
		];
		this.#membership = { network, federation, unsubscribe };
		this.charterChanged();
		// A node submits its existing checkpoint first, so that it learns of a rollback before it signs a second
		// branch.
		if (this.state.signed === undefined) this.#sign();
		for (const { peer, connected } of network.peers()) linked(peer, connected);
	}

	charterChanged(): void {
		this.#driver.step(() => this.#machine.membersChanged(this.electorate));
	}

	detach(): void {
		for (const unsubscribe of this.#membership?.unsubscribe ?? []) unsubscribe();
		this.#membership = undefined;
		this.charterChanged();
	}

	async stop(): Promise<void> {
		clearTimeout(this.#timer);
		await this.#driver.stop();
		this.detach();
	}

	#sign(): void {
		this.#driver.step(() => this.#machine.checkpoint(this.#options.store.audit.head()));
	}

	#signLater(): void {
		const intervalMs = Math.max(MIN_INTERVAL_MS, INTERVAL_PER_MEMBER_MS * this.electorate.members.length);
		const signedSize = this.state.signed?.size ?? 0;
		this.#timer = setTimeout(() => {
			this.#overdueSize = signedSize;
			if (this.#hasNews()) this.#sign();
			this.#signLater();
		}, intervalMs);
	}

	#hasNews(): boolean {
		const signedSize = this.state.signed?.size ?? 0;
		this.#aboutCheckpoints = this.#aboutCheckpoints.filter((index) => index >= signedSize);
		return this.#options.store.audit.size > signedSize + this.#aboutCheckpoints.length;
	}

	#awaitsWitnesses(): boolean {
		const cosigners = new Set(this.#latest?.cosignatures.map(({ keys }) => keys.member));
		return !this.isRolledBack && this.#machine.reachable.some((peer) => !cosigners.has(peer));
	}

	#receive(from: PeerId, body: Uint8Array): void {
		try {
			const message = decodeWitnessMessage(body);
			// If the queue is full the message is dropped, and the sender repeats it in its next round.
			this.#driver.deliver(body.length, (nowMs) => this.#machine.receive(from, message, nowMs));
		} catch (error) {
			if (!(error instanceof AlthingError)) throw error;
			this.#onFault({ peer: from, code: error.code, message: error.message, proof: false });
		}
	}

	async #prove({ from: sizes, to }: ProofTask): Promise<ConsistencyProof[]> {
		const { store, log } = this.#options;
		try {
			return await Array.fromAsync(sizes, async (from) => ({
				from,
				hashes: await consistencyProof(store.audit, from, to),
			}));
		} catch (error) {
			log.error({ err: error }, "the audit log cannot be read for a witness: run `althing audit verify`");
			throw error;
		}
	}

	#onFault({ peer, code, message }: Fault): void {
		this.#membership?.network.reportFault(peer, code);
		this.#options.log.warn({ peer, code }, message);
		this.#options.publish({ type: "audit.fault", data: { peer, code, message, proof: false } });
	}

	async #onOutput(output: WitnessOutput): Promise<void> {
		if (output.kind === "checkpoint") this.#latest = output.checkpoint;
		else if (output.kind === "witnessed") await this.#recordWitnessed(output.checkpoint, output.required);
		else await this.#tell(output.alarm);
		this.#changes.emit("change");
	}

	async #recordWitnessed({ head, cosignatures }: CosignedHead, required: number): Promise<void> {
		const witnesses = cosignatures.map(({ keys }) => keys.member);
		const facts = {
			size: head.size,
			root: toHex(head.root),
			note: noteOf(head, cosignatures),
			witnesses,
			required,
		};
		const { index } = await this.#options.store.audit.append({ type: "log.checkpoint", facts });
		this.#aboutCheckpoints.push(index);
	}

	async #tell(alarm: Alarm): Promise<void> {
		const { store, log, publish } = this.#options;
		const peer = alarm.known.keys.member;
		const { reason, known, shown, message } = alarmView(alarm, this.organizationOf(peer));
		await store.audit.append({
			type: "log.alarm",
			facts: { peer, own: peer === this.state.self, reason, known, shown },
		});
		if (peer === this.state.self) await this.#options.onRollback?.();
		log.error({ peer, reason }, message);
		publish({ type: "audit.alarm", data: { peer, reason, message } });
	}
}
