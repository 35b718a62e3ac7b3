/**
 * Proofs that commit cdb465ba made. Members of different builds verify one another's proofs, so the generators, the
 * transcript and the order of the equations must not change.
 */
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { verifyRange } from "#crypto/proofs/rangeProof.ts";
import { Transcript } from "#crypto/proofs/transcript.ts";
import { verifyNorms } from "#protocols/aggregation/tasks/normProof.ts";

const { norm, range } = JSON.parse(readFileSync(new URL("earlierProofs.json", import.meta.url), "utf8"));
const bytes = (base64: string) => new Uint8Array(Buffer.from(base64, "base64"));

it("an earlier build's norm proof holds, for its author alone", () => {
	const statement = {
		author: "a",
		basis: bytes(norm.basis),
		input: bytes(norm.input),
		masks: ([1, 1, -1] as const).map((sign, i) => ({ sign, commitment: bytes(norm.commitments[i]) })),
		lengthClass: norm.lengthClass,
		proof: bytes(norm.proof),
	};
	const ring = { modulusBits: 32, normBound: 700 } as const;
	expect(verifyNorms(ring, [statement, { ...statement, author: "b" }])).toEqual([true, false]);
});

it("an earlier build's range proof holds, for its commitments alone", () => {
	const commitments = range.commitments.map(bytes);
	const statement = { transcript: new Transcript("test"), bits: 64, proof: bytes(range.proof) };
	expect(verifyRange({ ...statement, commitments })).toBe(true);
	expect(verifyRange({ ...statement, commitments: commitments.toReversed() })).toBe(false);
});
