import { expect, it } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { open, SealingKey, seal } from "#crypto/primitives/aead.ts";

const KEY = new Uint8Array(32).fill(7);
const TEXT = Uint8Array.of(1, 2, 3);
const CONTEXT = Uint8Array.of(9);

it("writes and reads the nonce, followed by what seal returns", () => {
	const key = new SealingKey(KEY);
	const sealed = key.seal(TEXT, CONTEXT);
	expect(open(KEY, sealed.subarray(0, 12), sealed.subarray(12), CONTEXT)).toEqual(TEXT);

	const nonce = new Uint8Array(12).fill(5);
	expect(key.open(Buffer.concat([nonce, seal(KEY, nonce, TEXT, CONTEXT)]), CONTEXT)).toEqual(TEXT);
});

it("never repeats a nonce, also across objects of one key", () => {
	const nonces = [new SealingKey(KEY), new SealingKey(KEY)].flatMap((key) =>
		Array.from({ length: 100 }, () => toHex(key.seal(TEXT, CONTEXT).subarray(0, 12))),
	);
	expect(new Set(nonces).size).toBe(200);
});

it("refuses every changed byte, every truncation and another context", () => {
	const key = new SealingKey(KEY);
	const sealed = Uint8Array.from(key.seal(TEXT, CONTEXT));
	const refusal = expect.objectContaining({ code: "crypto.not_authentic" });
	for (const [at, byte] of sealed.entries()) {
		expect(() => key.open(sealed.with(at, byte ^ 1), CONTEXT)).toThrow(refusal);
		expect(() => key.open(sealed.subarray(0, at), CONTEXT)).toThrow(refusal);
	}
	expect(() => key.open(sealed, TEXT)).toThrow(refusal);
});

it("refuses a key of another length", () => {
	expect(() => new SealingKey(KEY.subarray(1))).toThrow(expect.objectContaining({ code: "crypto.bad_key" }));
});
