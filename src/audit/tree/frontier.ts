/**
 * The right edge of an RFC 6962 tree. Its log2(size) hashes are enough to append leaves and compute the root.
 */
import { AlthingError } from "#crypto/error.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { nodeHash } from "#crypto/primitives/merkle.ts";

export const HASH_BYTES = 32;

/** A tree as it was with `size` leaves. */
export interface TreeHead {
	readonly size: number;
	/** 32 bytes. */
	readonly root: Uint8Array;
}

/** The stored form of a frontier. */
export type FrontierState = {
	readonly size: number;
	/** Roots of the complete subtrees, left to right: one for each bit that is set in `size`. */
	readonly hashes: readonly Uint8Array[];
};

export class Frontier {
	#size: number;
	readonly #hashes: Uint8Array[];

	/** @throws AlthingError `audit.malformed` if the hashes do not fit a tree of that size */
	constructor({ size, hashes }: FrontierState = { size: 0, hashes: [] }) {
		const isSize = Number.isSafeInteger(size) && size >= 0;
		if (
			!isSize ||
			hashes.length !== subtreeHeights(size).length ||
			hashes.some(({ length }) => length !== HASH_BYTES)
		)
			throw new AlthingError("audit.malformed", `These hashes are not the frontier of ${size} entries.`);
		this.#size = size;
		this.#hashes = [...hashes];
	}

	get size(): number {
		return this.#size;
	}

	/**
	 * Appends a leaf, given its hash (crypto/primitives/merkle.ts `leafHash`). Costs one more hash on average.
	 * @param onSubtree called for the leaf (height 0) and for each subtree that it completes
	 */
	append(hashOfLeaf: Uint8Array, onSubtree?: (height: number, hash: Uint8Array) => void): void {
		let hash = hashOfLeaf;
		onSubtree?.(0, hash);
		for (let before = this.#size, height = 1; before % 2 === 1; before = (before - 1) / 2, height++) {
			hash = nodeHash(this.#hashes.pop() as Uint8Array, hash);
			onSubtree?.(height, hash);
		}
		this.#hashes.push(hash);
		this.#size += 1;
	}

	head(): TreeHead {
		return { size: this.#size, root: rootOfSubtrees(this.#hashes) };
	}

	state(): FrontierState {
		return { size: this.#size, hashes: [...this.#hashes] };
	}
}

/** Returns the heights of the complete subtrees that make up a tree of `size` leaves, left to right. */
export function subtreeHeights(size: number): number[] {
	const heights: number[] = [];
	for (let rest = size, height = 0; rest > 0; rest = Math.floor(rest / 2), height++)
		if (rest % 2 === 1) heights.unshift(height);
	return heights;
}

/** Returns the root over complete subtrees of decreasing height. */
export function rootOfSubtrees(hashes: readonly Uint8Array[]): Uint8Array {
	return hashes.length === 0 ? sha256() : hashes.reduceRight((right, left) => nodeHash(left, right));
}
