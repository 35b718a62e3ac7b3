/**
 * Pseudorandom secret sharing (PRSS: Cramer, Damgard and Ishai 2005), which produces random sharings without
 * communication. Each party expands the keys of the sets it belongs to (setKeys.ts) and sums the streams,
 * weighting each by the set's polynomial at its own point. That polynomial has degree `threshold` and
 * vanishes at every party outside the set. No party can deal an inconsistent sharing, and the corrupt parties
 * lack the stream of the set of all other parties.
 *
 * All parties must make the same calls in the same order. No stream is expanded twice: each one only
 * advances, and a restarted computation uses a new `context`.
 */
import { AlthingError } from "../../error.ts";
import { hashFields } from "../../primitives/hash.ts";
import type { Field } from "./field.ts";
import { type Parties, setsWith } from "./setKeys.ts";
import { type StreamSum, WeightedStreams, type Weights } from "./weightedStreams.ts";
import { openersOf, ZeroSummands } from "./zeroSummands.ts";

const DOMAIN = "althing/pseudorandom-sharing/1";
/** The statistical security parameter: a mask hides an integer to within distance 2^-40. */
export const STATISTICAL_BITS = 40;

interface KnownStreams {
	readonly streams: WeightedStreams;
	/** The weights for evaluating at this party's point, and at zero. */
	readonly shares: Weights;
	readonly elements: Weights;
	/** The weights at this party's point, scaled so that the secret is the plain sum of the streams. */
	readonly normalised: Weights;
}

/** Shares, along with the elements themselves for the party that knows them. */
export interface KnownElements {
	readonly shares: BigUint64Array;
	readonly elements?: BigUint64Array;
}

/**
 * Returns the signed bit length of a `bits`-bit integer minus its mask ({@link
 * PseudorandomSharing.integersKnownTo}).
 */
export function hiddenBits({ parties, threshold }: Omit<Parties, "party">, bits: number): number {
	const sets = setsWith(0, { parties, threshold }).length;
	return bits + STATISTICAL_BITS + Math.ceil(Math.log2(sets)) + 1;
}

export class PseudorandomSharing {
	readonly #field: Field;
	readonly #own: Parties;
	readonly #streams: WeightedStreams;
	/** The set polynomials at this party's point, unscaled and normalized to 1 at zero. */
	readonly #values: Weights;
	readonly #normalised: Weights;
	/** The total number of sets, including those without this party. */
	readonly #sets: number;
	/** Undefined for two parties, which have too few shares to open a product. */
	readonly #zeros: ZeroSummands | undefined;
	/**
	 * For each other party, the streams of the sets that contain both. Created lazily, because there are many.
	 */
	readonly #known = new Map<number, KnownStreams>();
	readonly #startKnown: (owner: number) => KnownStreams;

	/**
	 * @param keys the keys of this party's sets, from `agreeOnKeys`
	 * @param context identifies the computation; never reuse it with the same keys
	 * @throws AlthingError `sharing.bad_parameters`
	 */
	constructor(field: Field, own: Parties, keys: readonly Uint8Array[], context: Uint8Array) {
		const { parties, threshold, party } = own;
		const sets = setsWith(party, own);
		if (keys.length !== sets.length)
			throw new AlthingError(
				"sharing.bad_parameters",
				`${keys.length} keys are given for ${sets.length} sets.`,
			);
		this.#field = field;
		this.#own = own;
		this.#streams = new WeightedStreams(
			field,
			keys.map((key) => hashFields(`${DOMAIN}/set`, context, field.name, key)),
		);
		const outside = sets.map((set) => [...Array(parties).keys()].filter((other) => !set.includes(other)));
		const valuesAt = (x: number) =>
			outside.map((others) => others.reduce((value, other) => value * BigInt(x - other - 1), 1n));
		const constants = valuesAt(0);
		this.#values = { factors: valuesAt(party + 1), scale: 1n };
		this.#normalised = quotients(field, this.#values.factors, constants);
		// Each party belongs to the same fraction of all sets.
		this.#sets = Math.round((sets.length * parties) / (parties - threshold));
		// For any coalition of other parties, the pair shares a set whose key the coalition lacks.
		const keyWith = (other: number) => {
			const shared = keys.filter((_, i) => sets[i]?.includes(other));
			return hashFields(`${DOMAIN}/pair`, Math.min(party, other), Math.max(party, other), ...shared);
		};
		this.#zeros = openersOf(own) > parties ? undefined : new ZeroSummands(field, own, keyWith, context);
		this.#startKnown = (owner) => {
			const both = [...sets.keys()].filter((i) => sets[i]?.includes(owner));
			const keyOf = (i: number) =>
				hashFields(`${DOMAIN}/known`, context, field.name, owner, keys[i] as Uint8Array);
			const of = (factors: readonly bigint[]) => ({
				factors: both.map((i) => factors[i] as bigint),
				scale: 1n,
			});
			return {
				streams: new WeightedStreams(field, both.map(keyOf)),
				shares: of(this.#values.factors),
				elements: of(constants),
				normalised: quotients(field, of(this.#values.factors).factors, of(constants).factors),
			};
		};
	}

	/** Returns degree-`threshold` shares of uniformly random elements. */
	random(length: number): BigUint64Array {
		return this.#streams.next(length, [{ weights: this.#values }])[0];
	}

	/**
	 * Returns degree-`threshold` shares of uniform elements that `owner` knows (section 4 of the paper). The
	 * owner inputs a vector by broadcasting its difference from these elements.
	 * @returns the shares, plus the elements if this party is the owner
	 */
	knownTo(owner: number, length: number): KnownElements {
		const { shares, elements } = this.#knownStreams(owner);
		return this.#nextKnown(owner, length, { weights: shares }, { weights: elements });
	}

	/**
	 * Like {@link knownTo}, but with non-negative integers that mask signed `bits`-bit integers to within
	 * 2^-40. A masked value needs only {@link hiddenBits} bits instead of a full element.
	 * @throws AlthingError `sharing.bad_parameters` if the masks do not fit the field
	 */
	integersKnownTo(owner: number, length: number, bits: number): KnownElements {
		const mask = lowest(this.#drawnFor(bits));
		const { normalised } = this.#knownStreams(owner);
		const ones = { factors: normalised.factors.map(() => 1n), scale: 1n };
		return this.#nextKnown(owner, length, { weights: normalised, mask }, { weights: ones, mask });
	}

	#knownStreams(owner: number): KnownStreams {
		return this.#known.getOrInsertComputed(owner, () => this.#startKnown(owner));
	}

	#nextKnown(owner: number, length: number, ofShares: StreamSum, ofElements: StreamSum): KnownElements {
		const { streams } = this.#knownStreams(owner);
		if (owner !== this.#own.party) return { shares: streams.next(length, [ofShares])[0] };
		const [shares, elements] = streams.next(length, [ofShares, ofElements]);
		return { shares, elements };
	}

	/**
	 * Returns degree-`threshold` shares of non-negative integers that additively mask any `bits`-bit integer to
	 * within 2^-40. They are below 2^(bits + 40) times the number of sets.
	 * @throws AlthingError `sharing.bad_parameters` if they do not fit the field
	 */
	integers(length: number, bits: number): BigUint64Array {
		const mask = lowest(this.#drawnFor(bits));
		return this.#streams.next(length, [{ weights: this.#normalised, mask }])[0];
	}

	/** Returns the bit length of each set's contribution to a mask. */
	#drawnFor(bits: number): number {
		const drawn = bits + STATISTICAL_BITS;
		if (bits > 0 && drawn <= this.#room()) return drawn;
		throw new AlthingError(
			"sharing.bad_parameters",
			`${this.#field.name} is too small to mask ${bits}-bit integers among ${this.#own.parties} parties.`,
		);
	}

	/**
	 * Returns masks for probabilistic truncation of signed `bits`-bit integers by 2^shift: open v + `mask`,
	 * shift it right, and subtract `shifted`. The quotient is unbiased. Its error, from rounding and one carry
	 * per set, has standard deviation 0.5 for 3 parties, 0.9 for 5 and 4.2 for 10.
	 * @throws AlthingError `sharing.bad_parameters` if the field is too small
	 */
	truncation(
		length: number,
		bits: number,
		shift: number,
	): { readonly mask: BigUint64Array; readonly shifted: BigUint64Array } {
		// The opened value stays below p, including the sign offset. Any spare bits mask v further.
		const drawn = this.#room();
		if (!(shift > 0 && shift < bits && bits + 1 + STATISTICAL_BITS <= drawn))
			throw new AlthingError(
				"sharing.bad_parameters",
				`${this.#field.name} is too small to divide ${bits}-bit integers by 2^${shift} among ${this.#own.parties} parties.`,
			);
		const field = this.#field;
		const weights = this.#normalised;
		const [whole, lower] = this.#streams.next(length, [
			{ weights, mask: lowest(drawn) },
			{ weights, mask: lowest(shift) },
		]);
		// The offset makes v positive, and the expected carry is subtracted in advance.
		const offset = 1n << BigInt(bits);
		const carries = (BigInt(this.#sets - 1) * lowest(shift)) / 2n;
		const perUnit = field.invert(1n << BigInt(shift));
		const upper = field.scale(field.subtract(whole, lower), perUnit);
		return {
			mask: field.addConstant(whole, offset - carries),
			shifted: field.addConstant(upper, offset >> BigInt(shift)),
		};
	}

	/**
	 * Prepares products of shares for opening; see {@link ZeroSummands.of}.
	 * @throws AlthingError `sharing.bad_parameters` for two parties
	 */
	summands(shares: BigUint64Array): BigUint64Array {
		if (this.#zeros !== undefined) return this.#zeros.of(shares);
		throw new AlthingError("sharing.bad_parameters", "Two parties cannot open products of their shares.");
	}

	/** Returns the maximum bit length of each set's integer, such that twice their sum stays below p. */
	#room(): number {
		return this.#field.modulus.toString(2).length - 1 - Math.ceil(Math.log2(this.#sets));
	}
}

function lowest(bits: number): bigint {
	return (1n << BigInt(bits)) - 1n;
}

/**
 * Returns the weights values[i] / constants[i], with a common denominator if that keeps the factors small.
 */
function quotients(field: Field, values: readonly bigint[], constants: readonly bigint[]): Weights {
	let denominator = 1n;
	for (const constant of constants) {
		denominator *= constant / greatestCommonDivisor(denominator, constant);
		if (denominator > field.modulus || -denominator > field.modulus) break;
	}
	const factors = values.map((value, i) => (value * denominator) / (constants[i] as bigint));
	const isExact = values.every(
		(value, i) => (factors[i] as bigint) * (constants[i] as bigint) === value * denominator,
	);
	if (isExact) return { factors, scale: field.invert(denominator) };
	return {
		factors: field.toIntegers(
			field.fromIntegers(values.map((value, i) => value * field.invert(constants[i] as bigint))),
		),
		scale: 1n,
	};
}

function greatestCommonDivisor(a: bigint, b: bigint): bigint {
	let [one, other] = [a, b];
	while (other !== 0n) [one, other] = [other, one % other];
	return one;
}
