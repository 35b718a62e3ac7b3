import { expect, test } from "vitest";
import { jobLine } from "#node/cli/jobs/jobText.ts";
import { jobNow } from "#node/jobs/status/jobNow.ts";
import { STEPS } from "#protocols/wait.ts";
import { digitsJob } from "../../src/techniques/training/federation.ts";

const peers = ["a", "b", "c"];
const job = {
	spec: digitsJob({ privacy: { mechanism: "none" } }),
	agreement: { isOpen: true },
	charter: { rules: {}, members: peers.map((peer) => ({ peer, organization: peer.toUpperCase() })) },
	askedMembers: peers,
	participants: peers,
	isInvolved: true,
	departed: [],
	run: { round: 0 },
	outOfReach: () => undefined,
};

function messageAtA(awaited: string[], activities: Record<string, string>) {
	const busy = new Map(
		Object.entries(activities).map(([peer, activity]) => [peer, { activity, sinceMs: 0 }]),
	);
	const wait = { step: "input", awaited, coordinator: "c", busy };
	const known = { self: "a", connected: new Set(peers), answers: new Map(), queue: [], wait, nowMs: 9000 };
	return jobNow(job as never, known as never)?.message;
}

test("a node that trains also names the others that do", () => {
	expect(messageAtA(["a"], { a: "computing", b: "transferring", c: "computing" })).toBe(
		"Waiting for C (computing its contribution for 9 s) to compute and send a contribution. This node (computing its contribution for 9 s) has yet to do so too.",
	);
});

function nowAtA(known: object, changes: object = {}) {
	const usual = { self: "a", connected: new Set(peers), answers: new Map(), queue: [], nowMs: 0 };
	return jobNow({ ...job, ...changes } as never, { ...usual, ...known } as never);
}

test.each(STEPS)("a node never says that it waits for itself in the step %s", (step) => {
	for (const awaited of [[], ["a"], ["a", "b"]])
		for (const coordinator of ["a", "b", undefined])
			expect(nowAtA({ wait: { step, awaited, coordinator } })?.message).not.toMatch(/\bA\b/);
});

test("each phase names its cause", () => {
	const proposed = { participants: undefined, isInvolved: false, run: undefined, proposal: {} };
	const agreement = { isOpen: true, acceptancesNeeded: 2, awaited: [], responses: [], misfits: [] };
	const answers = new Map(["a", "b"].map((peer) => [peer, { accept: true }]));
	const alone = new Set(["a"]);
	const outOfReach = () => ({ away: ["b", "c"], needed: 2, reason: "" });

	expect(
		[
			nowAtA({ answers, connected: alone }, { ...proposed, agreement }),
			nowAtA({ queue: ["other", "this"] }, { jobId: "this" }),
			nowAtA({ connected: alone }, { outOfReach }),
			nowAtA({ wait: { step: "consent", awaited: ["a"] } }, { awaitsAgreement: true }),
			nowAtA({ wait: { step: "input", awaited: ["b"] } }),
		].map((now) => now?.cause),
	).toEqual([
		{ code: "members_unreachable", members: ["b"], needed: 2 },
		{ code: "queue", members: ["a"] },
		{ code: "members_unreachable", members: ["b", "c"], needed: 2 },
		{ code: "consent", members: ["a"] },
		{ code: "working", members: ["b"] },
	]);
});

test("a wait for members that are not connected is not reported as work", () => {
	const charter = { ...job.charter, rules: { assumedCorruptFraction: 0.2, maximumMembers: 3 } };
	const agreement = { isOpen: true, misfits: [] };
	const joining = { charter, agreement, participants: ["b", "c"], isInvolved: false, run: undefined };
	const answers = new Map([["a", { accept: true }]]);
	const connected = new Set(["a"]);
	const outOfReach = () => ({ away: ["b", "c"], needed: 2, reason: "" });

	expect(
		[
			nowAtA({ answers, connected }, joining),
			nowAtA({ answers, connected: new Set(["a", "b"]) }, joining),
			nowAtA({ connected }, { run: undefined, outOfReach }),
			nowAtA({ connected, wait: { step: "computation", awaited: ["b"] } }),
		].map((now) => now?.cause),
	).toEqual([
		{ code: "members_unreachable", members: ["b", "c"], needed: 2 },
		{ code: "working", members: [] },
		{ code: "members_unreachable", members: ["b", "c"], needed: 2 },
		{ code: "members_unreachable", members: ["b"] },
	]);
});

test("a member that has approved is never awaited for its approval", () => {
	const proposed = { participants: undefined, isInvolved: false, run: undefined, proposal: {} };
	const answers = new Map(peers.map((peer) => [peer, { accept: true }]));
	const findCause = (acceptancesNeeded: number, awaited: string[]) => {
		const agreement = { isOpen: true, acceptancesNeeded, awaited, responses: [], misfits: [] };
		return nowAtA({ answers, connected: new Set(["a", "b"]) }, { ...proposed, agreement })?.cause;
	};

	// After a restart, the agreement lacks the acceptance of C, so nobody has revealed a nonce.
	expect(findCause(3, ["a", "b"])).toEqual({ code: "members_unreachable", members: ["c"], needed: 3 });
	expect(findCause(2, ["c"])).toEqual({ code: "members_unreachable", members: ["c"] });
	expect(findCause(2, ["b"])).toEqual({ code: "working", members: [] });
});

test("a link is named only if all awaited transfers share it", () => {
	expect(messageAtA(["a", "b"], { a: "transferring", b: "transferring" })).toMatch(/share the link of C\.$/);
	expect(messageAtA(["a", "b"], { a: "transferring", b: "computing" })).not.toContain("link");
	expect(messageAtA(["b"], { b: "transferring" })).not.toContain("link");
});

test("the round under way is shown while the one before awaits its certificate", () => {
	const lineAt = (round: number) =>
		jobLine({ id: "1", name: "n", round: 0, rounds: 3, now: { round, message: "" } } as never);
	expect(lineAt(1)).toContain("0 of 3 certified; round 2 is under way");
	expect(lineAt(0)).toMatch(/ 0 of 3\n/);
});
