/**
 * The audit log's Merkle tree. Only the frontier and the hashes at or above tile level stay in memory, which
 * takes 64 bytes per tile.
 */
import { Frontier, type TreeHead } from "../../../src/audit/tree/frontier.ts";
import { TILE_ENTRIES, TILE_HEIGHT } from "./tiles.ts";

export class TileTree {
	readonly #frontier: Frontier;
	/** The tree's hashes, indexed by height above the tiles. */
	readonly #levels: Uint8Array[][] = [];

	/** @param tileHashes the hashes of the full tiles, in order */
	constructor(tileHashes: readonly Uint8Array[]) {
		const overTiles = new Frontier();
		for (const tileHash of tileHashes)
			overTiles.append(tileHash, (height, hash) => this.#keep(height + TILE_HEIGHT, hash));
		this.#frontier = new Frontier({ ...overTiles.state(), size: tileHashes.length * TILE_ENTRIES });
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

	/** Returns a subtree's hash, or undefined if the subtree is incomplete or smaller than a tile. */
	subtree(height: number, index: number): Uint8Array | undefined {
		return this.#levels[height - TILE_HEIGHT]?.[index];
	}

	readonly #keep = (height: number, hash: Uint8Array): void => {
		if (height < TILE_HEIGHT) return;
		const level = this.#levels[height - TILE_HEIGHT];
		if (level === undefined) this.#levels.push([hash]);
		else level.push(hash);
	};
}
