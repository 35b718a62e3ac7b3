/** The peer-to-peer transports, through a proxy and with a certificate. */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { connect } from "node:net";
import { connect as connectTls, type TLSSocket } from "node:tls";
import { multiaddr } from "@multiformats/multiaddr";
import { expect, it, onTestFinished, vi } from "vitest";
import { type Endpoint, endpointOf, targetOf } from "#node/network/libp2p/transports/endpoint.ts";
import { requestWebSocket } from "#node/network/libp2p/transports/webSocket.ts";
import { openServerCertificate } from "#node/outbound/serverCertificate.ts";
import { listen } from "../integrations/alerts/receivers.ts";
import { bytes, connected, startNode, startRogue, TestMembership } from "../network/fixtures.ts";
import { AUTHORITY, certificateDirectory, startProxy, walledConnector } from "./fixtures.ts";

const NEVER = new AbortController().signal;
const members = () => new TestMembership(["a", "b"]);

async function listening(suffix: string) {
	const { directory, install, files } = await certificateDirectory();
	const webSocket = { listen: ["/ip4/127.0.0.1/tcp/0/wss"], tls: files };
	const certificate = await openServerCertificate(directory, { webSocket });
	const node = await startNode("a", members(), { listen: [`/ip4/127.0.0.1/tcp/0${suffix}`], certificate });
	return { node, install, port: Number(node.addresses()[0]?.split("/")[4]) };
}

it.each([
	["/wss", "https"],
	["/tls/ws", "http"],
	["/ws", "http"],
	["", "http"],
] as const)("links over tcp/443%s through an %s proxy alone", { tags: "slow" }, async (suffix, scheme) => {
	const { node: a, port } = await listening(suffix);
	const proxy = await startProxy({ "node.test:443": port }, scheme);
	const { connector, dialed, resolve } = walledConnector({ HTTPS_PROXY: proxy.url });
	const bootstrap = [`/dns4/node.test/tcp/443${suffix}/p2p/${a.self}`];
	const b = await startNode("b", members(), { listen: [], bootstrap, connector });
	await connected(b, [a.self]);
	a.onRequest("echo", (_, packet) => packet);
	const blob = randomBytes(3 * 2 ** 20);
	const echoed = await b.request(a.self, "echo", { body: bytes("large"), blob });
	expect(blob.equals(echoed.blob ?? bytes(""))).toBe(true);
	expect([[...new Set(dialed)], resolve.mock.calls]).toEqual([[proxy.port], []]);
});

it.each([
	[
		"/ip4/10.0.0.1/tcp/4002/wss /dns/a.test/tcp/8443/tls/ws /dns/a.test/tcp/443 /ip4/8.8.8.8/tcp/443/ws",
		true,
	],
	["/ip4/10.0.0.1/tcp/443 /ip6/fd00::1/tcp/443/ws /dns/a.test/tcp/4001 /ip4/8.8.8.8/tcp/4002/ws", false],
])("uses the proxy for %s: %s", (addresses, usesProxy) => {
	for (const address of addresses.split(" "))
		expect(targetOf(endpointOf(multiaddr(address)) as Endpoint)).toMatchObject({ usesProxy });
});

it("dials no address that the connector does not understand", async () => {
	const node = await startRogue("b");
	const addresses = ["/ip4/127.0.0.1/tcp/443", "/ip4/127.0.0.1/ipcidr/8/tcp/443", "/unix/%2Fabsent"];
	const dialable = await Promise.all(addresses.map((address) => node.isDialable(multiaddr(address))));
	expect(dialable).toEqual([true, false, false]);
});

it("refuses to renegotiate TLS", async () => {
	const { port } = await listening("/wss");
	const socket = connectTls({ host: "127.0.0.1", port, ca: AUTHORITY, maxVersion: "TLSv1.2" }).resume();
	onTestFinished(() => void socket.destroy());
	await once(socket, "secureConnect");
	const outcome = await new Promise((settle) => socket.on("error", settle).renegotiate({}, settle));
	expect(outcome).toMatchObject({ code: "ERR_SSL_NO_RENEGOTIATION" });
});

it("serves a renewed certificate without a restart", async () => {
	const { install, port } = await listening("/wss");
	const { connector } = walledConnector({});
	async function served() {
		const socket = await connector.connect({ host: "127.0.0.1", port, usesProxy: false, tls: {} }, NEVER);
		onTestFinished(() => void socket.destroy());
		return (socket as TLSSocket).getPeerCertificate().subject.CN;
	}
	await install("renewed");
	expect(await served()).toBe("first");
	const now = performance.now.bind(performance);
	const later = vi.spyOn(performance, "now").mockImplementation(() => now() + 10_000);
	onTestFinished(() => later.mockRestore());
	expect(await served()).toBe("renewed");
});

it("closes a plain request to the secure port, and keeps serving", async () => {
	const { node: a, port } = await listening("/wss");
	const plain = connect(port, "127.0.0.1").on("error", () => {});
	plain.resume().write("GET / HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n");
	await new Promise((closed) => plain.once("close", closed));
	const { connector } = walledConnector({});
	await connected(await startNode("b", members(), { listen: [], bootstrap: a.addresses(), connector }), [
		a.self,
	]);
});

it("accepts the WebSocket client of Node.js, and drops it after an oversized message", async () => {
	const client = new WebSocket(`ws://127.0.0.1:${(await listening("/ws")).port}`);
	await once(client, "open");
	client.send(new Uint8Array(2 ** 20 + 1));
	expect(await once(client, "close")).toMatchObject([{ code: 1009 }]);
});

it("does not listen on /wss without a certificate", async () => {
	const started = startNode("a", members(), { listen: ["/ip4/127.0.0.1/tcp/0/wss"] });
	await expect(started).rejects.toThrow("needs a certificate");
});

it("reports the status with which a web server refuses the WebSocket", async () => {
	const port = await listen(createServer((_, response) => response.writeHead(404).end()));
	const endpoint = endpointOf(multiaddr(`/ip4/127.0.0.1/tcp/${port}/ws`)) as Endpoint;
	const socket = await walledConnector({}).connector.connect(targetOf(endpoint), NEVER);
	const upgraded = requestWebSocket(socket, { ...endpoint, proxy: undefined }, NEVER);
	await expect(upgraded).rejects.toMatchObject({ step: "handshake", status: 404 });
	expect(socket.destroyed).toBe(true);
});
