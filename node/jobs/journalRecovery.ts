/** Crash recovery: reconciles round history, budget charges and audit entries with the journal at startup. */
import { hasCohorts } from "../store/jobRecords/cohortJobs.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import type { Runs } from "./runs/runs.ts";
import type { JobEntries } from "./state/auditEntries.ts";
import type { JobStates } from "./state/jobStates.ts";
import type { RecordKeeping } from "./state/recordKeeping.ts";
import type { RoundHistory } from "./state/roundHistory.ts";

interface Parts {
	readonly history: RoundHistory;
	readonly runs: Runs;
	readonly keeping: RecordKeeping;
	readonly states: JobStates;
	readonly entries: JobEntries;
}

export class JournalRecovery {
	readonly #options: JobsOptions;
	readonly #parts: Parts;

	constructor(options: JobsOptions, parts: Parts) {
		this.#options = options;
		this.#parts = parts;
	}

	/** Reconciles each job's round history and budget charges with the journal. */
	async recover(): Promise<void> {
		const history = this.#parts.history;
		const isComplete = await history.isComplete();
		for (const [kind, written] of isComplete ? this.#options.records : await this.#recordsOfRuns()) {
			const run = this.#parts.runs.writing(kind);
			if (run === undefined) continue;
			const agreement = this.#options.records.get(`agreement/${run.jobId}`) ?? [];
			const recovered = await run.kind.recover(run.jobId, written, hasCohorts(agreement));
			await this.#parts.keeping.recover(recovered);
			if (!this.#parts.states.hasEnded(run.jobId)) await this.#parts.entries.recover(run.jobId, recovered);
			await history.complete(run.jobId, recovered.rounds);
		}
		if (!isComplete) await history.noteComplete();
	}

	/** Replays the whole journal, by record kind. Startup loads only the records that are still needed. */
	async #recordsOfRuns(): Promise<ReadonlyMap<string, readonly Uint8Array[]>> {
		const records = new Map<string, Uint8Array[]>();
		for await (const { kind, body } of this.#options.store.journal.replay()) {
			if (this.#parts.runs.writing(kind) === undefined) continue;
			const known = records.get(kind);
			if (known === undefined) records.set(kind, [body]);
			else known.push(body);
		}
		return records;
	}
}
