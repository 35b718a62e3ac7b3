import { decode, encode, rfc8949EncodeOptions } from "cborg";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { joined } from "#crypto/encoding/byteParts.ts";
import {
	decodeCanonical,
	encodeCanonical,
	encodeCanonicalParts,
	equalBytes,
	fromHex,
	toHex,
} from "#crypto/encoding/cbor.ts";
import type { Encodable } from "#crypto/encoding/cborWriter.ts";

const anyDouble = fc
	.double({ noNaN: true, noDefaultInfinity: true })
	.filter((number) => !Object.is(number, -0));
const valueWith = (double: fc.Arbitrary<number>): fc.Arbitrary<Encodable> =>
	fc.letrec<{ node: Encodable }>((tie) => ({
		node: fc.oneof(
			{ maxDepth: 4 },
			fc.constant(null),
			fc.boolean(),
			fc.maxSafeInteger(),
			double,
			fc.string(),
			fc.uint8Array(),
			fc.array(tie("node"), { maxLength: 4 }),
			fc.dictionary(fc.string(), tie("node"), { maxKeys: 4 }),
		),
	})).node;
const value = valueWith(anyDouble);

/** Where ENC-1 differs from RFC 8949: the subnormal half floats that are not powers of two. */
const WIDENED_HALVES = new Set(
	Array.from({ length: 1024 }, (_, steps) => steps)
		.filter((steps) => (steps & (steps - 1)) !== 0)
		.flatMap((steps) => [steps * 2 ** -24, -steps * 2 ** -24]),
);

test("decoding gives back what was encoded, and the encoding of it is the same bytes", async () => {
	await fc.assert(
		fc.property(value, (original) => {
			const bytes = encodeCanonical(original);
			const decoded = decodeCanonical(bytes);
			expect(Buffer.compare(encodeCanonical(decoded as Encodable), bytes)).toBe(0);
			expect(decoded).toEqual(original);
		}),
	);
});

// Spec: ENC-1
test("another implementation writes the same bytes", async () => {
	const options = { ...rfc8949EncodeOptions, ignoreUndefinedProperties: true };
	const edges: Encodable[] = [
		23,
		24,
		2 ** 32,
		-(2 ** 53),
		2n ** 64n - 1n,
		-(2n ** 64n),
		2 ** -24,
		2 ** -15,
		3 * 2 ** -25,
	];
	const odd: Encodable = {
		é: 1,
		zz: 2,
		"\u{1d4b3}": 3,
		"\uffff": 4,
		"": undefined,
		"\ud800": "\udc00".repeat(60),
	};
	await fc.assert(
		fc.property(valueWith(anyDouble.filter((number) => !WIDENED_HALVES.has(number))), (original) => {
			expect(toHex(encodeCanonical(original))).toBe(toHex(encode(original, options)));
		}),
		{ examples: [[edges], [odd]] },
	);
});

// Spec: ENC-1
test("a subnormal half float takes 32 bits, unless it is a power of two", () => {
	expect(toHex(encodeCanonical(3 * 2 ** -24))).toBe("fa34400000");
	for (const number of WIDENED_HALVES) {
		const single = Buffer.alloc(5, 0xfa);
		single.writeFloatBE(number, 1);
		expect(toHex(encodeCanonical(number))).toBe(toHex(single));
		expect(decodeCanonical(single)).toBe(number);
		expect(() => decodeCanonical(encode(number, rfc8949EncodeOptions))).toThrow(/canonical/);
	}
});

test("long byte strings are parts of their own, which are not copied", () => {
	const long = new Uint8Array(70_000).fill(7);
	const original = { long, more: ["text", long.subarray(1), new Uint8Array(3)], z: long };
	const parts = encodeCanonicalParts(original);
	const whole = encode(original, rfc8949EncodeOptions);
	expect(Buffer.compare(joined(parts), whole)).toBe(0);
	expect(Buffer.compare(encodeCanonical(original), whole)).toBe(0);
	expect(parts.filter((part) => part.buffer === long.buffer)).toHaveLength(3);
	expect(decodeCanonical(joined(parts))).toEqual(original);
	expect(encodeCanonicalParts("short")).toEqual([encodeCanonical("short")]);
});

// Spec: ENC-1
test("the order of keys does not matter and undefined values are left out", () => {
	const a = encodeCanonical({ bb: 1, a: 2, c: undefined });
	expect(toHex(a)).toBe(toHex(encodeCanonical({ a: 2, bb: 1 })));
	// RFC 8949 section 4.2.1: sorted by encoded key.
	expect(toHex(a)).toBe("a2616102626262" + "01");
});

// Spec: ENC-1
test("vectors of RFC 8949 appendix A", () => {
	for (const [hex, decoded] of [
		["00", 0],
		["1903e8", 1000],
		["3903e7", -1000],
		["1b000000e8d4a51000", 1000000000000],
		["f93e00", 1.5],
		["fb3ff199999999999a", 1.1],
		["f5", true],
		["f6", null],
		["62c3bc", "\u00fc"],
		["8301820203820405", [1, [2, 3], [4, 5]]],
		["a26161016162820203", { a: 1, b: [2, 3] }],
	] as const) {
		expect(toHex(encodeCanonical(decoded as Encodable))).toBe(hex);
		expect(decodeCanonical(fromHex(hex))).toEqual(decoded);
	}
});

// Spec: ENC-1
test("numbers of every width are read as they are written, and in no other width", async () => {
	const widths = [0xf9, 0xfa, 0xfb, 0x18, 0x19, 0x1a, 0x1b, 0x3b];
	const sizes = [2, 4, 8, 1, 2, 4, 8, 8];
	const number = fc.nat(widths.length - 1).chain((i) => {
		const size = sizes[i] as number;
		const digits = fc.uint8Array({ minLength: size, maxLength: size });
		// Round numbers are where encodings of different widths meet.
		const round = fc.tuple(digits, fc.nat(size)).map(([bytes, from]) => bytes.fill(0, from));
		return fc.oneof(digits, round).map((bytes) => Uint8Array.of(widths[i] as number, ...bytes));
	});
	await fc.assert(
		fc.property(number, (bytes) => {
			const value = decode(bytes, { allowNaN: true, allowInfinity: true }) as number | bigint;
			const isWritten =
				(typeof value === "bigint" || Number.isFinite(value)) &&
				toHex(encodeCanonical(value)) === toHex(bytes);
			if (isWritten) expect(decodeCanonical(bytes)).toBe(value);
			else expect(() => decodeCanonical(bytes)).toThrow(/canonical/);
		}),
		{ numRuns: 5000 },
	);
});

// Spec: ENC-1
test.each([
	["an integer that is not shortest", "1800"],
	["a float that could be shorter", "fb3ff8000000000000"],
	["keys out of order", "a2616201616101"],
	["a repeated key", "a2616101616102"],
	["an indefinite length", "9f01ff"],
	["undefined", "f7"],
	["NaN", "f97e00"],
	["infinity", "f97c00"],
	["a tag", "c11a514b67b0"],
	["a key that is not text", "a10102"],
	["trailing bytes", "0000"],
	["truncation", "8201"],
	["nothing", ""],
	["text that is not UTF-8", "61ff"],
	["nesting without end", "81".repeat(100_000)],
	["nesting deeper than any message", `${"81".repeat(40)}00`],
])("refuses %s", (_, hex) => {
	expect(() => decodeCanonical(fromHex(hex))).toThrow(
		expect.objectContaining({ code: "encoding.not_canonical" }),
	);
});

test("whatever bytes arrive, decoding returns their only value or a clear error", async () => {
	await fc.assert(
		fc.property(fc.uint8Array({ maxLength: 64 }), (bytes) => {
			let decoded: unknown;
			try {
				decoded = decodeCanonical(bytes);
			} catch (error) {
				expect(error).toMatchObject({ code: "encoding.not_canonical" });
				return;
			}
			expect(toHex(encodeCanonical(decoded as Encodable))).toBe(toHex(bytes));
		}),
		{ numRuns: 2000 },
	);
});

test("refuses input above the caller's limit", () => {
	expect(() => decodeCanonical(new Uint8Array(11), 10)).toThrow(
		expect.objectContaining({ code: "encoding.too_large" }),
	);
});

test("a key named __proto__ is data", () => {
	const decoded = decodeCanonical(fromHex("a1695f5f70726f746f5f5fa161780 1".replace(" ", ""))) as object;
	expect(Object.hasOwn(decoded, "__proto__")).toBe(true);
	expect("x" in {}).toBe(false);
});

test("refuses to encode what has no encoding", () => {
	for (const bad of [Number.NaN, Number.POSITIVE_INFINITY, [undefined], () => 1, 2n ** 70n]) {
		expect(() => encodeCanonical(bad as Encodable)).toThrow(
			expect.objectContaining({ code: "encoding.unsupported" }),
		);
	}
});

test("hexadecimal text", () => {
	expect(toHex(fromHex("00FFa0"))).toBe("00ffa0");
	expect(() => fromHex("abc")).toThrow(expect.objectContaining({ code: "encoding.not_hex" }));
	expect(() => fromHex("zz")).toThrow(expect.objectContaining({ code: "encoding.not_hex" }));
});

test("byte comparison", () => {
	expect(equalBytes(Uint8Array.of(1, 2), Uint8Array.of(1, 2))).toBe(true);
	expect(equalBytes(Uint8Array.of(1, 2), Uint8Array.of(1, 3))).toBe(false);
	expect(equalBytes(Uint8Array.of(1), Uint8Array.of(1, 2))).toBe(false);
});

test("byte strings read as views equal their copies, and only the long ones share the encoding's memory", () => {
	const value = [0, 64, 65, 300].map((length) => Uint8Array.from({ length }, (_, i) => i + length));
	const encoded = Uint8Array.of(0, ...encodeCanonical(value)).subarray(1);
	const views = decodeCanonical(encoded, encoded.length, "views") as Uint8Array[];
	const copies = decodeCanonical(encoded) as Uint8Array[];
	expect([views, copies]).toEqual([value, value]);
	expect(views.map(({ buffer }) => buffer === encoded.buffer)).toEqual([false, false, true, true]);
	expect(copies.some(({ buffer }) => buffer === encoded.buffer)).toBe(false);
	expect(() => decodeCanonical(encoded.subarray(0, -1), encoded.length, "views")).toThrow(/ends too early/);
});

test("has no limit of its own", () => {
	expect(decodeCanonical(encodeCanonical(new Uint8Array(2 ** 21)))).toHaveLength(2 ** 21);
});
