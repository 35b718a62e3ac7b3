/**
 * Zero-knowledge norm proofs over Pedersen commitments to the projections of an input's masks. Both ends of a
 * pairwise mask know its key, so they compute the same commitment.
 */
import { integerOf } from "#crypto/encoding/littleEndian.ts";
import { applyMasks } from "#crypto/masking/maskStream.ts";
import { type ModulusBits, unpackRing } from "#crypto/masking/ringPacking.ts";
import { SIGN_PROJECTIONS, SQUARES_LIMIT } from "#crypto/masking/signProjection.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { type Element, hashToScalar } from "#crypto/primitives/ristretto255.ts";
import { commitVector } from "#crypto/proofs/commitment.ts";
import {
	proveShortVector,
	type ShortVectorStatement,
	verifyShortVector,
} from "#crypto/proofs/shortVectorProof.ts";
import { Transcript } from "#crypto/proofs/transcript.ts";
import { Verification } from "#crypto/proofs/verification.ts";
import type { PeerId } from "../../contract.ts";

const CLASS_RATIO = 1.1;

/** Returns the norm bound of a length class. Class 0 has the round's own bound. */
export function boundOfClass(normBound: number, lengthClass: number): number {
	let bound = normBound;
	for (let i = 0; i < lengthClass; i++) bound /= CLASS_RATIO;
	return bound;
}

/** The public statement that a norm proof is about. */
export interface NormStatement {
	readonly author: PeerId;
	/** The hash that the projection rows are derived from. */
	readonly basis: Uint8Array;
	/** Packed projections of the masked input. */
	readonly input: Uint8Array;
	/** Commitments to the masks' projections. The sign is -1 for a subtracted mask. */
	readonly masks: readonly { readonly sign: 1 | -1; readonly commitment: Element }[];
	readonly lengthClass: number;
}

interface Ring {
	readonly modulusBits: ModulusBits;
	readonly normBound: number;
}

function blindingOf(key: Uint8Array, basis: Uint8Array): Uint8Array {
	return hashToScalar("althing/screening/blinding/1", basis, key);
}

/** In a narrow ring, returns the words that stand in for the projections of a mask. */
export function derivePad(key: Uint8Array, basis: Uint8Array): Uint32Array {
	const pad = new Uint32Array(SIGN_PROJECTIONS);
	applyMasks(pad, 32, [hashFields("althing/screening/pad/1", basis, key)], []);
	return pad;
}

/** Returns the deterministic commitment to a mask's projections. */
export function maskCommitment(key: Uint8Array, basis: Uint8Array, projections: Uint32Array): Element {
	return commitVector(Array.from(projections, BigInt), blindingOf(key, basis));
}

/**
 * Commits to an input's masks and proves the tightest length class that its projections suggest.
 * @param input the packed projections of the masked input
 * @param masks the keys and projections of all its masks
 * @param classes the number of classes to choose from
 * @returns an empty proof if the input is too long
 */
export function proveNorm(
	{ modulusBits, normBound }: Ring,
	{ author, basis, input }: Pick<NormStatement, "author" | "basis" | "input">,
	masks: readonly { readonly sign: 1 | -1; readonly key: Uint8Array; readonly projections: Uint32Array }[],
	classes: number,
): { readonly commitments: Element[]; readonly lengthClass: number; readonly proof: Uint8Array } {
	const commitments = masks.map(({ key, projections }) => maskCommitment(key, basis, projections));
	const values = Array.from(unpackRing(input, modulusBits, SIGN_PROJECTIONS), BigInt);
	let blinding = 0n;
	for (const { sign, key, projections } of masks) {
		for (const [k, value] of projections.entries()) values[k]! -= BigInt(sign) * BigInt(value);
		blinding -= BigInt(sign) * integerOf(blindingOf(key, basis));
	}
	const squares = values.reduce((sum, value) => sum + BigInt.asIntN(modulusBits, value) ** 2n, 0n);
	const lengthClass = classOf(Number(squares), normBound, classes);
	const stated = masks.map(({ sign }, i) => ({ sign, commitment: commitments[i] as Element }));
	const statement = proofStatement(
		{ modulusBits, normBound },
		{ author, basis, input, masks: stated, lengthClass },
	);
	const isShort = squares <= statement.limit;
	const proof = isShort ? proveShortVector(statement, { values, blinding }) : new Uint8Array();
	return { commitments, lengthClass, proof };
}

/**
 * Verifies the proofs in one batch, and bisects on failure.
 * @returns whether each proof is valid
 */
export function verifyNorms(
	ring: Ring,
	statements: readonly (NormStatement & { readonly proof: Uint8Array })[],
): boolean[] {
	const verification = new Verification();
	for (const one of statements) verifyShortVector(verification, proofStatement(ring, one), one.proof);
	if (verification.holds()) return statements.map(() => true);
	if (statements.length === 1) return [false];
	const half = Math.ceil(statements.length / 2);
	return [...verifyNorms(ring, statements.slice(0, half)), ...verifyNorms(ring, statements.slice(half))];
}

/** Returns the class whose bound is just above the norm estimated from the squared projections. */
function classOf(squares: number, normBound: number, classes: number): number {
	const length = Math.sqrt(squares / (SIGN_PROJECTIONS / 2));
	let lengthClass = 0;
	while (lengthClass < classes - 1 && length <= boundOfClass(normBound, lengthClass + 1)) lengthClass++;
	return lengthClass;
}

function proofStatement({ modulusBits, normBound }: Ring, one: NormStatement): ShortVectorStatement {
	const bound = boundOfClass(normBound, one.lengthClass);
	return {
		transcript: new Transcript("althing/screening/norm/1").absorb(one.basis, one.author),
		modulusBits,
		limit: BigInt(Math.floor(SQUARES_LIMIT * bound * bound)),
		commitment: {
			values: Array.from(unpackRing(one.input, modulusBits, SIGN_PROJECTIONS), BigInt),
			elements: one.masks.map(({ sign, commitment }) => [BigInt(-sign), commitment]),
		},
	};
}
