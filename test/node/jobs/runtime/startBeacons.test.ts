import { expect, test } from "vitest";
import { checkKeyHolders } from "#node/jobs/runtime/startBeacons.ts";

/** Returns what member a says about an old draw with a key that a, b and c hold. */
function check({
	threshold = 2,
	away = [] as string[],
	departed = [] as string[],
	bystanders = [] as string[],
	linkedForMs = 600_000,
}) {
	const node = {
		self: { peer: "a" },
		beacons: { holding: { holders: ["a", "b", "c"], threshold } },
		network: { peers: () => ["b", "c"].map((peer) => ({ peer, connected: !away.includes(peer) })) },
	};
	const members = ["a", "b", "c"].filter((peer) => !departed.includes(peer));
	return checkKeyHolders(node as never, { elapsedMs: 600_000, linkedForMs, members, bystanders });
}

test("a holder that has just returned gets 30 s before the key is suspected", () => {
	expect(check({ away: ["b", "c"] })).toMatchObject({ away: ["b", "c"] });
	expect(check({ linkedForMs: 29_999 })).toBeUndefined();
	expect(check({ linkedForMs: 30_000 })).toMatchObject({ lacksShares: true });
});

test("an absent holder is named although another has just returned", () => {
	expect(check({ away: ["c"], linkedForMs: 0 })).toMatchObject({ away: ["c"] });
});

test("a job does not wait for a holder that has left the federation", () => {
	expect(check({ away: ["b", "c"], departed: ["c"] })).toMatchObject({ away: ["b"] });
	expect(check({ threshold: 3, away: ["c"], departed: ["c"] })).toMatchObject({ lacksShares: true });
});

test("a marked holder that is not told of the job is neither awaited nor counted", () => {
	expect(check({ away: ["b", "c"], bystanders: ["c"] })).toMatchObject({ away: ["b"] });
	expect(check({ away: ["b"], bystanders: ["c"] })?.reason).toContain("1 of the 2 holders");
	expect(check({ away: ["c"], bystanders: ["c"] })).toMatchObject({ lacksShares: true });
});
