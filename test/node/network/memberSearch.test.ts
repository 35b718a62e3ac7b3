import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { MemberSearch } from "#node/network/libp2p/discovery/memberSearch.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function started(node: { isMember: boolean; misses: boolean; onFill?: () => void }) {
	const queries: string[] = [];
	const search = new MemberSearch({
		discovery: {
			fill: async () => {
				queries.push("fill");
				node.onFill?.();
			},
			provide: async () => void queries.push("provide"),
		},
		discover: async () => {
			queries.push("find");
			throw new Error("nobody answers");
		},
		isMember: () => node.isMember,
		missesSomebody: () => node.misses,
		longestPauseMs: 30_000,
	});
	search.start();
	const queriesIn = async (ms: number) => {
		await vi.advanceTimersByTimeAsync(ms);
		return queries.splice(0);
	};
	return { search, queriesIn };
}

test("a member that misses nobody announces itself once", async () => {
	const { search, queriesIn } = started({ isMember: true, misses: false });
	expect(await queriesIn(250)).toEqual(["fill", "provide"]);
	search.start();
	search.hurry();
	expect(await queriesIn(100_000)).toEqual([]);
});

test("a candidate provides no record, and looks for the members as soon as it is one", async () => {
	const node = { isMember: false, misses: false };
	const { search, queriesIn } = started(node);
	expect(await queriesIn(100_000)).toEqual(["fill"]);
	Object.assign(node, { isMember: true, misses: true });
	search.hurry();
	expect(await queriesIn(250)).toEqual(["fill", "provide", "find"]);
});

test("the search goes on after a failed query, and ends when it is stopped within one", async () => {
	const node = { isMember: true, misses: true, onFill: () => {} };
	const { search, queriesIn } = started(node);
	await queriesIn(250);
	node.onFill = () => search.stop();
	expect(await queriesIn(2500)).toContain("fill");
	search.hurry();
	expect(vi.getTimerCount()).toBe(0);
});
