import { expect, it } from "vitest";
import type { JobCause } from "#node/api/jobs/jobCause.ts";
import type { JobStatus } from "#node/api/jobs/jobStatus.ts";
import { describeBrokenLink } from "#node/federation/links/brokenLinks.ts";
import { withBrokenLinks } from "#node/jobs/status/linkNotices.ts";
import { brokenLinkChecks } from "#node/monitoring/linkChecks.ts";

const link = (one: string, other: string, via?: string) =>
	describeBrokenLink({ pair: [one, other], via, reportedBy: [one, other] }, "c", (peer) =>
		peer.toUpperCase(),
	);

function statusWith(cause: JobCause): JobStatus {
	const members = [..."abcd"].map((peer) => ({ peer, part: peer === "d" ? "rejected" : "in_round" }));
	return { now: { message: "Waiting.", cause, members } } as JobStatus;
}

it("names a relayed pair of the job's members, but not as the cause of a wait", () => {
	const cause: JobCause = { code: "working", members: [] };
	const { brokenLinks, now } = withBrokenLinks(statusWith(cause), [link("a", "b", "c"), link("a", "d")]);
	expect(brokenLinks).toEqual([link("a", "b", "c")]);
	expect(now?.cause).toEqual(cause);
	expect(now?.message).toMatch(/^Waiting\. A and B have no direct link, .* `althing doctor` at A or B/);
});

it.each<[JobCause, JobCause]>([
	[
		{ code: "working", members: ["c"] },
		{ code: "link_broken", members: ["a", "b"] },
	],
	[
		{ code: "members_unreachable", members: ["b"] },
		{ code: "link_broken", members: ["a", "b"] },
	],
	[
		{ code: "members_unreachable", members: ["b", "c"] },
		{ code: "members_unreachable", members: ["b", "c"] },
	],
	[
		{ code: "approval", members: ["b"] },
		{ code: "approval", members: ["b"] },
	],
])("a pair that nobody relays turns the cause %j into %j", (before, after) => {
	expect(withBrokenLinks(statusWith(before), [link("a", "b")]).now?.cause).toEqual(after);
});

it("doctor shows ten pairs, those without a relay first, and counts the rest", () => {
	const relayed = Array.from({ length: 10 }, (_, index) => link("a", `m${index}`, "c"));
	expect(brokenLinkChecks(relayed)).toHaveLength(10);
	const checks = brokenLinkChecks([...relayed, link("x", "y")]);
	expect([checks[0]?.name, checks[10]?.detail]).toEqual([
		"link between X and Y",
		"1 more pair has no direct link, and `althing status --json` lists them all.",
	]);
});
