/** Stores a member's verified shares of other members' secrets in one buffer, since most are never read. */
import {
	type DealtShare,
	MAX_PROOF_BYTES,
	SHARE_BYTES,
	SHARE_SALT_BYTES,
} from "#crypto/sharing/verifiableSharing.ts";
import type { PeerId } from "../../contract.ts";

const PROOF_AT = SHARE_BYTES + SHARE_SALT_BYTES;

export class HeldShares {
	/** The share, salt and proof of each dealer, concatenated. */
	readonly #bytes: Uint8Array;
	readonly #rows = new Map<PeerId, { readonly index: number; readonly at: number; readonly end: number }>();
	#end = 0;

	/** @param dealers the maximum number of dealers */
	constructor(dealers: number) {
		this.#bytes = new Uint8Array(dealers * (PROOF_AT + MAX_PROOF_BYTES));
	}

	/** Copies a dealer's share unless one is already stored. Only one share per dealer can verify. */
	keep(dealer: PeerId, { index, share, salt, proof }: DealtShare): void {
		if (this.has(dealer)) return;
		const at = this.#end;
		this.#bytes.set(share, at);
		this.#bytes.set(salt, at + SHARE_BYTES);
		this.#bytes.set(proof, at + PROOF_AT);
		this.#end = at + PROOF_AT + proof.length;
		this.#rows.set(dealer, { index, at, end: this.#end });
	}

	has(dealer: PeerId): boolean {
		return this.#rows.has(dealer);
	}

	/** Returns a dealer's share as views, which must not be modified. */
	get(dealer: PeerId): DealtShare | undefined {
		const row = this.#rows.get(dealer);
		if (row === undefined) return undefined;
		const { index, at, end } = row;
		return {
			index,
			share: this.#bytes.subarray(at, at + SHARE_BYTES),
			salt: this.#bytes.subarray(at + SHARE_BYTES, at + PROOF_AT),
			proof: this.#bytes.subarray(at + PROOF_AT, end),
		};
	}

	*[Symbol.iterator](): Iterator<[PeerId, DealtShare]> {
		for (const dealer of this.#rows.keys()) yield [dealer, this.get(dealer) as DealtShare];
	}
}
