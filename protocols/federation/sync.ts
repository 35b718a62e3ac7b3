/** Anti-entropy between two members: status summaries and the messages that fill the gaps. */
import { encodeCanonical, fromHex, toHex } from "../../crypto/encoding/cbor.ts";
import { messageOf } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { decodeMembers, encodeMembers } from "../memberSet.ts";
import type { PendingRequests } from "./approval/pendingRequests.ts";
import { type ChainLink, type CharterChain, isVoted } from "./charter/chain.ts";
import { charterHash, memberOf } from "./charter/charter.ts";
import { CHAIN_PIECE_BYTES, MAX_CHAIN_LINKS } from "./constants.ts";
import { blame, forkFaults } from "./faults.ts";
import type { FederationMessage, StatusMessage } from "./messages.ts";
import type { Out } from "./outputs.ts";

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

/**
 * Returns the chain with the valid links that a peer sent, and reports a fork or an invalid link.
 * @param hasFinalized whether this member has signed FINAL for the next version, and so ignores a legacy certificate
 */
export function followLinks(
	out: Out,
	chain: CharterChain,
	{ from, links }: { readonly from: PeerId; readonly links: readonly ChainLink[] },
	hasFinalized: boolean,
): CharterChain {
	let longer = chain;
	for (const link of links) {
		const proof = longer.forkProof(link);
		try {
			const amended = longer.amended(link);
			if (amended === undefined && proof !== undefined) {
				out.output({ kind: "fork", proof });
				for (const fault of forkFaults(proof)) out.fault(fault);
				return chain;
			}
			if (amended !== undefined) longer = amended;
			if (link.charter.version <= longer.head.version) continue;
			if (link.charter.version > longer.head.version + 1) {
				out.send(from, { kind: "chain_request", fromVersion: longer.head.version + 1 });
				break;
			}
			if (isVoted(link) && longer === chain && hasFinalized) break;
			longer = longer.extend(link);
		} catch (error) {
			out.fault(blame(from, "federation.invalid_chain", `sent an invalid chain: ${messageOf(error)}`));
			break;
		}
	}
	return longer;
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
