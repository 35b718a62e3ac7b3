/** Remembers the limit and the noisy counts of each `althing train`, which its job does not state as keys. */
import { z } from "zod";
import { toHex } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { readDescribedTerms } from "#src/jobs/stored/describedTerms.ts";
import { type Collection, defineCollection } from "../../store/collection.ts";
import type { Store } from "../../store/index.ts";

const termsSchema = z.strictObject({
	/** The limit of the whole command. */
	epsilon: z.number().positive(),
	delta: z.number().positive(),
	/** The epsilon of the count of records, if there was one. */
	sizeEpsilon: z.number().positive().optional(),
	/** The epsilon of the median number of rows per person, if it was measured. */
	medianEpsilon: z.number().positive().optional(),
});
const FILE_TRAININGS = defineCollection("file-trainings", termsSchema, "keep");

const limitSchema = termsSchema.pick({ epsilon: true, delta: true });
const TRAINING_LIMITS = defineCollection("training-limits", limitSchema, "keep");

/** The epsilon and delta that a user typed or approved for a training, with all that its model contains. */
export type TrainingLimit = z.infer<typeof limitSchema>;
export type FileTerms = z.infer<typeof termsSchema>;

/** A training whose job is about to be submitted. */
export interface FileTraining {
	readonly dataset: string;
	/** The job's description. It must differ between trainings with different terms. */
	readonly description: string;
	readonly terms: FileTerms;
}

/**
 * The key of the terms is the job's dataset and description, since its ID is not known before it is submitted. A copy of the job,
 * whose settings follow from the same counts, therefore finds them too.
 */
export class FileTrainings {
	readonly #terms: Collection<FileTerms>;
	readonly #limits: Collection<TrainingLimit>;

	constructor(store: Pick<Store, "collection">) {
		this.#terms = store.collection(FILE_TRAININGS);
		this.#limits = store.collection(TRAINING_LIMITS);
	}

	/** Call it only for a job that this node has planned or checked to fit the limit, with the releases before it. */
	recordLimit(jobId: string, { epsilon, delta }: TrainingLimit): Promise<void> {
		return this.#limits.put(jobId, { epsilon, delta });
	}

	findLimit(jobId: string): Promise<TrainingLimit | undefined> {
		return this.#limits.get(jobId);
	}

	/** Call it before the job is submitted, so that no crash leaves a job without its terms. */
	record({ dataset, description, terms }: FileTraining): Promise<void> {
		// The store takes no undefined values.
		return this.#terms.put(computeKey(dataset, description), JSON.parse(JSON.stringify(terms)));
	}

	async find(dataset: string, description: string): Promise<FileTerms | undefined> {
		const stored = await this.#terms.get(computeKey(dataset, description));
		return stored ?? termsSchema.safeParse(readDescribedTerms(description)).data;
	}
}

function computeKey(dataset: string, description: string): string {
	return toHex(hashFields("althing/file-training/1", Buffer.from(dataset), Buffer.from(description)));
}
