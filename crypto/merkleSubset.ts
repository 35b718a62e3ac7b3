/**
 * Proofs that several leaves are in one Merkle tree (crypto/merkle.ts) at once: the hashes of the
 * largest subtrees without a known leaf, left to right. For an arc of neighbouring leaves these are
 * about 2 log2(size), however many leaves the arc has.
 */
import { copyBytes } from "./columns.ts";
import { equalBytes } from "./encoding.ts";
import { type MerkleTree, nodeHashes } from "./merkle.ts";

const HASH_BYTES = 32;

/**
 * The hashes a verifier needs besides the leaves at `indices`.
 * @param size leaves of the tree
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
 * True when these are the leaf hashes at these places of a tree of `size` leaves with this root. Never throws.
 * @param indices ascending
 * @param hashes one for each, one behind the other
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
	if (size < 1 || !indices.every(isInPlace) || hashes.length !== indices.length * HASH_BYTES) return false;
	const gaps = gapsOf(size, indices);
	if (proof.length !== gaps.length || proof.some(({ length }) => length !== HASH_BYTES)) return false;
	if (indices.length === 0) return equalBytes(proof[0] as Uint8Array, root);
	const byFirstLeaf = new Map(gaps.map(([from], i) => [from, proof[i] as Uint8Array]));
	const known = { places: indices, hashes: new Uint8Array(hashes) };
	const pairs = new Uint8Array(2 * hashes.length);
	for (let width = 1; width < size; width *= 2) rise(known, pairs, (place) => byFirstLeaf.get(place * width));
	return equalBytes(known.hashes.subarray(0, HASH_BYTES), root);
}

/**
 * Replaces the nodes that are known of a level by their parents.
 * @param pairs room for twice as many hashes
 * @param shown a node that is not known; undefined behind the level's end, where an odd last node is carried up
 */
function rise(
	known: { places: readonly number[]; readonly hashes: Uint8Array },
	pairs: Uint8Array,
	shown: (place: number) => Uint8Array | undefined,
): void {
	const { places, hashes } = known;
	const parents: number[] = [];
	let paired = 0;
	for (let i = 0; i < places.length; i++) {
		const place = places[i] as number;
		const side = place % 2;
		const at = 2 * HASH_BYTES * paired;
		parents.push((place - side) / 2);
		if (side === 0 && places[i + 1] === place + 1)
			copyBytes(pairs, at, hashes, HASH_BYTES * i++, 2 * HASH_BYTES);
		else {
			const sibling = shown(side === 0 ? place + 1 : place - 1);
			if (sibling === undefined) {
				hashes.copyWithin(HASH_BYTES * paired, HASH_BYTES * i, HASH_BYTES * (i + 1));
				break;
			}
			copyBytes(pairs, at + HASH_BYTES * side, hashes, HASH_BYTES * i, HASH_BYTES);
			pairs.set(sibling, at + HASH_BYTES * (1 - side));
		}
		paired++;
	}
	hashes.set(nodeHashes(paired, pairs).bytes);
	known.places = parents;
}

/** The largest subtrees without any of these leaves, left to right: their first leaf, and the one behind their last. */
function gapsOf(size: number, sorted: readonly number[]): [from: number, to: number][] {
	const gaps: [number, number][] = [];
	let next = 0;
	const visit = (from: number, to: number): void => {
		if ((sorted[next] ?? size) >= to) gaps.push([from, to]);
		else if (sorted[next + to - from - 1] === to - 1) next += to - from;
		else {
			// RFC 6962: the left subtree holds the largest power of two below the whole.
			const middle = from + 2 ** (Math.ceil(Math.log2(to - from)) - 1);
			visit(from, middle);
			visit(middle, to);
		}
	};
	if (size > 0) visit(0, size);
	return gaps;
}
