/** Crash recovery: reconciles round history, budget charges and audit entries with the journal at startup. */
import { isStoreFailure } from "../store/index.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import type { Recovered, RoundModel, RunKind } from "./runs/run.ts";
import { type RecordedJob, recordedJob } from "./runs/settlement.ts";
import { AGREEMENT, agreementKind } from "./runtime/agreementRecords.ts";
import type { SharedParts } from "./sharedParts.ts";

type Parts = Pick<SharedParts, "history" | "runs" | "keeping" | "states" | "entries">;

export class JournalRecovery {
	readonly #options: JobsOptions;
	readonly #parts: Parts;

	constructor(options: JobsOptions, parts: Parts) {
		this.#options = options;
		this.#parts = parts;
	}

	/**
	 * Reconciles each job's round history and budget charges with the journal.
	 * @returns by job id, the last models, and the errors of the jobs for which it failed. Their unsettled charges stay spent.
	 * @throws AlthingError if the store has failed
	 */
	async recover(): Promise<{
		models: ReadonlyMap<string, RoundModel>;
		errors: ReadonlyMap<string, unknown>;
	}> {
		const { history, runs } = this.#parts;
		const isComplete = await history.isComplete();
		const models = new Map<string, RoundModel>();
		const errors = new Map<string, unknown>();

		const records = isComplete ? this.#options.records : await this.#recordsOfJobs();
		for (const [kind, written] of records) {
			const run = runs.writing(kind);
			if (run === undefined) continue;
			try {
				const agreement = records.get(agreementKind(run.jobId)) ?? [];
				const { model } = await this.recoverJob(run.jobId, run.kind, written, recordedJob(agreement));
				if (model !== undefined) models.set(run.jobId, model);
			} catch (error) {
				if (isStoreFailure(error)) throw error;
				this.#options.log.error({ job: run.jobId, err: error }, "could not reconcile a job with the journal");
				errors.set(run.jobId, error);
			}
		}

		if (!isComplete && errors.size === 0) await history.noteComplete();
		return { models, errors };
	}

	/** Reconciles one job whose run is stopped. @param written its run's records, in order */
	async recoverJob(
		jobId: string,
		kind: RunKind,
		written: readonly Uint8Array[],
		job: RecordedJob,
	): Promise<Recovered> {
		const { keeping, states, entries, history } = this.#parts;
		const recovered = await kind.recover(jobId, written, job);

		await keeping.recover(recovered, job.promise);
		// A job may have failed between a round's certificate and its audit entry.
		if (!states.hasEnded(jobId) || states.isStopped(jobId)) await entries.recover(jobId, recovered);
		await history.complete(jobId, recovered.rounds);
		return recovered;
	}

	/** Replays the whole journal, by record kind. Startup loads only the records that are still needed. */
	async #recordsOfJobs(): Promise<ReadonlyMap<string, readonly Uint8Array[]>> {
		const records = new Map<string, Uint8Array[]>();
		for await (const { kind, body } of this.#options.store.journal.replay()) {
			if (this.#parts.runs.writing(kind) === undefined && !kind.startsWith(`${AGREEMENT}/`)) continue;
			records.getOrInsert(kind, []).push(body);
		}
		return records;
	}
}
