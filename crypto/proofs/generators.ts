/**
 * Independent generators for Pedersen commitments to values and vectors. They are hashed to the group, so no
 * discrete logarithm relation between them is known.
 */
import { type Addend, decodeAddend, sumOfMultiples } from "../primitives/curve/elementSums.ts";
import { FixedBases } from "../primitives/curve/fixedBases.ts";
import { ScalarVector } from "../primitives/curve/scalarVector.ts";
import { type Element, GENERATOR, hashToElement } from "../primitives/ristretto255.ts";

/** The generator for a commitment's value. */
const VALUE_BASE: Element = GENERATOR;
/** The generator for a commitment's blinding factor. */
export const BLINDING_BASE: Element = hashToElement("althing/proofs/generator/1", "blinding");

const VALUE_ADDEND = decodeAddend(VALUE_BASE) as Addend;
const BLINDING_ADDEND = decodeAddend(BLINDING_BASE) as Addend;

const left: Addend[] = [];
const right: Addend[] = [];
const ofPositions = new Map<number, FixedBases>();

/** Returns the generators of a proof with this many positions, in the order value, blinding, left, right. */
export function proofBases(positions: number): FixedBases {
	return ofPositions.getOrInsertComputed(positions, () => {
		extend(positions);
		const both = [...left.slice(0, positions), ...right.slice(0, positions)];
		return new FixedBases([VALUE_ADDEND, BLINDING_ADDEND, ...both]);
	});
}

/** Commits to a value, and to a left and a right value at each position. */
export function commitPositions(
	value: bigint,
	blinding: bigint,
	ofLeft: ScalarVector,
	ofRight: ScalarVector,
): Element {
	const scalars = ScalarVector.joined(ScalarVector.of([value, blinding]), ofLeft, ofRight);
	return sumOfMultiples([1n], [proofBases(ofLeft.length).sum(scalars)]);
}

function extend(count: number): void {
	for (let i = left.length; i < count; i++) {
		left.push(decodeAddend(hashToElement("althing/proofs/generator/1", "left", i)) as Addend);
		right.push(decodeAddend(hashToElement("althing/proofs/generator/1", "right", i)) as Addend);
	}
}
