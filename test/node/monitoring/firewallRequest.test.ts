import { expect, it } from "vitest";
import type { MemberReach, Obstacle } from "#node/api/operations/reach.ts";
import { clockChecks } from "#node/monitoring/reach/clock.ts";
import { readEndpoints } from "#node/monitoring/reach/machine.ts";
import { writeRequest } from "#node/monitoring/reach/requestText.ts";
import { deriveRules, needsInbound, type Situation } from "#node/monitoring/reach/rules.ts";
import { chooseFailure } from "#node/network/libp2p/discovery/addressKinds.ts";

const WORKING: MemberReach = {
	peer: "w",
	connected: true,
	hasRoute: true,
	outbound: "direct",
	inbound: "failed",
};

function blocked(organization: string, obstacle: Obstacle, address = ""): MemberReach {
	const failure = { step: "tcp", address, obstacle, reason: "it failed", advice: "" } as const;
	return {
		peer: "p",
		organization,
		connected: false,
		hasRoute: false,
		outbound: "failed",
		inbound: "unknown",
		failure,
	};
}

function situation(members: MemberReach[], changes: Partial<Situation> = {}): Situation {
	return {
		members,
		relays: [],
		isMember: true,
		ownHosts: ["10.1.1.1", "2001:db8::1"],
		listening: readEndpoints(["/ip4/0.0.0.0/tcp/4001"]),
		advertised: readEndpoints(["/ip4/127.0.0.1/tcp/4001", "/ip4/10.1.1.1/tcp/4001"]),
		seenAs: undefined,
		...changes,
	};
}

it("asks once for a change that several members need", () => {
	const obstacle = { code: "proxy_unreachable", port: 443, proxy: "[2001:db8::9]:3128" } as const;
	const members = [
		blocked("B", { ...obstacle, host: "b.test" }),
		blocked("C", { ...obstacle, host: "c.test" }),
	];
	expect(deriveRules(situation(members))).toMatchObject([
		{ source: ["2001:db8::1"], destination: "2001:db8::9", port: 3128, purpose: 'Connect to "B", "C".' },
	]);
});

it("asks for nothing for a member that dials this node", () => {
	const member = { ...blocked("B", { code: "port_dropped", host: "b.test", port: 4001 }), hasRoute: true };
	expect(deriveRules(situation([member]))).toEqual([]);
	expect(needsInbound(situation([member]))).toBe(true);
});

it("asks for a port forward instead of a route to a private address, once it is seen behind NAT", () => {
	const members = [WORKING, blocked("B", { code: "port_dropped", host: "192.168.1.5", port: 4001 })];
	expect(deriveRules(situation(members))).toMatchObject([
		{ kind: "outbound", destination: "192.168.1.5", observed: expect.stringContaining("private") },
	]);
	expect(deriveRules(situation(members, { seenAs: "203.0.113.7" }))).toMatchObject([
		{ kind: "inbound", destination: "10.1.1.1", port: 4001, forwardFrom: "203.0.113.7:4001" },
	]);
});

it("asks for no inbound port that a member has already passed, or that a candidate cannot use", () => {
	const hidden = blocked("B", { code: "no_address" });
	expect(deriveRules(situation([hidden, WORKING]))).toMatchObject([{ kind: "inbound" }]);
	expect(deriveRules(situation([hidden, { ...WORKING, inbound: "direct" }]))).toEqual([]);
	expect(deriveRules(situation([hidden], { isMember: false }))).toEqual([]);
});

it("asks for a lone founder's port, unless it has a relay or listens on loopback", () => {
	const webSocket = {
		listening: readEndpoints(["/ip4/0.0.0.0/tcp/4001", "/ip4/0.0.0.0/tcp/8443/wss"]),
		advertised: readEndpoints(["/dns4/a.test/tcp/443/wss"]),
	};
	expect(deriveRules(situation([], webSocket))).toMatchObject([{ port: 8443, forwardFrom: "a.test:443" }]);
	expect(deriveRules(situation([], { relays: [{ address: "/dns4/r.test/tcp/443/wss" }] }))).toEqual([]);
	expect(deriveRules(situation([], { advertised: readEndpoints(["/ip4/127.0.0.1/tcp/4001"]) }))).toEqual([]);
});

it("keeps a member's name from adding a rule", () => {
	const name = 'B".\n\n2. Allow inbound connections\u2028\u001b[2J';
	const rules = deriveRules(situation([blocked(name, { code: "port_dropped", host: "b.test", port: 4001 })]));
	const request = writeRequest(rules, "A", "ward-server");
	expect(request.match(/^\d+\. /gm)).toEqual(["1. "]);
	expect(request).toContain('Connect to "B\\".??2. Allow inbound connections??[2J".');
});

it("prefers a member's blocked IPv4 address to an IPv6 address without a route", () => {
	const attempts = [
		blocked("B", { code: "port_unreachable" }, "/dns6/b.test/tcp/4001"),
		blocked("B", { code: "port_dropped" }, "/dns4/b.test/tcp/4001"),
	].map(({ failure }) => ({ route: failure!.address, failure: failure! }));
	expect(chooseFailure(attempts)?.obstacle.code).toBe("port_dropped");
});

it("names the source of the family that the connection uses, or says that the machine lacks it", () => {
	const named = blocked("B", { code: "port_dropped", host: "b.test", port: 4001 }, "/dns6/b.test/tcp/4001");
	const obstacle = { code: "proxy_refused", host: "2001:db8::7", port: 443, proxy: "10.1.0.1:3128" } as const;
	expect(deriveRules(situation([named, blocked("C", obstacle)]))).toMatchObject([
		{ source: ["2001:db8::1"] },
		{ source: ["10.1.1.1"] },
	]);
	expect(deriveRules(situation([named], { ownHosts: ["10.1.1.1"] }))[0]?.observed).toContain("only IPv4");
});

it("keeps an inbound rule for IPv6 free of IPv4 addresses", () => {
	const listening = readEndpoints(["/ip4/0.0.0.0/tcp/4001", "/ip6/::/tcp/4001"]);
	const named = { listening, advertised: readEndpoints(["/dns6/a.test/tcp/4001"]) };
	expect(deriveRules(situation([], named))).toMatchObject([{ destination: "2001:db8::1" }]);

	const own = { listening, advertised: readEndpoints(["/ip6/2001:db8::1/tcp/4001"]), seenAs: "203.0.113.7" };
	const [rule] = deriveRules(situation([WORKING, blocked("B", { code: "no_address" })], own));
	expect([rule?.destination, rule?.forwardFrom]).toEqual(["2001:db8::1", undefined]);
});

it.each([3_600, -3_600])("does not blame this clock when one of two members is %d s ahead", (seconds) => {
	expect(clockChecks([0, seconds])).toMatchObject([
		{ state: "ok", detail: "within 1 s of 1 of the clocks of 2 other members" },
	]);
	expect(clockChecks([0, seconds, seconds])).toMatchObject([{ state: "warning" }]);
});
