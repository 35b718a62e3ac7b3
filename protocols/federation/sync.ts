/** Anti-entropy between two members: status summaries and the messages that fill the gaps. */
import { encodeCanonical, fromHex, toHex } from "../../crypto/encoding/cbor.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { decodeMembers, encodeMembers } from "../memberSet.ts";
import type { PendingRequests } from "./approval/pendingRequests.ts";
import type { ChainLink, CharterChain } from "./charter/chain.ts";
import { charterHash, memberOf } from "./charter/charter.ts";
import { CHAIN_PIECE_BYTES, MAX_CHAIN_LINKS } from "./constants.ts";
import type { FederationMessage, StatusMessage } from "./messages.ts";

/** Returns as many chain links from `fromVersion` on as fit in one message. */
export function chainPiece(chain: CharterChain, fromVersion: number, toVersion: number): ChainLink[] {
	const piece: ChainLink[] = [];
	let sizeBytes = 0;
	for (const link of chain.links.slice(Math.max(0, fromVersion - 1), toVersion)) {
		sizeBytes += encodeCanonical(link as never).length;
		if (piece.length > 0 && (sizeBytes > CHAIN_PIECE_BYTES || piece.length >= MAX_CHAIN_LINKS)) break;
		piece.push(link);
	}
	return piece;
}

/** The last version that had the peer as a member; 0 if none. */
export function lastMembershipOf(chain: CharterChain, peer: PeerId): number {
	return chain.links.findLast(({ charter }) => memberOf(charter, peer) !== undefined)?.charter.version ?? 0;
}

export function statusOf(chain: CharterChain, pending: PendingRequests, asks: boolean): StatusMessage {
	return {
		kind: "status",
		version: chain.head.version,
		charter: charterHash(chain.head),
		requests: pending.list(chain).map(({ requestId, approvals }) => ({
			id: fromHex(requestId),
			approvals: encodeMembers(chain.electorate.members, approvals),
		})),
		asks,
	};
}

/**
 * Compares another member's status for the same version with the local state.
 * @returns the items to send to that member, and whether it has any that this node lacks
 */
export function statusGap(
	chain: CharterChain,
	pending: PendingRequests,
	theirs: StatusMessage,
): { readonly send: FederationMessage[]; readonly lacksHere: boolean } {
	const send: FederationMessage[] = [];
	const theirRequests = new Map(
		theirs.requests.map(({ id, approvals }) => [
			toHex(id),
			new Set(decodeMembers(chain.electorate.members, approvals)),
		]),
	);
	let lacksHere = [...theirRequests.keys()].some(
		(id) => pending.get(id) === undefined && !chain.usedRequests.has(id),
	);
	for (const { requestId, request, approvals } of pending.list(chain)) {
		const theirApprovals = theirRequests.get(requestId);
		if (theirApprovals === undefined) send.push({ kind: "request", request });
		for (const verdict of pending.verdictsOn(requestId)) {
			if (verdict.approve && !theirApprovals?.has(verdict.member)) send.push({ kind: "verdict", verdict });
		}
		const here = new Set(approvals);
		lacksHere ||= [...(theirApprovals ?? [])].some((member) => !here.has(member));
	}
	return { send, lacksHere };
}
