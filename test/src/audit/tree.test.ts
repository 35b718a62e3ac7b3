import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { leafHash, merkleTree, nodeHash } from "#crypto/primitives/merkle.ts";
import { verifyConsistency } from "#src/audit/tree/consistency.ts";
import { Frontier } from "#src/audit/tree/frontier.ts";
import { consistencyProof, frontierAt, inclusionProof } from "#src/audit/tree/proofs.ts";
import { madeLog } from "./madeLogs.ts";

type Vector = Record<"size1" | "size2", number> &
	Record<"root1" | "root2", string | null> & { proof: string[] | null; wantErr: boolean };

const vectors: Record<string, Vector> = JSON.parse(
	readFileSync(new URL("../../vectors/rfc6962-transparency-dev/consistency.json", import.meta.url), "utf8"),
);
const base64 = (text: string | null) => Buffer.from(text ?? "", "base64");
const hex = (hashes: Uint8Array[]) => Buffer.concat(hashes).toString("hex");

test("transparency-dev's consistency vectors", () => {
	expect(Object.keys(vectors).length).toBeGreaterThan(90);
	for (const [name, { size1, size2, root1, root2, proof, wantErr }] of Object.entries(vectors)) {
		const earlier = { size: size1, root: base64(root1) };
		const later = { size: size2, root: base64(root2) };
		expect(verifyConsistency(earlier, later, (proof ?? []).map(base64)), name).toBe(!wantErr);
	}
});

test("every leaf and every earlier size is proven at every size, and no fork is", async () => {
	const log = madeLog(35);
	const forked = log.leaves.map((_, index) => madeLog(index + 1, index).head());
	for (const [last, leaf] of log.leaves.entries()) {
		const size = last + 1;
		const whole = merkleTree(log.leaves.slice(0, size));
		const resumed = new Frontier({ size: last, hashes: await frontierAt(log, last) });
		resumed.append(leafHash(leaf));
		expect(hex([resumed.head().root])).toBe(hex([whole.root]));
		for (const [index, fork] of forked.slice(0, size).entries()) {
			expect(hex(await inclusionProof(log, index, size))).toBe(hex([whole.proof(index)]));
			const proof = await consistencyProof(log, index + 1, size);
			expect(verifyConsistency(log.head(index + 1), resumed.head(), proof)).toBe(true);
			expect(verifyConsistency(fork, resumed.head(), proof)).toBe(false);
		}
	}
});

test("proofs hold beyond 2^32 leaves", async () => {
	const subtreeHash = async (height: number): Promise<Uint8Array> => {
		if (height === 0) return leafHash(Uint8Array.of(1));
		const half = await subtreeHash(height - 1);
		return nodeHash(half, half);
	};
	const head = async (size: number) =>
		new Frontier({ size, hashes: await frontierAt({ subtreeHash }, size) }).head();
	const [earlier, later] = [2 ** 33 + 5, 2 ** 40 + 3];
	const proof = await consistencyProof({ subtreeHash }, earlier, later);
	expect(verifyConsistency(await head(earlier), await head(later), proof)).toBe(true);
	expect(verifyConsistency(await head(earlier + 1), await head(later), proof)).toBe(false);
});

test("what is outside a tree is refused", async () => {
	const log = madeLog(8);
	for (const index of [-1, 8, 6.5]) await expect(inclusionProof(log, index, 8)).rejects.toThrow(RangeError);
	for (const size of [0, 9]) await expect(consistencyProof(log, size, 8)).rejects.toThrow(RangeError);
	expect(() => new Frontier({ size: 3, hashes: [new Uint8Array(32)] })).toThrow(/not the frontier of 3/);
});
