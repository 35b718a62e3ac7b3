/**
 * The audit log's Merkle tree. The hashes at or above tile level stay in memory, which takes 64 bytes per tile. Lower
 * ones are kept only for recent entries.
 */
import { Frontier, type TreeHead } from "#src/audit/tree/frontier.ts";
import { RECENT_ENTRIES, TILE_ENTRIES, TILE_HEIGHT } from "./tiles.ts";

/** The known hashes at one height, from the subtree with index `first` on. */
interface Level {
	first: number;
	readonly hashes: Uint8Array[];
}

export class TileTree {
	readonly #frontier: Frontier;
	/** By height. */
	readonly #levels: Level[];

	/** @param tileHashes the hashes of the full tiles, in order */
	constructor(tileHashes: readonly Uint8Array[]) {
		const size = tileHashes.length * TILE_ENTRIES;
		this.#levels = Array.from({ length: TILE_HEIGHT }, (_, height) => ({
			first: size / 2 ** height,
			hashes: [],
		}));

		const overTiles = new Frontier();
		for (const tileHash of tileHashes)
			overTiles.append(tileHash, (height, hash) => this.#keep(height + TILE_HEIGHT, hash));
		this.#frontier = new Frontier({ ...overTiles.state(), size });
	}

	get size(): number {
		return this.#frontier.size;
	}

	append(hashOfLeaf: Uint8Array): void {
		this.#frontier.append(hashOfLeaf, this.#keep);
	}

	head(): TreeHead {
		return this.#frontier.head();
	}

	/** Returns a subtree's hash, or undefined if the subtree is incomplete, or old and smaller than a tile. */
	subtree(height: number, index: number): Uint8Array | undefined {
		const level = this.#levels[height];
		return level?.hashes[index - level.first];
	}

	readonly #keep = (height: number, hash: Uint8Array): void => {
		this.#levels[height] ??= { first: 0, hashes: [] };
		const level = this.#levels[height];
		level.hashes.push(hash);

		const recent = RECENT_ENTRIES / 2 ** height;
		if (height >= TILE_HEIGHT || level.hashes.length <= 2 * recent) return;
		level.hashes.splice(0, recent);
		level.first += recent;
	};
}
