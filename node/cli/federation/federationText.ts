/** Formats a federation and its pending requests. */
import type { Rules } from "#protocols/federation/charter/rules.ts";
import type { FederationView, PendingRequest } from "../../api/federation/membership.ts";
import { AWAITED_BY_KEY } from "../../federation/awaitedByKey.ts";
import { listJoinWarnings, type Roster } from "../../federation/joinWarnings.ts";
import { countReachableWithRecords } from "../../federation/reachable.ts";
import type { Output } from "../common/output.ts";
import { fields, printable, shortId, shortPeer, table, timeText } from "../common/text.ts";
import { reviewText } from "../operations/reviewText.ts";
import { termsText } from "./termsText.ts";

export function decisionText(request: PendingRequest): string {
	const { approvals, approvalsNeeded, rejections } = request;
	if (request.awaitedByKey)
		return `This node ${approvals.length > 0 ? "no longer withholds" : "withholds"} its key share because of request ${shortId(request.requestId)}.`;
	const counts = `approved by ${approvals.length}, rejected by ${rejections.length}; ${approvalsNeeded} must approve.`;
	const effect = approvals.length < approvalsNeeded ? "" : " It takes effect with the next charter version.";
	return [
		`${kindText(request)} of ${printable(subjectText(request))}: ${counts}${effect}`,
		...reasonLines(request),
	].join("\n");
}

function kindText({ kind, replaces }: PendingRequest): string {
	return replaces === undefined ? kind : "return";
}

/** A member comes with its peer ID, because a restored node joins under the name of the one that is expelled. */
function subjectText({ review, organization, memberName, subject }: PendingRequest): string {
	if (memberName !== undefined) return `${memberName} (${shortPeer(subject)})`;
	return review?.differences.map(({ key }) => key).join(", ") || (organization ?? subject);
}

/** The reason is another member's text, so it is quoted and cannot pose as this node's. */
function reasonLines({ requestId, reason }: PendingRequest): string[] {
	if (reason === undefined) return [];
	return [`Request ${shortId(requestId)} gives the reason ${printable(JSON.stringify(reason))}.`];
}

export function pendingText(
	pending: readonly PendingRequest[],
	out: Output,
	roster: Roster = { members: [], rules: {} },
): string {
	const amendments = pending.flatMap(({ requestId, review }) =>
		review === undefined ? [] : `Request ${shortId(requestId)} changes:\n${reviewText(review, out)}`,
	);
	const decided = pending.flatMap(({ requestId, awaitedByKey }) =>
		awaitedByKey ? `Request ${shortId(requestId)}: ${AWAITED_BY_KEY}` : [],
	);
	const joins = pending.flatMap((request) =>
		listJoinWarnings(request, roster).map((text) =>
			printable(`Request ${shortId(request.requestId)}: ${text}`),
		),
	);
	const reasons = pending.flatMap(reasonLines);
	return [pendingTable(pending, out), ...reasons, ...joins, ...decided, ...amendments].join("\n\n");
}

function pendingTable(pending: readonly PendingRequest[], out: Output): string {
	return table(
		["REQUEST", "KIND", "ORGANIZATION", "PEER", "APPROVALS", "NEEDED", "REQUESTED"],
		pending.map((request) => [
			shortId(request.requestId),
			kindText(request),
			request.organization ?? request.memberName,
			shortPeer(request.subject),
			request.approvals.length,
			request.approvalsNeeded,
			timeText(request.requestedAt),
		]),
		"No pending requests.",
		out.colors.bold,
	);
}

/** Says that a request will wait, and names the ways out if the absent members are lost. */
export function noteMissingQuorum({ members, quorum }: FederationView, out: Output): void {
	const connected = members.filter((member) => member.connected).length;
	if (connected >= quorum) return;

	out.note(
		`The request needs the votes of ${quorum} members, and ${connected} ${connected === 1 ? "is" : "are"} connected. A member that has lost its disk can rejoin with \`althing restore\`. If that member has no backup, stop this node and run \`althing federation abandon\`.`,
	);
}

function describeRoundNeeds(view: FederationView): string {
	const { neededForRounds, members, standing } = view;
	const { length } = members.filter(({ withoutRecords }) => !withoutRecords);
	const among = length === members.length ? length : `the ${length} members that have records,`;
	const needs = `${neededForRounds} of ${among} with default settings`;
	if (standing !== "member" || countReachableWithRecords(view) >= neededForRounds) return needs;
	return `${needs}; too few are connected, and rounds stop while the others are down`;
}

export function federationText(view: FederationView, out: Output): string {
	const members = view.members.length;
	const connected = view.members.filter((member) => member.connected || member.self).length;
	const hasMarks = view.members.some(({ withoutRecords }) => withoutRecords);
	const parts = [
		fields([
			["federation", view.name],
			["id", view.id],
			["charter version", view.charterVersion],
			["charter hash", view.charterHash],
			["this node", view.standing],
			["members", `${members}, ${connected} connected`],
			...(view.upgrades ?? []).map((note) => ["warning", note] as const),
			["assumed corrupt (f)", view.corruption],
			["quorum (q)", `${view.quorum} of ${members}`],
			["may be down", view.mayBeDown > 0 ? `${view.mayBeDown} for decisions` : 0],
			["a round needs", describeRoundNeeds(view)],
			["protection", view.unconfirmed ?? view.protection],
			...(view.signature === undefined
				? []
				: ([
						["charter signature", view.signature.signature],
						["federation key", view.signature.publicKey],
					] as const)),
		]),
		table(
			["ORGANIZATION", "PEER", "CONNECTED", ...(hasMarks ? ["RECORDS"] : [])],
			view.members.map((member) => [
				member.self ? `${member.organization} (this node)` : member.organization,
				shortPeer(member.peer),
				member.self || member.connected,
				...(hasMarks ? [!member.withoutRecords] : []),
			]),
			"No members.",
			out.colors.bold,
		),
		termsText(view.rules as Rules),
	];
	if (view.pending.length > 0) parts.push(`Waiting for approval:\n${pendingText(view.pending, out, view)}`);
	return parts.join("\n\n");
}
