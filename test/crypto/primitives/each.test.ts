/** Functions over many rows at once, against the function for one. */
import { describe, expect, test } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { type Column, column, columnOf, rowOf } from "#crypto/encoding/columns.ts";
import { open, seal } from "#crypto/primitives/aead.ts";
import { openEach, sealEach } from "#crypto/primitives/aeadEach.ts";
import { randomBytes } from "#crypto/primitives/random.ts";

const refusal = (code: string) => expect.objectContaining({ code });
const each = <T>(count: number, of: (i: number) => T) => Array.from({ length: count }, (_, i) => of(i));
const randomColumn = (count: number, sizeBytes: number) => column(randomBytes(count * sizeBytes), sizeBytes);
const hexOf = (count: number, rows: Column) => each(count, (i) => toHex(rowOf(rows, i)));

describe.each([0, 1, 17])("%i messages", (count) => {
	test.each([
		[128, 32],
		[128, 0],
	])("of %i bytes, with %i of associated data, are sealed as by OpenSSL, and open", (size, dataSize) => {
		const keys = each(count, (i) => (i === 2 ? undefined : randomBytes(32)));
		const [nonce, plain, data] = [randomBytes(12), randomColumn(count, size), randomColumn(count, dataSize)];
		const sealed = sealEach(keys, nonce, plain, data);
		expect(hexOf(count, sealed)).toEqual(
			keys.map((key, i) =>
				toHex(key ? seal(key, nonce, rowOf(plain, i), rowOf(data, i)) : new Uint8Array(size + 16)),
			),
		);
		expect(openEach(keys, nonce, sealed, data).map((one) => one && toHex(one))).toEqual(
			keys.map((key, i) => key && toHex(open(key, nonce, rowOf(sealed, i), rowOf(data, i)))),
		);
	});
});

test("of three sealed messages, one with any bit changed does not open, and the others do", () => {
	const count = 3;
	const keys = each(count, () => randomBytes(32));
	const [nonce, data] = [randomBytes(12), randomColumn(count, 32)];
	const sealed = sealEach(keys, nonce, randomColumn(count, 128), data);
	for (const bytes of [rowOf(sealed, 1), rowOf(data, 1), keys[1] as Uint8Array])
		for (let bit = 0; bit < 8 * bytes.length; bit++) {
			bytes[bit >> 3]! ^= 1 << (bit & 7);
			const opened = openEach(keys, nonce, sealed, data);
			expect(opened.flatMap((one, i) => (one === undefined ? [i] : []))).toEqual([1]);
			bytes[bit >> 3]! ^= 1 << (bit & 7);
		}
	expect(openEach(keys, randomBytes(12), sealed, data)).toEqual(each(count, () => undefined));
	expect(() => openEach(keys.with(0, randomBytes(16)), nonce, sealed, data)).toThrow(
		refusal("crypto.bad_key"),
	);
	expect(() => sealEach(keys, randomBytes(16), sealed, data)).toThrow(refusal("crypto.bad_key"));
});

test("columns with too few rows, or rows of several sizes, are refused", () => {
	const bad = refusal("crypto.bad_length");
	const short = randomColumn(19, 32);
	const keys = each(20, () => randomBytes(32));
	expect(() => sealEach(keys, randomBytes(12), short, randomColumn(20, 32))).toThrow(bad);
	expect(() => openEach(keys, randomBytes(12), randomColumn(20, 32), short)).toThrow(bad);
	expect(() => columnOf([randomBytes(32), randomBytes(31)], 32)).toThrow(bad);
});
