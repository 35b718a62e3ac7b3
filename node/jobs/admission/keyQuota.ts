/**
 * The yearly quota of keys that other organizations test against a dataset (`policy.keysQueriedPerYear`). A job's file
 * only bounds the lists, usually far too high, so keys are counted as they arrive and before they are answered. A job
 * that would exceed the quota halts until a person lets it continue.
 */

import { z } from "zod";
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { markJob } from "#src/privacy/budget/attribution.ts";
import type { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import { oneAtATime } from "../../api/oneAtATime.ts";
import { defineCollection } from "../../store/collection.ts";
import type { Store } from "../../store/index.ts";

const YEAR_MS = 365 * 24 * 3600 * 1000;
const count = z.int().min(0);

const jobKeysSchema = z.strictObject({
	/** Id of the dataset's budget account, which outlasts the dataset's name. */
	account: z.string(),
	/** Unix time of the last count, by this node's clock. */
	countedMs: count,
	keys: count,
	/** The number of keys that a person approved. The job may reach it regardless of the quota. */
	approvedKeys: count,
	/** The value of `keys` in the job's last audit entry. */
	loggedKeys: count,
	/** The last list counted, so that an exchange that resumes after a crash is not counted twice. */
	last: z.strictObject({ list: z.string(), keys: count }).optional(),
});
type JobKeys = z.infer<typeof jobKeysSchema>;
const QUERIED_KEYS = defineCollection("queried-keys", jobKeysSchema, "keep");

export interface KeyQuotaOptions {
	readonly store: Pick<Store, "collection" | "audit">;
	readonly budgets: { readonly ledger: Pick<BudgetLedger, "account" | "isUnattributed"> };
	readonly policy: KeyPolicy;
	/** The jobs that went on after the backup of a restored node. They count with the most keys that they allow. */
	readonly former?: {
		withMissedKeys(): readonly { jobId: string; dataset: string; keys: number; countedMs: number }[];
	};
}

interface KeyPolicy {
	readonly exactResultsPerYear: number;
	readonly keysQueriedPerYear?: number | undefined;
}

/** With the default of 100 exact results, one list of a job's default size fits, padding included. */
const DEFAULT_KEYS_PER_RESULT = 20_000;

/**
 * Returns the policy's yearly key quota. By default it is proportional to the allowed number of exact
 * results.
 */
export function keysPerYearOf({ keysQueriedPerYear, exactResultsPerYear }: KeyPolicy): number {
	return keysQueriedPerYear ?? DEFAULT_KEYS_PER_RESULT * exactResultsPerYear;
}

interface CountedJob {
	readonly jobId: string;
	readonly spec: { readonly data: { readonly set: string } };
}

/** Another organization's list of keys, as far as it has arrived. */
export interface QueriedList {
	/**
	 * Identifies one answer to the list. Every new answer is counted, because the list may hold different keys.
	 */
	readonly id: string;
	readonly keys: number;
	/** An upper bound on the list's final length. */
	readonly maximumKeys: number;
}

/**
 * Derives a list's id from a secret that this node drew for one answer. Another party could reuse an id of
 * its own choice.
 */
export function listIdOf(secret: Uint8Array): string {
	return toHex(hashFields("althing/queried-list/1", secret));
}

/** Tracks the key counts of all jobs on this node. */
export class KeyQuota {
	readonly #options: KeyQuotaOptions;
	/**
	 * Key counts by job id. Checks and changes are synchronous, so concurrent jobs cannot both take the last
	 * keys.
	 */
	readonly #jobs = new Map<string, JobKeys>();
	#loaded: Promise<void> | undefined;

	constructor(options: KeyQuotaOptions) {
		this.#options = options;
	}

	/** Keys counted against a dataset's account within 365 days. */
	async keysThisYear(dataset: string): Promise<number> {
		await this.#load();
		return this.#used(this.#accountOf(dataset));
	}

	/** Records that a person approved a job that queries up to this many keys. Durable when it resolves. */
	async approve(job: CountedJob, approvedKeys: number): Promise<void> {
		await this.#load();
		await this.#update(job, { approvedKeys });
	}

	/**
	 * Returns the key counter for one run of a job.
	 * @param onHalted receives the reason why the job needs approval
	 */
	async meter(job: CountedJob, onHalted: (reason: string) => void | Promise<void>): Promise<KeyMeter> {
		await this.#load();
		return new KeyMeter({
			read: () => this.#of(job),
			update: (changes) => this.#update(job, changes),
			keysThisYear: () => this.#used(this.#accountOf(job.spec.data.set)),
			keysPerYear: keysPerYearOf(this.#options.policy),
			log: (facts) => {
				const subject = { job: job.jobId, dataset: job.spec.data.set };
				return this.#options.store.audit.append({ type: "job.keys_queried", ...subject, facts });
			},
			onHalted,
		});
	}

	#load(): Promise<void> {
		this.#loaded ??= (async () => {
			for await (const [jobId, keys] of this.#stored.entries()) this.#jobs.set(jobId, keys);
		})();
		return this.#loaded;
	}

	get #stored() {
		return this.#options.store.collection(QUERIED_KEYS);
	}

	#accountOf(dataset: string): string {
		return this.#options.budgets.ledger.account(dataset)?.id ?? dataset;
	}

	/** Whether a missed job may have read an account's records. */
	#mayHaveAnswered(account: string, dataset: string, jobId: string): boolean {
		const accounts = [dataset, markJob(dataset, jobId)].map((name) => this.#accountOf(name));
		return accounts.includes(account) || this.#options.budgets.ledger.isUnattributed(dataset, jobId);
	}

	#used(account: string): number {
		const sinceMs = Date.now() - YEAR_MS;
		const byJob = new Map<string, number>();
		for (const [jobId, job] of this.#jobs)
			if (job.account === account && job.countedMs >= sinceMs) byJob.set(jobId, job.keys);
		for (const { jobId, dataset, keys, countedMs } of this.#options.former?.withMissedKeys() ?? [])
			if (this.#mayHaveAnswered(account, dataset, jobId) && countedMs >= sinceMs)
				byJob.set(jobId, Math.max(keys, byJob.get(jobId) ?? 0));
		return [...byJob.values()].reduce((sum, keys) => sum + keys, 0);
	}

	#of({ jobId, spec }: CountedJob): JobKeys {
		const account = this.#accountOf(spec.data.set);
		return this.#jobs.get(jobId) ?? { account, countedMs: 0, keys: 0, approvedKeys: 0, loggedKeys: 0 };
	}

	#update(job: CountedJob, changes: Partial<JobKeys>): Promise<void> {
		// Keys count against the records that answer them, which may have been replaced since the approval.
		const account = changes.keys === undefined ? {} : { account: this.#accountOf(job.spec.data.set) };
		const updated = { ...this.#of(job), ...changes, ...account };
		this.#jobs.set(job.jobId, updated);
		return this.#stored.put(job.jobId, updated);
	}
}

interface MeterParts {
	read(): JobKeys;
	/** Takes effect immediately, and is durable when it resolves. */
	update(changes: Partial<JobKeys>): Promise<void>;
	keysThisYear(): number;
	readonly keysPerYear: number;
	log(facts: { readonly keys: number; readonly keysThisYear: number }): Promise<unknown>;
	onHalted(reason: string): void | Promise<void>;
}

/** Counts the keys of one run of a job, and halts it at the quota. */
export class KeyMeter {
	readonly #parts: MeterParts;
	/** Keys counted, by list id. */
	readonly #lists = new Map<string, number>();
	readonly #inTurn = oneAtATime();
	#resume: (() => void) | undefined;
	#isStopped = false;

	constructor(parts: MeterParts) {
		this.#parts = parts;
		const { last } = parts.read();
		if (last !== undefined) this.#lists.set(last.list, last.keys);
	}

	/** Returns the job's total count so far, for `job show`. Empty if no keys were counted. */
	view(): { readonly keysQueried?: number } {
		const { keys } = this.#parts.read();
		return keys === 0 ? {} : { keysQueried: keys };
	}

	get isHalted(): boolean {
		return this.#resume !== undefined;
	}

	/** Whether a protocol's output is withheld, because it would replace the halt's reason in the job's state. */
	overrides({ kind }: { readonly kind: string }): boolean {
		return this.isHalted && (kind === "waits" || kind === "continues");
	}

	/**
	 * Resolves once the list's keys are counted on disk and may be answered.
	 * @throws AlthingError `job.stopped` if the run stops first
	 */
	count(list: QueriedList): Promise<void> {
		return this.#inTurn(() => this.#count(list));
	}

	/**
	 * Lets the job answer the list that halted it.
	 * @returns false if the job is not halted
	 */
	agree(): boolean {
		const resume = this.#resume;
		this.#resume = undefined;
		resume?.();
		return resume !== undefined;
	}

	/**
	 * Rejects pending counts, and writes the job's total to the audit log if it has grown since the last entry.
	 */
	stop(): Promise<void> {
		this.#isStopped = true;
		this.agree();
		return this.#inTurn(async () => {
			const { keys, loggedKeys } = this.#parts.read();
			if (keys === loggedKeys) return;
			await this.#parts.log({ keys, keysThisYear: this.#parts.keysThisYear() });
			await this.#parts.update({ loggedKeys: keys });
		});
	}

	async #count({ id, keys: listKeys, maximumKeys }: QueriedList): Promise<void> {
		const { read, update, keysThisYear, keysPerYear } = this.#parts;
		this.#requireRunning();
		const added = listKeys - (this.#lists.get(id) ?? 0);
		if (added <= 0) return;
		const keys = read().keys + added;
		let { approvedKeys } = read();
		if (keys > approvedKeys && keysThisYear() + added > keysPerYear) {
			await this.#haltUntilAgreed(haltReason(listKeys, maximumKeys, keysThisYear(), keysPerYear));
			this.#requireRunning();
			approvedKeys = keys + Math.max(0, maximumKeys - listKeys);
		}
		await update({ keys, approvedKeys, countedMs: Date.now(), last: { list: id, keys: listKeys } });
		this.#lists.set(id, listKeys);
	}

	async #haltUntilAgreed(reason: string): Promise<void> {
		const agreed = new Promise<void>((resolve) => {
			this.#resume = resolve;
		});
		// Do not await the report first: it may itself be waiting for the run to stop.
		await Promise.race([agreed, Promise.resolve(this.#parts.onHalted(reason)).then(() => agreed)]);
	}

	#requireRunning(): void {
		if (this.#isStopped)
			throw new AlthingError("job.stopped", "The job stopped before its record key queries were answered.");
	}
}

function haltReason(keys: number, maximumKeys: number, keysThisYear: number, keysPerYear: number): string {
	const text = (number: number) => number.toLocaleString("en-US");
	const length = maximumKeys > keys ? `between ${text(keys)} and ${text(maximumKeys)}` : text(keys);
	return `another organization is querying ${length} keys against this dataset for exact answers. This node has answered ${text(keysThisYear)} within a year, and policy.keysQueriedPerYear allows ${text(keysPerYear)} without approval. Run \`althing job continue\` to answer, or \`althing job abort\` to refuse`;
}
