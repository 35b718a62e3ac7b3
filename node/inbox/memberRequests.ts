/** Inbox requests other than jobs: charter changes and threshold decryption of files. */

import type { Declaration } from "../../protocols/federation/index.ts";
import { distinctName } from "../../src/audit/memberNames.ts";
import type { OpeningRequest } from "../api/federation/decryption.ts";
import type { FederationView, PendingRequest } from "../api/federation/membership.ts";
import type { InboxDetail } from "../api/operations/inbox.ts";
import { AWAITED_BY_KEY } from "../federation/awaitedByKey.ts";
import { listJoinWarnings, type Roster } from "../federation/joinWarnings.ts";
import { requestIdOf } from "../threshold/requests/openingRequestId.ts";
import { factsOf } from "./facts.ts";

/** Returns the charter changes that need approval and that this organization has not answered. */
export function charterRequests(view: Roster & Pick<FederationView, "pending">): InboxDetail[] {
	return view.pending
		.filter(({ kind }) => kind !== "leave")
		.map((request) => charterRequest(request, view))
		.filter(({ decisions }) => decisions.some(({ self, decision }) => self && decision === "pending"));
}

function charterRequest(request: PendingRequest, roster: Roster): InboxDetail {
	const { members } = roster;
	const { kind, subject, sponsor = subject, approvals, rejections, approvalsNeeded, review } = request;
	const nameOf = (id: string) => distinctName(members, id);
	const { organization = nameOf(subject) } = request;
	const declared = (request.declaration as Declaration | undefined)?.declared;
	const { replaces } = request;
	const joins = kind === "join";
	const isInvited = joins && replaces === undefined;
	const weakens = review?.differences.some(({ risk }) => risk !== undefined) === true;
	const progress = request.awaitedByKey
		? "in force, but the threshold key waits for approval"
		: `${approvals.length} of ${approvalsNeeded} approvals`;
	const warnings = [
		...(isInvited
			? ["Anyone who holds the invitation can ask to join. Confirm the peer ID with the organization."]
			: []),
		...(review?.warnings ?? listJoinWarnings(request, roster)),
	];
	// The other members' answers to a decided request are not kept.
	const deciding = members.filter(({ self, peer }) => (request.awaitedByKey ? self : peer !== replaces));
	return {
		id: request.requestId,
		kind: "charter",
		title:
			kind === "amend"
				? "Amend the charter"
				: replaces !== undefined
					? `Let ${organization} return from its backup`
					: `${joins ? "Admit" : "Expel"} ${joins ? organization : nameOf(subject)}`,
		askedBy: joins ? organization : nameOf(sponsor),
		askedAt: request.requestedAt,
		...(request.expiresAt && !request.awaitedByKey && { expiresAt: request.expiresAt }),
		summary: `${progress}${weakens ? "; weakens privacy or security" : ""}`,
		facts: factsOf({
			"Invited by": isInvited ? nameOf(sponsor) : undefined,
			"Peer ID": kind === "amend" ? undefined : subject,
			"Former peer ID": replaces,
			"Declared records": declared?.records?.toString(),
			"Declared software": declared?.software,
			[isInvited ? "Invitation expires" : "Request expires"]: request.expiresAt,
			Reason: request.reason,
			"Approvals needed": request.awaitedByKey
				? undefined
				: `${approvalsNeeded} of ${deciding.length}${replaces === undefined ? "" : " other"} members`,
		}),
		stated: [],
		warnings: request.awaitedByKey ? [AWAITED_BY_KEY, ...warnings] : warnings,
		...(review && { differences: review.differences }),
		...(review?.refusal && { refusal: review.refusal }),
		decisions: deciding.map(({ peer, self }) => ({
			peer,
			organization: nameOf(peer),
			self,
			decision: approvals.includes(peer) ? "accepted" : rejections.includes(peer) ? "rejected" : "pending",
		})),
	};
}

export function openingRequest(request: OpeningRequest): InboxDetail {
	const { organization, files, sealedAt, note } = request;
	return {
		id: requestIdOf(request),
		kind: "opening",
		title: `Decrypt ${files.map(({ name }) => name).join(", ")}`,
		askedBy: organization,
		summary: "encrypted to the federation's key",
		facts: factsOf({
			Files: files.map(({ name, sizeBytes }) => `${name} (${sizeBytes} bytes)`).join(", "),
			Sealed: sealedAt,
			"Note from the sender": note,
		}),
		stated: [],
		warnings: [`Once enough members agree, ${organization} can read these files permanently.`],
		decisions: [],
	};
}
