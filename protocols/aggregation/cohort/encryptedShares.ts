/** One dealer's encrypted shares, from which the dealer or the coordinator sends each neighbor its own. */
import type { MerkleTree } from "#crypto/primitives/merkle.ts";
import { SEALED_SHARE_BYTES, sharingTree } from "#crypto/sharing/verifiableSharing.ts";

/** An encrypted share with its Merkle path. Both are empty for a mate that holds no share. */
interface EncryptedShare {
	readonly sealed: Uint8Array;
	readonly path: Uint8Array;
}

const NO_SHARE: EncryptedShare = { sealed: new Uint8Array(), path: new Uint8Array() };

export class EncryptedShares {
	readonly #sealed: Uint8Array;
	readonly #tree: MerkleTree;

	/** Both arrays have one entry for each holder. */
	constructor({ leaves, sealed }: { readonly leaves: Uint8Array; readonly sealed: Uint8Array }) {
		this.#sealed = sealed;
		this.#tree = sharingTree(leaves, sealed);
	}

	/** The root that the dealer must have signed. */
	get root(): Uint8Array {
		return this.#tree.root;
	}

	/**
	 * @param position the receiver's index among the dealer's holders, or -1
	 * @param room a buffer for the path
	 */
	shareAt(position: number, room?: Uint8Array): EncryptedShare {
		if (position < 0) return NO_SHARE;
		const start = position * SEALED_SHARE_BYTES;
		return {
			sealed: this.#sealed.subarray(start, start + SEALED_SHARE_BYTES),
			path: this.#tree.proof(2 * position + 1, room),
		};
	}
}
