import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { leafHash, merkleRoot, merkleTree } from "../../../crypto/merkle.ts";
import { verifyConsistency } from "../../../src/audit/tree/consistency.ts";
import { Frontier } from "../../../src/audit/tree/frontier.ts";
import { LogTree } from "../../../src/audit/tree/logTree.ts";

type Vector = Record<"size1" | "size2", number> &
	Record<"root1" | "root2", string | null> & { proof: string[] | null; wantErr: boolean };

const vectors: Record<string, Vector> = JSON.parse(
	readFileSync(new URL("../../vectors/rfc6962-transparency-dev/consistency.json", import.meta.url), "utf8"),
);
const base64 = (text: string | null) => Buffer.from(text ?? "", "base64");
const hex = (hashes: Uint8Array[]) => Buffer.concat(hashes).toString("hex");
const leaves = Array.from({ length: 35 }, (_, i) => Uint8Array.of(i));

function treeFrom(base: number): LogTree {
	const frontier = new Frontier();
	for (const leaf of leaves.slice(0, base)) frontier.append(leafHash(leaf));
	const tree = new LogTree(frontier.state());
	for (const leaf of leaves.slice(base)) tree.append(leafHash(leaf));
	return tree;
}

test("transparency-dev's consistency vectors", () => {
	expect(Object.keys(vectors).length).toBeGreaterThan(90);
	for (const [name, { size1, size2, root1, root2, proof, wantErr }] of Object.entries(vectors)) {
		const earlier = { size: size1, root: base64(root1) };
		const later = { size: size2, root: base64(root2) };
		expect(verifyConsistency(earlier, later, (proof ?? []).map(base64)), name).toBe(!wantErr);
	}
});

test.each([0, 1, 6, 16, 23])("resumed at %i leaves, a tree proves every later leaf and size", (base) => {
	const tree = treeFrom(base);
	for (let size = base; size <= leaves.length; size++) {
		const whole = merkleTree(leaves.slice(0, size));
		expect(hex([tree.head(size).root])).toBe(hex([whole.root]));
		for (let at = base; at < size; at++) {
			expect(hex(tree.inclusionProof(at, size))).toBe(hex([whole.proof(at)]));
			const proof = tree.consistencyProof(at, size);
			const forked = { size: at, root: merkleRoot(leaves.slice(1, at + 1)) };
			expect(verifyConsistency(tree.head(at), tree.head(size), proof)).toBe(at > 0);
			expect(verifyConsistency(forked, tree.head(size), proof)).toBe(false);
		}
	}
});

test("a frontier goes on beyond 2^32 leaves", () => {
	const tree = new LogTree({ size: 2 ** 40 + 1, hashes: leaves.slice(0, 2).map(leafHash) });
	const earlier = tree.head();
	for (const leaf of leaves) tree.append(leafHash(leaf));
	expect(verifyConsistency(earlier, tree.head(), tree.consistencyProof(earlier.size))).toBe(true);
});

test("what a tree does not know is refused", () => {
	const tree = treeFrom(6);
	for (const index of [5, 35, 6.5]) expect(() => tree.inclusionProof(index)).toThrow(RangeError);
	expect(() => tree.consistencyProof(9, 8)).toThrow(RangeError);
	expect(() => tree.head(36)).toThrow(RangeError);
	expect(() => new Frontier({ size: 3, hashes: [new Uint8Array(32)] })).toThrow(/not the frontier of 3/);
});
