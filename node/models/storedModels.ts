/** Tells node/disk which blobs hold models, and forgets those of a removed job. */
import { traitsOf } from "../../src/catalog/techniques.ts";
import type { DiskKind } from "../api/operations/diskKinds.ts";
import type { Model } from "../store/index.ts";
import { type RecordedModels, statesIn } from "./recordedModels.ts";
import { factsOf } from "./records.ts";
import type { StartingModels } from "./startingModels.ts";

interface StoredModel {
	readonly jobId: string;
	readonly kind: DiskKind;
	readonly blob: string;
	/** The hash on the model's card. Absent for the state of a round before it. */
	readonly hash?: string;
}

export class StoredModels {
	readonly #recorded: RecordedModels;
	readonly #starting: StartingModels;
	readonly #forgetExport: (jobId: string) => void;

	/** @param forgetExport drops a job's exported files from memory */
	constructor(recorded: RecordedModels, starting: StartingModels, forgetExport: (jobId: string) => void) {
		this.#recorded = recorded;
		this.#starting = starting;
		this.#forgetExport = forgetExport;
	}

	/** Returns the states that the records of all jobs name: the latest and best models first, then the others. */
	async ofJobs(): Promise<StoredModel[]> {
		const { checkpoints } = this.#recorded;
		const latest = await this.#recorded.listWithRemoved();
		const as = (kind: DiskKind) => (model: Model) => ({
			jobId: model.jobId,
			kind,
			blob: model.parametersHash,
			hash: factsOf(model).canonicalHash,
		});
		return [
			...[...latest, ...(await checkpoints.listBest())].map(as("models")),
			...(await checkpoints.list()).map(as("checkpoints")),
			...latest.flatMap((model) =>
				statesIn(model).map((blob) => ({ jobId: model.jobId, kind: "round_data" as const, blob })),
			),
		];
	}

	starting(): ReturnType<StartingModels["list"]> {
		return this.#starting.list();
	}

	/** Whether the job makes a personal model after its last round. */
	async personalizes(jobId: string): Promise<boolean> {
		const loaded = await this.#recorded.ofJob(jobId);
		return loaded !== undefined && traitsOf(loaded.spec).personalizes;
	}

	/**
	 * Deletes a job's checkpoints, its best model and the copies of its models in memory. The record of its last model
	 * stays, for its lineage.
	 */
	forgetJob(jobId: string): Promise<void> {
		this.#recorded.shown.forgetJob(jobId);
		this.#forgetExport(jobId);
		return this.#recorded.checkpoints.forget(jobId);
	}

	/** Deletes the records of the starting models whose blobs are gone. */
	forgetStarting(blobs: ReadonlySet<string>): Promise<void> {
		return this.#starting.forget(blobs);
	}
}
