/** A node that asks to join. It resends its request and verifies the chain that it receives in reply. */

import type { PeerId } from "../../crypto/primitives/identity.ts";
import { CharterChain } from "./charter/chain.ts";
import { type ChangeRequest, requestIdOf } from "./charter/changeRequest.ts";
import { memberOf } from "./charter/charter.ts";
import { peersOf } from "./charter/ticket.ts";
import { CANDIDATE_RETRY_MS, EAGER_RETRIES, GOSSIP_MS, RETRIES_PER_PIECE } from "./constants.ts";
import type { FederationMessage } from "./messages.ts";

export type CandidateAnswer =
	/** The request was granted by this chain. */
	| { readonly kind: "granted"; readonly chain: CharterChain }
	/** More links are needed. */
	| { readonly kind: "more"; readonly fromVersion: number }
	| { readonly kind: "refused"; readonly code: string; readonly reason: string };

export class Candidate {
	readonly request: ChangeRequest;
	/** Members to ask, from the ticket. */
	readonly peers: readonly PeerId[];
	readonly #self: PeerId;
	#chain: CharterChain | undefined;
	/** Code of the last refusal. */
	#refusal: string | undefined;
	/** The retries since the chain last grew. */
	#retries = 0;

	/** @param request this node's signed request to join */
	constructor(request: ChangeRequest, self: PeerId) {
		this.request = request;
		this.peers = request.change.kind === "join" ? peersOf(request.change.ticket) : [];
		this.#self = self;
	}

	/** The time until the next retry. */
	get retryMs(): number {
		return this.#retries < EAGER_RETRIES ? CANDIDATE_RETRY_MS : GOSSIP_MS;
	}

	/** Returns what to send to {@link peers} at a retry. */
	retry(): FederationMessage[] {
		const request = { kind: "request", request: this.request } as const;
		this.#retries++;
		if (this.#chain === undefined) return [request];
		if (this.#retries % RETRIES_PER_PIECE !== 0) return [];
		return [request, { kind: "chain_request", fromVersion: this.#chain.head.version + 1 }];
	}

	/**
	 * Handles a message from any peer. A chain is verified against the federation id in the ticket.
	 * @throws AlthingError `federation.invalid_chain`
	 */
	receive(message: FederationMessage): CandidateAnswer | undefined {
		const requestId = requestIdOf(this.request);
		if (message.kind === "refusal" && message.requestId === requestId) {
			// The candidate retries every second, so report each refusal only once.
			if (message.code === this.#refusal) return undefined;
			this.#refusal = message.code;
			return { kind: "refused", code: message.code, reason: message.reason };
		}
		// Only members receive a status, so fetch the chain without waiting for the next retry.
		if (message.kind === "status") return { kind: "more", fromVersion: (this.#chain?.head.version ?? 0) + 1 };
		if (message.kind !== "chain") return undefined;
		const before = this.#chain;
		for (const link of message.links) {
			if (this.#chain === undefined) this.#chain = CharterChain.verify([link], this.request.federationId);
			else if (link.charter.version === this.#chain.head.version + 1) this.#chain = this.#chain.extend(link);
		}
		const chain = this.#chain;
		// Answering a repeated piece would start a second download beside the first.
		if (chain === undefined || chain === before) return undefined;
		this.#retries = 0;
		const granted = chain.usedRequests.has(requestId) && memberOf(chain.head, this.#self) !== undefined;
		return granted ? { kind: "granted", chain } : { kind: "more", fromVersion: chain.head.version + 1 };
	}
}
