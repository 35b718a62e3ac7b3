/**
 * Generates inclusion and consistency proofs for any past size of an RFC 6962 tree, from about 2 log2(size)
 * stored hashes.
 */
import { rootOfSubtrees, subtreeHeights } from "./frontier.ts";

export interface StoredTree {
	/** Root of the complete subtree over the 2^height leaves from `index` * 2^height on. */
	subtreeHash(height: number, index: number): Promise<Uint8Array>;
}

/** Returns the frontier hashes of the tree at the given size. */
export function frontierAt(tree: StoredTree, size: number): Promise<Uint8Array[]> {
	return subtrees(tree, 0, size);
}

/** PATH of RFC 6962 section 2.1.1: siblings from the leaf up. @throws RangeError unless 0 <= index < size */
export async function inclusionProof(tree: StoredTree, index: number, size: number): Promise<Uint8Array[]> {
	return (await descend(tree, index, size, (from, to) => to - from === 1)).siblings;
}

/** PROOF of RFC 6962 section 2.1.2. @throws RangeError unless 0 < earlierSize <= size */
export async function consistencyProof(
	tree: StoredTree,
	earlierSize: number,
	size: number,
): Promise<Uint8Array[]> {
	const { from, siblings } = await descend(tree, earlierSize - 1, size, (_, to) => to === earlierSize);
	return from === 0 ? siblings : [...(await subtrees(tree, from, earlierSize)), ...siblings];
}

/** Descends from the root toward a leaf until `isThere` accepts the subtree of leaves `from` to `to - 1`. */
async function descend(
	tree: StoredTree,
	index: number,
	size: number,
	isThere: (from: number, to: number) => boolean,
) {
	if (!Number.isInteger(index) || !Number.isSafeInteger(size) || index < 0 || index >= size)
		throw new RangeError(`leaf ${index} is outside a tree of ${size}`);
	const siblings: Uint8Array[] = [];
	let [from, to] = [0, size];
	while (!isThere(from, to)) {
		const split = from + 2 ** (subtreeHeights(to - from - 1)[0] as number);
		const isLeft = index < split;
		siblings.unshift(
			rootOfSubtrees(await (isLeft ? subtrees(tree, split, to) : subtrees(tree, from, split))),
		);
		[from, to] = isLeft ? [from, split] : [split, to];
	}
	return { from, siblings };
}

async function subtrees(tree: StoredTree, from: number, to: number): Promise<Uint8Array[]> {
	const hashes: Uint8Array[] = [];
	let leaf = from;
	for (const height of subtreeHeights(to - from)) {
		hashes.push(await tree.subtreeHash(height, leaf / 2 ** height));
		leaf += 2 ** height;
	}
	return hashes;
}
