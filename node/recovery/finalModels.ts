/** Finds the final models that a store's journal names, so that a backup can report those whose files are gone. */
import { REMOVED_JOBS } from "../models/removedJobs.ts";
import { type decodeChange, JOBS, MODELS } from "../store/index.ts";

export class FinalModels {
	/** The blob of each job's latest model. */
	readonly #blobs = new Map<string, string>();
	/** A running job replaces its model during the verification, so only these jobs count. */
	readonly #completed = new Set<string>();
	readonly #removed = new Set<string>();

	/** Takes the journal's changes in order. A store that has not been migrated yet may lack a field. */
	note({ collection, key: jobId, value }: ReturnType<typeof decodeChange>): void {
		const { status, parametersHash } = Object(value);
		if (collection === JOBS.name && status === "completed") this.#completed.add(jobId);
		if (collection === REMOVED_JOBS.name) this.#removed.add(jobId);
		if (collection !== MODELS.name) return;

		if (typeof parametersHash === "string") this.#blobs.set(jobId, parametersHash);
		else this.#blobs.delete(jobId);
	}

	/** Returns the ids of the jobs whose model is not among these blobs, and was not removed on purpose. */
	listLost(blobs: ReadonlySet<string>): string[] {
		return [...this.#blobs].flatMap(([jobId, blob]) =>
			this.#completed.has(jobId) && !this.#removed.has(jobId) && !blobs.has(blob) ? jobId : [],
		);
	}
}
