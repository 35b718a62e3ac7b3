/**
 * Stores encrypted shares until the coordinator has forwarded them, with a cache of the dealers' Merkle
 * trees.
 */
import type { MerkleTree } from "../../../crypto/primitives/merkle.ts";
import { SEALED_SHARE_BYTES, sharingTree } from "../../../crypto/sharing/verifiableSharing.ts";
import type { PeerId } from "../../contract.ts";

interface Dealt {
	readonly leaves: Uint8Array;
	readonly sealed: Uint8Array;
}

export class EncryptedShares {
	readonly #dealt = new Map<PeerId, Dealt>();
	/** Oldest first. */
	readonly #trees = new Map<PeerId, MerkleTree>();

	keep(dealer: PeerId, dealt: Dealt): void {
		this.#dealt.set(dealer, dealt);
	}

	/**
	 * Returns an encrypted share and its Merkle path.
	 * @param neighbours the holder's neighbor count, which sizes the cache
	 * @param room a buffer for the path
	 */
	shareOf(
		dealer: PeerId,
		position: number,
		neighbours: number,
		room?: Uint8Array,
	): { sealed: Uint8Array; path: Uint8Array } {
		const { leaves, sealed } = this.#dealt.get(dealer) as Dealt;
		let tree = this.#trees.get(dealer);
		if (tree === undefined) {
			tree = sharingTree(leaves, sealed);
			this.#trees.set(dealer, tree);
			if (this.#trees.size > 2 * neighbours) this.#trees.delete(this.#trees.keys().next().value as PeerId);
		}
		const start = position * SEALED_SHARE_BYTES;
		return {
			sealed: sealed.subarray(start, start + SEALED_SHARE_BYTES),
			path: tree.proof(2 * position + 1, room),
		};
	}

	/** Forgets everything. */
	clear(): void {
		this.#dealt.clear();
		this.#trees.clear();
	}
}
