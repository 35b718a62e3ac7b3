/**
 * Fixed-point vectors with static range tracking, the type in which programs are written.
 *
 * A number is an integer divided by 2^fraction. Its range follows from the inputs' public bounds and the
 * operations applied. A program whose values might not fit is refused when its circuit is built,
 * independently of the data. So nothing overflows, and each comparison uses only as many bits as its operands
 * need.
 *
 * Costs are given in rounds (sequential messages) and openings (elements that each party sends to the
 * others). Sums, differences, products with public numbers and permutations are free.
 */
import { AlthingError } from "#crypto/error.ts";
import { type Range, SIGNED_BITS } from "../circuit.ts";
import { type CircuitBuilder, type Vector, WIDE_BITS } from "../circuitBuilder.ts";

export type { Range };

/** The usable bits of each field, for values that are neither truncated nor compared. */
const FIELD_BITS = { p61: 60, p127: 126 } as const;
/**
 * Truncation is probabilistic, and its error grows with the number of parties, whose random shares are
 * rounded separately. Ranges leave room for the worst case.
 */
const ROUNDING_UNITS = 2n ** 14n;

export class Numbers {
	readonly circuit: CircuitBuilder;
	readonly vector: Vector;
	/** The number of fractional bits. */
	readonly fraction: number;
	/** The range of the values, in units of 2^-fraction. */
	readonly range: Range;

	/**
	 * @param range bounds on the vector's integers. Inputs are validated against it (bounds.ts). For other
	 *   values, the program's author must prove it for all valid inputs.
	 * @throws AlthingError `mpc.number_too_large`
	 */
	constructor(circuit: CircuitBuilder, vector: Vector, fraction: number, range: Range) {
		const bits = signedBits(range);
		if (bits > FIELD_BITS[circuit.field]) throw tooLarge(bits, FIELD_BITS[circuit.field]);
		this.circuit = circuit;
		this.vector = vector;
		this.fraction = fraction;
		this.range = range;
	}

	/** Creates public numbers, rounded to `fraction` bits. */
	static constant(circuit: CircuitBuilder, values: readonly number[], fraction = 0): Numbers {
		const integers = values.map((value) => toUnits(value, fraction));
		return new Numbers(circuit, circuit.constant(integers), fraction, rangeOf(integers));
	}

	/** Concatenates vectors, aligned to the largest number of fractional bits. */
	static join(parts: readonly Numbers[]): Numbers {
		const [first] = parts;
		const fraction = Math.max(...parts.map((part) => part.fraction));
		const aligned = parts.map((part) => part.withFraction(fraction));
		return new Numbers(
			first!.circuit,
			first!.circuit.join(aligned.map(({ vector }) => vector)),
			fraction,
			rangeOf(aligned.flatMap(({ range }) => [range.least, range.largest])),
		);
	}

	get length(): number {
		return this.vector.length;
	}

	/** Adds element-wise. A single number is broadcast. */
	plus(other: Numbers | number): Numbers {
		return this.#combined(other, 1n);
	}

	minus(other: Numbers | number): Numbers {
		return this.#combined(other, -1n);
	}

	negated(): Numbers {
		return this.scaled(-1n);
	}

	/** Multiplies by a public integer. */
	scaled(factor: bigint): Numbers {
		const { circuit, vector, fraction, range } = this;
		return new Numbers(
			circuit,
			circuit.combine([[vector, factor]]),
			fraction,
			rangeOf([range.least * factor, range.largest * factor]),
		);
	}

	/**
	 * Multiplies by a public number, without truncating the product.
	 * @param bits the fractional bits to which the factor is rounded
	 */
	timesPublic(factor: number, bits: number): Numbers {
		const product = this.scaled(toUnits(factor, bits));
		return product.asFraction(this.fraction + bits);
	}

	/**
	 * Multiplies element-wise; a single number is broadcast. Cost: 1 round and 1 opening per element, or
	 * nothing if a factor is public and no bits are dropped.
	 * @param fraction fractional bits of the product; by default the larger of the factors'
	 * @param magnitude a bound on the product that the program's author has proven, if tighter than the factors
	 *   imply
	 */
	times(
		other: Numbers,
		fraction = Math.max(this.fraction, other.fraction),
		magnitude = Number.POSITIVE_INFINITY,
	): Numbers {
		const [a, b] = sameLength(this, other);
		const exactFraction = a.fraction + b.fraction;
		const shift = exactFraction - fraction;
		if (shift < 0) return a.times(b, exactFraction, magnitude).withFraction(fraction);
		const exact = narrowed(productRange(a.range, b.range), exactFraction, magnitude);
		const product = a.circuit.multiply(a.vector, b.vector, shift);
		return new Numbers(a.circuit, product, fraction, rounded(exact, shift));
	}

	/**
	 * Multiplies this matrix (rows x inner) by another (inner x columns), both row-major. Cost: 1 round, and 1
	 * opening per element of the product.
	 * @param magnitude as for {@link times}
	 */
	matrixTimes(
		other: Numbers,
		shape: { readonly rows: number; readonly inner: number; readonly columns: number },
		fraction = Math.max(this.fraction, other.fraction),
		magnitude = Number.POSITIVE_INFINITY,
	): Numbers {
		const exactFraction = this.fraction + other.fraction;
		const shift = exactFraction - fraction;
		const one = productRange(this.range, other.range);
		const inner = BigInt(shape.inner);
		const exact = narrowed(
			{ least: inner * one.least, largest: inner * one.largest },
			exactFraction,
			magnitude,
		);
		return new Numbers(
			this.circuit,
			this.circuit.matmul(this.vector, other.vector, shape, shift),
			fraction,
			rounded(exact, shift),
		);
	}

	/** Sums each `group` adjacent elements; by default all of them. */
	sum(group = this.length): Numbers {
		const { circuit, vector, fraction, range } = this;
		const count = BigInt(group);
		return new Numbers(circuit, circuit.sums(vector, group), fraction, {
			least: range.least * count,
			largest: range.largest * count,
		});
	}

	/** Returns the elements at these indices. */
	at(places: readonly number[]): Numbers {
		return new Numbers(this.circuit, this.circuit.gather(this.vector, places), this.fraction, this.range);
	}

	/** Returns the elements from index `from` up to, but not including, `to`. */
	slice(from: number, to = this.length): Numbers {
		return this.at(Array.from({ length: to - from }, (_, i) => from + i));
	}

	/** Repeats each element `times` times. */
	repeated(times: number): Numbers {
		return this.at(Array.from({ length: this.length * times }, (_, i) => Math.floor(i / times)));
	}

	/**
	 * Changes the number of fractional bits. Adding bits is free. Dropping them is a probabilistic truncation,
	 * at 1 round and 1 opening per element.
	 */
	withFraction(fraction: number): Numbers {
		const { circuit, vector, range } = this;
		const shift = this.fraction - fraction;
		if (shift === 0) return this;
		if (shift < 0) return this.scaled(2n ** BigInt(-shift)).asFraction(fraction);
		return new Numbers(circuit, circuit.truncate(vector, shift), fraction, rounded(range, shift));
	}

	/**
	 * As {@link withFraction}, but for up to 85 bits and off by less than one unit among any number of parties. It costs
	 * about a hundred random bits an element, so it is for short vectors. 1 round.
	 * @throws AlthingError `mpc.number_too_large`
	 */
	shortened(fraction: number): Numbers {
		const { circuit, vector, range } = this;
		const shift = this.fraction - fraction;
		if (shift <= 0) return this.withFraction(fraction);
		const bits = Math.max(signedBits(range), shift);
		if (bits > WIDE_BITS) throw tooLarge(bits, WIDE_BITS);
		return new Numbers(circuit, circuit.truncateByBits(vector, shift, bits), fraction, {
			least: range.least >> BigInt(shift),
			largest: (range.largest >> BigInt(shift)) + 1n,
		});
	}

	/** Moves the binary point, which multiplies by a power of two for free. */
	asFraction(fraction: number): Numbers {
		return new Numbers(this.circuit, this.vector, fraction, this.range);
	}

	/** Narrows the range. The claim is not checked: the program's author must prove it for all valid inputs. */
	within(least: number, largest: number): Numbers {
		const range = { least: toUnits(least, this.fraction), largest: toUnits(largest, this.fraction) };
		return new Numbers(this.circuit, this.vector, this.fraction, {
			least: larger(range.least, this.range.least),
			largest: smaller(range.largest, this.range.largest),
		});
	}

	#combined(other: Numbers | number, factor: bigint): Numbers {
		if (typeof other === "number") {
			const plus = factor * toUnits(other, this.fraction);
			const { circuit, vector, fraction, range } = this;
			return new Numbers(circuit, circuit.combine([[vector, 1n]], plus), fraction, {
				least: range.least + plus,
				largest: range.largest + plus,
			});
		}
		const fraction = Math.max(this.fraction, other.fraction);
		const [a, b] = sameLength(this.withFraction(fraction), other.withFraction(fraction));
		const added = rangeOf([factor * b.range.least, factor * b.range.largest]);
		return new Numbers(
			a.circuit,
			a.circuit.combine([
				[a.vector, 1n],
				[b.vector, factor],
			]),
			fraction,
			{ least: a.range.least + added.least, largest: a.range.largest + added.largest },
		);
	}
}

/** Returns the bit length of a range's integers, including the sign. */
export function signedBits({ least, largest }: Range): number {
	const magnitude = larger(largest, -least - 1n);
	return magnitude <= 0n ? 1 : magnitude.toString(2).length + 1;
}

/** @throws AlthingError `mpc.number_too_large` if the range is too wide to truncate or compare */
export function requireRoom(range: Range): void {
	const bits = signedBits(range);
	if (bits > SIGNED_BITS) throw tooLarge(bits, SIGNED_BITS);
}

/**
 * Converts a number to units of 2^-fraction. The result is exact if the number has no further fractional
 * bits.
 */
function toUnits(value: number, fraction: number): bigint {
	const units = value * 2 ** fraction;
	if (!Number.isFinite(units))
		throw new AlthingError("mpc.malformed_program", `A program contains the invalid constant ${value}.`, {
			value,
		});
	return BigInt(Math.round(units));
}

function rounded(range: Range, shift: number): Range {
	if (shift === 0) return range;
	requireRoom(range);
	const by = BigInt(shift);
	return { least: (range.least >> by) - ROUNDING_UNITS, largest: (range.largest >> by) + ROUNDING_UNITS };
}

function narrowed({ least, largest }: Range, fraction: number, magnitude: number): Range {
	if (magnitude === Number.POSITIVE_INFINITY) return { least, largest };
	const most = toUnits(magnitude, fraction);
	return { least: larger(least, -most), largest: smaller(largest, most) };
}

function productRange(a: Range, b: Range): Range {
	return rangeOf([a.least * b.least, a.least * b.largest, a.largest * b.least, a.largest * b.largest]);
}

function rangeOf(values: readonly bigint[]): Range {
	return { least: values.reduce(smaller), largest: values.reduce(larger) };
}

const smaller = (a: bigint, b: bigint) => (a < b ? a : b);
const larger = (a: bigint, b: bigint) => (a > b ? a : b);

/** Broadcasts a single number to the other operand's length. */
function sameLength(a: Numbers, b: Numbers): readonly [Numbers, Numbers] {
	if (a.length === b.length) return [a, b];
	if (b.length === 1) return [a, b.repeated(a.length)];
	return a.length === 1 ? [a.repeated(b.length), b] : [a, b];
}

function tooLarge(bits: number, room: number): AlthingError {
	return new AlthingError(
		"mpc.number_too_large",
		`A value in this program may need ${bits} bits, but only ${room} are available. Narrow the bounds, or use fewer records or decimals.`,
		{ bits, room },
	);
}
