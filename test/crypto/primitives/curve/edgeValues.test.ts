/** Every function of the curve kernel against libsodium, on the scalars and points where formulas have exceptions. */
import { ed25519 } from "@noble/curves/ed25519.js";
import sodium from "libsodium-wrappers-sumo";
import { describe, expect, it } from "vitest";
import { fromHex, toHex } from "#crypto/encoding/cbor.ts";
import { encodedInteger } from "#crypto/encoding/littleEndian.ts";
import { Curve25519, curveBuilds } from "#crypto/primitives/curve/curve25519.ts";
import {
	type Addend,
	decodeAddend,
	partialSum,
	sumOfMultiples,
} from "#crypto/primitives/curve/elementSums.ts";
import { FixedBases } from "#crypto/primitives/curve/fixedBases.ts";
import { ScalarVector } from "#crypto/primitives/curve/scalarVector.ts";
import {
	addElements,
	IDENTITY,
	isElement,
	multiply,
	multiplyBase,
	ORDER,
	scalarOf,
} from "#crypto/primitives/ristretto255.ts";
import { multiplyElements } from "#crypto/psi/ristrettoPoints.ts";

const { Fp } = ed25519.Point;
const P = Fp.ORDER;
const { d } = ed25519.Point.CURVE();
const ROOT_OF_MINUS_ONE = Fp.sqrt(P - 1n);

const refusal = (code: string) => expect.objectContaining({ code });
const joined = (parts: readonly Uint8Array[]) => new Uint8Array(Buffer.concat(parts));
const around = (value: bigint) => [-2n, -1n, 0n, 1n, 2n].map((offset) => value + offset);

const SCALARS = [2n, ORDER / 4n, ORDER / 2n, 2n ** 252n, ORDER - 3n].flatMap(around);
/** Numbers at the ends of the field, of its limbs, and of 255 bits. */
const NUMBERS = [
	2n,
	2n ** 50n,
	2n ** 51n,
	2n ** 204n,
	2n ** 254n,
	P,
	2n ** 255n - 3n,
	ROOT_OF_MINUS_ONE,
].flatMap(around);
/** Their decoded points have parts of order 1, 2 and 4; the last ones have the smallest and largest encodings. */
const ELEMENTS = [
	...[1n, 2n, 3n, 4n, 5n, 6n, 7n, 8n, 9n, 10n, 11n, 12n, ORDER - 1n].map((times) =>
		multiplyBase(scalarOf(times)),
	),
	...NUMBERS.map(encodedInteger).filter(isElement),
];

const products = (scalar: bigint, elements = ELEMENTS) =>
	toHex(joined(elements.map((element) => multiply(scalarOf(scalar), element))));

it("multiplies elements by every edge scalar, l - 1 and 0 among them", () => {
	for (const scalar of SCALARS)
		expect(toHex(multiplyElements(scalarOf(scalar), joined(ELEMENTS))), `${scalar}`).toBe(products(scalar));
});

it("takes the same bytes for elements as libsodium, for products and for sums", () => {
	for (const bytes of [...NUMBERS, ...NUMBERS.map((number) => number + 2n ** 255n)].map(encodedInteger)) {
		const multiplying = () => multiplyElements(scalarOf(1), bytes);
		if (isElement(bytes)) expect(multiplying()).toEqual(bytes);
		else expect(multiplying).toThrow(refusal("psi.bad_point"));
		expect(decodeAddend(bytes) !== undefined).toBe(isElement(bytes) || sodium.is_zero(bytes));
	}
});

describe.each(curveBuilds().map((build) => [build.name, new Curve25519(build)] as const))(
	"%s",
	(_, curve) => {
		it("multiplies elements by the even scalars around each multiple of l", () => {
			const elements = ELEMENTS.slice(0, 12);
			const scalars = [
				...[0n, 1n, 2n, 3n, 4n, 7n].flatMap((times) => around(times * ORDER)),
				2n ** 255n - 2n,
			];
			for (const scalar of scalars.filter((one) => one >= 0n && one % 2n === 0n))
				expect(toHex(curve.multiplyElements(encodedInteger(scalar), joined(elements))!), `${scalar}`).toBe(
					products(scalar, elements),
				);
		});

		it("refuses scalars that the ladder cannot take", () => {
			const element = ELEMENTS[0]!;
			for (const scalar of [1n, ORDER, 2n ** 255n])
				expect(() => curve.multiplyElements(encodedInteger(scalar), element)).toThrow(
					refusal("crypto.bad_value"),
				);
			expect(() => curve.multiplyElements(new Uint8Array(31), element)).toThrow(refusal("crypto.bad_length"));
			expect(() => curve.multiply(new Uint8Array(33), element)).toThrow(refusal("crypto.bad_length"));
		});

		it("maps edge values to elements, also where a denominator of the map is zero", () => {
			// With r = i t^2, the map divides by (-1 - r d)(r + d).
			const poles = [d, Fp.inv(d)].map((value) => Fp.sqrt(Fp.mul(value, ROOT_OF_MINUS_ONE)));
			const halves = [...NUMBERS, ...poles, 2n ** 256n - 1n].map(encodedInteger);
			const hashes = halves.flatMap((half) => [
				joined([half, half]),
				joined([halves[0]!, half]),
				joined([half, halves[3]!]),
			]);
			const expected = hashes.map((hash) => sodium.crypto_core_ristretto255_from_hash(hash));
			expect(toHex(curve.mapElements(joined(hashes)))).toBe(toHex(joined(expected)));
		});

		it("computes X25519 of edge points and scalars, and zeros for the points that libsodium refuses", () => {
			const ofOrderEight = [
				"e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800",
				"5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f1157",
			].map(fromHex);
			const points = [...[...NUMBERS, 9n, 2n ** 256n - 1n].map(encodedInteger), ...ofOrderEight];
			// Clamping leaves 5 l - 1 as it is: the last step of the ladder reaches the neutral point.
			for (const scalar of [0n, 5n * ORDER - 1n, 2n ** 256n - 1n].map(encodedInteger))
				for (const point of points)
					expect(toHex(curve.multiply(scalar, point))).toBe(toHex(x25519(scalar, point)));
		});
	},
);

function x25519(scalar: Uint8Array, point: Uint8Array): Uint8Array {
	try {
		return sodium.crypto_scalarmult(scalar, point);
	} catch {
		return new Uint8Array(32);
	}
}

describe("sums of multiples, with a table and without,", () => {
	// An element twice, and with its negative, makes buckets double and cancel.
	const elements = [IDENTITY, ELEMENTS[0]!, ELEMENTS[0]!, ...ELEMENTS.slice(12, 16)];
	const addends = elements.map((element) => decodeAddend(element) as Addend);
	const table = new FixedBases(addends);

	it("are right for edge scalars and edge digits", () => {
		const digits = [255n, 256n, 257n, 511n].map((digit) => (digit * (2n ** 252n - 1n)) / 511n);
		for (const scalar of [...SCALARS, ...digits]) {
			const scalars = elements.map(() => scalar);
			const expected = multiply(
				scalarOf(scalar),
				elements.reduce((sum, element) => addElements(sum, element)),
			);
			expect(sumOfMultiples(scalars, addends)).toEqual(expected);
			expect(sumOfMultiples([1n], [partialSum(scalars, addends)])).toEqual(expected);
			expect(sumOfMultiples([1n], [table.sum(ScalarVector.of(scalars))])).toEqual(expected);
		}
		expect(sumOfMultiples([1n], [new FixedBases([]).sum(ScalarVector.of([]))])).toEqual(IDENTITY);
	});

	it("are right for edge elements", () => {
		const decoded = ELEMENTS.map((element) => decodeAddend(element) as Addend);
		const tables = decoded.map((addend) => new FixedBases([addend]));
		for (const scalar of [1n, 2n, ORDER / 2n, ORDER - 1n]) {
			const direct = decoded.map((addend) => sumOfMultiples([scalar], [addend]));
			const tabled = tables.map((one) => sumOfMultiples([1n], [one.sum(ScalarVector.of([scalar]))]));
			expect(toHex(joined(direct))).toBe(products(scalar));
			expect(toHex(joined(tabled))).toBe(products(scalar));
		}
	});

	it("refuse more or fewer scalars than elements", () => {
		for (const length of [elements.length - 1, elements.length + 1])
			expect(() => table.sum(ScalarVector.zeros(length))).toThrow(refusal("crypto.bad_length"));
	});
});
