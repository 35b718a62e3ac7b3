/** Runs the ledger's audits on a worker thread, one at a time, keeps their checkpoint and logs their results. */
import { setTimeout as delay } from "node:timers/promises";
import { AlthingError, hasCode } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { AuditReport } from "#src/privacy/budget/audit.ts";
import { oneAtATime } from "../../api/oneAtATime.ts";
import { NO_TIME_LIMIT_MS } from "../../api/untimedMethods.ts";
import type { CheckWatch, OnProgress } from "../../audit/checkWatch.ts";
import { StoredCache } from "../../audit/storedCache.ts";
import type { Store } from "../../store/index.ts";
import type { Block } from "../../store/journalArchive.ts";
import { createWorkerPool, type WorkerPool } from "../../workers/workerPool.ts";
import type { Budgets } from "../budgets.ts";
import { type AuditCheckpoint, CHECKPOINT_FORMAT } from "./checkpoint.ts";
import type { Replayed } from "./replay.ts";
import type { ReplayStep, ReplayTask } from "./replayWorker.ts";

/** While jobs run, the pauses after which a difference is looked for again. They add up to two minutes. */
const SETTLING_MS = [500, 2000, 7500, 30_000, 80_000];
/** Only a full replay rereads old records, and adds up charges without the ledger in use. */
const FULL_REPLAY_MS = 30 * 86_400_000;
const YOUNG_GENERATION_MIB = 6;

export interface LedgerAuditsOptions {
	readonly store: Pick<Store, "audit" | "collection" | "journal">;
	readonly budgets: Pick<Budgets, "answers" | "ledger">;
	/** This node's peer ID. */
	readonly self: PeerId;
	/** Is told of progress and failures. */
	readonly watch?: Pick<CheckWatch, "run">;
	readonly runningJobs?: () => number;
}

type Findings = Pick<AuditReport, "differences" | "overdrawn">;

/** What the passes of one audit share. */
interface Run {
	readonly thread: WorkerPool<ReplayTask, ReplayStep>;
	readonly signal: AbortSignal;
	readonly onProgress: OnProgress;
}

export class LedgerAudits {
	readonly #options: LedgerAuditsOptions;
	readonly #checkpoint: StoredCache<AuditCheckpoint>;
	/** The Unix time in ms of the last full replay. */
	readonly #replayedMs: StoredCache<number>;
	readonly #inTurn = oneAtATime();
	/** The messages of the last audit's differences, which need no time to settle. */
	#confirmed: ReadonlySet<string> = new Set();

	constructor(options: LedgerAuditsOptions) {
		this.#options = options;
		this.#checkpoint = new StoredCache(options.store, "ledger-audit", CHECKPOINT_FORMAT);
		this.#replayedMs = new StoredCache(options.store, "ledger-replayed", 1);
	}

	/**
	 * Replays the whole journal, whatever the checkpoint says, and replaces the checkpoint.
	 * @throws AlthingError `store.corrupt`, or the error of a record that cannot be decoded
	 */
	auditAll(signal: AbortSignal): Promise<AuditReport> {
		return this.#audit(signal, async (run) => (await this.#pass(run, undefined)).whole as AuditReport);
	}

	/**
	 * Audits the records after the checkpoint, or all if there is none or the last full replay is a month old. The findings cover the whole ledger.
	 * @throws as {@link auditAll}
	 */
	auditNew(signal: AbortSignal): Promise<Findings> {
		return this.#audit(signal, async (run): Promise<Findings> => {
			const overdrawn = await this.#overdrawn();
			const isDue = Math.abs(Date.now() - ((await this.#replayedMs.read()) ?? 0)) >= FULL_REPLAY_MS;
			const checkpoint = isDue ? undefined : await this.#checkpoint.read();
			// Only a full replay may withdraw what a full replay has found.
			const isUsable = checkpoint?.overdrawn.every((account) => overdrawn.includes(account));
			const { whole, differences } = await this.#pass(run, isUsable ? checkpoint : undefined);
			return whole ?? { differences, overdrawn };
		});
	}

	#audit<Found extends Findings>(signal: AbortSignal, find: (run: Run) => Promise<Found>): Promise<Found> {
		const { store, watch } = this.#options;
		const audit = async (onProgress: OnProgress): Promise<Found> => {
			const logSize = store.audit.size;
			await using thread = createWorkerPool<ReplayTask, ReplayStep>({
				script: new URL("./replayWorker.ts", import.meta.url),
				threads: 1,
				youngGenerationMiB: YOUNG_GENERATION_MIB,
			});
			const found = await find({ thread, signal, onProgress });
			const differences = await this.#lasting(found.differences, { thread, signal, onProgress() {} });

			const facts = { differences: differences.length, overdrawn: found.overdrawn.length, logSize };
			await store.audit.append({ type: "observed.ledger", facts });
			return { ...found, differences };
		};
		return this.#inTurn(() => watch?.run("ledger", audit, signal) ?? audit(() => {}));
	}

	/**
	 * Returns the differences that later passes confirm. A round's certificate, its final charge and its execution are
	 * separate records, so a pass that ends between them sees a difference that is about to close.
	 */
	async #lasting(found: Findings["differences"], run: Run): Promise<Findings["differences"]> {
		const { runningJobs = () => 0 } = this.#options;
		let lasting = found;
		for (const pauseMs of SETTLING_MS) {
			if (lasting.every(({ message }) => this.#confirmed.has(message))) break;
			const isBusy = runningJobs() > 0;
			if (isBusy) await delay(pauseMs, undefined, { signal: run.signal });

			const { differences } = await this.#pass(run, await this.#checkpoint.read());
			const still = new Set(differences.map(({ message }) => message));
			lasting = lasting.filter(({ message }) => still.has(message));
			if (!isBusy) break;
		}
		this.#confirmed = new Set(lasting.map(({ message }) => message));
		return lasting;
	}

	async #pass(run: Run, checkpoint: AuditCheckpoint | undefined): Promise<Replayed> {
		try {
			const replayed = await this.#replay(run, checkpoint);
			await this.#checkpoint.write(replayed.checkpoint);
			if (checkpoint === undefined) await this.#replayedMs.write(Date.now());
			return replayed;
		} catch (error) {
			if (run.signal.aborted || !(error instanceof AlthingError)) throw error;
			// Otherwise the next audit would pass over the records that this one could not read.
			await this.#checkpoint.forget();
			// The positions in a checkpoint do not fit a journal that was put back from a copy.
			if (checkpoint !== undefined && hasCode(error, "store.corrupt")) return this.#pass(run, undefined);
			throw error;
		}
	}

	/** Gives the thread each block that it wants. Reading one takes about a millisecond of the event loop. */
	async #replay(
		{ thread, signal, onProgress }: Run,
		checkpoint: AuditCheckpoint | undefined,
	): Promise<Replayed> {
		const { store, self } = this.#options;
		const { lastSequence } = store.journal;
		const options = { signal, timeoutMs: NO_TIME_LIMIT_MS };
		let blocks: AsyncGenerator<Block, void> | undefined;
		try {
			let step = await thread.run({ order: { self, lastSequence, checkpoint } }, options);
			while (!step.done) {
				if (step.value !== "next") {
					await blocks?.return();
					blocks = store.journal.blocks(step.value.after);
				}
				const block = (await blocks?.next())?.value ?? undefined;
				onProgress(Math.min(lastSequence, block?.records.at(-1)?.sequence ?? lastSequence), lastSequence);
				step = await thread.run({ block }, options);
			}
			return step.value;
		} finally {
			await blocks?.return();
		}
	}

	/** Sums need every charge, so they are taken from the ledger in use, which was built from the same entries. */
	async #overdrawn(): Promise<readonly string[]> {
		const { budgets } = this.#options;
		const { ledger } = budgets;
		// Otherwise the tight accountant would run on the event loop.
		for (const { id, composition, limits } of ledger.accounts())
			if (composition === "planned" && ledger.totals.epsilonIfPlanned(id) > limits.epsilon)
				await budgets.answers(ledger.totals.periodQueries(id));
		return ledger.totals.overdrawn();
	}
}
