/**
 * Opens products of shares without revealing anything else. A product has degree 2 t, so the first 2 t + 1
 * parties determine it. Each of them multiplies its share by its Lagrange weight and adds its part of an
 * additive sharing of zero, derived from pairwise keys. Any t of these parties lack the keys shared among the
 * other t + 1.
 */
import { AlthingError } from "../../error.ts";
import { hashFields } from "../../primitives/hash.ts";
import type { Field } from "./field.ts";
import type { Parties } from "./setKeys.ts";
import { WeightedStreams, type Weights } from "./weightedStreams.ts";

const DOMAIN = "althing/zero-summands/1";

export class ZeroSummands {
	readonly #field: Field;
	readonly #weight: bigint | undefined;
	readonly #streams: WeightedStreams;
	readonly #signs: Weights;

	/**
	 * @param keyWith returns the 32-byte pairwise key with another party, which must be used for nothing else
	 * @param context identifies the computation; never reuse it with the same keys
	 */
	constructor(field: Field, own: Parties, keyWith: (other: number) => Uint8Array, context: Uint8Array) {
		const { party } = own;
		const opening = Array.from({ length: openersOf(own) }, (_, place) => place);
		const others = opening.filter((other) => party < opening.length && other !== party);
		this.#field = field;
		this.#weight = field.weightsAt(
			0,
			opening.map((place) => place + 1),
		)[party];
		this.#streams = new WeightedStreams(
			field,
			others.map((other) => hashFields(DOMAIN, context, field.name, keyWith(other))),
		);
		this.#signs = { factors: others.map((other) => (party < other ? 1n : -1n)), scale: 1n };
	}

	/**
	 * Converts Shamir shares to rerandomized additive shares among the first {@link openersOf} parties.
	 * @param shares of degree at most 2 * threshold
	 * @throws AlthingError `sharing.bad_parameters` if this party is not one of them
	 */
	of(shares: BigUint64Array): BigUint64Array {
		if (this.#weight === undefined)
			throw new AlthingError(
				"sharing.bad_parameters",
				"This party is not one of the parties that open products.",
			);
		const field = this.#field;
		const [zeros] = this.#streams.next(field.lengthOf(shares), [{ weights: this.#signs }]);
		field.addScaled(zeros, shares, this.#weight);
		return zeros;
	}
}

/** Returns the number of shares that determine a product. The first this many parties send theirs. */
export function openersOf({ threshold }: Pick<Parties, "threshold">): number {
	return 2 * threshold + 1;
}
