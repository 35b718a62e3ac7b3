/** A growing RFC 6962 tree that proves inclusion and consistency for any size it has had. */
import {
	Frontier,
	type FrontierState,
	HASH_BYTES,
	rootOfSubtrees,
	subtreeHeights,
	type TreeHead,
} from "./frontier.ts";

/** The complete subtrees of one height, from the `first` on, in one piece of memory. */
interface Level {
	readonly first: number;
	count: number;
	hashes: Uint8Array;
}

/**
 * Keeps 64 bytes for each leaf that is appended. Made from a frontier, it answers for sizes and leaves from
 * {@link base} on; every method throws RangeError for earlier ones, and for those beyond its size.
 */
export class LogTree {
	/** The size it was made with. */
	readonly base: number;
	readonly #frontier: Frontier;
	readonly #levels: Level[] = [];

	constructor(from: FrontierState = { size: 0, hashes: [] }) {
		this.#frontier = new Frontier(from);
		this.base = from.size;
		for (const [i, height] of subtreeHeights(from.size).entries())
			this.#keep(height, from.hashes[i] as Uint8Array);
	}

	get size(): number {
		return this.#frontier.size;
	}

	/** Adds a leaf by its hash (crypto/merkle.ts `leafHash`). */
	append(hashOfLeaf: Uint8Array): void {
		this.#frontier.append(hashOfLeaf, this.#keep);
	}

	head(size = this.size): TreeHead {
		return { size, root: rootOfSubtrees(this.frontier(size).hashes) };
	}

	frontier(size = this.size): FrontierState {
		this.#checkAscending(size);
		return { size, hashes: this.#subtrees(0, size) };
	}

	/** PATH of RFC 6962 section 2.1.1: siblings from the leaf up. */
	inclusionProof(index: number, size = this.size): Uint8Array[] {
		this.#checkAscending(index, index + 1, size);
		return this.#descend(index, size, (from, to) => to - from === 1).siblings;
	}

	/** PROOF of RFC 6962 section 2.1.2; empty from no leaves, and between equal sizes. */
	consistencyProof(earlierSize: number, size = this.size): Uint8Array[] {
		if (earlierSize === 0) return [];
		this.#checkAscending(earlierSize, size);
		const { from, siblings } = this.#descend(earlierSize - 1, size, (_, to) => to === earlierSize);
		return from === 0 ? siblings : [...this.#subtrees(from, earlierSize), ...siblings];
	}

	/** Goes from the root towards a leaf, as far as the subtree of leaves `from` to `to - 1` that `isThere`. */
	#descend(index: number, size: number, isThere: (from: number, to: number) => boolean) {
		const siblings: Uint8Array[] = [];
		let [from, to] = [0, size];
		while (!isThere(from, to)) {
			const split = from + 2 ** (subtreeHeights(to - from - 1)[0] as number);
			const isLeft = index < split;
			siblings.unshift(rootOfSubtrees(isLeft ? this.#subtrees(split, to) : this.#subtrees(from, split)));
			[from, to] = isLeft ? [from, split] : [split, to];
		}
		return { from, siblings };
	}

	#subtrees(from: number, to: number): Uint8Array[] {
		let leaf = from;
		return subtreeHeights(to - from).map((height) => {
			const { first, hashes } = this.#levels[height] as Level;
			const at = (leaf / 2 ** height - first) * HASH_BYTES;
			leaf += 2 ** height;
			return hashes.slice(at, at + HASH_BYTES);
		});
	}

	readonly #keep = (height: number, hash: Uint8Array): void => {
		this.#levels[height] ??= {
			first: 2 * Math.floor(this.base / 2 ** (height + 1)),
			count: 0,
			hashes: new Uint8Array(HASH_BYTES),
		};
		const level = this.#levels[height];
		if (level.count * HASH_BYTES === level.hashes.length) {
			const grown = new Uint8Array(2 * level.hashes.length);
			grown.set(level.hashes);
			level.hashes = grown;
		}
		level.hashes.set(hash, level.count++ * HASH_BYTES);
	};

	#checkAscending(...sizes: number[]): void {
		const all = [this.base, ...sizes, this.size];
		if (!all.every((size, i) => Number.isInteger(size) && size >= (all[i - 1] ?? 0)))
			throw new RangeError(`${sizes.join(", ")}: this tree answers from ${this.base} to ${this.size} leaves`);
	}
}
