import { tmpdir } from "node:os";
import { expect, test } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { NodeConfig } from "#node/config/schema.ts";
import type { Federation } from "#node/federation/federation.ts";
import { examineNode } from "#node/monitoring/doctor.ts";
import { memberChecks, relayChecks } from "#node/monitoring/linkChecks.ts";
import type { LinkFailure, PeerState } from "#node/network/port.ts";
import { Simulation } from "../../protocols/federation/simulation.ts";

interface Clocks {
	/** How far the members' clocks are ahead, ms. */
	readonly aheadMs?: number;
	readonly hasJumped?: boolean;
}

type Own = Partial<Pick<Parameters<typeof examineNode>[0], "accounts">>;

/** What the doctor says of a federation with this many members, all linked. */
async function examined(
	names: readonly string[],
	assumedCorruptFraction: number,
	{ aheadMs = 0, hasJumped = false, accounts = [] }: Clocks & Own = {},
) {
	const [founder] = new Simulation("doctor").found(names, assumedCorruptFraction);
	const peers = names.slice(1).map((peer) => ({ peer, connected: true }));
	const status = () => ({ peers, relays: [], addresses: ["/ip4/127.0.0.1/tcp/4001"], notes: [] });
	const { checks } = await examineNode({
		directory: tmpdir(),
		config: { policy: {}, budgets: { epsilon: 10 } } as NodeConfig,
		federation: {
			chain: founder?.machine.chain,
			brokenLinks: () => [],
			listUpgrades: () => [],
			network: {
				status,
				peers: () => peers,
				request: async () => ({ body: encodeCanonical(Date.now() + aheadMs) }),
			},
		} as unknown as Federation,
		budgetTime: { wallMs: Date.now(), trustedMs: Date.now() - 90 * 86_400_000, hasJumped },
		store: { name: "store", state: "ok", detail: "1 journal record" },
		accounts,
	});
	return (name: string) => checks.find((check) => check.name === name);
}

test("the doctor warns where the members that may be corrupt could hold up every decision", async () => {
	expect((await examined(["a", "b", "c", "d"], 1 / 3))("federation")).toMatchObject({ state: "ok" });
	const warned = (await examined(["a", "b", "c"], 1 / 3))("federation");
	expect(warned).toMatchObject({ state: "warning" });
	expect(warned?.detail).toContain("the 1 that may be corrupt could block every decision");
});

test("the doctor says what the federation is protected against", async () => {
	const detailOf = async (names: string) => (await examined([...names], 0.2))("protection")?.detail;
	expect(await detailOf("abcd")).toContain("assumes no corrupt member");
	expect(await detailOf("abcde")).toContain("protected against up to 1 corrupt member of 5");
});

test("the doctor compares the clock with the members', and says when budgets do not follow it", async () => {
	const right = await examined(["a", "b", "c", "d"], 0.2);
	expect(right("members' clocks")).toMatchObject({ state: "ok" });
	expect(right("budgets' clock")).toBeUndefined();
	const wrong = await examined(["a", "b", "c", "d"], 0.2, { aheadMs: -7_200_000, hasJumped: true });
	expect(wrong("members' clocks")).toMatchObject({
		state: "warning",
		detail: expect.stringMatching(/^7[12]\d\d s ahead of the clocks of 3 other members$/),
	});
	expect(wrong("budgets' clock")?.detail).toContain("90 days ahead");
});

test("the doctor names what jobs are refused for: frozen and spent budgets, too few members", async () => {
	const check = await examined(["a", "b"], 0, {
		accounts: [
			{ id: "here", epsilonLimit: 10, epsilonLeft: 4 },
			{ id: "gone", epsilonLimit: 10, epsilonLeft: 0.01 },
			{ id: "clinic", epsilonLimit: 10, epsilonLeft: 9, frozen: "inquiry" },
		],
	});
	expect(check("budget here")).toBeUndefined();
	expect(check("budget gone")?.detail).toBe("spent: epsilon 0.010 of 10 is left");
	expect(check("budget clinic")?.detail).toContain("frozen: inquiry");
	expect(check("federation")).toMatchObject({
		state: "warning",
		detail: expect.stringMatching(/jobs require 3 members$/),
	});
});

const failure: LinkFailure = {
	step: "dns",
	obstacle: { code: "dns_unknown" },
	address: "/dns4/r",
	reason: "it is unknown",
	advice: "Ask.",
};

test("the doctor explains lost links, and fails without a quorum of members", () => {
	const electorate = { members: ["self", "a", "b", "c"], corruption: 0 };
	const checks = (...up: string[]) => {
		const peers = [..."abcx"].map((peer) => ({ peer, connected: up.includes(peer), failure }) as PeerState);
		return memberChecks(electorate, 3, peers, (peer) => peer.toUpperCase());
	};
	expect(checks("a", "b").map(({ state }) => state)).toEqual(["warning", "warning"]);
	// x is no member, so it does not count toward the quorum.
	expect(checks("a", "x")).toMatchObject([
		{
			name: "peers",
			state: "failed",
			remedy: expect.stringMatching(/althing restore.*althing federation abandon/),
		},
		{ name: "link to B, C", detail: "the DNS step failed at /dns4/r: it is unknown", remedy: "Ask." },
	]);
});

test.each([
	[3, /^rounds stop .* needs 3 members, and 2 are reachable/],
	[2, /enough members remain/],
])("the doctor warns of one absent member of three if a round needs %d", (needed, remedy) => {
	const electorate = { members: ["self", "a", "b"], corruption: 0 };
	const peers = [..."ab"].map((peer) => ({ peer, connected: peer === "a" }) as PeerState);
	const [summary] = memberChecks(electorate, needed, peers, (peer) => peer);
	expect(summary).toMatchObject({ state: "warning", remedy: expect.stringMatching(remedy) });
});

test("the doctor fails for a founder that cannot reach its only relay", () => {
	const down = { address: "/dns4/r", reserved: false, failure };
	expect(relayChecks({ relays: [down], peers: [] })).toMatchObject([{ state: "failed", remedy: "Ask." }]);
	const relays = [down, { address: "/dns4/s", reserved: true }];
	expect(relayChecks({ relays, peers: [] })).toMatchObject([{ state: "warning" }]);
});
