/** Audit log entries about the node itself: start, stop, failures, backups and peer faults. */

import { toHex } from "../../crypto/encoding/cbor.ts";
import { codeOf, hasCode } from "../../crypto/error.ts";
import { sha256 } from "../../crypto/primitives/hash.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { CharterChain } from "../../protocols/federation/index.ts";
import type { EntryType } from "../../src/audit/entry.ts";
import type { JsonObject } from "../api/common.ts";
import type { AuditLog } from "../api/compliance/auditLog.ts";
import { oneAtATime } from "../api/oneAtATime.ts";
import { Repeats } from "../audit/repeats.ts";
import { loggedAlertsConfig } from "../config/alerts.ts";
import type { NodeConfig } from "../config/schema.ts";
import { dataAdded } from "../data/auditEntries.ts";
import type { Datasets } from "../data/datasets.ts";
import { charterChanged } from "../federation/auditEntries.ts";
import { backupNotes } from "../lifecycle/backupNotes.ts";
import { CallEntries } from "../rpc/auditEntries.ts";
import type { Store } from "../store/index.ts";
import { SOFTWARE } from "../version.ts";

interface NodeEntriesOptions {
	readonly store: Pick<Store, "audit" | "recovery" | "space">;
	readonly directory: string;
	readonly config: NodeConfig;
	readonly peer: PeerId;
	readonly onError: (error: unknown) => void;
}

/** Repeated events are counted and flushed at this interval, so each adds at most 144 entries a day. */
const REPEATS_MS = 600_000;
const BACKUP_NOTES_MS = 10_000;
/** Work in progress may add a few entries after `node.stopped`. */
const LAST_ENTRIES = 64;

export class NodeEntries {
	readonly calls: CallEntries;
	readonly #options: NodeEntriesOptions;
	readonly #log: AuditLog;
	readonly #repeats: Repeats;
	readonly #timers: NodeJS.Timeout[] = [];
	readonly #backupsInTurn = oneAtATime();
	#hasFailed = false;
	#isAfterCrash = false;

	constructor(options: NodeEntriesOptions) {
		this.#options = options;
		this.#log = options.store.audit;
		this.#repeats = new Repeats(this.#log);
		this.calls = new CallEntries(this.#log, this.#repeats, options.store.space);
	}

	/** Whether the node's previous run ended without a clean shutdown. */
	get isAfterCrash(): boolean {
		return this.#isAfterCrash;
	}

	async start(): Promise<void> {
		const { config, peer, store, onError } = this.#options;
		const configuration = { ...config, alerts: loggedAlertsConfig(config.alerts) };
		const from = Math.max(0, this.#log.size - LAST_ENTRIES);
		const [last] = await this.#log.latest(1, {
			from,
			types: ["log.began", "node.started", "node.stopped", "backup.restored"],
		});
		this.#isAfterCrash = last === undefined ? from > 0 : last.type === "node.started";
		await this.#log.append({
			type: "node.started",
			facts: {
				software: SOFTWARE,
				peer,
				organization: config.organization.name,
				configuration,
				configurationHash: toHex(sha256(Buffer.from(JSON.stringify(configuration)))),
				afterCrash: this.#isAfterCrash,
			},
		});
		if (store.recovery.damagedIndex !== undefined) this.logDamage("index");
		if (store.recovery.damagedSummary) this.logDamage("summary");
		await this.#logBackups();
		this.#timers.push(
			setInterval(() => this.#repeats.flush().catch(onError), REPEATS_MS).unref(),
			setInterval(() => this.#logBackups().catch(onError), BACKUP_NOTES_MS).unref(),
		);
	}

	/**
	 * Records the datasets of a store that predates the audit log. This also works if the first start with a
	 * log failed.
	 */
	async logEarlierDatasets(datasets: Pick<Datasets, "list" | "require">): Promise<void> {
		if (await this.#has("data.added")) return;
		const found = (await datasets.list()).map(({ name }) => datasets.require(name));
		await Promise.all(
			found.map((dataset) => this.#log.append(dataAdded(dataset, { since: dataset.addedAt }))),
		);
	}

	/** Records the charter of a store that predates the audit log. */
	async logEarlierCharter(chain: CharterChain | undefined): Promise<void> {
		if (chain !== undefined && !(await this.#has("charter.changed")))
			await this.#log.append(charterChanged(chain.federationId, chain.head));
	}

	/** Records an event that blames a peer. Returns undefined for any other event. */
	logBlame({
		type,
		job,
		data,
	}: {
		type: string;
		job?: string;
		data: JsonObject;
	}): Promise<unknown> | undefined {
		const blame = (peer: string, code: string, proven: boolean) =>
			this.#repeats.note((faults) => ({ type: "peer.blamed", job, facts: { peer, code, proven, faults } }));
		if (type === "federation.fork")
			return Promise.all((data.suspects as string[]).map((peer) => blame(peer, type, true)));
		return type.endsWith(".fault") ? blame(`${data.peer}`, `${data.code}`, data.proof === true) : undefined;
	}

	logDamage(part: string): void {
		this.#repeats.note(() => ({ type: "store.damaged", facts: { part } })).catch(this.#options.onError);
	}

	/** Records only the first fatal error, because later ones follow from it. */
	logFailure(error: unknown): void {
		if (this.#hasFailed) return;
		this.#hasFailed = true;
		// The journal itself may have failed.
		this.#log.append({ type: "node.failed", facts: { code: codeOf(error) } }).catch(() => undefined);
	}

	async stop(): Promise<void> {
		for (const timer of this.#timers) clearInterval(timer);
		try {
			await Promise.all([this.#backupsInTurn(() => {}), this.#repeats.flush()]);
			if (!this.#hasFailed) await this.#log.append({ type: "node.stopped", facts: {} });
		} catch (error) {
			if (!this.#hasFailed) throw error;
		}
	}

	async #has(type: EntryType): Promise<boolean> {
		try {
			return (await this.#log.latest(1, { types: [type] })).length > 0;
		} catch (error) {
			// Only tiles with such an entry are read. Damage to one is reported by verification and must not
			// prevent start-up.
			if (hasCode(error, "store.corrupt")) return true;
			throw error;
		}
	}

	#logBackups(): Promise<void> {
		return this.#backupsInTurn(async () => {
			for await (const facts of backupNotes(this.#options.directory))
				await this.#log.append({ type: "backup.made", facts });
		});
	}
}
