/**
 * Merkle trees with the hashing of RFC 6962 section 2.1 (leaf 0x00, node 0x01, so that a
 * node can never pass for a leaf) and the inclusion check of RFC 9162 section 2.1.3.2.
 */

import { equalBytes } from "../encoding/cbor.ts";
import { columnOf, copyBytes } from "../encoding/columns.ts";
import { sha256 } from "./hash.ts";

const HASH_BYTES = 32;
const LEAF = Uint8Array.of(0);
const NODE = Uint8Array.of(1);

export interface MerkleTree {
	/** 32 bytes. An empty tree's root is the SHA-256 of the empty string. */
	readonly root: Uint8Array;
	/**
	 * Returns the inclusion proof: concatenated 32-byte sibling hashes from leaf to root.
	 * @param room an optional output buffer; the result is a prefix of it
	 * @throws RangeError
	 */
	proof(index: number, room?: Uint8Array): Uint8Array;
	/**
	 * Returns the hash of the subtree over leaves `from` to `to - 1`. With w as the number of leaves rounded up
	 * to a power of two, `from` must be a multiple of w, and `to` must be `from + w` or the tree's size.
	 */
	node(from: number, to: number): Uint8Array;
}

/**
 * Builds a tree that can produce many proofs without rehashing.
 * @param given whether `leaves` are data or already hashed with {@link leafHash}
 */
export function merkleTree(leaves: readonly Uint8Array[], given: "data" | "hashed" = "data"): MerkleTree {
	return treeOfHashes(given === "data" ? hashesOfLeaves(leaves) : columnOf(leaves, HASH_BYTES).bytes);
}

/** @param hashes the concatenated leaf hashes ({@link leafHash}), which must not be modified afterward */
export function treeOfHashes(hashes: Uint8Array): MerkleTree {
	// Hashing level by level, and carrying an odd last node up unchanged, yields the tree of RFC 6962. Each
	// level is one array, because a cohort's trees have hundreds of thousands of nodes.
	const size = hashes.length / HASH_BYTES;
	const levels = [hashes];
	for (let level = hashes; level.length > HASH_BYTES;) {
		level = levelAbove(level);
		levels.push(level);
	}
	const nodeAt = (depth: number, place: number): Uint8Array | undefined => {
		const found = levels[depth]?.slice(place * HASH_BYTES, (place + 1) * HASH_BYTES);
		return found?.length === HASH_BYTES ? found : undefined;
	};
	return {
		root: nodeAt(levels.length - 1, 0) ?? sha256(),
		node: (from, to) => {
			let depth = 0;
			while (2 ** depth < to - from) depth++;
			const found = nodeAt(depth, from / 2 ** depth);
			if (found === undefined) throw new RangeError(`leaves ${from} to ${to} do not form a subtree`);
			return found;
		},
		proof: (index, room = new Uint8Array(HASH_BYTES * (levels.length - 1))) => {
			if (!Number.isInteger(index) || index < 0 || index >= size) {
				throw new RangeError(`leaf ${index} is outside a tree of ${size}`);
			}
			let end = 0;
			for (let depth = 0, at = index; depth < levels.length - 1; depth++, at >>>= 1) {
				const level = levels[depth] as Uint8Array;
				const sibling = (at ^ 1) * HASH_BYTES;
				if (sibling >= level.length) continue;
				copyBytes(room, end, level, sibling, HASH_BYTES);
				end += HASH_BYTES;
			}
			if (end > room.length)
				throw new RangeError(`a proof of ${end} bytes does not fit in ${room.length} bytes`);
			return end === room.length ? room : room.subarray(0, end);
		},
	};
}

function levelAbove(level: Uint8Array): Uint8Array {
	const above = new Uint8Array(Math.ceil(level.length / (2 * HASH_BYTES)) * HASH_BYTES);
	for (let at = 0; at < above.length; at += HASH_BYTES) {
		const children = level.subarray(2 * at, 2 * (at + HASH_BYTES));
		above.set(children.length === HASH_BYTES ? children : sha256(NODE, children), at);
	}
	return above;
}

/** Returns the concatenated {@link leafHash} of every leaf. */
export function hashesOfLeaves(leaves: readonly Uint8Array[]): Uint8Array {
	return columnOf(leaves.map(leafHash), HASH_BYTES).bytes;
}

/** The hash of a leaf's data. */
export function leafHash(data: Uint8Array): Uint8Array {
	return sha256(LEAF, data);
}

/** The hash of an inner node. */
export function nodeHash(left: Uint8Array, right: Uint8Array): Uint8Array {
	return sha256(NODE, left, right);
}

/** The 32-byte root over leaf data, in order. */
export function merkleRoot(leaves: readonly Uint8Array[]): Uint8Array {
	return merkleTree(leaves).root;
}

/** True when `leaf` is leaf `index` of the tree of `size` leaves with this root. */
export function verifyMerkleProof(
	root: Uint8Array,
	leaf: Uint8Array,
	index: number,
	size: number,
	proof: Uint8Array,
): boolean {
	return verifyLeafHash(root, leafHash(leaf), index, size, proof);
}

/** Like {@link verifyMerkleProof}, given the leaf's hash. */
export function verifyLeafHash(
	root: Uint8Array,
	hashOfLeaf: Uint8Array,
	index: number,
	size: number,
	proof: Uint8Array,
): boolean {
	const sides = sidesOf(index, size, proof);
	if (hashOfLeaf.length !== HASH_BYTES || sides === undefined) return false;
	let hash = hashOfLeaf;
	for (const [depth, isLeft] of sides.entries()) {
		const sibling = proof.subarray(depth * HASH_BYTES, (depth + 1) * HASH_BYTES);
		hash = isLeft ? nodeHash(sibling, hash) : nodeHash(hash, sibling);
	}
	return equalBytes(hash, root);
}

/**
 * Returns whether each hash of a proof is a left sibling, or undefined if the proof's length does not fit the
 * index.
 */
function sidesOf(index: number, size: number, proof: Uint8Array): boolean[] | undefined {
	if (!Number.isSafeInteger(index) || !Number.isSafeInteger(size) || index < 0 || index >= size)
		return undefined;
	const sides: boolean[] = [];
	for (let at = index, last = size - 1; last > 0; at = Math.floor(at / 2), last = Math.floor(last / 2)) {
		// An odd last node is carried up.
		if (at % 2 === 1 || at < last) sides.push(at % 2 === 1);
	}
	return sides.length * HASH_BYTES === proof.length ? sides : undefined;
}
