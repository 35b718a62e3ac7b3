import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { leafHash, merkleTree } from "#crypto/primitives/merkle.ts";
import { subsetProof, verifySubset } from "#crypto/primitives/merkleSubset.ts";
import { sampleSize } from "../../sampleSize.ts";

function treeOf(size: number) {
	const hashes = Array.from({ length: size }, (_, i) => Uint8Array.of(i, i >> 8));
	return { tree: merkleTree(hashes), hashes: hashes.map(leafHash) };
}

function verifies(
	root: Uint8Array,
	size: number,
	leaves: Map<number, Uint8Array>,
	proof: Uint8Array[],
): boolean {
	const indices = [...leaves.keys()].sort((a, b) => a - b);
	return verifySubset(
		root,
		size,
		indices,
		Buffer.concat(indices.map((index) => leaves.get(index) as Uint8Array)),
		proof,
	);
}

describe("a proof of several leaves", () => {
	test("holds for every subset of trees of every shape, and for nothing else", async () => {
		await fc.assert(
			fc.property(
				fc.integer({ min: 1, max: 40 }),
				fc.array(fc.nat(1000), { maxLength: 12 }),
				fc.nat(1000),
				(size, picks, where) => {
					const { tree, hashes } = treeOf(size);
					const indices = [...new Set(picks.map((pick) => pick % size))];
					const proof = subsetProof(tree, size, indices);
					const leaves = new Map(indices.map((index) => [index, hashes[index] as Uint8Array]));
					expect(verifies(tree.root, size, leaves, proof)).toBe(true);
					expect(verifies(tree.root, size, leaves, [...proof, tree.root])).toBe(false);
					if (proof.length > 0) {
						const at = where % proof.length;
						const bent = proof.map((hash, i) => (i === at ? hash.map((byte) => byte ^ 1) : hash));
						expect(verifies(tree.root, size, leaves, bent)).toBe(false);
						expect(verifies(tree.root, size, leaves, proof.slice(1))).toBe(false);
					}
					const changed = indices[where % Math.max(1, indices.length)];
					if (changed !== undefined) {
						const other = new Map(leaves).set(changed, new Uint8Array(32));
						expect(verifies(tree.root, size, other, proof)).toBe(false);
					}
				},
			),
			{ numRuns: sampleSize(200), seed: 3 },
		);
	});

	test("of an arc is short", () => {
		const { tree } = treeOf(1000);
		const arc = Array.from({ length: 107 }, (_, i) => 300 + i);
		expect(subsetProof(tree, 1000, arc).length).toBeLessThanOrEqual(20);
	});

	test("of an arc holds, also of one that goes round the end, and not with any leaf changed", () => {
		const { tree, hashes } = treeOf(201);
		for (const first of [0, 37, 94, 170]) {
			const arc = Array.from({ length: 107 }, (_, i) => (first + i) % 201);
			const proof = subsetProof(tree, 201, arc);
			const leaves = new Map(arc.map((index) => [index, hashes[index] as Uint8Array]));
			expect(verifies(tree.root, 201, leaves, proof)).toBe(true);
			for (const index of arc)
				expect(verifies(tree.root, 201, new Map(leaves).set(index, tree.root), proof)).toBe(false);
		}
	});

	test("refuses leaves that are repeated, out of order or without a hash", () => {
		const { tree, hashes } = treeOf(2);
		expect(verifySubset(tree.root, 2, [0, 1], Buffer.concat(hashes), [])).toBe(true);
		for (const indices of [[1, 0], [1, 1], [0.5, 1], [-1, 1], [0]])
			expect(verifySubset(tree.root, 2, indices, Buffer.concat(hashes), [])).toBe(false);
	});

	test("refuses leaves outside the tree", () => {
		const { tree, hashes } = treeOf(5);
		expect(() => subsetProof(tree, 5, [5])).toThrow(RangeError);
		expect(verifies(tree.root, 5, new Map([[5, hashes[0] as Uint8Array]]), [])).toBe(false);
		expect(verifies(tree.root, 0, new Map(), [])).toBe(false);
	});
});
