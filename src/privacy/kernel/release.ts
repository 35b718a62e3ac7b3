/** Turns a noised value into a released one, against the receipt of a durable charge. */
import { AlthingError } from "../../../crypto/error.ts";
import type { Cost } from "../budget/balances.ts";
import { requireCovered } from "./coverage.ts";
import type { Setting } from "./draws.ts";
import type { Noised, Released } from "./opaque.ts";
import { unseal } from "./sealing.ts";

/** Proves that costs were charged durably. It pays for one release. */
export class Receipt {
	#costs: readonly Cost[] | undefined;
	readonly #requireValid: () => void;

	/**
	 * @param costs already in the journal
	 * @param requireValid throws if the ledger has since proved to be rolled back
	 */
	constructor(costs: readonly Cost[], requireValid = () => {}) {
		this.#costs = costs;
		this.#requireValid = requireValid;
	}

	/** @throws AlthingError `privacy.unpaid` if the costs do not cover the value's noise, or have paid for another value */
	release<Value>(noised: Noised<Value>, setting: Setting): Released<Value> {
		this.#requireValid();
		const costs = this.#costs;
		this.#costs = undefined;
		if (costs === undefined)
			throw new AlthingError(
				"privacy.unpaid",
				"Nothing was released, because its charge has already been used.",
			);

		const { value, draws } = unseal(noised);
		requireCovered(draws, costs, setting);
		return value as Released<Value>;
	}
}
