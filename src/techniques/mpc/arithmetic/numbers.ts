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
import { AlthingError } from "../../../../crypto/error.ts";
import { type Range, SIGNED_BITS } from "../circuit.ts";
import { type CircuitBuilder, type Vector, WIDE_BITS } from "../circuitBuilder.ts";

export type { Range };

/** The field less a sign: what is neither truncated nor compared may use it all. */
const FIELD_BITS = { p61: 60, p127: 126 } as const;
/**
 * Truncation rounds up or down at random, and with many parties, whose shares of the randomness round one by one,
 * by some units more. A range leaves room for as many as there may ever be.
 */
const ROUNDING_UNITS = 2n ** 14n;

export class Numbers {
	readonly circuit: CircuitBuilder;
	readonly vector: Vector;
	/** Bits behind the point. */
	readonly fraction: number;
	/** In units of 2^-fraction. */
	readonly range: Range;

	/**
	 * @param range what the vector's integers are within: for inputs what they are validated against (bounds.ts),
	 *   for anything else what the program's author has shown for all inputs that pass validation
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

	/** Public numbers, rounded to the fraction. */
	static constant(circuit: CircuitBuilder, values: readonly number[], fraction = 0): Numbers {
		const integers = values.map((value) => toUnits(value, fraction));
		return new Numbers(circuit, circuit.constant(integers), fraction, rangeOf(integers));
	}

	/** One vector after another. @param parts of one fraction */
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

	/** The sum, element by element; one number is added to each. */
	plus(other: Numbers | number): Numbers {
		return this.#combined(other, 1n);
	}

	minus(other: Numbers | number): Numbers {
		return this.#combined(other, -1n);
	}

	negated(): Numbers {
		return this.scaled(-1n);
	}

	/** Times a public whole number. */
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
	 * Times a public number, which is rounded to so many bits behind the point; the product has them all.
	 * @param bits behind the factor's point
	 */
	timesPublic(factor: number, bits: number): Numbers {
		const product = this.scaled(toUnits(factor, bits));
		return product.asFraction(this.fraction + bits);
	}

	/**
	 * The product, element by element; one number is multiplied with each.
	 * 1 round, 1 opening an element; none where a factor is public and nothing is rounded.
	 * @param fraction of the product; the larger one of the factors by default. What is beyond is rounded off.
	 * @param magnitude of the product at most, where the program's author has shown less than follows from the factors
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
	 * The matrix product of this, rows x inner, and another, inner x columns, both by rows.
	 * 1 round, 1 opening an element of the product.
	 * @param magnitude as of {@link times}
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

	/** Sums of so many neighbours each; of all by default. */
	sum(group = this.length): Numbers {
		const { circuit, vector, fraction, range } = this;
		const count = BigInt(group);
		return new Numbers(circuit, circuit.sums(vector, group), fraction, {
			least: range.least * count,
			largest: range.largest * count,
		});
	}

	/** The elements at these places, in their order. */
	at(places: readonly number[]): Numbers {
		return new Numbers(this.circuit, this.circuit.gather(this.vector, places), this.fraction, this.range);
	}

	/** From one place up to another. */
	slice(from: number, to = this.length): Numbers {
		return this.at(Array.from({ length: to - from }, (_, i) => from + i));
	}

	/** Each element so many times in a row. */
	repeated(times: number): Numbers {
		return this.at(Array.from({ length: this.length * times }, (_, i) => Math.floor(i / times)));
	}

	/** More bits behind the point at no cost, or fewer: rounded at random to a neighbour, 1 round, 1 opening each. */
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

	/** The same integers with the point elsewhere: a product with a power of two at no cost. */
	asFraction(fraction: number): Numbers {
		return new Numbers(this.circuit, this.vector, fraction, this.range);
	}

	/** The same numbers in a smaller range, which the program's author has shown them to be within whatever the data. */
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

/** Bits of the largest integers of a range, sign included. */
export function signedBits({ least, largest }: Range): number {
	const magnitude = larger(largest, -least - 1n);
	return magnitude <= 0n ? 1 : magnitude.toString(2).length + 1;
}

/** @throws AlthingError `mpc.number_too_large` for what cannot be truncated or compared */
export function requireRoom(range: Range): void {
	const bits = signedBits(range);
	if (bits > SIGNED_BITS) throw tooLarge(bits, SIGNED_BITS);
}

/** A number in units of 2^-fraction, exact where it has no more bits. */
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

/** One number goes with each of the others. */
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
