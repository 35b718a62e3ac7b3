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
	/** By dealer its last batch. */
	#dealt: readonly BigUint64Array[] = [];
	/** Shares of random elements, by the words of which the first `#used` have been given out. */
	#pool = new BigUint64Array();
	#used = 0;

	/**
	 * @param keyWith of 32 bytes, that the own party and another one have alone
	 * @param context binds what is computed: never twice the same for the same keys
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

	/** Elements that {@link random} can still give. */
	get available(): number {
		return (this.#pool.length - this.#used) / this.#field.words;
	}

	/** @returns by party the shares that it is to get, {@link dealtLength} of them, for `length` elements or more */
	deal(length: number): BigUint64Array[] {
		const { parties, threshold } = this.#own;
		return this.#field.share(this.#field.random(this.dealtLength(length)), threshold, parties);
	}

	/** Elements that each party deals. The last one of them only hides the others when they are checked. */
	dealtLength(length: number): number {
		return Math.ceil(length / (this.#own.parties - this.#own.threshold)) + 1;
	}

	/**
	 * Replaces what is left of the batch before.
	 * @param dealt by party what it sent, the own shares included
	 * @throws AlthingError `crypto.bad_length` where they are not equally many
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
	 * Shares to be opened, one for each dealer, after {@link accept} and before anything relies on what came out.
	 * @param coins 32 bytes that nobody knew when the sharings were dealt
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
	 * Shares, of degree `threshold`, of uniform elements.
	 * @throws AlthingError `sharing.exhausted` where not enough were dealt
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

	/** What opens products of shares: see {@link ZeroSummands.of}. */
	summands(shares: BigUint64Array): BigUint64Array {
		return this.#zeros.of(shares);
	}
}
