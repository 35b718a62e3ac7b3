import { mkdtemp, rm } from "node:fs/promises";
import { createServer, type Socket, connect as tcpConnect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { releaseMemory } from "#crypto/encoding/releaseMemory.ts";
import { requireListenable } from "#node/network/libp2p/index.ts";
import { SLICE_BYTES, Wire } from "#node/network/libp2p/wire/wire.ts";
import { codeOf, pattern } from "./contract.ts";
import {
	bytes,
	connected,
	peerOf,
	startLinked,
	startNode,
	startRogue,
	string,
	TestMembership,
	until,
} from "./fixtures.ts";

it("links five members that know one bootstrap address, through a private DHT", {
	tags: "slow",
}, async () => {
	const names = ["a", "b", "c", "d", "e"];
	const first = await startNode("a", new TestMembership(names));
	const others = await Promise.all(
		names
			.slice(1)
			.map((name) => startNode(name, new TestMembership(names), { bootstrap: first.addresses() })),
	);
	const nodes = [first, ...others];
	const peers = names.map(peerOf);
	await Promise.all(
		nodes.map((node) =>
			connected(
				node,
				peers.filter((peer) => peer !== node.self),
			),
		),
	);
	expect(nodes.map((node) => node.status().missingMembers)).toEqual([[], [], [], [], []]);
});

it("sends no message whose payload was freed while it waited, and goes on with the next", async () => {
	const [a, b] = await startLinked(["a", "b"]);
	const arrived: string[] = [];
	b!.onMessage("test", (_from, _channel, { body }) => void arrived.push(string(body)));
	const blob = new Uint8Array(100);
	const long = a!.send(b!.self, "test", { body: bytes("long"), blob: pattern(600_000) });
	const freed = codeOf(a!.send(b!.self, "test", { body: bytes("freed"), blob }));
	releaseMemory(blob);
	await a!.send(b!.self, "test", { body: bytes("next") });
	expect(await freed).toBe("network.unreachable");
	await long;
	expect(arrived).toEqual(["long", "next"]);
});

it("names the port that is taken", async () => {
	const server = createServer();
	await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
	onTestFinished(() => void server.close());
	const { port } = server.address() as { port: number };
	const start = startNode("a", new TestMembership(["a"]), { listen: [`/ip4/127.0.0.1/tcp/${port}`] });
	const error = await start.catch((reason) => reason);
	expect(error.code).toBe("network.port_taken");
	expect(error.message).toContain(String(port));
	expect(error.facts.port).toBe(port);
	// Alike before there is a federation to join.
	const wanted = `/ip4/127.0.0.1/tcp/${port}`;
	await expect(requireListenable([wanted])).rejects.toMatchObject({
		code: "network.port_taken",
		facts: { port },
	});
	await requireListenable(["/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/tcp/0/ws"]);
	expect(await codeOf(requireListenable(["/ip4/192.0.2.1/tcp/4001"]))).toBe("network.cannot_listen");
});

it("refuses a federation id that is none, and addresses that are none", async () => {
	const membership = new TestMembership(["a"]);
	expect(await codeOf(startNode("a", membership, { federationId: "demo" }))).toBe("network.bad_federation");
	expect(await codeOf(startNode("a", membership, { listen: ["/ip4/192.0.2.1/tcp/0"] }))).toBe(
		"network.cannot_listen",
	);
});

it("remembers addresses in its directory, which one node uses at a time", async () => {
	const dataDirectory = await mkdtemp(join(tmpdir(), "althing-network-"));
	onTestFinished(() => rm(dataDirectory, { recursive: true, force: true }));
	const names = ["a", "b"];
	const b = await startNode("b", new TestMembership(names));
	const a = await startNode("a", new TestMembership(names), { bootstrap: b.addresses(), dataDirectory });
	await connected(a, [b.self]);
	expect(await codeOf(startNode("c", new TestMembership(names), { dataDirectory }))).toBe(
		"network.store_locked",
	);
	await a.stop();
	const again = await startNode("a", new TestMembership(names), { dataDirectory });
	await connected(again, [b.self]);
});

it("reaches a member behind two addresses that accept and say nothing", { tags: "slow" }, async () => {
	const silent = [createServer(() => {}), createServer(() => {})];
	const ports: number[] = [];
	for (const server of silent) {
		await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
		onTestFinished(() => void server.close());
		ports.push((server.address() as { port: number }).port);
	}
	const names = ["a", "b"];
	const b = await startNode("b", new TestMembership(names));
	const membership = new TestMembership(names);
	const dead = ports.map((port) => `/ip4/127.0.0.1/tcp/${port}`);
	membership.addresses.set(b.self, [...dead, ...b.addresses()]);
	const a = await startNode("a", membership, { listen: [] });
	await connected(a, [b.self], 20_000);
});

it("resumes a payload when the connection breaks under it", { tags: "slow" }, async () => {
	const names = ["a", "b"];
	const b = await startNode("b", new TestMembership(names));
	const port = Number(/tcp\/(\d+)/.exec(b.addresses()[0] ?? "")?.[1]);
	let through = 0;
	let breaks = 0;
	const sockets = new Set<Socket>();
	const proxy = createServer((inbound) => {
		const outbound = tcpConnect(port, "127.0.0.1");
		for (const socket of [inbound, outbound]) {
			sockets.add(socket);
			socket.on("error", () => {});
			socket.on("close", () => [inbound, outbound].map((end) => end.destroy()));
		}
		inbound.on("data", (data) => {
			through += data.length;
			if (breaks === 0 && through > 3_000_000) {
				breaks += 1;
				inbound.destroy();
			}
		});
		inbound.pipe(outbound);
		outbound.pipe(inbound);
	});
	await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve));
	onTestFinished(() => {
		for (const socket of sockets) socket.destroy();
		proxy.close();
	});
	const { port: proxyPort } = proxy.address() as { port: number };
	const membership = new TestMembership(names);
	membership.addresses.set(peerOf("b"), [`/ip4/127.0.0.1/tcp/${proxyPort}`]);
	// It listens nowhere, so that every connection is its own and goes through the proxy.
	const a = await startNode("a", membership, { listen: [] });
	await connected(a, [b.self]);
	const arrived = new Promise<Uint8Array | undefined>((resolve) => {
		b.onMessage("blob", (_, __, packet) => resolve(packet.blob));
	});
	const blob = pattern(8_000_000);
	await a.send(b.self, "blob", { body: bytes("x"), blob });
	expect(breaks).toBe(1);
	expect(Buffer.compare((await arrived) as Uint8Array, blob)).toBe(0);
	// All of it once and the part in flight again, not all of it twice.
	expect(through).toBeLessThan(12_500_000);
});

it("takes payloads of many peers at once within its permits", { tags: "slow" }, async () => {
	const names = ["a", "b", "c", "d", "e", "f"];
	const limits = { payloadPermits: 2, payloadPermitsPerPeer: 1 };
	const [a, ...others] = await startLinkedToFirst(names, limits);
	if (a === undefined) throw new Error("no node");
	let most = 0;
	const sizes: number[] = [];
	a.onMessage("update", (_, __, packet) => {
		most = Math.max(most, a.status().payloadPermitsTaken);
		sizes.push(packet.blob?.length ?? 0);
	});
	const watch = setInterval(() => {
		most = Math.max(most, a.status().payloadPermitsTaken);
	}, 5);
	await Promise.all(
		others.flatMap((node, index) =>
			[1, 2].map((turn) =>
				node.send(a.self, `update/${turn}`, { body: bytes("u"), blob: pattern(1_000_000, index) }),
			),
		),
	);
	clearInterval(watch);
	expect(sizes).toEqual(Array.from({ length: 10 }, () => 1_000_000));
	expect(most).toBeLessThanOrEqual(2);
	expect(a.status().payloadPermitsTaken).toBe(0);
});

it("lets messages that may overtake pass a payload that is on its way, in their own order", async () => {
	const [a, b] = await startLinked(["a", "b"]);
	if (a === undefined || b === undefined) throw new Error("no nodes");
	const arrived: string[] = [];
	a.onMessage("job", (_, __, { body }) => void arrived.push(string(body)));
	await Promise.all([
		b.send(a.self, "job", { body: bytes("vector"), blob: pattern(8_000_000) }),
		b.send(a.self, "job", { body: bytes("waits") }),
		...["one", "two", "three"].map((name) =>
			b.send(a.self, "job", { body: bytes(name) }, { overtakes: true }),
		),
	]);
	expect(arrived).toEqual(["one", "two", "three", "vector", "waits"]);
});

it("holds the writer back while the reader is paused (stream.onDrain would not)", {
	tags: "slow",
}, async () => {
	// A rogue counts "a" as a member.
	const writer = await startRogue("a");
	const reader = await startRogue("n", undefined, ["/ip4/127.0.0.1/tcp/0"]);
	let received = 0;
	let resume = (): void => {};
	await reader.handle("/test/sink/1.0.0", (stream) => {
		// A pause inside the handler's own turn is honoured; one inside a resume is lost (see wire.ts).
		queueMicrotask(() => stream.pause());
		resume = () => setImmediate(() => stream.resume());
		stream.addEventListener("message", (event) => {
			received += event.data.byteLength;
		});
	});
	const stream = await writer.dialProtocol(reader.getMultiaddrs(), "/test/sink/1.0.0");
	const wire = new Wire(stream, 1_000, { onFrame: () => {}, onEnd: () => {} });
	let most = 0;
	const total = 24 * 1024 * 1024;
	const written = wire.write(new Uint8Array(total)).then(() => "done");
	for (let turn = 0; turn < 20; turn += 1) {
		most = Math.max(most, stream.writeBufferLength);
		await new Promise((resolve) => setTimeout(resolve, 10));
	}
	expect(received).toBeLessThan(total);
	resume();
	expect(await written).toBe("done");
	await until(() => received === total, "everything arrived");
	expect(most).toBeLessThanOrEqual(SLICE_BYTES);
});

it("speaks over WebSocket, encrypted alike", async () => {
	const names = ["a", "b"];
	const a = await startNode("a", new TestMembership(names), { listen: ["/ip4/127.0.0.1/tcp/0/ws"] });
	expect(a.addresses()[0]).toContain("/ws");
	const b = await startNode("b", new TestMembership(names), { listen: [], bootstrap: a.addresses() });
	await connected(b, [a.self]);
	a.onRequest("echo", (_, packet) => packet);
	expect(string((await b.request(a.self, "echo", { body: bytes("ws") })).body)).toBe("ws");
	expect(b.status().notes.join()).toContain("not be dialed");
});

it("reaches a member that cannot be dialled through a relay", { tags: "slow" }, async () => {
	const names = ["a", "b", "c"];
	const relay = await startNode("a", new TestMembership(names), { relay: { serve: true } });
	const hidden = await startNode("b", new TestMembership(["a", "b", "c"]), {
		listen: [],
		bootstrap: relay.addresses(),
		relay: { use: relay.addresses() },
	});
	await until(() => hidden.addresses().some((address) => address.includes("/p2p-circuit")), "a reservation");
	const membership = new TestMembership(names);
	membership.addresses.set(hidden.self, hidden.addresses());
	const c = await startNode("c", membership, { listen: [] });
	await connected(c, [hidden.self]);
	const blob = pattern(500_000);
	hidden.onRequest("echo", (_, packet) => packet);
	// More than the 128 KiB a relay allows by default.
	const answer = await c.request(hidden.self, "echo", { body: bytes("r"), blob });
	expect(answer.blob?.length).toBe(500_000);
	expect(hidden.status().notes.join()).toContain("Reachable through a relay.");
});

it("stops twice, and reaches nobody afterwards", async () => {
	const [a, b] = await startLinked(["a", "b"]);
	if (a === undefined || b === undefined) throw new Error("no node");
	await a.stop();
	await a.stop();
	expect(await codeOf(a.request(b.self, "x", { body: bytes("") }))).toBe("network.unreachable");
});

async function startLinkedToFirst(names: readonly string[], limits: object) {
	const first = await startNode(names[0] as string, new TestMembership(names), { limits });
	const others = await Promise.all(
		names.slice(1).map(async (name) => {
			const node = await startNode(name, new TestMembership([names[0] as string, name]), {
				limits,
				bootstrap: first.addresses(),
			});
			await connected(node, [first.self]);
			return node;
		}),
	);
	return [first, ...others];
}
