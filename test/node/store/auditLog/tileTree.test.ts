import { expect, it } from "vitest";
import { leafHash, merkleRoot } from "#crypto/primitives/merkle.ts";
import { RECENT_ENTRIES, TILE_ENTRIES, TILE_HEIGHT } from "#node/store/auditLog/tiles.ts";
import { TileTree } from "#node/store/auditLog/tileTree.ts";

const SIZE = 2 * RECENT_ENTRIES + 5 * TILE_ENTRIES + 77;
const LEAVES = Array.from({ length: SIZE }, (_, index) => Buffer.from(String(index)));
const rootOf = (height: number, index: number) =>
	merkleRoot(LEAVES.slice(index * 2 ** height, (index + 1) * 2 ** height));

it.each([0, 3])("knows all recent subtrees and no wrong one, after opening with %i tiles", (tiles) => {
	const tree = new TileTree(Array.from({ length: tiles }, (_, index) => rootOf(TILE_HEIGHT, index)));
	for (const leaf of LEAVES.slice(tree.size)) tree.append(leafHash(leaf));

	for (const height of [0, 1, 5, 7, 8, 11]) {
		const complete = Math.floor(SIZE / 2 ** height);
		for (let index = 0; index < complete; index += height < 5 ? 37 : 1) {
			const hash = tree.subtree(height, index);
			const isKept = height >= TILE_HEIGHT || index * 2 ** height >= SIZE - RECENT_ENTRIES;
			if (isKept || hash !== undefined) expect(hash).toEqual(rootOf(height, index));
		}
		expect(tree.subtree(height, complete)).toBeUndefined();
	}
	expect(tree.subtree(0, 4 * TILE_ENTRIES)).toBeUndefined();
});
