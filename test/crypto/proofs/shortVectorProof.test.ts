import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { integerOf } from "#crypto/encoding/littleEndian.ts";
import { randomScalar } from "#crypto/primitives/ristretto255.ts";
import { commitVector } from "#crypto/proofs/commitment.ts";
import {
	proveShortVector,
	SHORT_VECTOR_PROOF_BYTES,
	type ShortVectorStatement,
	verifyShortVector,
} from "#crypto/proofs/shortVectorProof.ts";
import { Transcript } from "#crypto/proofs/transcript.ts";
import { Verification } from "#crypto/proofs/verification.ts";
import { sampleSize } from "../../sampleSize.ts";

/** A vector whose values are hidden by two masks, one added and one taken away, as sums of masked vectors have them. */
function masked(residues: readonly number[], modulusBits = 32, limit = 10_000n) {
	const modulus = 2n ** BigInt(modulusBits);
	const masks = [1n, -1n].map((sign, i) => ({
		sign,
		values: residues.map((_, k) => (BigInt(k) * 987_654_321n + BigInt(i) * 123n) % modulus),
		blinding: randomScalar(),
	}));
	const sumOf = (k: number) => masks.reduce((sum, { sign, values }) => sum + sign * values[k]!, 0n);
	const values = residues.map((residue, k) => BigInt.asUintN(modulusBits, BigInt(residue) + sumOf(k)));
	const statement: ShortVectorStatement = {
		transcript: new Transcript("test").absorb("session", "sender"),
		modulusBits,
		limit,
		commitment: {
			values,
			elements: masks.map(({ sign, values: own, blinding }) => [-sign, commitVector(own, blinding)]),
		},
	};
	const opening = {
		values: values.map((value, k) => value - sumOf(k)),
		blinding: masks.reduce((sum, { sign, blinding }) => sum - sign * integerOf(blinding), 0n),
	};
	return { statement, opening };
}

function verified(statement: ShortVectorStatement, proof: Uint8Array): boolean {
	const verification = new Verification();
	verifyShortVector(verification, statement, proof);
	return verification.holds();
}

const AT_LIMIT = [60, -80, ...new Array(14).fill(0)];

describe("the proof that a masked vector is short", () => {
	it("exists up to the limit, and not above", { tags: "slow" }, async () => {
		await fc.assert(
			fc.property(
				fc.array(fc.integer({ min: -25, max: 25 }), { minLength: 16, maxLength: 16 }),
				fc.constantFrom(8, 20, 32),
				(residues, modulusBits) => {
					const { statement, opening } = masked(residues, modulusBits);
					expect(verified(statement, proveShortVector(statement, opening))).toBe(true);
				},
			),
			{ numRuns: 5 },
		);
		const { statement, opening } = masked(AT_LIMIT);
		const proof = proveShortVector(statement, opening);
		expect(proof.length).toBe(SHORT_VECTOR_PROOF_BYTES);
		expect(verified(statement, proof)).toBe(true);
		const long = masked([...AT_LIMIT.slice(0, 15), 1]);
		expect(() => proveShortVector(long.statement, long.opening)).toThrow("exceeds the norm bound");
	});

	const { statement, opening } = masked(AT_LIMIT);
	const proof = proveShortVector(statement, opening);

	it("holds for its own limit, modulus, masks and session alone", () => {
		const { values, elements } = statement.commitment;
		for (const changed of [
			{ limit: 9_999n },
			{ limit: 10_001n },
			{ limit: 2n ** 60n },
			{ modulusBits: 31 },
			{ transcript: new Transcript("test").absorb("session", "another") },
			{ commitment: { values: values.with(3, values[3]! + 1n), elements } },
			{ commitment: { values, elements: elements.toReversed() } },
			{ commitment: { values, elements: elements.slice(1) } },
		])
			expect(verified({ ...statement, ...changed }, proof)).toBe(false);
	});

	it("cannot be made with a residue that is not the value's", () => {
		const other = masked(AT_LIMIT.toReversed());
		expect(verified(statement, proveShortVector(statement, other.opening))).toBe(false);
		const shifted = { ...opening, values: opening.values.with(0, opening.values[0]! + 1n) };
		const within = { ...statement, limit: 11_000n };
		expect(verified(within, proveShortVector(within, shifted))).toBe(false);
	});

	it("is refused with any byte changed", { tags: "slow" }, async () => {
		await fc.assert(
			fc.property(fc.nat(proof.length - 1), fc.integer({ min: 1, max: 255 }), (at, by) => {
				expect(verified(statement, proof.with(at, (proof[at] as number) ^ by))).toBe(false);
			}),
			{ numRuns: sampleSize(60) },
		);
	});
});
