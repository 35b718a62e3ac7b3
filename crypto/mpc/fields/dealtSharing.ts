/**
 * Random Shamir sharings for any number of parties (Damgard and Nielsen 2007). Used above 16 parties, where
 * setKeys.ts would need too many keys. Every party deals random sharings, and a Vandermonde matrix extracts n
 * - t sharings that are uniform to any t dealers. Each output costs a party about two elements sent to every
 * other party.
 *
 * 1. Each party sends the result of {@link DealtSharing.deal}, and passes what it receives to
 *    {@link DealtSharing.accept}.
 * 2. The parties toss coins. They may open these from the same sharings, since the coins were unknown at
 *    dealing time.
 * 3. The parties open the shares of {@link DealtSharing.checks}. Consistent shares show that every dealer
 *    used degree-t polynomials, except with probability below 2^-60. The opened values reveal nothing.
 */
import { AlthingError } from "../../error.ts";
import type { Field } from "./field.ts";
import type { Parties } from "./setKeys.ts";
import { ZeroSummands } from "./zeroSummands.ts";

export class DealtSharing {
	readonly #field: Field;
	readonly #own: Parties;
	readonly #zeros: ZeroSummands;
	/** Each dealer's latest batch. */
	#dealt: readonly BigUint64Array[] = [];
	/** Shares of random elements. The first `#used` words have been consumed. */
	#pool = new BigUint64Array();
	#used = 0;

	/**
	 * @param keyWith returns the 32-byte pairwise key with another party
	 * @param context identifies the computation; never reuse it with the same keys
	 */
	constructor(field: Field, own: Parties, keyWith: (other: number) => Uint8Array, context: Uint8Array) {
		if (!(own.threshold >= 0 && 2 * own.threshold < own.parties))
			throw new AlthingError(
				"sharing.bad_parameters",
				`Fewer than half of the ${own.parties} parties may be corrupt, but the threshold is ${own.threshold}.`,
			);
		this.#field = field;
		this.#own = own;
		this.#zeros = new ZeroSummands(field, own, keyWith, context);
	}

	/** The number of elements that {@link random} can still return. */
	get available(): number {
		return (this.#pool.length - this.#used) / this.#field.words;
	}

	/**
	 * Deals enough for at least `length` random elements.
	 * @returns {@link dealtLength} shares for each party
	 */
	deal(length: number): BigUint64Array[] {
		const { parties, threshold } = this.#own;
		return this.#field.share(this.#field.random(this.dealtLength(length)), threshold, parties);
	}

	/** Returns how many elements each party deals. The last one only masks the others during the check. */
	dealtLength(length: number): number {
		return Math.ceil(length / (this.#own.parties - this.#own.threshold)) + 1;
	}

	/**
	 * Extracts a new batch, discarding the rest of the previous one.
	 * @param dealt the shares from each party, including this one
	 * @throws AlthingError `crypto.bad_length` if their lengths differ
	 */
	accept(dealt: readonly BigUint64Array[]): void {
		const { parties, threshold } = this.#own;
		const field = this.#field;
		const points = Array.from({ length: parties }, (_, party) => party + 1);
		const extracted = field.combinations(
			dealt.map((shares) => shares.subarray(0, shares.length - field.words)),
			field.powers(points, parties - threshold),
		);
		const [{ length: width }] = extracted as [BigUint64Array];
		this.#pool = new BigUint64Array(width * extracted.length);
		for (const [i, shares] of extracted.entries()) this.#pool.set(shares, i * width);
		this.#used = 0;
		this.#dealt = dealt;
	}

	/**
	 * Returns one check share per dealer. Open them after {@link accept} and before relying on the batch.
	 * @param coins 32 bytes that were unknown when the sharings were dealt
	 */
	checks(coins: Uint8Array): BigUint64Array {
		const field = this.#field;
		const checked = new BigUint64Array(this.#dealt.length * field.words);
		const [{ length }] = this.#dealt as [BigUint64Array];
		const factors = field.expand(coins, 0, length / field.words);
		factors.set(field.fromIntegers([1]), length - field.words);
		for (const [dealer, shares] of this.#dealt.entries())
			checked.set(field.matmul(shares, factors, 1, length / field.words, 1), dealer * field.words);
		this.#dealt = [];
		return checked;
	}

	/**
	 * Returns degree-`threshold` shares of uniformly random elements.
	 * @throws AlthingError `sharing.exhausted` if too few were dealt
	 */
	random(length: number): BigUint64Array {
		if (length > this.available)
			throw new AlthingError(
				"sharing.exhausted",
				`${length} random elements are needed, but only ${this.available} of the dealt ones remain.`,
			);
		const start = this.#used;
		this.#used += length * this.#field.words;
		return this.#pool.slice(start, this.#used);
	}

	/** Prepares products of shares for opening; see {@link ZeroSummands.of}. */
	summands(shares: BigUint64Array): BigUint64Array {
		return this.#zeros.of(shares);
	}
}
