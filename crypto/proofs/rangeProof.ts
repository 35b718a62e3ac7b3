/** Aggregated range proofs for Pedersen commitments (Bulletproofs: Buenz et al. 2018). */
import { integerOf } from "../encoding/littleEndian.ts";
import { type Element, ORDER, type Scalar } from "../primitives/ristretto255.ts";
import { positionsFor, proveQuadratic, type Statement, verifyQuadratic } from "./quadraticProof.ts";
import { Equations } from "./relation.ts";
import type { Transcript } from "./transcript.ts";
import { Verification } from "./verification.ts";

interface RangeStatement {
	/** Bound to the purpose, session and prover. It is not modified. */
	readonly transcript: Transcript;
	/** The values are in [0, 2^bits). At most 128. */
	readonly bits: number;
}

/**
 * @param openings the openings of the commitments (commitment.ts), in order
 * @throws AlthingError `crypto.bad_value` for a value out of range
 */
export function proveRange(
	statement: RangeStatement & {
		readonly commitments: readonly Element[];
		readonly openings: readonly { readonly value: bigint; readonly blinding: Scalar }[];
	},
): Uint8Array {
	const { bits, openings } = statement;
	const positions = positionsFor(bits * openings.length);
	const left = new Array<bigint>(positions).fill(0n);
	const right = new Array<bigint>(positions).fill(0n);
	for (const [i, { value }] of openings.entries()) {
		for (let bit = 0; bit < bits; bit++) {
			const one = (value >> BigInt(bit)) & 1n;
			left[i * bits + bit] = one;
			right[i * bits + bit] = (one + ORDER - 1n) % ORDER;
		}
	}
	const committed = openings.map(({ value, blinding }) => ({ value, blinding: integerOf(blinding) }));
	return proveQuadratic(quadraticStatement(statement, positions), { left, right, committed });
}

/** Verifies a range proof. Returns false for malformed input, and never throws. */
export function verifyRange(
	statement: RangeStatement & { readonly commitments: readonly Element[]; readonly proof: Uint8Array },
): boolean {
	const { bits, commitments, proof } = statement;
	const positions = positionsFor(bits * commitments.length);
	const verification = new Verification();
	verifyQuadratic(verification, quadraticStatement(statement, positions), positions, proof, commitments);
	return verification.holds();
}

function quadraticStatement(
	{ transcript, bits, commitments }: RangeStatement & { readonly commitments: readonly Element[] },
	positions: number,
): Statement {
	return {
		transcript: transcript.fork().absorb("range", bits, ...commitments),
		relation: (own) => {
			const equations = new Equations(positions, commitments.length);
			for (let i = 0; i < commitments.length; i++) {
				for (let bit = 0; bit < bits; bit++) equations.requireBit(i * bits + bit);
				const value = equations.begin();
				equations.add(value, "committed", i);
				for (let bit = 0; bit < bits; bit++) equations.add(value, "left", i * bits + bit, 1n << BigInt(bit));
			}
			return equations.fold(integerOf(own.challenge()));
		},
	};
}
