/**
 * Records each job's models in order. A model that is not due (`JobModel.isRecordedAfter`) is held back until a later
 * one replaces it, someone asks for it, or a short time has passed.
 */
import { oneAtATime } from "../../api/oneAtATime.ts";
import type { Blobs } from "../../store/blobs.ts";

/** The longest time for which a job's record lags behind its rounds, as a backup would find it. */
const MAX_LAG_MS = 2000;

type RecordModel = () => Promise<void>;

interface Queue {
	/** A record is read and then replaced, so two at once could leave the older model. */
	readonly inTurn: ReturnType<typeof oneAtATime>;
	/** The number of records that are being written or wait for their turn. */
	pending: number;
	/** The states of the models that were held back, which the next rounds would delete before they are recorded. */
	states: string[];
	heldBack?: RecordModel | undefined;
	timer?: NodeJS.Timeout | undefined;
}

export class DueModels {
	readonly #blobs: Pick<Blobs, "hold">;
	readonly #onError: (jobId: string, error: unknown) => void;
	readonly #queues = new Map<string, Queue>();

	/** @param onError called if a model that was held back cannot be recorded. The job keeps its earlier model. */
	constructor(blobs: Pick<Blobs, "hold">, onError: (jobId: string, error: unknown) => void) {
		this.#blobs = blobs;
		this.#onError = onError;
	}

	/** Replaces the model that is held back. @param stateHash in hex */
	async holdBack(jobId: string, stateHash: string, record: RecordModel): Promise<void> {
		const queue = this.#queueOf(jobId);
		queue.heldBack = record;
		queue.timer ??= setTimeout(() => void this.#flushJob(jobId), MAX_LAG_MS).unref();
		await this.#pin(jobId, queue, queue.pending === 0 ? [stateHash] : [...queue.states, stateHash]);
	}

	/** Records a model instead of the one that is held back. */
	async record(jobId: string, record: RecordModel): Promise<void> {
		const queue = this.#queueOf(jobId);
		clearTimeout(queue.timer);
		queue.timer = undefined;
		queue.heldBack = undefined;
		queue.pending++;
		await queue.inTurn(record).finally(() => queue.pending--);

		if (queue.pending > 0 || queue.heldBack !== undefined || this.#queues.get(jobId) !== queue) return;
		this.#queues.delete(jobId);
		if (queue.states.length > 0) await this.#pin(jobId, queue, []);
	}

	/** Resolves when the jobs whose ids have this prefix have recorded their newest models. Never rejects. */
	async flush(prefix = ""): Promise<void> {
		const jobIds = [...this.#queues.keys()].filter((jobId) => jobId.startsWith(prefix));
		await Promise.all(jobIds.map((jobId) => this.#flushJob(jobId)));
	}

	async #flushJob(jobId: string): Promise<void> {
		const { heldBack, inTurn } = this.#queueOf(jobId);
		if (heldBack === undefined) await inTurn(async () => {});
		else await this.record(jobId, heldBack).catch((error: unknown) => this.#onError(jobId, error));
	}

	#queueOf(jobId: string): Queue {
		return this.#queues.getOrInsertComputed(jobId, () => ({ inTurn: oneAtATime(), pending: 0, states: [] }));
	}

	#pin(jobId: string, queue: Queue, states: string[]): Promise<void> {
		queue.states = states;
		return this.#blobs.hold(`newest model of ${jobId}`, states);
	}
}
