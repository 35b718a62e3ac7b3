/** Applies the charter's minimum number of records to a Flower app or a FLARE script, whose records the node cannot count. */
import { AlthingError } from "../../crypto/error.ts";
import { howToAmend } from "../../src/jobs/charterRule.ts";
import type { TrainerMessage } from "../../src/techniques/training/local/trainerMessage.ts";

export const HOW_TO_STATE_RECORDS =
	"The operator can declare the number of records with `althing data rm DATASET` and `althing data add DATASET trainer://NAME --records COUNT`";

/** The error for a stated count of records that the node counts itself. */
export function countedByNode(): AlthingError {
	return new AlthingError(
		"data.bad_description",
		"The node counts these records itself. Declare the number of records only for a Flower app or a FLARE script.",
	);
}

export class AppRecords {
	readonly #minimum: number;
	readonly #onWithheld: () => void;
	#hasEnough = false;

	/** @param onWithheld called when an evaluation is left out */
	constructor(minimum: number, onWithheld: () => void) {
		this.#minimum = minimum;
		this.#onWithheld = onWithheld;
	}

	/**
	 * Returns what the job may use of a reply. The minimum is for training records, so a smaller evaluation counts once a
	 * train reply has met it, and is left out until then.
	 * @param kind of the request
	 * @param stated the operator's count of the training records, which replaces the app's
	 * @throws AlthingError `policy.few_records`
	 */
	admit(kind: unknown, reply: TrainerMessage, stated?: number): TrainerMessage {
		// The examples are the weight, unless the strategy weights by another key.
		const { weight, examples = weight, idle } = reply.facts;
		// Such a reply has nothing from the records.
		if (idle === true) return { facts: { idle, stops: reply.facts.stops === true }, arrays: {} };
		if (kind === "step" && weight === 0) return reply;
		const isEnough = this.#minimum === 0 || (stated ?? Number(examples)) >= this.#minimum;
		if (kind === "train" && !isEnough)
			throw new AlthingError(
				"policy.few_records",
				`The charter requires ${this.#minimum} records, and the app reports fewer here, so its update was not sent. The app may be counting batches or steps instead of records. ${HOW_TO_STATE_RECORDS}. ${howToAmend("dataRequirements.minimumRecords")}`,
			);
		this.#hasEnough ||= kind === "train";
		if (isEnough || this.#hasEnough) return reply;

		this.#onWithheld();
		return { facts: { weight: 0 }, arrays: kind === "step" ? reply.arrays : {} };
	}
}
