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
/** A mask hides an integer but for a probability of 2^-40. */
export const STATISTICAL_BITS = 40;

interface KnownStreams {
	readonly streams: WeightedStreams;
	/** At the own point, and at zero. */
	readonly shares: Weights;
	readonly elements: Weights;
	/** At the own point, of what is the streams' sum at zero. */
	readonly normalised: Weights;
}

/** Shares, and the elements for who knows them. */
export interface KnownElements {
	readonly shares: BigUint64Array;
	readonly elements?: BigUint64Array;
}

/** Of an integer of `bits` bits less one that hides it ({@link PseudorandomSharing.integersKnownTo}), sign included. */
export function hiddenBits({ parties, threshold }: Omit<Parties, "party">, bits: number): number {
	const sets = setsWith(0, { parties, threshold }).length;
	return bits + STATISTICAL_BITS + Math.ceil(Math.log2(sets)) + 1;
}

export class PseudorandomSharing {
	readonly #field: Field;
	readonly #own: Parties;
	readonly #streams: WeightedStreams;
	/** The sets' polynomials at the own point: as they are, and so that they are 1 at zero. */
	readonly #values: Weights;
	readonly #normalised: Weights;
	/** How many there are, those of other parties included. */
	readonly #sets: number;
	/** Undefined among two, whose products have no shares enough. */
	readonly #zeros: ZeroSummands | undefined;
	/** By party, of the sets that both are in: made when first needed, as they are many. */
	readonly #known = new Map<number, KnownStreams>();
	readonly #startKnown: (owner: number) => KnownStreams;

	/**
	 * @param keys of the sets that the party is in, as `agreeOnKeys` gives them
	 * @param context binds what is computed: never twice the same for the same keys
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
		// Each party is in the same share of all sets.
		this.#sets = Math.round((sets.length * parties) / (parties - threshold));
		// Whoever else is corrupt, the pair is in some set whose key they lack.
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

	/** Shares, of degree `threshold`, of uniform elements. */
	random(length: number): BigUint64Array {
		return this.#streams.next(length, [{ weights: this.#values }])[0];
	}

	/**
	 * Shares, of degree `threshold`, of uniform elements that one party knows (section 4 there): it shares a vector by
	 * telling everybody what is left of it without these.
	 * @returns with the elements, for the owner alone
	 */
	knownTo(owner: number, length: number): KnownElements {
		const { shares, elements } = this.#knownStreams(owner);
		return this.#nextKnown(owner, length, { weights: shares }, { weights: elements });
	}

	/**
	 * The same of integers from 0 on, which hide integers of `bits` bits, sign included, but for 2^-40. Without them these
	 * take {@link hiddenBits}, where elements take the field's.
	 * @throws AlthingError `sharing.bad_parameters` where they would not fit the field
	 */
	integersKnownTo(owner: number, length: number, bits: number): KnownElements {
		const mask = lowest(this.#drawnFor(bits));
		const { normalised } = this.#knownStreams(owner);
		const ones = { factors: normalised.factors.map(() => 1n), scale: 1n };
		return this.#nextKnown(owner, length, { weights: normalised, mask }, { weights: ones, mask });
	}

	#knownStreams(owner: number): KnownStreams {
		const known = this.#known.get(owner) ?? this.#startKnown(owner);
		this.#known.set(owner, known);
		return known;
	}

	#nextKnown(owner: number, length: number, ofShares: StreamSum, ofElements: StreamSum): KnownElements {
		const { streams } = this.#knownStreams(owner);
		if (owner !== this.#own.party) return { shares: streams.next(length, [ofShares])[0] };
		const [shares, elements] = streams.next(length, [ofShares, ofElements]);
		return { shares, elements };
	}

	/**
	 * Shares, of degree `threshold`, of integers from 0 on that hide any integer of `bits` bits, but for 2^-40, when
	 * they are added to it. They are below 2^(bits + 40) times the number of sets.
	 * @throws AlthingError `sharing.bad_parameters` where they would not fit the field
	 */
	integers(length: number, bits: number): BigUint64Array {
		const mask = lowest(this.#drawnFor(bits));
		return this.#streams.next(length, [{ weights: this.#normalised, mask }])[0];
	}

	/** Bits of each set's integer that hides such integers. */
	#drawnFor(bits: number): number {
		const drawn = bits + STATISTICAL_BITS;
		if (bits > 0 && drawn <= this.#room()) return drawn;
		throw new AlthingError(
			"sharing.bad_parameters",
			`${this.#field.name} is too small to mask ${bits}-bit integers among ${this.#own.parties} parties.`,
		);
	}

	/**
	 * Shares that divide shared integers of `bits` bits, sign included, by 2^shift: v + `mask` is opened, shifted
	 * right, and lessened by `shifted`. The quotient is right on average, and off by a rounding and the carries of as
	 * many summands as there are sets: a standard deviation of 0.5 for 3 parties, 0.9 for 5, 4.2 for 10.
	 * @throws AlthingError `sharing.bad_parameters` where the field has no room
	 */
	truncation(
		length: number,
		bits: number,
		shift: number,
	): { readonly mask: BigUint64Array; readonly shifted: BigUint64Array } {
		// What is opened stays below p with the sign's offset; all the room that is left hides v the better.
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
		// Makes v positive, and takes the mean of the carries away before they are.
		const offset = 1n << BigInt(bits);
		const carries = (BigInt(this.#sets - 1) * lowest(shift)) / 2n;
		const perUnit = field.invert(1n << BigInt(shift));
		const upper = field.scale(field.subtract(whole, lower), perUnit);
		return {
			mask: field.addConstant(whole, offset - carries),
			shifted: field.addConstant(upper, offset >> BigInt(shift)),
		};
	}

	/** What opens products of shares: see {@link ZeroSummands.of}. @throws AlthingError `sharing.bad_parameters` among two */
	summands(shares: BigUint64Array): BigUint64Array {
		if (this.#zeros !== undefined) return this.#zeros.of(shares);
		throw new AlthingError("sharing.bad_parameters", "Two parties cannot open products of their shares.");
	}

	/** Bits that the integer of each set may have: their sum, and as much again, is below p. */
	#room(): number {
		return this.#field.modulus.toString(2).length - 1 - Math.ceil(Math.log2(this.#sets));
	}
}

function lowest(bits: number): bigint {
	return (1n << BigInt(bits)) - 1n;
}

/** Values over constants: over a common denominator where that keeps the factors small. */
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
