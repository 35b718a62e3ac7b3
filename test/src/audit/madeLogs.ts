/** Logs in memory, and members with keys, for the tests of proofs and witnesses. */
import { merkleRoot } from "../../../crypto/merkle.ts";
import { deriveAuditKeys } from "../../../protocols/audit/witnessing/keys.ts";

export const seedOf = (member: number) => new Uint8Array(32).fill(member + 1);
export const keysOf = (member: number) => deriveAuditKeys(seedOf(member));

export function logOf(lines: readonly string[]) {
	const leaves = lines.map((line) => Buffer.from(line));
	return {
		lines,
		leaves,
		head: (size = lines.length) => ({ size, root: merkleRoot(leaves.slice(0, size)) }),
		subtreeHash: async (height: number, index: number) =>
			merkleRoot(leaves.slice(index * 2 ** height, (index + 1) * 2 ** height)),
	};
}

/** Logs have the same entries before the index at which one of them is forked. */
export function madeLog(size: number, forkedAt = size) {
	return logOf(
		Array.from({ length: size }, (_, index) =>
			JSON.stringify({ index, actor: index < forkedAt ? "Þóra" : "Loki" }),
		),
	);
}

export type MadeLog = ReturnType<typeof logOf>;
