import { expect, test } from "vitest";
import { jobLine } from "../../../node/cli/jobs/jobText.ts";
import { jobNow } from "../../../node/jobs/status/jobNow.ts";
import { digitsJob } from "../../src/techniques/training/federation.ts";

const peers = ["a", "b", "c"];
const job = {
	spec: digitsJob({ privacy: { mechanism: "none" } }),
	agreement: { isOpen: true },
	charter: { members: peers.map((peer) => ({ peer, organization: peer.toUpperCase() })) },
	participants: peers,
	participates: true,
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
		"Waiting for A (computing its contribution for 9 s), C (computing its contribution for 9 s) to compute and send a contribution.",
	);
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
