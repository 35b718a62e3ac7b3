/**
 * Runs the threshold key state machine on this node. It connects the machine to the network, appends its
 * write-ahead records to the journal, and stores its secrets in a separate file.
 */

import { AlthingError } from "../../crypto/error.ts";
import type { PeerId, SigningKey } from "../../crypto/primitives/identity.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import type { CharterChain } from "../../protocols/federation/index.ts";
import {
	type CurrentKey,
	decodeKeyMessage,
	decodeKeyWriteAhead,
	encodeKeyMessage,
	type KeyMessage,
	type KeyOutput,
	type KeyTask,
	type KeyTaskResult,
	type KeyView,
	runKeyTask,
	ThresholdKeys,
} from "../../protocols/threshold/index.ts";
import type { JsonObject } from "../api/common.ts";
import type { AuditLog } from "../api/compliance/auditLog.ts";
import { defineRecordKind, type RecordKind } from "../api/restoreRules.ts";
import { keyChanged } from "../federation/auditEntries.ts";
import type { Logger } from "../logging/logger.ts";
import { MachineDriver } from "../machineDriver.ts";
import type { Libp2pNetwork } from "../network/libp2p/index.ts";
import type { DiskSpace } from "../store/diskSpace.ts";
import type { Journal } from "../store/journal.ts";
import { ShareFile } from "./shareFile.ts";

const CHANNEL = "keys";
/** The journal record kind for write-ahead records. */
export const KEY_WRITE_AHEAD_KIND = defineRecordKind("threshold-key", "discard");

export interface KeyringOptions {
	readonly self: SigningKey;
	readonly network: Libp2pNetwork;
	readonly chain: CharterChain;
	readonly hasApproved: (requestId: string) => boolean;
	/** The directory that stores the secrets. */
	readonly directory: string;
	readonly storeKey: Uint8Array;
	readonly space?: DiskSpace;
	readonly journal: Pick<Journal<RecordKind>, "append">;
	readonly audit: Pick<AuditLog, "append">;
	readonly records: ReadonlyMap<string, readonly Uint8Array[]>;
	readonly log: Logger;
	readonly nowMs: () => number;
	readonly publish: (event: { type: string; data: JsonObject }) => void;
	readonly onFatal: (error: unknown) => void;
}

type Driver = MachineDriver<KeyMessage, KeyTask, KeyTaskResult, KeyOutput, Uint8Array>;

export class Keyring {
	readonly #options: KeyringOptions;
	readonly #file: ShareFile;
	readonly #machine: ThresholdKeys;
	readonly #driver: Driver;
	readonly #unsubscribe: (() => void)[];
	/** Serializes writes, so that a vote is persisted after the shares it acknowledges. */
	#writing: Promise<unknown> = Promise.resolve();
	/** The key as last recorded in the audit log. */
	#entered: CurrentKey | undefined;

	private constructor(options: KeyringOptions, file: ShareFile, secrets: Uint8Array | undefined) {
		const { self, chain, records, network, log, nowMs } = options;
		this.#options = options;
		this.#file = file;
		const machine = new ThresholdKeys({
			self,
			chain,
			writeAheads: records.get(KEY_WRITE_AHEAD_KIND) ?? [],
			secrets,
			hasApproved: options.hasApproved,
			random: randomBytes,
			unixMs: Date.now,
		});
		this.#machine = machine;
		this.#entered = machine.current;
		this.#driver = new MachineDriver(machine, {
			persist: (record) => this.#persist(record),
			send: (to, message) => network.send(to, CHANNEL, { body: encodeKeyMessage(message) }),
			execute,
			onOutput: (output) => this.#onOutput(output),
			onFault: (fault) => {
				if (!fault.proof) network.reportFault(fault.peer, fault.code);
				log.warn({ peer: fault.peer, code: fault.code }, fault.message);
				const { peer, code, message, proof } = fault;
				options.publish({ type: "keys.fault", data: { peer, code, message, proof } });
			},
			onError: options.onFatal,
			onUndelivered: (to, error) => log.debug({ peer: to, err: error }, "key message not delivered"),
			nowMs,
		});
		this.#unsubscribe = [
			network.onPeerChange((peer, connected) => this.#driver.step(() => machine.linked(peer, connected))),
			network.onMessage(CHANNEL, (from, _channel, { body }) => {
				let message: KeyMessage;
				try {
					message = decodeKeyMessage(body);
				} catch (error) {
					log.warn({ peer: from, err: error }, "a key message was dropped");
					network.reportFault(from, "keys.malformed");
					return;
				}
				this.#driver.step((now) => machine.receive(from, message, now));
			}),
		];
		this.#driver.step((now) => machine.start(now));
		for (const { peer, connected } of network.peers())
			if (connected) this.#driver.step(() => machine.linked(peer, true));
	}

	static async open(options: KeyringOptions): Promise<Keyring> {
		const { file, content, isDamaged } = await ShareFile.open(
			options.directory,
			options.storeKey,
			options.space,
		);
		if (isDamaged)
			options.log.warn(
				{ directory: options.directory },
				"this node's share of the federation's key cannot be read; the other holders can repair it once they approve",
			);
		const keyring = new Keyring(options, file, content);
		content?.fill(0);
		return keyring;
	}

	/** Erases the secrets that a crash left behind after the federation gave up its key. */
	static async eraseLeftovers(
		options: Pick<KeyringOptions, "directory" | "storeKey" | "space" | "audit">,
	): Promise<void> {
		const { file, content, isDamaged } = await ShareFile.open(
			options.directory,
			options.storeKey,
			options.space,
		);
		if (content === undefined && !isDamaged) return;
		content?.fill(0);
		await options.audit.append({ type: "key.changed", facts: { change: "destroyed" } });
		await file.erase();
	}

	/**
	 * Returns the federation's key, with this node's share if it has one. The result changes with each
	 * `keys.epoch` event.
	 */
	current(): CurrentKey | undefined {
		return this.#machine.current;
	}

	view(): KeyView {
		return this.#machine.view;
	}

	charterChanged(chain: CharterChain): void {
		this.#driver.step((nowMs) => this.#machine.charterChanged(chain, nowMs));
	}

	/** Resolves once the request is in the journal. @throws AlthingError `keys.none` | `keys.no_share` */
	refresh(): Promise<void> {
		return this.#command((nowMs) => this.#machine.refresh(nowMs));
	}

	/** @throws AlthingError `keys.none` */
	recover(): Promise<void> {
		return this.#command((nowMs) => this.#machine.recover(nowMs));
	}

	/**
	 * Resolves once the approval is in the audit log and the journal.
	 * @param actor the name of the access token that approves
	 * @throws AlthingError `keys.no_repair`
	 */
	approveRepair(peer: PeerId, actor: string): Promise<void> {
		return this.#command(() => {
			const effects = this.#machine.approveRepair(peer);
			const facts = { step: "approved", peer, epoch: this.current()?.keyset.epoch ?? 0 } as const;
			// The audit entry precedes the step's own record, and therefore any outgoing piece of a share.
			this.#write(() => this.#options.audit.append({ type: "key.repair", actor, facts }));
			return effects;
		});
	}

	async stop(): Promise<void> {
		for (const unsubscribe of this.#unsubscribe) unsubscribe();
		await this.#driver.stop();
	}

	/** Erases the secrets of a node that has left. The other members reshare the key without it. */
	async erase(): Promise<void> {
		await this.stop();
		await this.#options.audit.append({ type: "key.changed", facts: { change: "destroyed" } });
		await this.#file.erase();
	}

	/**
	 * Steps the machine and waits for its records. A rejected command is thrown to the caller, and does not
	 * stop the node.
	 */
	async #command(input: (nowMs: number) => ReturnType<ThresholdKeys["refresh"]>): Promise<void> {
		let refused: unknown = new AlthingError(
			"rpc.stopping",
			"the node is stopping; repeat the command after it restarts",
		);
		this.#driver.step((nowMs) => {
			try {
				const effects = input(nowMs);
				refused = undefined;
				return effects;
			} catch (error) {
				refused = error;
				return {};
			}
		});
		if (refused !== undefined) throw refused;
		await this.#driver.idle();
		// The driver reports a failed write only to the node, so await it here too.
		await this.#writing;
	}

	#persist(record: Uint8Array): Promise<void> {
		const isSecret = decodeKeyWriteAhead(record).kind === "secrets";
		return this.#write(async () => {
			await this.#enterChange();
			if (!isSecret) {
				await this.#options.journal.append(KEY_WRITE_AHEAD_KIND, record);
				return;
			}
			await this.#file.write(record);
			record.fill(0);
		});
	}

	#write(write: () => Promise<unknown>): Promise<void> {
		const written = this.#writing.then(write).then(() => undefined);
		// A failed write blocks all later ones. Otherwise, a vote could acknowledge shares that were never
		// stored.
		this.#writing = written;
		written.catch(() => undefined);
		return written;
	}

	/**
	 * Writes the audit entry before the records that commit the change, so that a crash cannot keep it out of
	 * the log.
	 */
	async #enterChange(): Promise<void> {
		const { current } = this.#machine;
		const entry = current && keyChanged(this.#entered, current);
		this.#entered = current;
		if (entry !== undefined) await this.#options.audit.append(entry);
	}

	async #onOutput(output: KeyOutput): Promise<void> {
		if (output.kind === "repair_waits") {
			const { peer, epoch } = output;
			await this.#options.audit.append({ type: "key.repair", facts: { step: "requested", peer, epoch } });
			this.#options.publish({ type: "keys.repair", data: { peer, epoch } });
			return;
		}
		const { keyset, share } = output.key;
		const { epoch, threshold, holders } = keyset;
		const facts = { epoch, threshold, holders: holders.length, hasShare: share !== undefined };
		this.#options.publish({ type: "keys.epoch", data: facts });
		this.#options.log.info(facts, "the federation's key has a new epoch");
	}
}

/** Runs a task, pausing regularly so that the event loop can handle messages. */
async function execute(task: KeyTask): Promise<KeyTaskResult> {
	const steps = runKeyTask(task);
	for (;;) {
		const { done, value } = steps.next();
		if (done === true) return value;
		await new Promise((resolve) => setImmediate(resolve));
	}
}
