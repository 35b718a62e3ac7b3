/**
 * Bulletproofs (Buenz et al. 2018) for systems of quadratic equations (relation.ts). Each position has a left
 * and a right value, whose product may appear in any equation. A bit or a square therefore needs one
 * position, and products need no commitment of their own.
 *
 * The soundness error is below 2^-120 per hash query, under the discrete logarithm assumption in the random
 * oracle model. Proving time depends on the witness, so use it only for single-use secrets.
 */

import { createHash } from "node:crypto";
import { encodedInteger, integerOf } from "../encoding/littleEndian.ts";
import { AlthingError } from "../error.ts";
import { reduced, ScalarVector } from "../primitives/curve/scalarVector.ts";
import { ELEMENT_BYTES, type Element, isScalar, SCALAR_BYTES } from "../primitives/ristretto255.ts";
import { commitPositions } from "./generators.ts";
import { innerProductWeights, proveInnerProduct, REMAINING_VALUES } from "./innerProduct.ts";
import type { Relation } from "./relation.ts";
import type { Transcript } from "./transcript.ts";
import type { Verification } from "./verification.ts";

/** The witness. All values are below the group order. */
export interface Secrets {
	/** One value per position. The length is a power of two. */
	readonly left: readonly bigint[];
	readonly right: readonly bigint[];
	/** The openings of the commitments in the relation. */
	readonly committed: readonly Opening[];
	/** The opening of the joined commitment, if any. */
	readonly joined?: { readonly values: readonly bigint[]; readonly blinding: bigint } | undefined;
}

/** The opening of a commitment. */
interface Opening {
	readonly value: bigint;
	readonly blinding: bigint;
}

/** A commitment to left values, expressed as a linear combination of their generators and other elements. */
export interface JoinedCommitment {
	readonly values: readonly bigint[];
	readonly elements: readonly (readonly [factor: bigint, element: Element])[];
}

export interface Statement {
	/** Bound to the purpose, session, prover and all commitments. It is not modified. */
	readonly transcript: Transcript;
	/**
	 * Builds the relation after the witness is committed, drawing challenges from the transcript.
	 * @param factor the first left values are the prover's own plus `factor` times the joined commitment's
	 *   values
	 */
	readonly relation: (transcript: Transcript, factor: bigint) => Relation;
}

/** The numbers of elements and scalars at the start of a proof. */
const ELEMENTS = 4;
const OPENED = 3;
/** The minimum number of positions in a proof. */
const MIN_POSITIONS = REMAINING_VALUES;

/** @param positions a power of two, at least {@link MIN_POSITIONS} */
export function quadraticProofBytes(positions: number): number {
	const halvings = Math.log2(positions / REMAINING_VALUES);
	return (OPENED + 2 * REMAINING_VALUES) * SCALAR_BYTES + (ELEMENTS + 2 * halvings) * ELEMENT_BYTES;
}

/** Returns the number of positions needed for this many values. */
export function positionsFor(values: number): number {
	return 2 ** Math.ceil(Math.log2(Math.max(MIN_POSITIONS, values)));
}

/**
 * @returns {@link quadraticProofBytes} bytes
 * @throws AlthingError `crypto.bad_value` for secrets that do not satisfy the relation
 */
export function proveQuadratic({ transcript, relation }: Statement, secrets: Secrets): Uint8Array {
	const size = secrets.left.length;
	const [ownLeft, ownRight] = [ScalarVector.of(secrets.left), ScalarVector.of(secrets.right)];
	const blindings = ScalarVector.of(secrets.committed.map(({ blinding }) => blinding));
	const own = transcript.fork().absorb("quadratic", size);
	const random = randomnessFrom(own.nonce(ownLeft.bytes, ownRight.bytes, blindings.bytes), size);
	const values = commitPositions(0n, random.ofValues, ownLeft, ownRight);
	const masks = commitPositions(0n, random.ofMasks, random.left, random.right);
	const factor = integerOf(own.absorb(values, masks).challenge());
	const equation = relation(own, factor);
	const { scales, leftShift, stated } = shiftsOf(equation);

	const joined = ScalarVector.of(secrets.joined?.values ?? []).padded(size);
	const left = ownLeft.plus(joined, factor).plus(leftShift);
	const right = ownRight.times(equation.products).plus(equation.left);
	const committed = ScalarVector.of(secrets.committed.map(({ value }) => value));
	if (left.innerProduct(right) !== reduced(equation.committed.innerProduct(committed) + stated))
		throw new AlthingError(
			"crypto.bad_value",
			"Cannot create a proof: the witness does not satisfy the relation.",
		);

	const rightMask = random.right.times(equation.products);
	// The coefficients of x and x^2 in (left + x mask)(right + x mask'). The constant term follows from the
	// equations.
	const first = left.innerProduct(rightMask) + random.left.innerProduct(right);
	const second = random.left.innerProduct(rightMask);
	const none = ScalarVector.zeros(0);
	const powers = [
		commitPositions(first, random.ofFirst, none, none),
		commitPositions(second, random.ofSecond, none, none),
	];
	const x = integerOf(own.absorb(...powers).challenge());

	const [leftValues, rightValues] = [left.plus(random.left, x), right.plus(rightMask, x)];
	const opened = [
		leftValues.innerProduct(rightValues),
		equation.committed.innerProduct(blindings) + x * random.ofFirst + x * x * random.ofSecond,
		random.ofValues + factor * (secrets.joined?.blinding ?? 0n) + x * random.ofMasks,
	].map((value) => encodedInteger(reduced(value)));
	const proof = proveInnerProduct(own.absorb(...opened), {
		left: leftValues,
		right: rightValues,
		rightScales: scales,
		productScale: integerOf(own.challenge()),
	});
	const last = [proof.left.bytes, proof.right.bytes];
	return new Uint8Array(
		Buffer.concat([values, masks, ...powers, ...opened, ...proof.halvings.flat(), ...last]),
	);
}

/** Expands a secret seed into the masking vectors and the blinding factors, with SHAKE256 (FIPS 202). */
function randomnessFrom(seed: Uint8Array, size: number) {
	const outputLength = 2 * SCALAR_BYTES * (2 * size + 4);
	const expansion = createHash("shake256", { outputLength }).update("althing/proofs/expand/2").update(seed);
	const scalars = ScalarVector.ofWide(expansion.digest());
	const blindings = scalars.slice(2 * size).integers();
	const [ofValues, ofMasks, ofFirst, ofSecond] = blindings as [bigint, bigint, bigint, bigint];
	return {
		left: scalars.slice(0, size),
		right: scalars.slice(size, 2 * size),
		ofValues,
		ofMasks,
		ofFirst,
		ofSecond,
	};
}

/**
 * Restates a relation as an inner product: that of a + r / p and p b + l equals sum f v + `stated`.
 * @returns also 1 / p as `scales`, and r / p as `leftShift`
 */
function shiftsOf({ products, left, right, constant }: Relation) {
	const scales = products.inverses();
	const leftShift = right.times(scales);
	return { scales, leftShift, stated: constant + left.innerProduct(leftShift) };
}

/**
 * Adds a proof to a batch verification.
 * @param commitments the relation's commitments, in order
 */
export function verifyQuadratic(
	verification: Verification,
	{ transcript, relation }: Statement,
	positions: number,
	proof: Uint8Array,
	commitments: readonly Element[],
	joined?: JoinedCommitment,
): void {
	if (proof.length !== quadraticProofBytes(positions)) {
		verification.fail();
		return;
	}
	const parts = Array.from({ length: proof.length / 32 }, (_, i) => proof.subarray(32 * i, 32 * (i + 1)));
	const [values, masks, first, second] = parts.slice(0, ELEMENTS) as [Element, Element, Element, Element];
	const opened = parts.slice(ELEMENTS, ELEMENTS + OPENED);
	const halves = parts.slice(ELEMENTS + OPENED, -2 * REMAINING_VALUES);
	const last = parts.slice(-2 * REMAINING_VALUES);
	if (![...opened, ...last].every(isScalar)) {
		verification.fail();
		return;
	}
	const own = transcript.fork().absorb("quadratic", positions).absorb(values, masks);
	const factor = integerOf(own.challenge());
	const equation = relation(own, factor);
	const { scales, leftShift, stated } = shiftsOf(equation);
	const x = integerOf(own.absorb(first, second).challenge());
	const [product, productBlinding, blinding] = opened.map(integerOf) as [bigint, bigint, bigint];
	const productScale = integerOf(own.absorb(...opened).challenge());
	const left = ScalarVector.of(last.slice(0, REMAINING_VALUES).map(integerOf));
	const right = ScalarVector.of(last.slice(REMAINING_VALUES).map(integerOf));
	const halvings = Array.from({ length: halves.length / 2 }, (_, i) => halves.slice(2 * i, 2 * i + 2));
	const weights = innerProductWeights(own, { halvings: halvings as [Element, Element][], left, right });

	// Check that the opened product satisfies the relation.
	verification.begin();
	verification.addBases(product - stated, productBlinding);
	const committed = equation.committed.integers();
	for (const [i, commitment] of commitments.entries())
		verification.add(-(committed[i] as bigint), commitment);
	verification.add(-x, first);
	verification.add(-x * x, second);

	// Check that it is the inner product of the committed vectors.
	verification.begin();
	verification.add(1n, values);
	verification.add(x, masks);
	for (const [multiple, element] of joined?.elements ?? []) verification.add(factor * multiple, element);
	const joinedValues = ScalarVector.of((joined?.values ?? []).map((value) => factor * value));
	verification.addPositions(
		leftShift.plus(joinedValues.padded(positions)).plus(weights.left, -1n),
		equation.left.plus(weights.right, -1n).times(scales),
	);
	verification.addBases(productScale * (product - left.innerProduct(right)), -blinding);
	for (const [i, [low, high]] of weights.halvings.entries()) {
		verification.add(low, halvings[i]?.[0] as Element);
		verification.add(high, halvings[i]?.[1] as Element);
	}
}
