/**
 * Merkle multiproofs for the trees of merkle.ts. A proof lists the hashes of the maximal subtrees that
 * contain no proven leaf, from left to right. For a contiguous range of any length, that is about 2
 * log2(size) hashes.
 */
import { equalBytes } from "../encoding/cbor.ts";
import { type MerkleTree, nodeHash } from "./merkle.ts";

const HASH_BYTES = 32;

/**
 * Returns the hashes that a verifier needs in addition to the leaves at `indices`.
 * @param size the number of leaves in the tree
 * @throws RangeError for an index out of range
 */
export function subsetProof(tree: MerkleTree, size: number, indices: readonly number[]): Uint8Array[] {
	const sorted = [...new Set(indices)].sort((a, b) => a - b);
	const [first, last] = [sorted[0] ?? 0, sorted.at(-1) ?? 0];
	if (first < 0 || last >= size)
		throw new RangeError(`leaves ${first} to ${last} are outside a tree of ${size}`);
	return gapsOf(size, sorted).map(([from, to]) => tree.node(from, to));
}

/**
 * Verifies a multiproof for a tree of `size` leaves. Never throws.
 * @param indices ascending
 * @param hashes the concatenated leaf hashes, one per index
 */
export function verifySubset(
	root: Uint8Array,
	size: number,
	indices: readonly number[],
	hashes: Uint8Array,
	proof: readonly Uint8Array[],
): boolean {
	const isInPlace = (index: number, i: number) =>
		Number.isInteger(index) && index > (indices[i - 1] ?? -1) && index < size;
	if (!Number.isSafeInteger(size) || size < 1) return false;
	if (!indices.every(isInPlace) || hashes.length !== indices.length * HASH_BYTES) return false;
	const gaps = gapsOf(size, indices);
	if (proof.length !== gaps.length || proof.some(({ length }) => length !== HASH_BYTES)) return false;
	let [nextGap, nextLeaf] = [0, 0];
	const hashOf = (from: number, to: number): Uint8Array => {
		const gap = gaps[nextGap];
		if (gap?.[0] === from && gap[1] === to) return proof[nextGap++] as Uint8Array;
		if (to - from === 1) return hashes.subarray(HASH_BYTES * nextLeaf, HASH_BYTES * ++nextLeaf);
		const middle = middleOf(from, to);
		return nodeHash(hashOf(from, middle), hashOf(middle, to));
	};
	return equalBytes(hashOf(0, size), root);
}

/**
 * Returns the first leaf of the right subtree. The left subtree's size is the largest power of two below the
 * total (RFC 6962).
 */
function middleOf(from: number, to: number): number {
	return from + 2 ** (Math.ceil(Math.log2(to - from)) - 1);
}

/** Returns the maximal subtrees that contain none of these leaves, left to right, as half-open ranges. */
function gapsOf(size: number, sorted: readonly number[]): [from: number, to: number][] {
	const gaps: [number, number][] = [];
	let next = 0;
	const visit = (from: number, to: number): void => {
		if ((sorted[next] ?? size) >= to) gaps.push([from, to]);
		else if (sorted[next + to - from - 1] === to - 1) next += to - from;
		else {
			const middle = middleOf(from, to);
			visit(from, middle);
			visit(middle, to);
		}
	};
	if (size > 0) visit(0, size);
	return gaps;
}
