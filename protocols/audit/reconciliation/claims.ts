/** Tracks the entries that a sender has presented until it proves their inclusion in its witnessed log. */
import { verifyLeafHash } from "#crypto/primitives/merkle.ts";
import type { TreeHead } from "#src/audit/tree/frontier.ts";
import { MAX_PROOFS, type Question } from "./messages.ts";

interface Claim {
	readonly index: number;
	readonly leafHash: Uint8Array;
	readonly messages: number;
	/** The receiver's request count by which a checkpoint must cover the claim. */
	readonly due: number;
}

export const MAX_CLAIMS = 1024;

export class Claims {
	#open: Claim[] = [];
	#asked: { readonly head: TreeHead; readonly claims: readonly Claim[] } | undefined;

	get size(): number {
		return this.#open.length;
	}

	/** @returns false when there is no room for the claim */
	add(claim: Claim): boolean {
		if (this.#open.length >= MAX_CLAIMS) return false;
		this.#open.push(claim);
		return true;
	}

	/**
	 * Requests proofs of the oldest entries that the head covers, as many as fit in one answer. The other
	 * claims stay open, because sampling would let a sender hide a false entry among many true ones.
	 * @param head the latest head of the sender's log that this node has cosigned
	 */
	ask(head: TreeHead | undefined): Question["prove"] {
		const size = head?.size ?? 0;
		const claims = this.#open.filter(({ index }) => index < size).slice(0, MAX_PROOFS);
		this.#asked = head && { head, claims };
		return { size, indices: claims.map(({ index }) => index) };
	}

	/** @returns the number of messages whose entries are not in the log */
	check(proofs: readonly Uint8Array[]): number {
		if (this.#asked === undefined) return 0;
		const { head, claims } = this.#asked;
		this.#open = this.#open.filter((claim) => !claims.includes(claim));
		const isProven = ({ leafHash, index }: Claim, proof: Uint8Array = new Uint8Array()) =>
			verifyLeafHash(head.root, leafHash, index, head.size, proof);
		return messagesOf(claims.filter((claim, i) => !isProven(claim, proofs[i])));
	}

	/**
	 * Drops the claims that are due.
	 * @returns the number of messages that they covered
	 */
	expire(questions: number): number {
		const expired = this.#open.filter(({ due }) => due <= questions);
		this.#open = this.#open.filter(({ due }) => due > questions);
		return messagesOf(expired);
	}
}

function messagesOf(claims: readonly Claim[]): number {
	return claims.reduce((sum, { messages }) => sum + messages, 0);
}
