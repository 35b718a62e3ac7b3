/** Each step of opening a link fails once on loopback, and the peer's state must name it. */
import { createServer as createHttpsServer } from "node:https";
import { createServer, type Socket } from "node:net";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { outboundFinding } from "#node/network/diagnosis/advice.ts";
import { groupFailures } from "#node/network/diagnosis/failureText.ts";
import { helloFinding } from "#node/network/diagnosis/findings.ts";
import { freePort } from "#node/network/freePort.ts";
import type { NetworkOptions } from "#node/network/libp2p/index.ts";
import { VersionMismatch } from "#node/network/libp2p/links/hello.ts";
import type { LinkFailure } from "#node/network/port.ts";
import { OutboundError } from "#node/outbound/failure.ts";
import { listen } from "../integrations/alerts/receivers.ts";
import { identity, PASSWORD, startProxy, walledConnector } from "../outbound/fixtures.ts";
import { connected, peerOf, startNode, TestMembership, until } from "./fixtures.ts";

const B = peerOf("b");
const WSS = "/dns4/node.test/tcp/443/wss";
const tcp = (port: number) => `/ip4/127.0.0.1/tcp/${port}`;

/** Starts node a, which knows b at `addresses`, and waits for its first warning. */
async function dialed(addresses: string[], options: Partial<NetworkOptions> = walledConnector({})) {
	const membership = new TestMembership(["a", "b"]);
	membership.addresses.set(B, addresses);
	const warnings: string[] = [];
	const warn = ({ step }: { step?: string }, text: string) => void (step && warnings.push(text));
	const log = { debug() {}, info() {}, warn };
	const network = await startNode("a", membership, { log, ...options });
	await until(() => warnings.length > 0, "a warning");
	const failure = network.peers()[0]?.failure as LinkFailure;
	expect(warnings[0]).toContain(failure.advice);
	return { network, warnings, failure };
}

function failed(step: LinkFailure["step"], reason: string, advice: string) {
	return { step, reason: expect.stringContaining(reason), advice: expect.stringContaining(advice) };
}

function serve(accept: (socket: Socket) => void): Promise<number> {
	return listen(
		createServer((socket) => {
			onTestFinished(() => void socket.destroy());
			accept(socket.on("error", () => {}));
		}),
	);
}

/** A web server that answers every request, also an upgrade, with 403. */
function webServer(certificate = "first"): Promise<number> {
	return listen(
		createHttpsServer(identity(certificate), (_, response) => response.writeHead(403).end("<b>No")),
	);
}

async function throughProxy(routes: Record<string, number>, authorities?: string[]) {
	const proxy = await startProxy(routes);
	return { ...walledConnector({ HTTPS_PROXY: proxy.url }, authorities), proxy: `127.0.0.1:${proxy.port}` };
}

describe("the failing step", { tags: ["slow"] }, () => {
	it.each([[[]], [["/ip4/127.0.0.1/udp/1/quic-v1"]]])("is the address with only %j", async (addresses) => {
		expect((await dialed(addresses)).failure).toMatchObject(
			failed("address", "no address", "network.announce"),
		);
	});

	it("is DNS for an unknown name, even if a loopback address gets further", async () => {
		const { failure } = await dialed([tcp(await freePort()), WSS]);
		expect(failure).toMatchObject({ ...failed("dns", "unknown", "resolve node.test"), address: WSS });
	});

	it("is TCP for a closed port, is logged once, and is forgotten with the link", async () => {
		const port = await freePort();
		const { connector, dialed: ports } = walledConnector({});
		const { network, failure, warnings } = await dialed([tcp(port)], {
			connector,
			limits: { redialCapMs: 20 },
		});
		expect(failure).toMatchObject({ ...failed("tcp", "refused", `127.0.0.1:${port}`), address: tcp(port) });
		await until(() => ports.length > 3, "more dials");
		expect(warnings).toHaveLength(1);
		await startNode("b", new TestMembership(["a", "b"]), { listen: [tcp(port)] });
		await connected(network, [B]);
		expect(network.peers()[0]?.failure).toBeUndefined();
	});

	it("is the proxy, with different advice for its login, its rules and its port", async () => {
		const { connector, proxy } = await throughProxy({});
		const closed = `127.0.0.1:${await freePort()}`;
		const through = (HTTPS_PROXY: string) => dialed([WSS], walledConnector({ HTTPS_PROXY }));
		const [forbidden, login, down] = await Promise.all([
			dialed([WSS], { connector }),
			through(`http://olga:wrong-secret@${proxy}`),
			through(`http://${closed}`),
		]);
		expect(forbidden.failure).toMatchObject(
			failed("proxy", "403", `allow CONNECT to node.test:443 at the proxy ${proxy}`),
		);
		expect(login.failure).toMatchObject(failed("proxy", "407", `Basic login at the proxy ${proxy}`));
		expect(down.failure).toMatchObject(failed("proxy", "refused", `TCP connections to the proxy ${closed}`));
		const said = [...forbidden.warnings, ...login.warnings].join();
		for (const secret of [PASSWORD, "olga", "wrong-secret", "b2xnY"]) expect(said).not.toContain(secret);
	});

	it("is the proxy, with advice on its name, its scheme and its certificate", async () => {
		const [plain, secure] = [await startProxy({}), await startProxy({}, "https")];
		const through = (HTTPS_PROXY: string, authorities?: string[]) =>
			dialed([WSS], walledConnector({ HTTPS_PROXY }, authorities));
		const results = await Promise.all([
			through("http://proxy.test:3128"),
			through(`https://127.0.0.1:${plain.port}`),
			through(secure.url, []),
			through(`https://127.0.0.1:${secure.port}`),
		]);
		expect(results.map(({ failure }) => failure)).toMatchObject([
			failed("proxy", "unknown", "resolve the proxy proxy.test:3128"),
			failed("proxy", "does not serve TLS", "Check the scheme"),
			failed("proxy", "not trusted", "outbound.certificateAuthorities"),
			{ reason: expect.stringContaining("407"), advice: expect.not.stringContaining("http://") },
		]);
	});

	it("is TLS, with different advice for the authority, the name and the expiry", async () => {
		const [good, old] = [await webServer(), await webServer("expired")];
		const [authority, name, expired] = await Promise.all([
			dialed([WSS], await throughProxy({ "node.test:443": good }, [])),
			dialed(["/dns4/other.test/tcp/443/wss"], await throughProxy({ "other.test:443": good })),
			dialed([WSS], await throughProxy({ "node.test:443": old })),
		]);
		expect(authority.failure).toMatchObject(failed("tls", "not trusted", "outbound.certificateAuthorities"));
		expect(name.failure).toMatchObject(failed("tls", "another name", "names other.test"));
		expect(expired.failure).toMatchObject(failed("tls", "expired", "renew"));
	});

	it("is the WebSocket behind a proxy that inspects TLS and refuses upgrades", async () => {
		const { failure } = await dialed([WSS], await throughProxy({ "node.test:443": await webServer() }));
		expect(failure).toMatchObject(failed("websocket", "403", "allow WebSocket upgrades to node.test:443"));
	});

	it("is the one in progress when time runs out", async () => {
		const silent = await serve(() => {});
		const limits = { layeredDialMs: 2_000 };
		const [proxy, tls, noise] = await Promise.all([
			dialed([WSS], { ...walledConnector({ HTTPS_PROXY: `127.0.0.1:${silent}` }), limits }),
			dialed([`${tcp(silent)}/wss`], { ...walledConnector({}), limits }),
			dialed([tcp(silent)]),
		]);
		expect([proxy, tls, noise].map(({ failure }) => failure)).toMatchObject([
			failed("proxy", "no answer", "CONNECT"),
			failed("tls", "no answer", "TLS"),
			failed("handshake", "no answer", "inspection"),
		]);
	});

	it("is the handshake with another program, another node, or a node that does not know this one", async () => {
		const other = await startNode("c", new TestMembership(["a", "c"]));
		const stranger = await startNode("b", new TestMembership(["b"]));
		const [program, node, unknown] = await Promise.all([
			dialed([tcp(await serve((socket) => socket.end("\u0014/multistream/1.0.0\n\u0006evil!\n")))]),
			dialed(other.addresses().map((address) => address.replace(other.self, B))),
			dialed(stranger.addresses()),
		]);
		expect(program.failure).toMatchObject(failed("handshake", "Noise handshake failed", "this federation"));
		expect(program.warnings.join()).not.toContain("evil");
		expect(node.failure).toMatchObject(failed("handshake", "another node", "peer ID"));
		expect(node.failure?.advice).toContain("expected if the peer runs on another");
		expect(unknown.failure).toMatchObject(failed("handshake", "does not know this node", "ticket"));
	});

	it("is the relay if the peer is not there, and the relay's own step if it cannot be reached", async () => {
		const relay = await startNode("r", new TestMembership(["a", "b", "r"]), { relay: { serve: true } });
		const [absent, unreached] = await Promise.all([
			dialed([`${relay.addresses()[0]}/p2p-circuit`]),
			dialed([`${WSS}/p2p/${relay.self}/p2p-circuit`]),
		]);
		expect(absent.failure).toMatchObject(failed("relay", "peer is not connected", "start the node"));
		expect(unreached.failure).toMatchObject({ step: "dns", address: WSS });
	});

	it("is logged for a relay that this node is configured to use", async () => {
		const warn = vi.fn();
		const [relay, log] = [{ use: [`${WSS}/p2p/${peerOf("r")}`] }, { debug() {}, info() {}, warn }];
		const network = await startNode("a", new TestMembership(["a"]), { ...walledConnector({}), relay, log });
		await until(() => warn.mock.calls.length > 0, "a warning");
		expect(warn.mock.calls[0]?.[1]).toContain(`Cannot reach the relay: the DNS step failed at ${WSS}`);
		expect(network.status().relays).toMatchObject([{ reserved: false, failure: { step: "dns" } }]);
	});

	it("does not repeat the text that a peer put in its address", async () => {
		const { failure } = await dialed(["/dns4/x. Run `rm`\u001b[2J\n/tcp/443/wss"]);
		expect(failure.address).toBe("/dns4/x.?Run??rm???2J?/tcp/443/wss");
		expect(failure.advice).not.toContain("rm");
	});
});

it("does not dial itself when the membership changes", async () => {
	const warn = vi.fn();
	const membership = new TestMembership(["a"]);
	const network = await startNode("a", membership, { log: { debug() {}, info() {}, warn } });

	membership.set("b", "member");
	await until(() => warn.mock.calls.length > 0, "a warning");

	expect(warn.mock.calls.map(([{ peer }]) => peer)).toEqual([B]);
	expect(network.failures.of(network.self)).toBeUndefined();
});

it("names the older side of a version mismatch", () => {
	const at = (protocolVersion: number) => ({
		protocolVersion,
		softwareVersion: `althing ${protocolVersion}`,
	});
	const finding = helloFinding(new VersionMismatch(at(9), at(4)));
	expect(finding).toMatchObject(failed("version", "This node is older", "network needs no change"));
});

it.each(["ECONNREFUSED", "ETIMEDOUT"])("points to the proxy settings after a direct %s", (systemCode) => {
	const error = new OutboundError({ step: "tcp", host: "node.test", port: 443, reason: "", systemCode });
	expect(outboundFinding(error).advice).toContain("set HTTPS_PROXY, and keep node.test out of NO_PROXY");
});

const refused: LinkFailure = {
	step: "tcp",
	obstacle: { code: "port_refused" },
	address: tcp(1),
	reason: "it was refused",
	advice: "Ask.",
};

it("groups the peers that fail in the same way", () => {
	const other = { ...refused, address: tcp(2) };
	const peers = [refused, other, undefined, refused].map((failure, at) => ({ name: `N${at}`, failure }));
	expect(groupFailures(peers).map(({ names }) => names)).toEqual(["N0, N3", "N1"]);
});
