import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { FIELDS, type Field } from "#crypto/mpc/fields/field.ts";

const field = fc.constantFrom(FIELDS.p61, FIELDS.p127);

/** Residues, often at the edges, where carries and folds are. */
function elementOf({ modulus }: Field): fc.Arbitrary<bigint> {
	const edges = [0n, 1n, modulus - 1n, modulus >> 1n, (modulus >> 1n) + 1n];
	const bits = [26n, 30n, 31n, 32n, 52n, 60n, 63n, 64n, 95n, 96n, 126n];
	const powers = bits.flatMap((bit) => [(1n << bit) % modulus, ((1n << bit) - 1n) % modulus]);
	return fc.oneof(fc.bigInt(0n, modulus - 1n), fc.constantFrom(...edges, ...powers));
}

const pairs = field.chain((of) =>
	fc.tuple(fc.constant(of), fc.array(fc.tuple(elementOf(of), elementOf(of)), { minLength: 1 })),
);
const residue = ({ modulus }: Field, value: bigint) => ((value % modulus) + modulus) % modulus;
/** Integers in [0, p): exactly what the words say. */
const wordsOf = (of: Field, values: BigUint64Array) =>
	Array.from({ length: of.lengthOf(values) }, (_, i) =>
		of.words === 1 ? values[i]! : values[2 * i]! + (values[2 * i + 1]! << 64n),
	);

describe("the fields of computing on shares", () => {
	test("add, subtract and multiply as integers do", async () => {
		await fc.assert(
			fc.property(pairs, ([of, values]) => {
				const [a, b] = [0, 1].map((side) => of.fromIntegers(values.map((pair) => pair[side]!))) as [
					BigUint64Array,
					BigUint64Array,
				];
				const expected = (operate: (a: bigint, b: bigint) => bigint) =>
					values.map(([x, y]) => residue(of, operate(x, y)));
				expect(wordsOf(of, of.add(a, b))).toEqual(expected((x, y) => x + y));
				expect(wordsOf(of, of.subtract(a, b))).toEqual(expected((x, y) => x - y));
				expect(wordsOf(of, of.multiply(a, b))).toEqual(expected((x, y) => x * y));
				const [[, factor]] = values as [[bigint, bigint]];
				expect(wordsOf(of, of.scale(a, factor))).toEqual(expected((x) => x * factor));
				expect(wordsOf(of, of.scale(a, -factor))).toEqual(expected((x) => -x * factor));
				const into = b.slice();
				of.addScaled(into, a, factor);
				expect(wordsOf(of, into)).toEqual(expected((x, y) => y + factor * x));
			}),
			{ numRuns: 500 },
		);
	});

	test("multiply matrices of any shape", async () => {
		const size = fc.integer({ min: 1, max: 7 });
		const shapes = field.chain((of) =>
			fc
				.tuple(size, size, size)
				.chain(([rows, inner, columns]) =>
					fc.tuple(
						fc.constant({ of, rows, inner, columns }),
						fc.array(elementOf(of), { minLength: rows * inner, maxLength: rows * inner }),
						fc.array(elementOf(of), { minLength: inner * columns, maxLength: inner * columns }),
					),
				),
		);
		await fc.assert(
			fc.property(shapes, ([{ of, rows, inner, columns }, a, b]) => {
				const product = of.matmul(of.fromIntegers(a), of.fromIntegers(b), rows, inner, columns);
				const expected = Array.from({ length: rows * columns }, (_, at) => {
					const [row, column] = [Math.floor(at / columns), at % columns];
					let sum = 0n;
					for (let k = 0; k < inner; k++) sum += a[row * inner + k]! * b[k * columns + column]!;
					return sum % of.modulus;
				});
				expect(wordsOf(of, product)).toEqual(expected);
			}),
			{ numRuns: 300 },
		);
	});

	test("multiply matrices larger than a tile, of the largest elements", () => {
		for (const of of Object.values(FIELDS))
			for (const [rows, inner, columns] of [
				[3, 700, 530],
				[70, 65, 3],
				[2, 5000, 1],
				[600, 1, 1030],
			] as const) {
				// (-1) (-1) = 1: each sum is the number of its products.
				const minusOnes = (length: number) =>
					of.subtract(new BigUint64Array(length * of.words), ones(of, length));
				const product = of.matmul(minusOnes(rows * inner), minusOnes(inner * columns), rows, inner, columns);
				expect(of.toIntegers(product).every((value) => value === BigInt(inner))).toBe(true);
			}
	});

	test("sum neighbours", () => {
		for (const of of Object.values(FIELDS)) {
			const values = of.fromIntegers([1, 2, 3, -4, -5, -6]);
			expect(of.toIntegers(of.sums(values, 3))).toEqual([6n, -15n]);
			expect(of.toIntegers(of.sums(values, 6))).toEqual([-9n]);
			expect(() => of.sums(values, 4)).toThrow(/elements/);
		}
	});

	test("share what degree + 1 parties open, and no fewer", async () => {
		await fc.assert(
			fc.property(field, fc.integer({ min: 1, max: 12 }), fc.nat(11), fc.gen(), (of, parties, some, gen) => {
				const degree = some % parties;
				const secrets = of.random(gen(fc.integer, { min: 1, max: 20 }));
				const shares = of.share(secrets, degree, parties);
				const places = gen(fc.shuffledSubarray, [...shares.keys()], {
					minLength: degree + 1,
					maxLength: degree + 1,
				});
				const opened = of.combine(
					places.map((place) => shares[place]!),
					of.weightsAt(
						0,
						places.map((place) => place + 1),
					),
				);
				expect(opened).toEqual(secrets);
				if (degree > 0)
					expect(
						of.combine(
							places.slice(1).map((place) => shares[place]!),
							of.weightsAt(
								0,
								places.slice(1).map((place) => place + 1),
							),
						),
					).not.toEqual(secrets);
			}),
		);
		expect(() => FIELDS.p61.share(FIELDS.p61.random(1), 3, 3)).toThrow(/4 shares/);
		expect(() => FIELDS.p61.weightsAt(0, [1, 2, 1])).toThrow(/must be distinct/);
	});

	test("give a polynomial's value anywhere", async () => {
		await fc.assert(
			fc.property(
				field,
				fc.uniqueArray(fc.integer({ min: -5, max: 50 }), { minLength: 1 }),
				fc.gen(),
				(of, points, gen) => {
					const coefficients = points.map(() => gen(elementOf, of));
					const valueAt = (x: bigint) =>
						coefficients.reduceRight((sum, coefficient) => residue(of, sum * x + coefficient), 0n);
					const x = gen(elementOf, of);
					const weights = of.weightsAt(x, points);
					const value = weights.reduce((sum, weight, i) => sum + weight * valueAt(BigInt(points[i]!)), 0n);
					expect(residue(of, value)).toBe(valueAt(x));
				},
			),
		);
	});

	test("share more elements than at once", () => {
		const of = FIELDS.p127;
		const secrets = of.random(9000);
		const shares = of.share(secrets, 1, 3);
		expect(of.combine(shares.slice(1), of.weightsAt(0, [2, 3]))).toEqual(secrets);
	});

	test("encode elements, and refuse what is none", () => {
		for (const of of Object.values(FIELDS)) {
			const values = of.random(5000);
			expect(of.decode(of.encode(values), 5000)).toEqual(values);
			expect(() => of.decode(of.encode(values), 4999)).toThrow(/4999 elements/);
			for (const word of [of.modulus, of.modulus + 1n, 2n ** BigInt(64 * of.words) - 1n]) {
				const bytes = of.encode(values);
				const unreduced = BigUint64Array.of(word, word >> 64n).subarray(0, of.words);
				bytes.set(new Uint8Array(unreduced.slice().buffer), 8 * of.words * 4321);
				expect(() => of.decode(bytes, 5000)).toThrow(/not below its modulus/);
			}
		}
	});

	test("expand keys alike, counters differently, uniformly", () => {
		for (const of of Object.values(FIELDS)) {
			const key = new Uint8Array(32).fill(7);
			const values = of.expand(key, 5, 10_000);
			expect(of.expand(key, 5, 10)).toEqual(values.slice(0, 10 * of.words));
			expect(of.expand(key, 6, 10)).not.toEqual(values.slice(0, 10 * of.words));
			const upper = of.toIntegers(values).filter((value) => value < 0n).length;
			expect(Math.abs(upper - 5000)).toBeLessThan(300);
			expect(() => of.expand(key.subarray(1), 0, 1)).toThrow(/31 bytes/);
		}
	});

	test("hold numbers with a fraction", () => {
		for (const of of Object.values(FIELDS)) {
			const numbers = Float64Array.of(0, 1.5, -1.5, -0.25, 1e9, -1e9, 3 * 2 ** -16, -(2 ** -16));
			const elements = of.fromFloat64(numbers, 2 ** 16);
			expect(of.toIntegers(elements)).toEqual([...numbers].map((value) => BigInt(value * 2 ** 16)));
			for (const bad of [Number.NaN, Number.POSITIVE_INFINITY, 2 ** 50])
				expect(() => of.fromFloat64(Float64Array.of(1, bad), 2 ** 16)).toThrow(/must be below/);
		}
	});

	test("take elements for integers: their bits, and what is left of them when they are shifted", async () => {
		await fc.assert(
			fc.property(pairs, fc.nat(126), fc.nat(126), ([of, values], one, other) => {
				const bits = of.words === 1 ? 61 : 127;
				const first = Math.min(one, other) % bits;
				const count = 1 + ((Math.max(one, other) - first) % (bits - first));
				const integers = values.map(([value]) => value);
				const elements = of.fromIntegers(integers);
				expect(wordsOf(of, of.shiftRight(elements, first))).toEqual(
					integers.map((value) => value >> BigInt(first)),
				);
				expect(wordsOf(of, of.splitBits(elements, first, count))).toEqual(
					integers.flatMap((value) =>
						Array.from({ length: count }, (_, i) => (value >> BigInt(first + i)) & 1n),
					),
				);
				expect(wordsOf(of, of.addConstant(elements, -5n))).toEqual(
					integers.map((value) => residue(of, value - 5n)),
				);
			}),
		);
		expect(() => FIELDS.p61.shiftRight(FIELDS.p61.random(1), 64)).toThrow(/cannot be shifted by 64/);
		expect(() => FIELDS.p61.splitBits(FIELDS.p61.random(1), 60, 5)).toThrow(/no bits 60 to 64/);
	});

	test("have inverse roots of squares alone", () => {
		for (const of of Object.values(FIELDS)) {
			const values = of.random(5000);
			const squares = of.multiply(values, values);
			const roots = of.inverseRoots(squares);
			const signs = of.toIntegers(of.multiply(roots, values));
			expect(signs.every((sign) => sign === 1n || sign === -1n)).toBe(true);
			expect(new Set(signs).size).toBe(2);
			// -1 is no square where p is 3 modulo 4.
			for (const bad of [0, -1, -4])
				expect(() => of.inverseRoots(of.fromIntegers([4, bad]))).toThrow(/not a square/);
		}
	});

	test("refuse vectors of different lengths, and the inverse of zero", () => {
		const { p61 } = FIELDS;
		expect(() => p61.add(p61.random(2), p61.random(3))).toThrow(/has 3 elements of p61, but 2 were expected/);
		expect(() => p61.combine([], [])).toThrow(/no vectors/);
		expect(() => p61.invert(p61.modulus)).toThrow(/no inverse/);
	});
});

function ones(of: Field, length: number): BigUint64Array {
	return of.fromFloat64(new Float64Array(length).fill(1), 1);
}
