/** A node that asks to join. It resends its request and verifies the chain that it receives in reply. */

import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { hasExpired, isClaimedAhead } from "./approval/expiry.ts";
import { type ChainLink, CharterChain } from "./charter/chain.ts";
import { type Change, type ChangeRequest, requestIdOf } from "./charter/changeRequest.ts";
import { charterHashText, electorateOf, memberOf } from "./charter/charter.ts";
import { needsHandover, predecessorsOf } from "./charter/succession.ts";
import { peersOf } from "./charter/ticket.ts";
import { CANDIDATE_RETRY_MS, EAGER_RETRIES, GOSSIP_MS, RETRIES_PER_PIECE } from "./constants.ts";
import type { FederationMessage } from "./messages.ts";

export type CandidateAnswer =
	/** The request was granted by this chain. */
	| { readonly kind: "granted"; readonly chain: CharterChain }
	/** More links are needed. */
	| { readonly kind: "more"; readonly fromVersion: number }
	| { readonly kind: "refused"; readonly code: string; readonly reason: string };

/** What a restored node knows from its backup, to ask for its predecessor's seat. */
export interface Claim {
	readonly federationId: string;
	readonly change: Extract<Change, { kind: "succeed" }>;
	/** The newest version in the backup. */
	readonly head: ChainLink;
	/** The members to ask. */
	readonly peers: readonly PeerId[];
}

export class Candidate {
	readonly request: ChangeRequest;
	/** Members to ask, from the ticket or the claim. */
	readonly peers: readonly PeerId[];
	readonly #self: PeerId;
	readonly #known: ChainLink | undefined;
	#chain: CharterChain | undefined;
	/** Code of the last refusal. */
	#refusal: string | undefined;
	/** The retries since the chain last grew. */
	#retries = 0;

	/** @param request this node's signed request to join, or for the seat that `claim` names */
	constructor(request: ChangeRequest, self: PeerId, claim?: Claim) {
		this.request = request;
		this.peers = request.change.kind === "join" ? peersOf(request.change.ticket) : (claim?.peers ?? []);
		this.#self = self;
		this.#known = claim?.head;
	}

	/** Whether members would ignore this succession for its date, so that it must be signed again. @param now ISO 8601 */
	isStale(now: string): boolean {
		const { request } = this;
		return request.change.kind === "succeed" && (hasExpired(request, now) || isClaimedAhead(request, now));
	}

	/** The time until the next retry. */
	get retryMs(): number {
		return this.#retries < EAGER_RETRIES ? CANDIDATE_RETRY_MS : GOSSIP_MS;
	}

	/** Returns what to send to {@link peers} at a retry. */
	retry(): FederationMessage[] {
		const request = { kind: "request", request: this.request } as const;
		this.#retries++;
		if (this.#chain === undefined) return [request, ...this.#lastDecision()];
		if (this.#retries % RETRIES_PER_PIECE !== 0) return [];
		return [request, { kind: "chain_request", fromVersion: this.#chain.head.version + 1 }];
	}

	/** Where every quorum included the predecessor, its backup may be the only holder of the last certificate. */
	#lastDecision(): FederationMessage[] {
		const known = this.#known;
		const isNeeded = known !== undefined && needsHandover(electorateOf(known.charter), this.request);
		return isNeeded ? [{ kind: "chain", links: [known] }] : [];
	}

	/** The founder can sign a second chain with the same federation id, but not one that holds the backup's version. */
	#requireKnown(chain: CharterChain): CharterChain {
		const known = this.#known?.charter;
		if (known?.version !== chain.head.version || charterHashText(known) === charterHashText(chain.head))
			return chain;
		throw new AlthingError(
			"federation.invalid_chain",
			`Version ${known.version} of the charter differs from the one in the backup.`,
			{ version: known.version },
		);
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
			else if (link.charter.version === this.#chain.head.version + 1)
				this.#chain = this.#requireKnown(this.#chain.extend(link));
		}
		const chain = this.#chain;
		// Answering a repeated piece would start a second download beside the first.
		if (chain === undefined || chain === before) return undefined;
		this.#retries = 0;
		// Members may have granted an earlier claim than the request in hand.
		const isAdmitted = chain.usedRequests.has(requestId) || predecessorsOf(chain, this.#self).length > 0;
		const isCurrent = chain.head.version > (this.#known?.charter.version ?? 0);
		const granted = isAdmitted && isCurrent && memberOf(chain.head, this.#self) !== undefined;
		return granted ? { kind: "granted", chain } : { kind: "more", fromVersion: chain.head.version + 1 };
	}
}
