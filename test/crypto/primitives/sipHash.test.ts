import { expect, test } from "vitest";
import { SipHash } from "#crypto/primitives/sipHash.ts";

const key = Uint8Array.from({ length: 16 }, (_, i) => i);

/** The published vectors (bytes 0, 1, 2 .. under that key) whose inputs are whole words, and longer ones by OpenSSL. */
test.each([
	[0, 0xdb47dd0e0e31],
	[4, 0x94e0277187b7],
	[8, 0xf5799a932462],
	[12, 0x8fbc860ee5fb],
	[16, 0xcc7f57c29bdb],
	[20, 0x5cf21aa2ee98],
])("the hash of %i bytes is that of other programs", (length, expected) => {
	const { buffer } = Uint8Array.from({ length }, (_, i) => i);
	expect(new SipHash(key).uint48(new Uint32Array(buffer))).toBe(expected);
});

test("a key of another length is refused", () => {
	expect(() => new SipHash(key.subarray(1))).toThrow(RangeError);
});
