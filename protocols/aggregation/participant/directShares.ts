/**
 * On a ring, dealers send their sharings straight to their neighbors (AGG-15). A neighbor uses only those that
 * the coordinator lists, so it verifies the same sharings as if the coordinator had forwarded them.
 */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { column, rowOf } from "#crypto/encoding/columns.ts";
import { committedShares } from "#crypto/sharing/verifiableSharing.ts";
import type { PeerId } from "../../contract.ts";
import type { Roster } from "../cohort/cohort.ts";
import { EncryptedShares } from "../cohort/encryptedShares.ts";
import type { Context } from "../runtime/context.ts";
import type { Outbox } from "../runtime/outbox.ts";
import { LISTED_HASH_BYTES, type MessageOf } from "../wire/messages.ts";
import { statementHash } from "../wire/statements.ts";

type Dealt = MessageOf<"shares">["dealt"][number];

const NOT_LISTED = new Uint8Array(LISTED_HASH_BYTES);

/** Sends each neighbor on the roster this node's bundle and its encrypted share. The coordinator gets all of them anyway. */
export function sendDirectShares(
	context: Context,
	roster: Roster,
	own: MessageOf<"bundle">,
	out: Outbox,
): void {
	const { graph, self, coordinator } = context;
	const receivers = graph
		.neighboursOf(self)
		.filter((peer) => peer !== coordinator && roster.adverts.has(peer) && context.relaysWith(peer));
	if (receivers.length === 0) return;
	const shares = new EncryptedShares(own);
	for (const peer of receivers)
		out.send(peer, {
			kind: "directShare",
			bundle: own.bundle,
			...shares.shareAt(graph.holderIndex(self, peer)),
		});
}

export class DirectShares {
	readonly #context: Context;
	/** The last one from each neighbor, unverified. It may arrive before the roster. */
	readonly #received = new Map<PeerId, Dealt>();

	constructor(context: Context) {
		this.#context = context;
	}

	keep({ bundle, sealed, path }: MessageOf<"directShare">, from: PeerId): void {
		const { graph, self, isSparse } = this.#context;
		if (isSparse && bundle.author === from && graph.neighboursOf(self).includes(from))
			this.#received.set(from, { bundle, sealed, path });
	}

	/**
	 * Splits the coordinator's list into the sharings that have arrived intact and the dealers of the others.
	 * @returns undefined if the list does not have one entry for each neighbor
	 */
	match({ hashes }: MessageOf<"shareList">): { dealt: Dealt[]; missing: PeerId[] } | undefined {
		const { graph, self } = this.#context;
		const neighbours = graph.neighboursOf(self);
		if (hashes.length !== neighbours.length * LISTED_HASH_BYTES) return undefined;
		const listed = column(hashes, LISTED_HASH_BYTES);
		const dealt: Dealt[] = [];
		const missing: PeerId[] = [];
		for (const [i, dealer] of neighbours.entries()) {
			const hash = rowOf(listed, i);
			if (equalBytes(hash, NOT_LISTED)) continue;
			const received = this.#received.get(dealer);
			if (received && equalBytes(statementHash(received.bundle), hash) && this.#isCommitted(received))
				dealt.push(received);
			else missing.push(dealer);
		}
		return { dealt, missing };
	}

	/** A ciphertext that its dealer did not commit to is no ground for a complaint, and the coordinator has the right one. */
	#isCommitted({ bundle: { author, root }, sealed, path }: Dealt): boolean {
		const { graph, self } = this.#context;
		const index = graph.holderIndex(author, self) + 1;
		const holders = graph.holdersOf(author).length;
		return index === 0 || committedShares([{ root, holders, index, sealed, path }])[0] !== undefined;
	}

	clear(): void {
		this.#received.clear();
	}
}
