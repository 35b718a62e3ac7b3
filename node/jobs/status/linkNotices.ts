/** Adds the broken links among a job's members to its status. */
import type { JobStatus } from "../../api/jobs/jobStatus.ts";
import type { BrokenLink } from "../../api/operations/links.ts";
import { listLinkNotes } from "../../network/diagnosis/failureText.ts";

export function withBrokenLinks(status: JobStatus, known: readonly BrokenLink[]): JobStatus {
	const { now } = status;
	if (now === undefined) return status;
	const involved = new Set(now.members.flatMap(({ peer, part }) => (part === "rejected" ? [] : peer)));
	const brokenLinks = known.filter(({ pair }) => pair.every(({ peer }) => involved.has(peer)));
	if (brokenLinks.length === 0) return status;

	const message = [now.message, ...listLinkNotes(brokenLinks)].join(" ");
	return { ...status, brokenLinks, now: { ...now, message } };
}
