/** Adds the broken and refused links among a job's members to its status. */

import type { Charter } from "#protocols/federation/index.ts";
import { awaitedText } from "#src/jobs/awaitedText.ts";
import type { BrokenLink } from "../../api/federation/links.ts";
import type { JobStatus } from "../../api/jobs/jobStatus.ts";
import { listLinkNotes } from "../../network/diagnosis/failureText.ts";
import type { PeerState } from "../../network/port.ts";

/** Members refuse a former member's connections, so one that was offline never gets the charter that removed it. */
export function describeRefusals({ members }: Charter, links: readonly PeerState[]): string[] {
	const refusing = new Set(
		links.flatMap(({ peer, connected, failure }) =>
			!connected && failure?.obstacle?.code === "not_admitted" ? peer : [],
		),
	);
	const names = members.flatMap(({ peer, organization }) => (refusing.has(peer) ? organization : []));
	if (names.length === 0) return [];
	return [
		`This node is not recognized as a member by ${awaitedText(names)}. Ask the other operators whether its membership has ended. If so, stop the node and run \`althing federation abandon\`.`,
	];
}

/** Only a link that nobody relays can stall a job. It becomes the cause of a wait unless another cause is known. */
export function withBrokenLinks(status: JobStatus, known: readonly BrokenLink[]): JobStatus {
	const { now } = status;
	if (now === undefined) return status;
	const involved = new Set(now.members.flatMap(({ peer, part }) => (part === "rejected" ? [] : peer)));
	const brokenLinks = known.filter(({ pair }) => pair.every(({ peer }) => involved.has(peer)));
	if (brokenLinks.length === 0) return status;

	const apart = new Set(brokenLinks.flatMap(({ pair, via }) => (via ? [] : pair.map(({ peer }) => peer))));
	const { code, members } = now.cause;
	const isExplained =
		code === "working" || (code === "members_unreachable" && members.every((peer) => apart.has(peer)));
	const cause =
		apart.size > 0 && isExplained
			? { ...now.cause, code: "link_broken" as const, members: [...apart] }
			: now.cause;
	const message = [now.message, ...listLinkNotes(brokenLinks)].join(" ");
	return { ...status, brokenLinks, now: { ...now, cause, message } };
}
