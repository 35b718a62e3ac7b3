/**
 * Models that jobs start from, keyed by the hash on their card. They are imported from a file, taken from a
 * local job, or fetched from another member. The packed models that studies validate are stored in the same way, keyed by
 * their digest. They are kept until the data of every job that started from them
 * is removed, because a job that resumes after a restart needs them. An imported one is kept permanently.
 */
import { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";
import { hasSameExpressions } from "../../src/data/derivation/narrowing.ts";
import { REHEARSAL_MODEL_WARNING } from "../../src/data/rehearsalSchema.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { isSameShape } from "../../src/jobs/keys/describedRecords.ts";
import type { StartingModel, ValidatedModel } from "../../src/jobs/traits.ts";
import type { TrainedModel } from "../../src/learning/formats/trainedModel.ts";
import { float32AsBytes } from "../../src/learning/littleEndian.ts";
import { parameterCount } from "../../src/learning/model.ts";
import { trainableModel } from "../../src/techniques/training/job/startingModel.ts";
import type { JsonObject } from "../api/common.ts";
import type { ImportedModel } from "../api/jobs/models.ts";
import { defineCollection } from "../store/collection.ts";
import type { Collection, Store } from "../store/index.ts";

const keptSchema = z.strictObject({
	hash: z.string(),
	blob: z.string(),
	isImported: z.literal(true).optional(),
});
const STARTING_MODELS = defineCollection("starting-models", keptSchema, "keep");

export interface StartingModelsOptions {
	readonly store: Pick<Store, "blobs" | "collection">;
	/** Looks up the global model of a local job by hash. */
	readonly trained: (hash: string) => Promise<TrainedModel | undefined>;
	/** Returns the error that says so, if the local job that trained the model with this hash was removed. */
	readonly removal?: (hash: string) => Promise<Error | undefined>;
	/** Looks up the schema with which a local job trained the model with this hash. */
	readonly trainedWith?: (hash: string) => Promise<DatasetSchema | undefined>;
	/** Returns a warning if the local job that trained the model with this hash has not completed. */
	readonly unfinishedWarning?: (hash: string) => Promise<string | undefined>;
	/** Looks up an attached trainer's initial parameters by hash. */
	readonly attached?: (hash: string) => Float32Array | undefined;
	/** The maximum size of parameters that other members accept in one transfer. */
	readonly largestBytes: number;
}

export class StartingModels {
	readonly #options: StartingModelsOptions;
	readonly #kept: Collection<z.infer<typeof keptSchema>>;

	constructor(options: StartingModelsOptions) {
		this.#options = options;
		this.#kept = options.store.collection(STARTING_MODELS);
	}

	/** @throws AlthingError as `readModelFile` */
	async import({ path }: { path: string }): Promise<ImportedModel> {
		const { readModelFile } = await import("./modelFile.ts");
		const { data, isRehearsed, ...trained } = await readModelFile(path, this.#options.largestBytes);
		const { model, parameters, choice } = trainableModel(trained);
		await this.#keep(choice.start, parameters, true);
		return {
			hash: choice.start,
			parameterCount: parameterCount(model),
			features: model.inputs,
			task: model.task,
			model: JSON.parse(JSON.stringify(choice)) as JsonObject,
			...(data && { data: data as JsonObject }),
			...(isRehearsed && { warning: REHEARSAL_MODEL_WARNING }),
		};
	}

	/**
	 * Returns a copy of a job's starting parameters if this node has them, and stores them.
	 * @throws AlthingError `job.other_starting_model`
	 */
	async find(start: StartingModel): Promise<Float32Array | undefined> {
		const kept = await this.#read(start);
		if (kept !== undefined) return kept;
		const elsewhere =
			this.#options.attached?.(start.hash) ?? (await this.#options.trained(start.hash))?.parameters;
		if (elsewhere === undefined) return undefined;
		await this.take(start, float32AsBytes(elsewhere));
		return await this.#read(start);
	}

	/** Returns the bytes of a model that a study validates, if this node has them. */
	async findPacked({ digest }: Pick<ValidatedModel, "digest">): Promise<Uint8Array | undefined> {
		const kept = await this.#kept.get(digest);
		return kept?.blob === digest ? this.#options.store.blobs.get(digest) : undefined;
	}

	/** @throws AlthingError `evaluation.no_model` */
	async requirePacked(model: Pick<ValidatedModel, "digest">): Promise<Uint8Array> {
		const packed = await this.findPacked(model);
		if (packed !== undefined) return packed;
		throw new AlthingError(
			"evaluation.no_model",
			"The model that the job validates is not on this node. Submit the job with `althing model evaluate JOB --federation` and --exact or --epsilon, on a node that has the model.",
			{ model: model.digest },
		);
	}

	/** @returns the digest of the bytes */
	async keepPacked(packed: Uint8Array): Promise<string> {
		const blob = await this.#options.store.blobs.put(packed);
		await this.#kept.put(blob, { hash: blob, blob });
		return blob;
	}

	/** @throws AlthingError `model.removed` if a model that {@link find} lacks was removed with its job's data */
	async refuseRemoved({ hash }: StartingModel): Promise<void> {
		const error = await this.#options.removal?.(hash);
		if (error !== undefined) throw error;
	}

	list(): Promise<z.infer<typeof keptSchema>[]> {
		return this.#kept.list();
	}

	/** Deletes the records that name these blobs, unless one has been stored again. */
	async forget(blobs: ReadonlySet<string>): Promise<void> {
		for (const { hash, blob } of await this.list())
			if (blobs.has(blob) && !(await this.#options.store.blobs.has(blob))) await this.#kept.delete(hash);
	}

	/** Returns the warnings for the submitter of a job that starts from this model and reads this schema. */
	async warnings(start: StartingModel, schema: DatasetSchema): Promise<string[]> {
		const unfinished = await this.#options.unfinishedWarning?.(start.hash);
		const columns = await this.#columnsWarning(start, schema);
		return [
			...(unfinished === undefined ? [] : [`The starting model is from an unfinished job. ${unfinished}`]),
			...(columns === undefined ? [] : [columns]),
		];
	}

	/**
	 * Returns a warning if a job reads other columns than the local job that trained its starting model. The hash
	 * fixes only their number. It is no error, since a model may be fine-tuned on purpose.
	 */
	async #columnsWarning({ hash }: StartingModel, schema: DatasetSchema): Promise<string | undefined> {
		const trained = await this.#options.trainedWith?.(hash);
		if (trained === undefined || (isSameShape(trained, schema) && hasSameExpressions(trained, schema)))
			return undefined;
		return "The starting model was trained with features, derived columns or a label that differ from this job's, so its weights may not fit. `althing model show` lists them.";
	}

	async #read(start: StartingModel): Promise<Float32Array | undefined> {
		const kept = await this.#kept.get(start.hash);
		const bytes = kept && (await this.#options.store.blobs.get(kept.blob));
		return bytes && start.read(bytes);
	}

	/**
	 * Verifies and stores parameters from any source.
	 * @returns the parameters, as a view of `bytes`
	 * @throws AlthingError `job.other_starting_model`
	 */
	async take(start: StartingModel, bytes: Uint8Array): Promise<Float32Array> {
		const parameters = start.read(bytes);
		await this.#keep(start.hash, parameters);
		return parameters;
	}

	/** Stores the blob first, so that a record never refers to missing data. */
	async #keep(hash: string, parameters: Float32Array, isImported = false): Promise<void> {
		const blob = await this.#options.store.blobs.put(float32AsBytes(parameters));
		const known = await this.#kept.get(hash);
		if (known?.blob !== blob || (isImported && !known.isImported))
			await this.#kept.put(hash, { hash, blob, ...(isImported && { isImported }) });
	}
}
