import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { addElements, IDENTITY, randomScalar } from "#crypto/primitives/ristretto255.ts";
import { commit } from "#crypto/proofs/commitment.ts";
import { positionsFor, quadraticProofBytes } from "#crypto/proofs/quadraticProof.ts";
import { proveRange, verifyRange } from "#crypto/proofs/rangeProof.ts";
import { Transcript } from "#crypto/proofs/transcript.ts";
import { sampleSize } from "../../sampleSize.ts";

const transcript = () => new Transcript("test").absorb("session", "sender");

function committed(values: readonly bigint[]) {
	const openings = values.map((value) => ({ value, blinding: randomScalar() }));
	return { openings, commitments: openings.map(({ value, blinding }) => commit(value, blinding)) };
}

describe("range proofs", () => {
	it("convince for every value in the range, one proof for all", async () => {
		await fc.assert(
			fc.property(fc.array(fc.bigInt(0n, 2n ** 20n - 1n), { minLength: 1, maxLength: 3 }), (values) => {
				const { openings, commitments } = committed([...values, 0n, 2n ** 20n - 1n]);
				const proof = proveRange({ transcript: transcript(), bits: 20, openings, commitments });
				expect(proof.length).toBe(quadraticProofBytes(positionsFor(20 * commitments.length)));
				expect(verifyRange({ transcript: transcript(), bits: 20, commitments, proof })).toBe(true);
			}),
			{ numRuns: sampleSize(5) },
		);
	});

	it("do not exist for others", () => {
		for (const value of [2n ** 8n, 2n ** 64n, -1n]) {
			const { openings, commitments } = committed([3n, value]);
			expect(() => proveRange({ transcript: transcript(), bits: 8, openings, commitments })).toThrow(
				"does not satisfy the relation",
			);
		}
	});

	const { openings, commitments } = committed([200n, 17n]);
	const proof = proveRange({ transcript: transcript(), bits: 8, openings, commitments });
	const verify = (changed: object) =>
		verifyRange({ transcript: transcript(), bits: 8, commitments, proof, ...changed });

	it("hold for these commitments, this range, session and sender alone", () => {
		expect(verify({})).toBe(true);
		expect(verify({ commitments: commitments.toReversed() })).toBe(false);
		expect(verify({ commitments: [addElements(commitments[0]!, commitments[1]!), commitments[1]] })).toBe(
			false,
		);
		expect(verify({ commitments: [IDENTITY, commitments[1]] })).toBe(false);
		expect(verify({ commitments: commitments.slice(1) })).toBe(false);
		expect(verify({ bits: 7 })).toBe(false);
		expect(verify({ transcript: new Transcript("test").absorb("other", "sender") })).toBe(false);
	});

	it("are refused with any byte changed", async () => {
		expect(verify({ proof: proof.slice(32) })).toBe(false);
		expect(verify({ proof: new Uint8Array(proof.length) })).toBe(false);
		await fc.assert(
			fc.property(fc.nat(proof.length - 1), fc.integer({ min: 1, max: 255 }), (at, by) => {
				expect(verify({ proof: proof.with(at, (proof[at] as number) ^ by) })).toBe(false);
			}),
			{ numRuns: sampleSize(60) },
		);
	});
});
