/**
 * Secret-shared comparisons, in a number of rounds that grows very slowly with the bit length.
 *
 * x is masked by a random r whose low bits are shared individually, and x + r is opened. Its low bits are
 * uniform, and `masks` hides its high bits statistically. It remains to compare the low bits of r with public
 * bits, which takes log2 rounds in Catrina and de Hoogh 2010, section 4.
 *
 * Here r is split into three-bit digits, and the products of each digit's bits are preprocessed. Any function
 * of a shared digit and a public digit is then linear, and free. Let s_g be the sign of the difference of the
 * digits at position g. The highest differing digit outweighs all lower ones, so sum 2^g s_g has the sign of
 * the whole difference, with a third of the bits. Thus 64 bits shrink to 22, 8 and 4, with one opening per
 * step. Damgard et al. 2006 and Lipmaa and Toft 2013 shrink equality tests in the same way.
 *
 * The random bits and digit products take at most 3 rounds, all during preprocessing.
 */
import type { CircuitBuilder, Vector } from "../circuitBuilder.ts";
import { Numbers, requireRoom, signedBits } from "./numbers.ts";

/** Shared values that are 0 or 1, as returned by comparisons. */
export type Bits = Numbers;

const BIT = { least: 0n, largest: 1n } as const;
const DIGIT_BITS = 3;
/** The widest difference that is compared as a single digit. */
const LAST_DIGIT_BITS = 4;

/**
 * Returns 1 where a number is negative. Rounds: 4 for 64 bits, 3 for 34, 2 for 13, 1 for 5. Openings: about
 * 3.5 per bit.
 */
export function isNegative(x: Numbers): Bits {
	return not(isAtLeast(x, [0n]));
}

/**
 * Returns 1 for each number and threshold where the number is at least the threshold. All thresholds share
 * the randomness and the first opening, so each extra one costs a third of a comparison. Rounds: as for
 * {@link isNegative}.
 * @param thresholds in the numbers' fixed-point units
 */
export function isAtLeast(x: Numbers, thresholds: readonly bigint[]): Bits {
	const { circuit, length } = x;
	const differences = thresholds.map((threshold) => ({
		least: x.range.least - threshold,
		largest: x.range.largest - threshold,
	}));
	for (const difference of differences) requireRoom(difference);
	if (differences.every(({ least, largest }) => least >= 0n || largest < 0n))
		return Numbers.constant(
			circuit,
			Array.from({ length }, () => differences.map(({ least }) => (least >= 0n ? 1 : 0))).flat(),
		);
	const bits = Math.max(1, ...differences.map((difference) => signedBits(difference) - 1));
	// The quotient by 2^bits is 0 for a nonnegative difference and -1 for a negative one.
	return new Numbers(circuit, circuit.combine([[quotients(x, thresholds, bits, 0), 1n]], 1n), 0, BIT);
}

/**
 * Rounds to the nearest number with `fraction` fractional bits. Unlike {@link Numbers.withFraction}, it is
 * deterministic, so opening the result reveals nothing finer. It costs one comparison over the dropped bits.
 */
export function nearest(x: Numbers, fraction: number): Numbers {
	const { circuit, range } = x;
	const lost = x.fraction - fraction;
	if (lost <= 0) return x;
	requireRoom(range);
	const half = 2n ** BigInt(lost - 1);
	const remaining = Math.max(0, signedBits(range) - lost);
	const [least, largest] = [range.least, range.largest].map((end) => (end + half) >> BigInt(lost));
	return new Numbers(circuit, quotients(x, [-half], lost, remaining), fraction, {
		least: least!,
		largest: largest!,
	});
}

/** The fewest bits that {@link overflowOf} accepts and that hold every integer from 0 to `largest`. */
export function bitsToHold(largest: bigint): number {
	return DIGIT_BITS * Math.ceil(largest.toString(2).length / DIGIT_BITS);
}

/**
 * A shared vector that is 0 exactly where an element is in [0, 2^bits). Unlike a comparison it is right for every field
 * element, but it hides only those in that range. Rounds and openings: of a comparison.
 * @param bits from {@link bitsToHold}. With partial digits the element would be doubled first, and (p + 1) / 2 would pass
 */
export function overflowOf(circuit: CircuitBuilder, vector: Vector, bits: number): Vector {
	return quotients({ circuit, vector }, [0n], bits, 0);
}

/**
 * Returns floor((number - threshold) / 2^lost) for each number and threshold.
 * @param remaining bit length of the quotient's magnitude
 */
function quotients(
	x: Pick<Numbers, "circuit" | "vector">,
	thresholds: readonly bigint[],
	lost: number,
	remaining: number,
): Vector {
	const { circuit } = x;
	const { length } = x.vector;
	const digits = lost <= LAST_DIGIT_BITS ? 1 : Math.ceil(lost / DIGIT_BITS);
	const digitBits = digits === 1 ? lost : DIGIT_BITS;
	const low = digits * digitBits;
	const scale = 2n ** BigInt(low - lost);
	const random = new RandomDigits(circuit, length, digits, digitBits);
	const high = circuit.masks(length, remaining + 2);
	const first = thresholds[0]!;
	// The opened value must not be negative.
	const offset = 2n ** BigInt(remaining);
	const hidden = circuit.open(
		circuit.combine(
			[
				[x.vector, scale],
				[random.value(), 1n],
				[high, 2n ** BigInt(low)],
			],
			offset * 2n ** BigInt(low) - scale * first,
		),
	);
	const each = (vector: Vector) => repeated(circuit, vector, thresholds.length);
	const subtracted = circuit.constant(
		Array.from({ length }, () => thresholds.map((threshold) => scale * (threshold - first))).flat(),
	);
	const opened = circuit.subtract(each(hidden), subtracted);
	// Without its low bits, the opened value is the quotient plus the offset, `high`, and the carry from the
	// low bits.
	const carry = random.repeated(thresholds.length).above(opened);
	return circuit.combine(
		[
			[circuit.shiftRight(opened, low), 1n],
			[each(high), -1n],
			[carry.vector, -1n],
		],
		-offset,
	);
}

/** 1 where a < b. As {@link isNegative}. */
export function isLess(a: Numbers, b: Numbers | number): Bits {
	return isNegative(a.minus(b));
}

/**
 * Returns 1 where a number is 0. Rounds: 3 for 64 bits, 2 for 15, 1 for 4. Openings: slightly more than 1 per
 * bit.
 */
export function isZero(x: Numbers): Bits {
	const { circuit, range, length } = x;
	requireRoom(range);
	if (range.least > 0n || range.largest < 0n) return Numbers.constant(circuit, [0]).repeated(length);
	// Size the bits so that 0 is the only multiple of 2^bits in the range.
	const bits = signedBits({ least: range.least - 1n, largest: range.largest }) - 1;
	if (bits === 0) return x.asFraction(0).plus(1);
	const single = bits <= LAST_DIGIT_BITS;
	const random = new RandomDigits(circuit, length, single ? 1 : bits, single ? bits : 1);
	const opened = circuit.open(
		circuit.combine(
			[
				[x.vector, 1n],
				[random.value(), 1n],
				[circuit.masks(length, 2), 2n ** BigInt(bits)],
			],
			2n ** BigInt(bits),
		),
	);
	const equal = random.compare(opened, (own, other) => (own === other ? 1 : 0));
	if (single) return new Numbers(circuit, equal, 0, BIT);
	return isZero(not(new Numbers(circuit, equal, 0, BIT)).sum(bits));
}

/** 1 where a = b. As {@link isZero}. */
export function isEqual(a: Numbers, b: Numbers | number): Bits {
	return isZero(a.minus(b));
}

export function not(bits: Bits): Bits {
	return bits.negated().plus(1).within(0, 1);
}

/** Secret random integers, split into digits that can be compared with a public digit without interaction. */
class RandomDigits {
	readonly #circuit: CircuitBuilder;
	readonly #length: number;
	readonly #digits: number;
	readonly #digitBits: number;
	/**
	 * The product of each subset of a digit's bits, indexed by the subset's bit mask, then by element and
	 * digit.
	 */
	readonly #products: readonly (Vector | undefined)[];

	constructor(
		circuit: CircuitBuilder,
		length: number,
		digits: number,
		digitBits: number,
		products = productsOfBits(circuit, circuit.randomBits(length * digits * digitBits), digitBits),
	) {
		this.#circuit = circuit;
		this.#length = length;
		this.#digits = digits;
		this.#digitBits = digitBits;
		this.#products = products;
	}

	/** Repeats each integer `times` times. */
	repeated(times: number): RandomDigits {
		if (times === 1) return this;
		const products = this.#products.map(
			(product) => product && repeated(this.#circuit, product, times, this.#digits),
		);
		return new RandomDigits(this.#circuit, this.#length * times, this.#digits, this.#digitBits, products);
	}

	value(): Vector {
		const weights = Array.from({ length: this.#digits }, (_, digit) => 2n ** BigInt(digit * this.#digitBits));
		const digits = this.#circuit.combine(
			Array.from({ length: this.#digitBits }, (_, bit) => [this.#products[2 ** bit]!, 2n ** BigInt(bit)]),
		);
		return weighted(this.#circuit, digits, weights);
	}

	/** 1 where the random integer is larger than the low bits of a public one. */
	above(opened: Vector): Bits {
		if (this.#digits === 1)
			return new Numbers(
				this.#circuit,
				this.compare(opened, (own, other) => (own > other ? 1 : 0)),
				0,
				BIT,
			);
		const signs = this.compare(opened, (own, other) => Math.sign(own - other));
		const weights = Array.from({ length: this.#digits }, (_, place) => -(2n ** BigInt(place)));
		const most = 2n ** BigInt(this.#digits) - 1n;
		const opposite = new Numbers(this.#circuit, weighted(this.#circuit, signs, weights), 0, {
			least: -most,
			largest: most,
		});
		return isNegative(opposite);
	}

	/**
	 * Evaluates a function of each random digit and the corresponding public digit, as a multilinear polynomial
	 * in their bits.
	 */
	compare(opened: Vector, value: (own: number, other: number) => number): Vector {
		const [circuit, size] = [this.#circuit, 2 ** this.#digitBits];
		const openedBits = circuit.bitsOf(opened, 0, this.#digits * this.#digitBits);
		const others = productsOfBits(circuit, openedBits, this.#digitBits);
		const coefficients = polynomialOver(size, value);
		const terms: (readonly [Vector, bigint])[] = [];
		let constant = 0n;
		for (const [own, row] of coefficients.entries()) {
			const factors = row.flatMap((coefficient, set) =>
				set === 0 || coefficient === 0 ? [] : [[others[set]!, BigInt(coefficient)] as const],
			);
			const alone = BigInt(row[0]!);
			const ownProduct = this.#products[own];
			if (ownProduct === undefined) {
				constant = alone;
				terms.push(...factors);
			} else if (factors.length > 0)
				terms.push([circuit.multiply(ownProduct, circuit.combine(factors, alone)), 1n]);
			else if (alone !== 0n) terms.push([ownProduct, alone]);
		}
		return circuit.combine(terms, constant);
	}
}

/**
 * Returns the product of every nonempty subset of each group's bits. For shared bits, groups of two, three
 * and four take 1, 2 and 2 rounds, and 1, 4 and 11 openings.
 */
function productsOfBits(
	circuit: CircuitBuilder,
	bits: Vector,
	group: number,
): readonly (Vector | undefined)[] {
	const groups = bits.length / group;
	const bit = (place: number) =>
		group === 1
			? bits
			: circuit.gather(
					bits,
					Array.from({ length: groups }, (_, i) => i * group + place),
				);
	const between = (from: number, to: number): (Vector | undefined)[] => {
		if (to - from === 1) return [undefined, bit(from)];
		const middle = (from + to) >> 1;
		const [low, high] = [between(from, middle), between(middle, to)];
		return high.flatMap((above) =>
			low.map((below) => {
				if (above === undefined || below === undefined) return above ?? below;
				return circuit.multiply(above, below);
			}),
		);
	};
	return between(0, group);
}

/**
 * Returns the coefficients of the function's multilinear polynomial, indexed by subsets of each argument's
 * bits.
 */
function polynomialOver(size: number, value: (own: number, other: number) => number): number[][] {
	const table = Array.from({ length: size }, (_, own) =>
		Array.from({ length: size }, (_, other) => value(own, other)),
	);
	for (let bit = 1; bit < size; bit *= 2)
		for (let set = 0; set < size; set++) {
			if ((set & bit) === 0) continue;
			for (const row of table) row[set]! -= row[set - bit]!;
		}
	for (let bit = 1; bit < size; bit *= 2)
		for (let set = 0; set < size; set++) {
			if ((set & bit) === 0) continue;
			for (let other = 0; other < size; other++) table[set]![other]! -= table[set - bit]![other]!;
		}
	return table;
}

/** Repeats each group of adjacent elements `times` times. */
function repeated(circuit: CircuitBuilder, from: Vector, times: number, group = 1): Vector {
	if (times === 1) return from;
	const place = (i: number) => Math.floor(i / (times * group)) * group + (i % group);
	return circuit.gather(
		from,
		Array.from({ length: from.length * times }, (_, i) => place(i)),
	);
}

/** Returns weighted sums of adjacent elements, with public weights. */
function weighted(circuit: CircuitBuilder, of: Vector, weights: readonly bigint[]): Vector {
	const [inner, rows] = [weights.length, of.length / weights.length];
	return circuit.matmul(of, circuit.constant(weights), { rows, inner, columns: 1 });
}
