import { expect, test } from "vitest";
import { randomBytes } from "#crypto/primitives/random.ts";
import { MAX_PROOF_BYTES, SHARE_BYTES, SHARE_SALT_BYTES } from "#crypto/sharing/verifiableSharing.ts";
import { HeldShares } from "#protocols/aggregation/participant/heldShares.ts";

const shareWith = (index: number, proofBytes: number) => ({
	index,
	share: randomBytes(SHARE_BYTES),
	salt: randomBytes(SHARE_SALT_BYTES),
	proof: randomBytes(proofBytes),
});

test("held shares come back as a map has them, whatever the length of their proofs", () => {
	const plain = new Map([32, MAX_PROOF_BYTES, 96].map((size, i) => [`dealer ${i}`, shareWith(9 - i, size)]));
	const held = new HeldShares(plain.size);
	for (const [dealer, share] of [...plain, ...plain]) held.keep(dealer, share);
	expect([...held]).toEqual([...plain]);
	expect(held.get("stranger")).toBeUndefined();
});

test("a share that finds no room is not held in part", () => {
	const held = new HeldShares(1);
	held.keep("first", shareWith(1, MAX_PROOF_BYTES));
	expect(() => held.keep("second", shareWith(2, 32))).toThrow(RangeError);
	expect([held.has("first"), held.has("second")]).toEqual([true, false]);
});
