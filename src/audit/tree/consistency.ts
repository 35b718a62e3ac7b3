/** Verifies Merkle consistency proofs (RFC 9162, section 2.1.4.2), which show that a tree is append-only. */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { nodeHash } from "#crypto/primitives/merkle.ts";
import { HASH_BYTES, subtreeHeights, type TreeHead } from "./frontier.ts";

/**
 * Whether the leaves of `earlier` are a prefix of those of `later`. False if `earlier` is empty, which proves
 * nothing.
 */
export function verifyConsistency(earlier: TreeHead, later: TreeHead, proof: readonly Uint8Array[]): boolean {
	if (!Number.isSafeInteger(earlier.size) || !Number.isSafeInteger(later.size)) return false;
	if (earlier.size < 1 || earlier.size > later.size) return false;
	if (earlier.size === later.size) return proof.length === 0 && equalBytes(earlier.root, later.root);
	if (proof.some(({ length }) => length !== HASH_BYTES)) return false;
	const [first, ...path] = subtreeHeights(earlier.size).length === 1 ? [earlier.root, ...proof] : proof;
	if (first === undefined) return false;
	let [at, last] = [earlier.size - 1, later.size - 1];
	const ascend = () => {
		at = Math.floor(at / 2);
		last = Math.floor(last / 2);
	};
	while (at % 2 === 1) ascend();
	let [earlierRoot, laterRoot] = [first, first];
	for (const sibling of path) {
		if (last === 0) return false;
		if (at % 2 === 1 || at === last) {
			earlierRoot = nodeHash(sibling, earlierRoot);
			laterRoot = nodeHash(sibling, laterRoot);
			while (at % 2 === 0 && at !== 0) ascend();
		} else {
			laterRoot = nodeHash(laterRoot, sibling);
		}
		ascend();
	}
	return last === 0 && equalBytes(earlierRoot, earlier.root) && equalBytes(laterRoot, later.root);
}
