import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { RELAY_V2_HOP_CODEC, RELAY_V2_STOP_CODEC } from "@libp2p/circuit-relay-v2";
import type { Stream } from "@libp2p/interface";
import { multiaddr } from "@multiformats/multiaddr";
import { Registry } from "prom-client";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import type { Libp2pNetwork } from "#node/network/libp2p/index.ts";
import { TCP_IDLE_MS } from "#node/network/libp2p/transports/transports.ts";
import { circuitTo } from "#node/network/libp2p/wire/circuits.ts";
import {
	bytes,
	FEDERATION,
	lost,
	peerOf,
	rogueStream,
	silentLog,
	startNode,
	startRogue,
	TestMembership,
	until,
} from "../network/fixtures.ts";
import { forwarderTo, hidden, hiddenPair, linked, relayNamed, reserved, type TestRelay } from "./relays.ts";

const MiB = 2 ** 20;
const slow = { tags: "slow" };

async function expectEcho(from: Libp2pNetwork, to: Libp2pNetwork, sizeBytes: number): Promise<void> {
	const blob = randomBytes(sizeBytes);
	const answer = await from.request(to.self, "echo", { body: bytes("x"), blob });
	expect(blob.equals(answer.blob as Uint8Array)).toBe(true);
}

/** Returns the streams into which the relay forwards, after it has removed its own layer of encryption. */
function circuitsOf({ node }: TestRelay): Stream[] {
	const streams = node.getConnections().flatMap((connection) => connection.streams);
	return streams.filter(({ protocol }) => [RELAY_V2_HOP_CODEC, RELAY_V2_STOP_CODEC].includes(protocol));
}

describe("members that only dial out", () => {
	it("exchange payloads above a stranger's rate, of which the relay sees only ciphertext", slow, async () => {
		const metrics = new Registry();
		const relay = await relayNamed("r", { metrics });
		const { a, b } = await hiddenPair([relay.address]);
		const seen: Uint8Array[] = [];
		for (const stream of circuitsOf(relay))
			stream.addEventListener("message", ({ data }) => seen.push(data.slice()));
		const blob = Buffer.alloc(3 * MiB, "a patient's record ");
		const answer = await a.request(b.self, "echo", { body: bytes("a secret question"), blob });
		expect(blob.equals(answer.blob as Uint8Array)).toBe(true);
		const forwarded = Buffer.concat(seen);
		expect(forwarded.length).toBeGreaterThan(2 * blob.length);
		for (const text of ["patient", "secret question", "/althing/"])
			expect(forwarded.includes(text), text).toBe(false);
		expect([a.status(), b.status()]).toMatchObject([
			{ faults: 0, strangers: 0 },
			{ faults: 0, strangers: 0 },
		]);
		expect(await metrics.metrics()).toContain("althing_relay_reservations 2");
	});

	it("start while the relay is down, and link again after each restart", slow, async () => {
		let relay = await relayNamed("r");
		const { address } = relay;
		await relay.stop();
		const [a, b] = await Promise.all([hidden("a", [address]), hidden("b", [address])]);
		b.onRequest("echo", (_, packet) => packet);
		for (let starts = 0; starts < 2; starts += 1) {
			await until(() => a.addresses().length === 0, "no relayed address");
			expect(a.status().relays).toMatchObject([{ address, reserved: false }]);
			relay = await relayNamed("r", { at: address });
			await Promise.all([linked(a, b), reserved(a)]);
			expect(a.addresses()).toEqual([circuitTo(address, a.self)]);
			await expectEcho(a, b, 1000);
			await relay.stop();
			await Promise.all([lost(a, b.self), lost(b, a.self)]);
		}
	});

	it("finish a payload through the second relay when the first stops", slow, async () => {
		const relays = [await relayNamed("r"), await relayNamed("s")];
		const { a, b } = await hiddenPair(relays.map(({ address }) => address));
		const carried = new Promise<TestRelay>((resolve) => {
			for (const relay of relays)
				for (const stream of circuitsOf(relay))
					stream.addEventListener("message", ({ data }) => data.byteLength > 30_000 && resolve(relay));
		});
		const received = Promise.withResolvers<Uint8Array | undefined>();
		b.onMessage("job", (_from, _channel, packet) => received.resolve(packet.blob?.slice()));
		const blob = randomBytes(4 * MiB);
		const sent = a.send(b.self, "job", { body: bytes("update"), blob });
		await (await carried).stop();
		await sent;
		expect(blob.equals((await received.promise) as Uint8Array)).toBe(true);
		expect(a.status().relays.filter((relay) => relay.reserved)).toHaveLength(1);
	});

	it("leave a relay that has gone silent", slow, async () => {
		const silent = await forwarderTo("r", await relayNamed("r"));
		const spare = await relayNamed("s");
		await spare.stop();
		const options = { limits: { heartbeatMs: 100, silenceMs: 800 } };
		const use = [silent.address, spare.address];
		const [a, b] = await Promise.all([hidden("a", use, options), hidden("b", use, options)]);
		await linked(a, b);
		await relayNamed("s", { at: spare.address });
		silent.freeze();
		silent.refuse();
		await until(
			() => [a, b].every((node) => node.status().relays[0]?.reserved === false),
			"the loss is noticed",
		);
		await linked(a, b);
		await until(() => a.addresses().length > 0, "the second reservation");
		expect(a.addresses()).toEqual([circuitTo(spare.address, a.self)]);
	});

	it("reconnect to another member's relay that has gone silent", slow, async () => {
		const relay = await relayNamed("r");
		const proxy = await forwarderTo("r", relay);
		const limits = { heartbeatMs: 100, silenceMs: 500 };
		const b = await hidden("b", [relay.address], { limits });
		await reserved(b);
		const membership = new TestMembership(["a", "b"]);
		membership.addresses.set(b.self, [circuitTo(proxy.address, b.self)]);
		const a = await hidden("a", [], { membership, limits });
		await linked(a, b);
		proxy.freeze();
		await lost(a, b.self);
		await linked(a, b);
	});

	it("use a relay in their listen addresses like any other", async () => {
		const { address } = await relayNamed("r");
		const a = await hidden("a", [], { listen: [`${address}/p2p-circuit`] });
		await reserved(a);
		expect(a.addresses()).toEqual([circuitTo(address, a.self)]);
	});

	it("announce the relayed address next to network.announce", async () => {
		const { address } = await relayNamed("r");
		const a = await hidden("a", [address], {
			listen: ["/ip4/127.0.0.1/tcp/0"],
			announce: ["/ip4/127.0.0.1/tcp/1"],
		});
		await reserved(a);
		expect(a.addresses()).toEqual([`/ip4/127.0.0.1/tcp/1/p2p/${a.self}`, circuitTo(address, a.self)]);
	});

	it("are reached at full speed by a member that has no relay of its own", slow, async () => {
		const { address } = await relayNamed("r");
		const b = await hidden("b", [address]);
		b.onRequest("echo", (_, packet) => packet);
		await reserved(b);
		const membership = new TestMembership(["a", "b"]);
		membership.addresses.set(b.self, b.addresses());
		const a = await startNode("a", membership, { limits: { strangerBytesPerSecond: 100_000 } });
		await linked(a, b);
		await expectEcho(a, b, MiB);
		expect(a.status().faults).toBe(0);
	});

	it("keep their links when an invitation closes", slow, async () => {
		const { address } = await relayNamed("r");
		const membership = new TestMembership(["a", "b"]);
		const { a, b } = await hiddenPair([address], { membership });
		const changes: boolean[] = [];
		a.onPeerChange((_, isConnected) => changes.push(isConnected));
		membership.set("r", "candidate");
		membership.set("r", "stranger");
		await expectEcho(a, b, 1000);
		expect(changes).toEqual([]);
	});
});

describe("a member that relays", () => {
	it(
		"forwards for another's candidate, reserves for it once admitted, and is found again after a restart",
		slow,
		async () => {
			const membership = new TestMembership(["b", "c"]);
			membership.set("a", "candidate");
			// Only the inviter knows of the invitation.
			const relayView = new TestMembership(["b", "c"]);
			const c = await startNode("c", relayView, { relay: { serve: true } });
			const use = c.addresses();
			const [a, b] = await Promise.all([hidden("a", use), hidden("b", use, { membership })]);
			b.onRequest("join", (_, packet) => packet, { open: "candidates" });
			await until(() => a.status().relays[0]?.refusal === "it does not relay for this node", "the refusal");
			await reserved(b);
			a.learn(b.self, b.addresses());
			await until(
				() => a.peers().some((peer) => peer.peer === b.self && peer.connected),
				"the candidate's link",
			);
			await a.request(b.self, "join", { body: bytes("") });
			for (const view of [membership, relayView]) view.set("a", "member");
			await reserved(a);
			await c.stop();
			await lost(a, b.self);
			await startNode("c", membership, {
				listen: [(use[0] as string).replace(/\/p2p\/.*/, "")],
				relay: { serve: true },
			});
			await linked(a, b);
		},
	);

	it("is not asked for a reservation by a candidate", async () => {
		const membership = new TestMembership(["c"]);
		const c = await startNode("c", membership, { relay: { serve: true } });
		const a = await hidden("a", c.addresses(), { membership });
		expect(a.status().relays).toEqual([]);
		membership.set("a", "member");
		await until(() => a.addresses().length === 1, "the reservation");
	});

	it("is not used while it is expelled, also after a restart", slow, async () => {
		const c = await startNode("c", new TestMembership(["a", "c"]), { relay: { serve: true } });
		const membership = new TestMembership(["a", "c"]);
		const a = await hidden("a", c.addresses(), { membership });
		await reserved(a);
		membership.set("c", "stranger");
		expect(a.status()).toMatchObject({ relays: [], addresses: [] });
		expect(a.status().notes.join()).toContain("former member");
		await a.stop();
		const restarted = await hidden("a", c.addresses(), { membership });
		expect(restarted.status().relays).toEqual([]);
		membership.set("c", "member");
		await until(() => restarted.addresses().length === 1, "the reservation after c has joined again");
	});

	it("is asked again after it has turned relaying on", slow, async () => {
		const c = await startNode("c", new TestMembership(["a", "c"]));
		const use = c.addresses();
		const a = await hidden("a", use);
		await until(() => a.status().relays[0]?.refusal?.includes("network.relay.serve") === true, "the refusal");
		await c.stop();
		const listen = [(use[0] as string).replace(/\/p2p\/.*/, "")];
		await startNode("c", new TestMembership(["a", "c"]), { listen, relay: { serve: true } });
		await reserved(a);
	});
});

describe("the relay's rights and limits", () => {
	it("refuses another federation, and peers that --only omits", async () => {
		const relay = await relayNamed("r", { only: [peerOf("a"), peerOf("b")] });
		const foreign = await startRogue("a", "f".repeat(64));
		await expect(foreign.dial(multiaddr(relay.address))).rejects.toThrow();
		const unlisted = await startRogue("m");
		await expect(unlisted.dialProtocol(multiaddr(relay.address), RELAY_V2_HOP_CODEC)).rejects.toThrow();
		await (await startRogue("b")).dialProtocol(multiaddr(relay.address), RELAY_V2_HOP_CODEC);
		expect(relay.node.getPeers().map(String)).toEqual([peerOf("b")]);
		expect(relay.node.getProtocols().sort()).toEqual(["/althing/ping/1.0.0", RELAY_V2_HOP_CODEC]);
	});

	it("answers a load balancer's health check on its WebSocket port", async () => {
		const { address } = await relayNamed("r", { at: "/ip4/127.0.0.1/tcp/0/ws" });
		const statusOf = async (path: string, method = "GET") =>
			(await fetch(`http://127.0.0.1:${address.split("/")[4]}${path}`, { method })).status;
		const answers = [
			statusOf("/"),
			statusOf("/healthz?a", "HEAD"),
			statusOf("/metrics"),
			statusOf("/", "POST"),
		];
		expect(await Promise.all(answers)).toEqual([200, 200, 400, 400]);
	});

	it("admits no peer beyond its limit, until one leaves", slow, async () => {
		const relay = await relayNamed("r", { limits: { peers: 1 } });
		const a = await hidden("a", [relay.address]);
		await reserved(a);
		const second = await startRogue("m");
		await expect(second.dialProtocol(multiaddr(relay.address), RELAY_V2_HOP_CODEC)).rejects.toThrow();
		await a.stop();
		await reserved(await hidden("b", [relay.address]));
	});

	it("gives an idle peer's slot to a newcomer, but not that of a reservation or a stream", slow, async () => {
		const relay = await relayNamed("r", { limits: { peers: 3 } });
		const address = multiaddr(relay.address);
		const enter = async (name: string) => (await startRogue(name)).dialProtocol(address, RELAY_V2_HOP_CODEC);
		await reserved(await hidden("a", [relay.address]));
		await enter("busy");
		await (await startRogue("idle")).dial(address);
		await until(() => relay.node.getPeers().length === 3, "the slots are taken");
		await expect(enter("early")).rejects.toThrow();
		vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + TCP_IDLE_MS, shouldAdvanceTime: true });
		onTestFinished(() => void vi.useRealTimers());
		await enter("newcomer");
		await expect(enter("late")).rejects.toThrow();
		expect(relay.node.getPeers().map(String)).toEqual(["a", "busy", "newcomer"].map(peerOf));
	});

	// Only Linux has a second loopback address by default.
	it.runIf(process.platform === "linux")(
		"makes room when one address has taken every slot",
		slow,
		async () => {
			const relay = await relayNamed("r", { limits: { peers: 2 } });
			const elsewhere = multiaddr((await forwarderTo("r", relay, "127.0.0.2")).address);
			for (const name of ["m", "n"])
				await (await startRogue(name)).dialProtocol(elsewhere, RELAY_V2_HOP_CODEC);
			await reserved(await hidden("a", [relay.address]));
			await expect((await startRogue("o")).dialProtocol(elsewhere, RELAY_V2_HOP_CODEC)).rejects.toThrow();
			expect(relay.node.getPeers().map(String).sort()).toEqual([peerOf("a"), peerOf("m")].sort());
		},
	);

	it("cannot be imposed on a node by a member that hands over a connection", async () => {
		const a = await startNode("a", new TestMembership(["a", "b"]));
		const b = await startRogue("b");
		const asked = vi.fn((stream: Stream) => stream.abort(new Error("not a relay")));
		await b.handle(RELAY_V2_HOP_CODEC, asked);
		const stream = await rogueStream(b, a, RELAY_V2_STOP_CODEC);
		// An empty message, which the node answers with a refusal.
		stream.send(Uint8Array.of(0));
		await once(stream, "message");
		expect(asked.mock.calls.length).toBe(0);
	});

	it("cannot make a node fail by granting a reservation with an odd address", async () => {
		const relay = await relayNamed("r");
		await relay.node.unhandle(RELAY_V2_HOP_CODEC);
		const { bytes: odd } = multiaddr(`/p2p/${peerOf("m")}`);
		// A HopMessage of type STATUS with status OK, whose reservation ends in 2106 and lists the address.
		const reservation = [8, 255, 255, 255, 255, 15, 18, odd.length, ...odd];
		const granted = [8, 2, 26, reservation.length, ...reservation, 40, 100];
		await relay.node.handle(RELAY_V2_HOP_CODEC, (stream) => {
			stream.addEventListener("message", () => stream.send(Uint8Array.of(granted.length, ...granted)));
		});
		const a = await hidden("a", [relay.address]);
		await reserved(a);
		expect(a.addresses()).toEqual([circuitTo(relay.address, a.self)]);
		await relay.stop();
		await until(() => a.addresses().length === 0, "the loss is noticed");
	});

	it("replaces the connection of a member that restarted behind a dead proxy", slow, async () => {
		const relay = await relayNamed("r");
		const proxy = await forwarderTo("r", relay);
		const before = await hidden("a", [proxy.address]);
		await reserved(before);
		proxy.freeze();
		await reserved(await hidden("a", [relay.address]));
		expect(relay.node.getConnections()).toHaveLength(1);
		await (await startRogue("b")).dial(multiaddr(circuitTo(relay.address, before.self)));
	});

	it("gets no member's protocol from the nodes that use it", async () => {
		const relay = await relayNamed("r");
		const a = await hidden("a", [relay.address]);
		await reserved(a);
		const stream = await relay.node
			.getConnections()[0]!
			.newStream("/meshsub/1.2.0")
			.catch(() => undefined);
		await until(() => stream === undefined || stream.status === "reset", "the refusal");
		// Hole punching and AutoNAT need a listen address.
		for (const protocol of ["/libp2p/dcutr", "/althing/autonat/1.0.0"])
			await expect(relay.node.getConnections()[0]?.newStream(protocol)).rejects.toThrow(
				/Protocol selection failed/,
			);
	});

	it("is not banned for a flood that it forwards", slow, async () => {
		const relay = await relayNamed("r");
		const { a, b } = await hiddenPair([relay.address], { limits: { strangerBytesPerSecond: 20_000 } });
		const changes: boolean[] = [];
		b.onPeerChange((_, isConnected) => changes.push(isConnected));
		const flooder = await startRogue("m", FEDERATION);
		const connection = await flooder.dial(multiaddr(circuitTo(relay.address, b.self)));
		(await connection.newStream("/althing/ping/1.0.0")).send(new Uint8Array(200_000));
		await until(() => connection.status !== "open", "the flooder is cut off");
		await expectEcho(a, b, 200_000);
		expect(changes).toEqual([]);
	});

	it("closes a circuit whose receiver does not read, once its buffers are full", slow, async () => {
		const warn = vi.fn();
		const relay = await relayNamed("r", { limits: { bufferBytes: 0 }, log: { ...silentLog, warn } });
		const b = await hidden("b", [relay.address]);
		await reserved(b);
		const sender = await startRogue("a");
		await sender.dial(multiaddr(circuitTo(relay.address, b.self)));
		const isCircuit = ({ protocol }: Stream): boolean => protocol === RELAY_V2_HOP_CODEC;
		const toSender = relay.node.getConnections(sender.peerId)[0]?.streams.find(isCircuit);
		sender.getConnections(relay.node.peerId)[0]?.streams.find(isCircuit)?.pause();
		toSender?.send(new Uint8Array(12 * MiB));
		await until(() => toSender?.status === "aborted", "the circuit is closed");
		expect(warn).toHaveBeenCalledWith({ circuits: 1 }, expect.stringContaining("buffers are full"));
		expect(b.status().relays).toMatchObject([{ reserved: true }]);
	});
});
