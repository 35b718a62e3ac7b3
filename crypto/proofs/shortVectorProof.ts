/**
 * Zero-knowledge proofs of an L2 norm bound for a few committed integers modulo a power of two: the squares
 * of their centered residues sum to at most a limit.
 *
 * The prover commits to each residue e and to the multiple w with value = e + 2^m w. Both must be small, or
 * the squares could wrap around the group order. An approximate range proof shows this without bit
 * decomposition (Gentry, Halevi and Lyubashevsky 2021): the prover opens 112 random subset sums, each masked
 * by a much larger random number. If any value is 2^120 or more, each sum stays in range with probability at
 * most 1/2, so the soundness error is 2^-112 per hash query. The opened sums are within statistical distance
 * 2^-80 of being independent of the values, which suffices for data that is otherwise protected only by
 * noise.
 */

import { encodedInteger, integerOf } from "../encoding/littleEndian.ts";
import { AlthingError } from "../error.ts";
import { reduced } from "../primitives/curve/scalarVector.ts";
import { hashFields } from "../primitives/hash.ts";
import { randomBytes } from "../primitives/random.ts";
import { SCALAR_BYTES } from "../primitives/ristretto255.ts";
import {
	type JoinedCommitment,
	proveQuadratic,
	quadraticProofBytes,
	type Statement,
	verifyQuadratic,
} from "./quadraticProof.ts";
import { Equations } from "./relation.ts";
import type { Transcript } from "./transcript.ts";
import type { Verification } from "./verification.ts";

export interface ShortVectorStatement {
	/** Bound to the purpose, session and prover. It is not modified. */
	readonly transcript: Transcript;
	/** Values are taken modulo 2^modulusBits. At most 32. */
	readonly modulusBits: number;
	/** The bound on the sum of squares, below 2^58. */
	readonly limit: bigint;
	readonly commitment: JoinedCommitment;
}

/** The length of the vector. */
const SHORT_VECTOR_VALUES = 16;
/** The number of subset sums that are opened. */
const SUMS = 112;
const SUM_BYTES = 15;
/**
 * Each sum's mask is below 2^119, which leaves room for the sum. The offset keeps the result non-negative.
 */
const HIDING_BITS = 119;
const OFFSET = 2n ** 64n;
const POSITIONS = 256;
const LIMIT_BITS = 58;

/**
 * The witness layout after the committed values: residues, multiples, the bits of the slack to the limit, and
 * the masks.
 */
const RESIDUES = SHORT_VECTOR_VALUES;
const MULTIPLES = RESIDUES + SHORT_VECTOR_VALUES;
const REST = MULTIPLES + SHORT_VECTOR_VALUES;
const HIDING = REST + LIMIT_BITS;

export const SHORT_VECTOR_PROOF_BYTES = SUMS * SUM_BYTES + quadraticProofBytes(POSITIONS);

/**
 * @param opening the commitment's blinding factor and its 16 signed values, each below 2^(modulusBits + 16)
 * @returns {@link SHORT_VECTOR_PROOF_BYTES} bytes
 * @throws AlthingError `crypto.bad_value` if the vector exceeds the norm bound
 */
export function proveShortVector(
	statement: ShortVectorStatement,
	opening: { readonly values: readonly bigint[]; readonly blinding: bigint },
): Uint8Array {
	const { modulusBits, limit } = statement;
	const residues = opening.values.map((value) => BigInt.asIntN(modulusBits, value));
	const multiples = opening.values.map(
		(value, i) => (value - (residues[i] as bigint)) >> BigInt(modulusBits),
	);
	const rest = limit - residues.reduce((sum, residue) => sum + residue * residue, 0n);
	if (rest < 0n)
		throw new AlthingError("crypto.bad_value", "Cannot create a proof: the vector exceeds the norm bound.");
	const random = randomBytes(SUMS * SUM_BYTES);
	const hiding = Array.from({ length: SUMS }, (_, i) => BigInt.asUintN(HIDING_BITS, sumAt(random, i)));
	const left = new Array<bigint>(POSITIONS).fill(0n);
	const right = new Array<bigint>(POSITIONS).fill(0n);
	for (const [i, residue] of residues.entries()) {
		left[RESIDUES + i] = right[RESIDUES + i] = reduced(residue);
		left[MULTIPLES + i] = reduced(multiples[i] as bigint);
	}
	for (let bit = 0; bit < LIMIT_BITS; bit++) {
		const one = (rest >> BigInt(bit)) & 1n;
		left[REST + bit] = one;
		right[REST + bit] = reduced(one - 1n);
	}
	for (const [i, value] of hiding.entries()) left[HIDING + i] = value;
	const small = [...residues, ...multiples];
	const sums = new Uint8Array(SUMS * SUM_BYTES);
	const open = (choices: readonly number[]) => {
		for (const [i, choice] of choices.entries()) {
			let sum = OFFSET + (hiding[i] as bigint);
			for (const [j, value] of small.entries()) if ((choice >>> j) & 1) sum += value;
			sums.set(encodedInteger(sum).subarray(0, SUM_BYTES), SUM_BYTES * i);
		}
		return sums;
	};
	const proof = proveQuadratic(quadraticStatement(statement, open), {
		left,
		right,
		committed: [],
		joined: { values: opening.values.map(reduced), blinding: reduced(opening.blinding) },
	});
	return new Uint8Array(Buffer.concat([sums, proof]));
}

/** Adds a proof to a batch verification. */
export function verifyShortVector(
	verification: Verification,
	statement: ShortVectorStatement,
	proof: Uint8Array,
): void {
	if (proof.length !== SHORT_VECTOR_PROOF_BYTES || statement.limit >= 2n ** BigInt(LIMIT_BITS)) {
		verification.fail();
		return;
	}
	const sums = proof.subarray(0, SUMS * SUM_BYTES);
	const quadratic = quadraticStatement(statement, () => sums);
	const rest = proof.subarray(sums.length);
	verifyQuadratic(verification, quadratic, POSITIONS, rest, [], statement.commitment);
}

/** @param open returns the opened sums, given each sum's subset as a bit mask */
function quadraticStatement(
	{ transcript, modulusBits, limit, commitment }: ShortVectorStatement,
	open: (choices: readonly number[]) => Uint8Array,
): Statement {
	const bound = transcript
		.fork()
		.absorb("short vector", modulusBits, encodedInteger(limit))
		.absorb(...commitment.values.map((value) => encodedInteger(reduced(value))))
		.absorb(
			...commitment.elements.flatMap(([factor, element]) => [encodedInteger(reduced(factor)), element]),
		);
	return {
		transcript: bound,
		relation: (own, factor) => {
			const choices = choicesFrom(own.challenge());
			const sums = open(choices);
			const equations = new Equations(POSITIONS, 0);
			const modulus = 1n << BigInt(modulusBits);
			for (let i = 0; i < SHORT_VECTOR_VALUES; i++) {
				// The committed value, scaled by `factor`, equals the residue plus a multiple of the modulus.
				const value = equations.begin();
				equations.add(value, "left", i);
				equations.add(value, "left", RESIDUES + i, -factor);
				equations.add(value, "left", MULTIPLES + i, -factor * modulus);
				// The left and right values both equal the residue, so their product is its square.
				const same = equations.begin();
				equations.add(same, "left", RESIDUES + i);
				equations.add(same, "right", RESIDUES + i, -1n);
			}
			const total = equations.begin();
			for (let i = 0; i < SHORT_VECTOR_VALUES; i++) equations.add(total, "products", RESIDUES + i);
			for (let bit = 0; bit < LIMIT_BITS; bit++) {
				equations.requireBit(REST + bit);
				equations.add(total, "left", REST + bit, 1n << BigInt(bit));
			}
			equations.addConstant(total, limit);
			for (const [i, choice] of choices.entries()) {
				const opened = equations.begin();
				equations.add(opened, "left", HIDING + i);
				for (let j = 0; j < 2 * SHORT_VECTOR_VALUES; j++)
					if ((choice >>> j) & 1) equations.add(opened, "left", RESIDUES + j);
				equations.addConstant(opened, sumAt(sums, i) - OFFSET);
			}
			return equations.fold(integerOf(own.absorb(sums).challenge()));
		},
	};
}

function sumAt(sums: Uint8Array, i: number): bigint {
	const bytes = new Uint8Array(SCALAR_BYTES);
	bytes.set(sums.subarray(SUM_BYTES * i, SUM_BYTES * (i + 1)));
	return integerOf(bytes);
}

/** Derives 32 random bits for each sum from the challenge. */
function choicesFrom(challenge: Uint8Array): number[] {
	const words = Array.from({ length: SUMS / 8 }, (_, block) => {
		const hash = hashFields("althing/proofs/choices/1", challenge, block);
		const view = new DataView(hash.buffer, hash.byteOffset);
		return Array.from({ length: 8 }, (__, word) => view.getUint32(4 * word));
	});
	return words.flat();
}
