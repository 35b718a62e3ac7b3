/** Applies the charter's minimum number of records to a Flower app, whose records only its own replies count. */
import { AlthingError } from "../../crypto/error.ts";
import { howToAmend } from "../../src/jobs/charterRule.ts";
import type { TrainerMessage } from "../../src/techniques/training/local/trainerMessage.ts";

export class FlowerRecords {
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
	 * @throws AlthingError `policy.few_records`
	 */
	admit(kind: unknown, reply: TrainerMessage): TrainerMessage {
		// The examples are the weight, unless the strategy weights by another key.
		const { weight, examples = weight } = reply.facts;
		const isEnough = this.#minimum === 0 || Number(examples) >= this.#minimum;
		if (kind === "train" && !isEnough)
			throw new AlthingError(
				"policy.few_records",
				`The charter requires ${this.#minimum} records, and the Flower app reports fewer num-examples here, so its update was not sent. ${howToAmend("dataRequirements.minimumRecords")}`,
			);
		this.#hasEnough ||= kind === "train";
		if (isEnough || this.#hasEnough) return reply;

		this.#onWithheld();
		return { facts: { weight: 0 }, arrays: {} };
	}
}
