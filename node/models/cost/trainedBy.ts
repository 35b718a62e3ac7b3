/** Finds the local job that trained a starting model, even if that model has since been replaced or removed. */
import type { Store } from "../../store/index.ts";
import type { LoadedModel, RecordedModels } from "../recordedModels.ts";
import { factsOf } from "../records.ts";

/** Returns the hash of the model that a job starts from, if it names one. */
export function findStart({ spec: { model } }: Pick<LoadedModel, "spec">): string | undefined {
	return "start" in model ? model.start : undefined;
}

export class TrainedBy {
	readonly #recorded: RecordedModels;
	readonly #audit: Store["audit"];
	/** By hash, the jobs whose rounds have produced a model, as far as the audit log has been read. */
	readonly #logged = new Map<string, Set<string>>();
	#readEntries = 0;

	constructor(recorded: RecordedModels, audit: Store["audit"]) {
		this.#recorded = recorded;
		this.#audit = audit;
	}

	/** Returns the ID of the job that produced the model with this hash. */
	async find(hash: string): Promise<string | undefined> {
		const { checkpoints } = this.#recorded;
		const stored = await Promise.all([
			this.#recorded.listWithRemoved(),
			checkpoints.list(),
			checkpoints.listBest(),
		]);
		const jobIds = stored.flat().flatMap((one) => (factsOf(one).canonicalHash === hash ? one.jobId : []));
		return (await this.#select(jobIds, hash)) ?? (await this.#select(await this.#searchLog(hash), hash));
	}

	/** A job whose rounds were void has the hash of its own starting model, but did not produce it. */
	async #select(jobIds: Iterable<string>, hash: string): Promise<string | undefined> {
		for (const jobId of jobIds) {
			const loaded = await this.#recorded.ofJob(jobId);
			if (loaded !== undefined && findStart(loaded) !== hash) return jobId;
		}
		return undefined;
	}

	async #searchLog(hash: string): Promise<Iterable<string>> {
		const to = this.#audit.size;
		for await (const entry of this.#audit.entries({
			types: ["model.recorded"],
			from: this.#readEntries,
			to,
		})) {
			if (entry.type !== "model.recorded" || entry.job === undefined) continue;
			const { hash: recorded } = entry.facts;
			this.#logged.set(recorded, (this.#logged.get(recorded) ?? new Set<string>()).add(entry.job));
		}
		this.#readEntries = to;
		return this.#logged.get(hash) ?? [];
	}
}
