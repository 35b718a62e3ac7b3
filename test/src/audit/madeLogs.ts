/** Logs in memory, and members with keys, for the tests of proofs and witnesses. */
import { merkleRoot } from "#crypto/primitives/merkle.ts";
import { deriveAuditKeys } from "#protocols/audit/witnessing/keys.ts";
import type { ProofTask } from "#protocols/audit/witnessing/state.ts";
import { consistencyProof } from "#src/audit/tree/proofs.ts";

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

/** A log with all its consistency proofs computed, since a simulation cannot wait for one. */
export async function withProofs(log: MadeLog) {
	const proofs = new Map<string, Uint8Array[]>();
	for (let to = 1; to <= log.lines.length; to++)
		for (let from = 1; from < to; from++) proofs.set(`${from} ${to}`, await consistencyProof(log, from, to));
	const prove = ({ from: sizes, to }: ProofTask) =>
		sizes.map((from) => ({ from, hashes: proofs.get(`${from} ${to}`) ?? [] }));
	return { head: log.head, prove };
}
