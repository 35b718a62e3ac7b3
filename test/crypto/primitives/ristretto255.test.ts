import { ristretto255 } from "@noble/curves/ed25519.js";
import { describe, expect, it } from "vitest";
import { fromHex, toHex } from "#crypto/encoding/cbor.ts";
import {
	addElements,
	addScalars,
	ELEMENT_BYTES,
	hashToElement,
	hashToScalar,
	IDENTITY,
	invertScalar,
	isElement,
	isScalar,
	multiply,
	multiplyBase,
	multiplyScalars,
	ORDER,
	randomScalar,
	scalarOf,
	subtractElements,
	subtractScalars,
} from "#crypto/primitives/ristretto255.ts";

/** RFC 9496, appendix A.1: multiples 1 to 4 of the generator. */
const MULTIPLES = [
	"e2f2ae0a6abc4e71a884a961c500515f58e30b6aa582dd8db6a65945e08d2d76",
	"6a493210f7499cd17fecb510ae0cea23a110e8d5b901f8acadd3095c73a3b919",
	"94741f5d5d52755ece4f23f044ee27d5d1ea1e2bd196b462166b16152a9d0259",
	"da80862773358b466ffadfe0b3293ab3d9fd53c5ea6c955358f568322daf6a57",
];
/** RFC 9496, appendix A.2: not canonical, negative, and not on the curve. */
const BAD_ELEMENTS = [
	"00ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff",
	"f3ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
	"0100000000000000000000000000000000000000000000000000000000000000",
	"26948d35ca62e643e26a83177332e6b6afeb9d08e4268b650f1f5bbd8d81d371",
];

describe("ristretto255", () => {
	it("has the published multiples of its generator", () => {
		const generator = fromHex(MULTIPLES[0] as string);
		for (const [i, multiple] of MULTIPLES.entries()) {
			expect(toHex(multiplyBase(scalarOf(i + 1)))).toBe(multiple);
			expect(toHex(multiply(scalarOf(i + 1), generator))).toBe(multiple);
		}
	});

	it("refuses bytes that are no element, and the neutral one from others", () => {
		for (const bad of BAD_ELEMENTS) {
			expect(isElement(fromHex(bad))).toBe(false);
			expect(() => multiply(scalarOf(2), fromHex(bad))).toThrow("not a valid group element");
		}
		expect(isElement(IDENTITY)).toBe(false);
		expect(isElement(new Uint8Array(ELEMENT_BYTES - 1))).toBe(false);
	});

	it("takes scalars below the order alone", () => {
		expect(isScalar(scalarOf(ORDER - 1n))).toBe(true);
		const order = Uint8Array.from({ length: 32 }, (_, i) => Number((ORDER >> BigInt(8 * i)) & 255n));
		expect(isScalar(order)).toBe(false);
		expect(isScalar(new Uint8Array(32).fill(255))).toBe(false);
		expect(isScalar(new Uint8Array(31))).toBe(false);
	});

	it("computes what another implementation does", () => {
		const [a, b] = [randomScalar(), randomScalar()];
		const big = (scalar: Uint8Array) => BigInt(`0x${toHex(scalar.toReversed())}`);
		const point = ristretto255.Point.BASE.multiply(big(a)).add(ristretto255.Point.BASE.multiply(big(b)));
		const sum = addElements(multiplyBase(a), multiplyBase(b));
		expect(sum).toEqual(point.toBytes());
		expect(multiplyBase(addScalars(a, b))).toEqual(sum);
		expect(subtractElements(sum, multiplyBase(b))).toEqual(multiplyBase(a));
		expect(multiplyBase(subtractScalars(a, a))).toEqual(IDENTITY);
		expect(multiplyScalars(a, invertScalar(a))).toEqual(scalarOf(1));
		expect(() => invertScalar(scalarOf(0))).toThrow("no inverse");
	});

	it("hashes apart by domain and fields", () => {
		const values = [hashToElement("a", "x"), hashToElement("b", "x"), hashToElement("a", "x", "")];
		expect(new Set(values.map(toHex)).size).toBe(3);
		expect(values.every(isElement)).toBe(true);
		expect(isScalar(hashToScalar("a", "x"))).toBe(true);
		expect(hashToScalar("a", "x")).not.toEqual(hashToScalar("a", "y"));
	});
});
