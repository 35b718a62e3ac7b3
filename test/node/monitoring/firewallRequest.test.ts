import { expect, it } from "vitest";
import type { MemberReach, Obstacle } from "../../../node/api/operations/reach.ts";
import { readEndpoints } from "../../../node/monitoring/reach/machine.ts";
import { writeRequest } from "../../../node/monitoring/reach/requestText.ts";
import { deriveRules, needsInbound, type Situation } from "../../../node/monitoring/reach/rules.ts";

const WORKING: MemberReach = {
	peer: "w",
	connected: true,
	hasRoute: true,
	outbound: "direct",
	inbound: "failed",
};

function blocked(organization: string, obstacle: Obstacle): MemberReach {
	const failure = { step: "tcp", address: "", obstacle, reason: "it failed", advice: "" } as const;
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
