/** A proposed charter version with the approvals that its changes require, and its validation. */

import { z } from "zod";
import { AlthingError, messageOf } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { quorum } from "../../decision/index.ts";
import { type CharterChain, requireSigned } from "../charter/chain.ts";
import {
	type ChangeRequest,
	requestIdOf,
	type Verdict,
	verdictSchema,
	verifyVerdict,
} from "../charter/changeRequest.ts";
import { charterHashText, charterSchema, MAX_CHANGES } from "../charter/charter.ts";
import { federationIdText } from "../charter/declaration.ts";
import { MAX_MEMBERS } from "../charter/rules.ts";
import { predecessorIn } from "../charter/succession.ts";
import { listRemarkedMembers } from "../charter/withoutRecords.ts";

export const proposalSchema = z.strictObject({
	charter: charterSchema,
	approvals: z.array(verdictSchema).max(MAX_CHANGES * MAX_MEMBERS),
});

export type Proposal = z.infer<typeof proposalSchema>;

/** What a member needs to rebuild a proposal from the requests and verdicts that it already holds. */
export const outlineSchema = z.strictObject({
	createdAt: z.iso.datetime(),
	requests: z.array(federationIdText).max(MAX_CHANGES),
});

export type Outline = z.infer<typeof outlineSchema>;

export function outlineOf({ charter }: Proposal): Outline {
	return { createdAt: charter.createdAt, requests: charter.changes.map(requestIdOf) };
}

/** Requests and verdicts whose signatures are already verified. */
export interface Verified {
	hasRequest(request: ChangeRequest): boolean;
	hasVerdict(verdict: Verdict): boolean;
}

/**
 * Checks that a proposal is a valid successor of the chain's head: every change applies and, except for
 * leaving, has a quorum of approvals. The result is the same at every member. Cheap checks run first, and the
 * first invalid signature ends the check.
 * @returns the proposal with only the verified approvals. Store and forward this one, because a leader could
 *   pad the original until it no longer fits in a message with later certificates.
 * @throws AlthingError `federation.invalid_proposal`
 */
export function checkProposal(
	chain: CharterChain,
	{ charter, approvals }: Proposal,
	verified: Verified,
): Proposal {
	const expected = orInvalid(() => chain.successor(charter.changes, charter.createdAt));
	if (charterHashText(expected) !== charterHashText(charter)) {
		throw invalid("it says something that its signed changes do not");
	}
	const counted = charter.changes.flatMap((request) => requiredApprovals(chain, request, approvals));
	for (const request of charter.changes) {
		if (!verified.hasRequest(request)) orInvalid(() => requireSigned(request));
	}
	for (const verdict of counted) {
		if (!verified.hasVerdict(verdict) && !verifyVerdict(verdict)) {
			throw invalid(`the approval of ${verdict.member} has an invalid signature`);
		}
	}
	return { charter, approvals: counted };
}

/**
 * Reduces a proposal from the journal to the valid approvals that it needs. Older releases stored proposals
 * as received, and forwarding a forged approval counts as a fault.
 */
export function restoredProposal(chain: CharterChain, { charter, approvals }: Proposal): Proposal {
	const signed = approvals.filter(verifyVerdict);
	return {
		charter,
		approvals: charter.changes.flatMap((request) => countedApprovals(chain, request, signed)),
	};
}

/**
 * A succession needs a quorum of the other members, or all of them if they are fewer. Marking or unmarking a member as
 * holding no records needs every member, because results from before and after differ by that member's records.
 */
export function approvalsNeededFor(
	{ electorate, head }: CharterChain,
	{ change }: Pick<ChangeRequest, "change">,
): number {
	if (change.kind === "leave") return 0;
	if (change.kind === "rules" && listRemarkedMembers(head, change.rules).length > 0)
		return electorate.members.length;
	return Math.min(quorum(electorate), electorate.members.length - Number(change.kind === "succeed"));
}

function requiredApprovals(
	chain: CharterChain,
	request: ChangeRequest,
	approvals: readonly Verdict[],
): Verdict[] {
	const counted = countedApprovals(chain, request, approvals);
	const needed = approvalsNeededFor(chain, request);
	if (counted.length < needed) {
		throw invalid(
			`request ${requestIdOf(request).slice(0, 12)} has ${counted.length} approvals of ${needed}`,
		);
	}
	return counted;
}

/** Returns at most as many approvals as the request needs, and none if it needs none. */
function countedApprovals(
	chain: CharterChain,
	request: ChangeRequest,
	approvals: readonly Verdict[],
): Verdict[] {
	if (request.change.kind === "leave") return [];
	const { electorate, federationId } = chain;
	const id = requestIdOf(request);
	const members = new Set(electorate.members.filter((peer) => peer !== predecessorIn(request)));
	const approving = new Map<PeerId, Verdict>();
	for (const verdict of approvals) {
		const { requestId, approve, member } = verdict;
		if (requestId === id && approve && verdict.federationId === federationId && members.has(member)) {
			approving.set(member, verdict);
		}
	}
	return [...approving.values()].slice(0, approvalsNeededFor(chain, request));
}

/**
 * Returns the leader order for the next version. It is derived by hashing, so a member cannot pick its
 * position.
 */
export function leadersOf(chain: CharterChain): PeerId[] {
	const version = chain.head.version + 1;
	const rank = (peer: PeerId) =>
		Buffer.from(hashFields("althing/federation/proposer/1", chain.federationId, version, peer)).toString(
			"hex",
		);
	return chain.electorate.members
		.map((peer) => ({ peer, rank: rank(peer) }))
		.sort((a, b) => (a.rank < b.rank ? -1 : 1))
		.map(({ peer }) => peer);
}

function orInvalid<T>(work: () => T): T {
	try {
		return work();
	} catch (cause) {
		throw invalid(messageOf(cause), cause);
	}
}

function invalid(why: string, cause?: unknown): AlthingError {
	return new AlthingError(
		"federation.invalid_proposal",
		`The proposed charter is not valid: ${why}`.replace(/\.?$/, "."),
		{},
		{ cause },
	);
}
