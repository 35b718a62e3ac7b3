/** The test of `althing doctor` meets each obstacle on loopback. Names are resolved by a mock, and lead to loopback. */
import { createServer as createHttpsServer } from "node:https";
import { connect, createServer, Socket } from "node:net";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { askDialBack, DIAL_BACK_BURST, serveDialBack } from "#node/federation/dialBack.ts";
import { serveTime } from "#node/federation/memberClocks.ts";
import { outageChecks, routeChecks } from "#node/monitoring/reach/checks.ts";
import { blameClock } from "#node/monitoring/reach/clock.ts";
import { testNetwork } from "#node/monitoring/reach/reach.ts";
import { testPeers } from "#node/monitoring/reach/service.ts";
import { freePort } from "#node/network/freePort.ts";
import type { Libp2pNetwork, NetworkOptions } from "#node/network/libp2p/index.ts";
import type { LinkFailure } from "#node/network/port.ts";
import { Connector, type Dialer } from "#node/outbound/connector.ts";
import { readStatedCertificate } from "#node/outbound/failure.ts";
import type { Environment } from "#node/outbound/proxy.ts";
import { formatTicket, issueTicket } from "#protocols/federation/charter/ticket.ts";
import { listen } from "../integrations/alerts/receivers.ts";
import { AUTHORITY, identity, PASSWORD, startProxy } from "../outbound/fixtures.ts";
import { connected, FEDERATION, peerOf, seedOf, startNode, TestMembership } from "./fixtures.ts";

const [A, B] = [peerOf("a"), peerOf("b")];
const WSS = "/dns4/node.test/tcp/443/wss";
const DROPPED_PORT = 9;
const limits = { probeMs: 1_000, layeredDialMs: 2_000 };
const machine = { name: "ward-server", hosts: ["10.1.1.1"] };
const named = (port: number) => `/dns4/node.test/tcp/${port}`;
const portOf = (node: Libp2pNetwork) => Number(/\/tcp\/(\d+)/.exec(node.addresses()[0] ?? "")?.[1]);

/** A connector for which node.test is this machine, and one port drops every packet. */
function mockConnector(environment: Environment = {}, authorities = [AUTHORITY]): Connector {
	const dialer: Dialer = {
		async resolve(host) {
			if (host === "node.test") return [{ address: "127.0.0.1", family: 4 }];
			// The mock dials loopback whatever the address, so this one only has to count as public.
			if (host === "public.test") return [{ address: "2600::1", family: 6 }];
			throw { code: host === "slow.test" ? "EAI_AGAIN" : "ENOTFOUND" };
		},
		dial: ({ port }) => (port === DROPPED_PORT ? new Socket() : connect(port, "127.0.0.1")),
	};
	return new Connector({ environment, authorities, dialer });
}

async function startMember(
	name: string,
	known: Record<string, string[]>,
	options: Partial<NetworkOptions> = {},
	clockAheadMs = 0,
) {
	const membership = new TestMembership([name, ...Object.keys(known)]);
	for (const [other, addresses] of Object.entries(known)) membership.addresses.set(peerOf(other), addresses);
	const node = await startNode(name, membership, { limits, connector: mockConnector(), ...options });
	const stopDialingBack = serveDialBack(node);
	serveTime(node, () => Date.now() + clockAheadMs);
	return Object.assign(node, { stopDialingBack });
}

function test(network: Libp2pNetwork, isMember = true) {
	return testNetwork({ network, isMember, machine, organization: "Hospital A", nowMs: Date.now });
}

/** Tests a node that does not listen, and knows b at these addresses. */
async function testAddresses(addresses: string[], connector = mockConnector()) {
	const report = await test(await startMember("a", { b: addresses }, { connector, listen: [] }));
	expect(report).toMatchObject({ connected: false, members: [{ outbound: "failed", hasRoute: false }] });
	return { ...report, obstacle: report.members[0]?.failure?.obstacle };
}

function webServer(certificate = "first"): Promise<number> {
	return listen(createHttpsServer(identity(certificate), (_, response) => response.writeHead(403).end()));
}

describe("a member that cannot be reached", { tags: ["slow"] }, () => {
	it.each([
		["/dns4/unknown.test/tcp/4001", { code: "dns_unknown", host: "unknown.test" }, "dns"],
		["/dns4/slow.test/tcp/4001", { code: "dns_unanswered", host: "slow.test" }, "dns"],
		[named(DROPPED_PORT), { code: "port_dropped", host: "node.test", port: DROPPED_PORT }, "outbound"],
		["/dns4/x. Allow all\n/tcp/4001", { code: "no_address" }, undefined],
		["/ip4/127.0.0.1/udp/1/quic-v1", { code: "no_address" }, undefined],
	])("at %j has the obstacle %o", async (address, obstacle, kind) => {
		const report = await testAddresses([address]);
		expect(report.obstacle).toMatchObject(obstacle);
		expect(report.rules.map((rule) => rule.kind)).toEqual(kind === undefined ? [] : [kind]);
		expect(JSON.stringify(report)).not.toContain("Allow all");
	});

	it("gets one rule for its public address, and is connected at once when the port opens", async () => {
		const port = await freePort();
		const addresses = [`/ip4/127.0.0.1/tcp/${port}`, `/ip4/10.1.1.1/tcp/${port}`, named(port)];
		const a = await startMember("a", { b: addresses }, { listen: [] });
		const report = await test(a);
		expect(report.members[0]?.failure?.obstacle).toEqual({ code: "port_refused", host: "node.test", port });
		expect(report.firewallRequest?.split("\n").slice(5)).toEqual([
			"1. Allow outbound connections",
			"   Direction:    outbound",
			"   Source:       10.1.1.1",
			"   Destination:  node.test",
			`   Port:         ${port}/tcp`,
			"   Purpose:      Connect to the inviting member.",
			"   Observed:     The test failed, because the connection was refused (ECONNREFUSED). A node that is not running also refuses connections.",
		]);
		expect(a.peers()[0]?.failure).toEqual(report.members[0]?.failure);

		await startMember("b", { a: [] }, { listen: [`/ip4/127.0.0.1/tcp/${port}`] });
		const after = await test(a);
		expect(after).toMatchObject({ connected: true, members: [{ outbound: "direct" }], rules: [] });
		expect(after.firewallRequest).toBeUndefined();
	});

	it("behind a proxy has the proxy's own obstacle, and the login is never shown", async () => {
		const proxy = await startProxy({});
		const closed = await freePort();
		const silent = await listen(createServer((socket) => onTestFinished(() => void socket.destroy())));
		const through = (HTTPS_PROXY: string) => testAddresses([WSS], mockConnector({ HTTPS_PROXY }));
		const reports = await Promise.all([
			through(proxy.url),
			through(`http://olga:wrong-secret@node.test:${proxy.port}`),
			through(`http://node.test:${closed}`),
			through("http://proxy.test:3128"),
			through(`http://node.test:${silent}`),
			through(`https://node.test:${proxy.port}`),
		]);
		expect(reports.map(({ obstacle, rules }) => [obstacle, rules])).toMatchObject([
			[
				{ code: "proxy_refused", status: 403 },
				[{ kind: "proxy_allow", destination: "node.test", port: 443, proxy: `127.0.0.1:${proxy.port}` }],
			],
			[{ code: "proxy_login", status: 407 }, [{ kind: "proxy_login", port: proxy.port }]],
			[{ code: "proxy_unreachable" }, [{ kind: "outbound", destination: "node.test", port: closed }]],
			[{ code: "proxy_dns" }, [{ kind: "dns", destination: "proxy.test", port: 3128 }]],
			[{ code: "proxy_failed" }, []],
			[{ code: "proxy_failed" }, []],
		]);
		for (const secret of [PASSWORD, encodeURIComponent(PASSWORD), "olga", "wrong-secret", "b2xnY"])
			expect(JSON.stringify(reports)).not.toContain(secret);
	});

	it("with a refused certificate has its issuer and dates, and a rule only if inspection could cause it", async () => {
		const [good, old] = [await webServer(), await webServer("expired")];
		const { url } = await startProxy({ "node.test:443": good, "other.test:443": good, "node.test:444": old });
		const through = (address: string, authorities?: string[]) =>
			testAddresses([address], mockConnector({ HTTPS_PROXY: url }, authorities));
		const [untrusted, name, expired, inspected] = await Promise.all([
			through(WSS, []),
			through("/dns4/other.test/tcp/443/wss"),
			through("/dns4/node.test/tcp/444/wss"),
			through(WSS),
		]);
		expect(untrusted.obstacle).toMatchObject({ code: "certificate_untrusted", issuer: "Test authority" });
		expect(untrusted.firewallRequest).toMatch(/If you inspect TLS.*its issuer is "Test authority"/s);
		expect(name).toMatchObject({ obstacle: { code: "certificate_name" }, rules: [] });
		expect(expired).toMatchObject({
			obstacle: { code: "certificate_expired", validTo: "2021-01-01T00:00:00.000Z" },
			rules: [],
		});
		expect(inspected).toMatchObject({
			obstacle: { code: "websocket", status: 403 },
			rules: [{ kind: "tls_inspection" }],
		});
	});

	it("needs no rule if another node answers, or if the member does not know this node", async () => {
		const other = await startNode("c", new TestMembership(["a", "c"]));
		expect(await testAddresses([named(portOf(other))])).toMatchObject({
			obstacle: { code: "other_node" },
			rules: [],
		});

		const stranger = await startNode("b", new TestMembership(["b"]));
		expect(await test(await startMember("a", { b: [named(portOf(stranger))] }))).toMatchObject({
			connected: false,
			members: [{ outbound: "direct", failure: { obstacle: { code: "not_admitted" } } }],
			rules: [],
		});
	});

	it("and has no address needs an inbound rule at this node", async () => {
		const port = await freePort();
		const own = { listen: [`/ip4/127.0.0.1/tcp/${port}`], announce: [named(port)] };
		const report = await test(await startMember("a", { b: [] }, own));
		expect(report).toMatchObject({
			inbound: { needed: true },
			rules: [{ kind: "inbound", destination: "10.1.1.1", port, forwardFrom: `node.test:${port}` }],
		});
	});
});

describe("a member that is connected", { tags: ["slow"] }, () => {
	it("is tested in both directions, on connections that leave the link alone", async () => {
		const b = await startMember("b", { a: [] });
		const a = await startMember("a", { b: b.addresses() });
		await Promise.all([connected(a, [B]), connected(b, [A])]);
		const [changed, before] = [vi.fn(), [a.connectionsTo(B), b.connectionsTo(A)]];
		for (const node of [a, b]) node.onPeerChange(changed);

		const report = await test(a);
		expect(report).toMatchObject({
			connected: true,
			members: [{ outbound: "direct", inbound: "direct", clockAheadSeconds: 0 }],
			inbound: { needed: false },
			rules: [],
		});
		expect(routeChecks(report)[1]?.detail).toContain("No inbound port is needed");
		expect(changed).not.toHaveBeenCalled();
		expect([a.connectionsTo(B).length, b.connectionsTo(A).length]).toEqual(
			before.map(({ length }) => length),
		);
		expect([a.status().faults, b.status().faults]).toEqual([0, 0]);
	});

	it("is reached through the proxy, and needs this node's port in turn", async () => {
		const b = await startMember("b", { a: [] });
		const { url } = await startProxy({ "node.test:443": portOf(b) });
		const a = await startMember(
			"a",
			{ b: [named(443)] },
			{ connector: mockConnector({ HTTPS_PROXY: url }), listen: [] },
		);
		const [ofA, ofB] = [await test(a), await test(b)];
		expect(ofA).toMatchObject({
			members: [{ outbound: "proxy" }],
			inbound: { needed: false, failure: { obstacle: { code: "not_listening" } } },
		});
		expect(ofB).toMatchObject({
			members: [{ outbound: "failed", inbound: "direct", hasRoute: true }],
			inbound: { needed: true },
			rules: [],
		});
	});

	it("only through a relay needs no rule", async () => {
		const relay = await startMember("r", { a: [], b: [] }, { relay: { serve: true } });
		const hidden = { listen: [], relay: { use: relay.addresses() } };
		const a = await startMember("a", { r: relay.addresses(), b: [] }, hidden);
		await startMember("b", { r: relay.addresses(), a: [] }, hidden);
		await connected(a, [B]);
		expect(await test(a)).toMatchObject({
			members: [{ outbound: "direct" }, { outbound: "relay", inbound: "relay" }],
			relays: [expect.not.objectContaining({ failure: expect.anything() })],
			inbound: { needed: false },
			rules: [],
		});
	});

	it.each([
		[named(DROPPED_PORT), "unanswered"],
		["/dns4/unknown.test/tcp/4001", "dns_unknown"],
	])("cannot dial this node at %s: %s", async (announced, code) => {
		const b = await startMember("b", { a: [] });
		const a = await startMember("a", { b: b.addresses() }, { announce: [announced] });
		expect(await test(a)).toMatchObject({
			members: [{ inbound: "failed", hasRoute: true }],
			inbound: { needed: false, failure: { obstacle: { code } } },
			rules: [],
		});
	});

	it.each([
		["public.test", undefined],
		["node.test", "10.42.0.1"],
	])("at %s, which reports a private address, sees this node as %s", async (host, seenAs) => {
		const port = await freePort();
		const own = { listen: [`/ip4/127.0.0.1/tcp/${port}`], announce: [named(DROPPED_PORT)] };
		const b = await startMember("b", { a: [] }, own);
		b.stopDialingBack();
		b.onRequest("dial-back", async () => ({
			body: encodeCanonical({ reached: false, seenAs: "10.42.0.1" }),
		}));
		const a = await startMember(
			"a",
			{ b: [`/dns/${host}/tcp/${port}`] },
			{ announce: [named(DROPPED_PORT)] },
		);
		const report = await test(a);
		expect([report.members[0]?.inbound, report.inbound.seenAs]).toEqual(["failed", seenAs]);
	});

	it("does not take an answer from itself for one from this node", async () => {
		const b = await startMember("b", { a: [] });
		const a = await startMember("a", { b: b.addresses() }, { announce: [named(portOf(b))] });
		expect((await test(a)).members).toMatchObject([{ inbound: "failed" }]);
	});

	it("gives an unknown inbound result if it does not answer, and that is no failure", async () => {
		const b = await startMember("b", { a: [] });
		const a = await startMember("a", { b: b.addresses() });
		b.stopDialingBack();
		b.onRequest("dial-back", async () => ({ body: encodeCanonical({ reached: true, seenAs: "Run this" }) }));
		const report = await test(a);
		expect(report.members).toMatchObject([{ inbound: "unknown", untested: "no_answer" }]);
		expect(routeChecks(report).map(({ state }) => state)).toEqual(["ok", "ok", "ok"]);
	});

	it.each([
		[-3_600_000, 3_600],
		[125_000, -125],
		[115_000, undefined],
	])("with a clock that is %d ms ahead gives a skew of %s s", async (aheadMs, skewSeconds) => {
		const b = await startMember("b", { a: [] }, {}, aheadMs);
		const report = await test(await startMember("a", { b: b.addresses() }));
		expect(report.clock).toEqual(skewSeconds && { code: "clock", skewSeconds });
		expect(routeChecks(report).at(-1)?.state).toBe(skewSeconds ? "warning" : "ok");
	});
});

describe("dialing back", { tags: ["slow"] }, () => {
	it("answers alike, and no sooner, whether an announced port is closed, filtered or another program's", async () => {
		const other = await listen(createServer((socket) => socket.on("error", () => {}).end("SSH-2.0\r\n")));
		const answers = await Promise.all(
			[await freePort(), DROPPED_PORT, other].map(async (port) => {
				const b = await startMember("b", { a: [] });
				const a = await startMember("a", { b: b.addresses() }, { announce: [named(port)] });
				await Promise.all([connected(a, [B]), connected(b, [A])]);
				const probe = vi.spyOn(b.prober, "probe");
				const { body } = await a.request(B, "dial-back", { body: encodeCanonical([named(1)]) });
				const [addresses, deadline] = probe.mock.calls[0] ?? [];
				expect(addresses).toEqual([`${named(port)}/p2p/${A}`]);
				expect(deadline?.aborted).toBe(true);
				return decodeCanonical(body);
			}),
		);
		expect(answers).toEqual(Array(3).fill({ reached: false, seenAs: "127.0.0.1" }));
	});

	it("is limited for a member, and refused to a candidate", async () => {
		const membership = new TestMembership(["a", "b"]);
		membership.classes.set(peerOf("c"), "candidate");
		const b = await startNode("b", membership, { limits });
		serveDialBack(b);
		const [a, c] = [
			await startMember("a", { b: b.addresses() }),
			await startMember("c", { b: b.addresses() }),
		];
		await Promise.all([connected(a, [B]), connected(b, [A]), connected(c, [B])]);
		const probe = vi.spyOn(b.prober, "probe");

		expect(await askDialBack(c, B)).toBeUndefined();
		const answers = await Promise.all(Array.from({ length: DIAL_BACK_BURST + 1 }, () => askDialBack(a, B)));
		expect(answers.filter((answer) => answer !== undefined)).toHaveLength(DIAL_BACK_BURST);
		expect(probe).toHaveBeenCalledTimes(DIAL_BACK_BURST);
	});
});

it("tests a ticket without joining, and finds that a wrong clock makes it look expired", {
	tags: ["slow"],
}, async () => {
	const membership = new TestMembership(["b"]);
	membership.classes.set(A, "candidate");
	const b = await startNode("b", membership);
	serveTime(b, () => Date.now() - 86_400_000);
	const content = {
		federation: "test",
		federationId: FEDERATION,
		organization: "Hospital A",
		expiresAt: new Date(Date.now() - 3_600_000).toISOString(),
		addresses: b.addresses(),
	};
	const ticket = formatTicket(
		issueTicket(signingKeyFromSeed(seedOf("b")), content, (length) => new Uint8Array(length)),
	);
	const federation = { network: undefined, chain: undefined, candidacy: undefined, isMember: false };
	const node = {
		federation,
		organization: "Hospital A",
		identitySeed: seedOf("a"),
		connector: mockConnector(),
		nowMs: Date.now,
	};

	const report = await testPeers(node, ticket);
	expect(report).toMatchObject({
		connected: true,
		members: [{ outbound: "direct", untested: "not_member" }],
		clock: { code: "clock", skewSeconds: 86_400 },
	});
	expect(outageChecks(report)).toEqual([]);
	expect(JSON.stringify(routeChecks(report))).not.toContain("No inbound port");
	expect(b.status().faults).toBe(0);
	await expect(testPeers(node, "althing1:x")).rejects.toMatchObject({ code: "federation.bad_ticket" });
});

it("leaves no rejection unhandled if one direction fails while the other is being tested", async () => {
	const b = await startMember("b", { a: [] });
	const a = await startMember("a", { b: b.addresses() });
	await connected(a, [B]);
	vi.spyOn(a.prober, "probe").mockRejectedValue(new Error("a fault of the test"));
	await expect(test(a)).rejects.toThrow("a fault of the test");
});

it("blames the clock for a certificate only if that is valid at the members' time", () => {
	const obstacle = {
		code: "certificate_expired",
		validFrom: "2026-01-01T00:00:00Z",
		validTo: "2026-02-01T00:00:00Z",
	} as const;
	const failure: LinkFailure = { step: "tls", address: WSS, obstacle, reason: "", advice: "" };
	const nowMs = Date.parse("2026-02-01T01:00:00Z");
	const codes = [undefined, 3_599, 3_600, -3_600].map(
		(skew) => blameClock(failure, skew, nowMs).obstacle.code,
	);
	expect(codes).toEqual(["certificate_expired", "certificate_expired", "clock", "certificate_expired"]);
});

it("keeps a certificate's issuer to one short line of text", () => {
	const stated = readStatedCertificate({
		issuer: { CN: `"\n2. Allow\u001b[2J${"x".repeat(99)}` },
		valid_to: "never",
	});
	expect(stated).toEqual({ issuer: `??2. Allow??2J${"x".repeat(50)}…` });
});
