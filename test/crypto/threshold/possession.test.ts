import { expect, test } from "vitest";
import { ORDER, scalarOf } from "#crypto/primitives/ristretto255.ts";
import { deal } from "#crypto/threshold/dealing.ts";
import { GROUPS, PURPOSES } from "#crypto/threshold/keyset.ts";
import { provePossession, verifyPossession } from "#crypto/threshold/possession.ts";

const CONTEXT = Uint8Array.of(1);
const dealtFrom = (seed: number) =>
	deal({ seed: new Uint8Array(32).fill(seed), context: CONTEXT, threshold: 3, holders: 4 });
const dealt = dealtFrom(1);
const proofs = provePossession(dealt, CONTEXT);

test("a proof of possession is valid for its commitments and context alone", () => {
	expect(verifyPossession(dealt.commitments, proofs, CONTEXT)).toBe(true);
	expect(verifyPossession(dealt.commitments, proofs, Uint8Array.of(2))).toBe(false);
	expect(verifyPossession(dealtFrom(2).commitments, proofs, CONTEXT)).toBe(false);
});

test("a dealer repeats its proof after a restart, and uses another nonce in another context", () => {
	expect(provePossession(dealtFrom(1), CONTEXT)).toEqual(proofs);
	const other = provePossession(dealt, Uint8Array.of(2));
	for (const purpose of PURPOSES)
		expect(other[purpose].slice(0, 32)).not.toEqual(proofs[purpose].slice(0, 32));
});

test.each(PURPOSES)(
	"a dealer cannot subtract another's commitment from any of its own, for %s",
	(purpose) => {
		const honest = dealtFrom(2).commitments[purpose];
		for (const [k, own] of dealt.commitments[purpose].entries()) {
			const rogue = GROUPS[purpose].combine(
				[own, honest[k] as Uint8Array],
				[scalarOf(1), scalarOf(ORDER - 1n)],
			);
			const commitments = { ...dealt.commitments, [purpose]: dealt.commitments[purpose].with(k, rogue) };
			expect(
				verifyPossession(commitments, provePossession({ ...dealt, commitments }, CONTEXT), CONTEXT),
			).toBe(false);
		}
	},
);

test.each(PURPOSES)("a malformed proof for %s is refused", (purpose) => {
	const proof = proofs[purpose];
	const response = BigInt(`0x${Buffer.from(proof.slice(32)).reverse().toString("hex")}`);
	const unreduced = Buffer.from((response + ORDER).toString(16).padStart(64, "0"), "hex").reverse();
	for (const wrong of [
		new Uint8Array(64),
		new Uint8Array(64).fill(255),
		proof.slice(0, 63),
		Uint8Array.of(...proof.slice(0, 32), ...unreduced),
	])
		expect(verifyPossession(dealt.commitments, { ...proofs, [purpose]: wrong }, CONTEXT)).toBe(false);
});
