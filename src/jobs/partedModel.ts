/** A trained model whose parts each read one organization's columns. A prediction needs the scores of all parts. */
import type { Floats } from "../data/dataset.ts";
import type { SingleKeyForms } from "../data/keys/keyForms.ts";
import type { DatasetSchema } from "../data/schema.ts";

export interface PartedModel {
	readonly classes: readonly string[];
	/** The number of scores that a part gives a record. */
	readonly outputs: number;
	readonly parts: readonly ScoringPart[];
	/** Returns how the job normalized the keys that join a record's parts. */
	keyForms(): SingleKeyForms;
	/**
	 * @param scores [parts, outputs] of one record
	 * @returns the probability of each class
	 */
	probabilities(scores: readonly ArrayLike<number>[]): number[];
}

interface ScoringPart {
	readonly description: DatasetSchema;
	/**
	 * @param features [rows, columns] codes under {@link description}
	 * @returns [rows, outputs]
	 */
	score(features: Floats, rows: number): Float64Array;
}
