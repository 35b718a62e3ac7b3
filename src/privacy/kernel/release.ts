/**
 * The last step of the privacy kernel, which turns a noised value into one that may leave the node.
 *
 * A `Noised` value has no readable field, and the protocols send only `Released` values. A {@link Receipt}
 * converts the first into the second, and the node issues one only after the charge is on disk. Every
 * differentially private value is therefore paid for before it is revealed (step 6 of
 * docs/explanation/privacy-theorem.md).
 *
 * The types, together with the import rules in scripts/imports/kernelBoundary.ts, protect against mistakes in
 * a technique. They do not protect against hostile code in the same process. MPC, PSI and vertical jobs pay
 * through the kernel too, but it does not check their noise.
 */
import { AlthingError } from "#crypto/error.ts";
import type { Cost } from "../budget/balances.ts";
import { requireCovered } from "./coverage.ts";
import type { Setting } from "./draws.ts";
import type { Noised, Released } from "./opaque.ts";
import { unseal } from "./sealing.ts";

/** Attests that costs were charged durably. It pays for exactly one release. */
export class Receipt {
	/** Undefined once the receipt has been used. */
	#costs: readonly Cost[] | undefined;
	readonly #requireValid: () => void;

	/**
	 * @param costs charges that are already in the journal. The receipt cannot verify that.
	 * @param requireValid throws if the node has since found that its ledger was rolled back to an older copy
	 */
	constructor(costs: readonly Cost[], requireValid = () => {}) {
		this.#costs = costs;
		this.#requireValid = requireValid;
	}

	/**
	 * Returns the value if the receipt's costs cover the noise that was drawn for it. The receipt is used up
	 * even if they do not.
	 * @param setting the job's guarantee and its number of honest noise shares, from which the noise is priced
	 * @throws AlthingError `privacy.unpaid` if the costs are too low, if the receipt was already used, or if
	 *   the value is exact although the job has a guarantee
	 */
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
