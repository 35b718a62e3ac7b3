/** Applies the charter's minimum number of records to a Flower app or a FLARE script, whose records only its own replies count. */
import { AlthingError } from "../../crypto/error.ts";
import { howToAmend } from "../../src/jobs/charterRule.ts";
import type { TrainerMessage } from "../../src/techniques/training/local/trainerMessage.ts";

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
	 * @throws AlthingError `policy.few_records`
	 */
	admit(kind: unknown, reply: TrainerMessage): TrainerMessage {
		// The examples are the weight, unless the strategy weights by another key.
		const { weight, examples = weight } = reply.facts;
		const isEnough = this.#minimum === 0 || Number(examples) >= this.#minimum;
		if (kind === "train" && !isEnough)
			throw new AlthingError(
				"policy.few_records",
				`The charter requires ${this.#minimum} records, and the app reports fewer here, so its update was not sent. A Flower app reports num-examples. A FLARE script reports only its steps, so state its records in ALTHING_RECORD_COUNT. ${howToAmend("dataRequirements.minimumRecords")}`,
			);
		this.#hasEnough ||= kind === "train";
		if (isEnough || this.#hasEnough) return reply;

		this.#onWithheld();
		return { facts: { weight: 0 }, arrays: {} };
	}
}
