import { expect, it } from "vitest";
import { pendingRenewal } from "#node/threshold/pendingRenewal.ts";

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
const latest = { sinceMs: 0, generation: 1, keyset: { charterVersion: 1, holders: ["a", "b", "c"] } };

/** A charter with a version for each list of members, one a day. A list in capitals orders a new key. */
function chainOf(...versions: string[]) {
	const charters = versions.map((members, i) => ({
		version: i + 1,
		createdAt: new Date(i * DAY_MS).toISOString(),
		members: [...members.toLowerCase()].map((peer) => ({ peer })),
		rules: /[A-Z]/.test(members) ? { thresholdKey: { generation: 2 } } : {},
	}));
	return { head: charters.at(-1), at: (version: number) => charters[version - 1] } as never;
}

it.each([
	["requested", chainOf("abc"), DAY_MS, DAY_MS, 5 * MINUTE_MS],
	["former_member", chainOf("abc", "abcd", "abd", "abde"), undefined, 2 * DAY_MS, 5 * MINUTE_MS],
	["new_key", chainOf("abc", "ABC", "ABCD"), undefined, DAY_MS, 5 * MINUTE_MS],
	["scheduled", chainOf("abc"), undefined, 30 * DAY_MS, DAY_MS],
])("a renewal is pending as %s, then overdue", (reason, chain, refreshRequestedMs, sinceMs, graceMs) => {
	const at = (unixMs: number) => pendingRenewal({ latest, refreshRequestedMs } as never, chain, unixMs);
	const since = new Date(sinceMs).toISOString();
	expect(at(sinceMs + graceMs - 1)).toEqual({ reason, since, overdue: false });
	expect(at(sinceMs + graceMs)).toEqual({ reason, since, overdue: true });
});

it("no renewal is pending before its time, or because a member joined", () => {
	expect(pendingRenewal({ latest } as never, chainOf("abc", "abcd"), 30 * DAY_MS - 1)).toBeNull();
});

it("a new request does not hide an overdue renewal", () => {
	const view = { latest, refreshRequestedMs: 40 * DAY_MS } as never;
	expect(pendingRenewal(view, chainOf("abc"), 40 * DAY_MS)).toMatchObject({
		reason: "scheduled",
		overdue: true,
	});
});
