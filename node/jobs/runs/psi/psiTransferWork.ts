/**
 * Executes the tasks of PSI by oblivious transfer. An exchange lives in memory shared with the worker
 * threads, so a crash starts a new one.
 */

import { randomBytes } from "#crypto/primitives/random.ts";
import { HASH_BYTES } from "#crypto/psi/keyHash.ts";
import type { TransferResult, TransferTask } from "#protocols/psi/index.ts";
import { hashesFrom } from "#src/techniques/psi/lists/keyList.ts";
import {
	ReceiverExchange,
	SenderExchange,
	type TransferExchange,
} from "#src/techniques/psi/transfer/exchange.ts";
import { TRANSFER_LISTS } from "#src/techniques/psi/transfer/lists.ts";
import type { TransferWorkerTasks } from "#src/techniques/psi/transfer/workerTasks.ts";
import { listIdOf } from "../../admission/keyQuota.ts";
import type { LocalWork, WorkerTasks } from "../../tasks/localWork.ts";
import type { ChargedJob } from "../../tasks/roundCharges.ts";
import type { PsiFiles } from "./psiFiles.ts";
import type { PsiKeys, PsiSetting } from "./psiKeys.ts";

/** The number of key hashes read per batch. */
const READ_AT_ONCE = 65_536;

export class PsiTransferWork {
	readonly #keys: PsiKeys;
	readonly #atSite: WorkerTasks<TransferWorkerTasks>;
	/** Keyed by the job's files, so that an exchange is released with them. */
	readonly #exchanges = new WeakMap<PsiFiles, Promise<TransferExchange>>();
	readonly #listIds = new WeakMap<TransferExchange, string>();

	constructor(site: LocalWork, keys: PsiKeys) {
		this.#keys = keys;
		this.#atSite = site.tasks<TransferWorkerTasks>();
	}

	async execute(job: ChargedJob, setting: PsiSetting, task: TransferTask): Promise<TransferResult> {
		if (task.kind === "hash") return this.#keys.hash(job, setting);
		const files = this.#keys.filesOf(job.jobId);
		if (task.kind === "open") this.#exchanges.set(files, this.#open(job, files, task));
		const exchange = await (this.#exchanges.get(files) as Promise<TransferExchange>);
		switch (task.kind) {
			case "open":
				return { kind: "opened" };
			case "give":
				return { kind: "given", content: await exchange.give(task.list, task.chunk) };
			case "take": {
				const keys = await exchange.take(task.list, task.chunk, task.content);
				await this.#count(exchange, setting, task, keys);
				return { kind: "taken", keys };
			}
			case "match":
				return { kind: "matched", common: await exchange.match() };
			case "list":
				return this.#keys.learn(job, setting, exchange.common.bytes);
		}
	}

	/** The receiver states its number of keys in its offer. The sender's keys arrive as tags. */
	async #count(
		exchange: TransferExchange,
		{ count, maximumKeys }: PsiSetting,
		{ list, chunk, content }: Extract<TransferTask, { kind: "take" }>,
		offeredKeys: number | undefined,
	): Promise<void> {
		const id = this.#listIds.get(exchange) ?? listIdOf(randomBytes(32));
		this.#listIds.set(exchange, id);
		const { chunkUnits, unitBytes } = TRANSFER_LISTS.tags;
		if (list === "tags")
			await count({ id, keys: chunk * chunkUnits + content.length / unitBytes, maximumKeys });
		// The protocol refuses a longer list.
		else if (offeredKeys !== undefined && offeredKeys <= maximumKeys)
			await count({ id, keys: offeredKeys, maximumKeys: offeredKeys });
	}

	async #open(
		job: ChargedJob,
		{ keys: directory }: PsiFiles,
		{ exchange, role, keys }: Extract<TransferTask, { kind: "open" }>,
	): Promise<TransferExchange> {
		const hashes = new Uint8Array(new SharedArrayBuffer(keys * HASH_BYTES));
		for (let from = 0; from < keys; from += READ_AT_ONCE)
			hashes.set(await hashesFrom(directory, from, READ_AT_ONCE), from * HASH_BYTES);
		const Side = role === "receiver" ? ReceiverExchange : SenderExchange;
		return Side.open(exchange, new Uint32Array(hashes.buffer), (name, task) => this.#atSite(job, name, task));
	}
}
