import { RELAY_V2_HOP_CODEC } from "@libp2p/circuit-relay-v2";
import { describe, expect, it } from "vitest";
import type { Libp2pNetwork, NetworkOptions } from "#node/network/libp2p/index.ts";
import { codeOf, pattern } from "./contract.ts";
import { bothSee, detourContract, pathOf } from "./detourContract.ts";
import { startFirewalled } from "./firewalled.ts";
import { bytes, connected, startNode, TestMembership, until } from "./fixtures.ts";

detourContract("libp2p", startFirewalled);

async function three(ofCarrier: Partial<NetworkOptions> = {}, ofEnds: Partial<NetworkOptions> = {}) {
	const world = await startFirewalled(["a", "b", "c"], (name) => (name === "c" ? ofCarrier : ofEnds));
	const [a, b, c] = world.members as [Libp2pNetwork, Libp2pNetwork, Libp2pNetwork];
	return { world, a, b, c };
}

describe("a link through a member", () => {
	it("replaces a silent link at the other end too, before that end has noticed", async () => {
		const { world, a, b, c } = await three();
		world.drop(a, b);
		await a.detours.linkThrough(b.self, c.self);
		await bothSee(a, b, c.self);
		expect([...a.encryption(), ...b.encryption()]).toEqual(["/noise", "/noise"]);
		expect([a, b, c].map((node) => node.status().faults)).toEqual([0, 0, 0]);
	});

	it("does not keep a silent direct link alive with its own bytes", async () => {
		const { world, a, b, c } = await three({}, { limits: { heartbeatMs: 100, silenceMs: 1_000 } });
		const circuit = await a.relays.dialThrough(b.self, c.self, AbortSignal.timeout(10_000));
		world.drop(a, b);
		const chatter = setInterval(async () => {
			const stream = await circuit.newStream("/althing/id/1.0.0").catch(() => undefined);
			stream?.abort(new Error("only a sign of life"));
		}, 100);
		await bothSee(a, b, c.self).finally(() => clearInterval(chatter));
	});

	it("carries announcements after each change of its path", async () => {
		const { world, a, b, c } = await three();
		// The carrier does not subscribe, so it cannot pass them on.
		const heard = new Set<string>();
		b.onAnnouncement("news", (_, [turn]) => heard.add(`${turn}`));
		const expectHeard = (turn: number) =>
			until(() => {
				void a.announce("news", Uint8Array.of(turn));
				return heard.has(`${turn}`);
			}, `announcement ${turn} arrives`);
		await expectHeard(1);
		world.drop(a, b);
		await a.detours.linkThrough(b.self, c.self);
		await expectHeard(2);
		world.repair(a, b);
		expect(await a.detours.linkDirectly(b.self)).toBe(true);
		await expectHeard(3);
	});
});

describe("a member that relays", () => {
	it.each([{ relay: { forward: false } }, { relay: { forward: false, serve: true } }])(
		"refuses with %j",
		async (options) => {
			const { a, b, c } = await three(options);
			expect(await codeOf(a.detours.linkThrough(b.self, c.self))).toBe("network.unreachable");
			expect(pathOf(a, b)).toBe("direct");
		},
	);

	it("does not connect a member that uses it as a permanent relay to one that does not", async () => {
		// Otherwise the ordinary dials of that member would open circuits, which the other end takes for a broken link.
		const names = ["a", "b", "c"];
		const c = await startNode("c", new TestMembership(names), { relay: { serve: true } });
		const a = await startNode("a", new TestMembership(names), { listen: [], relay: { use: c.addresses() } });
		const b = await startNode("b", new TestMembership(names), { listen: [] });
		await until(() => a.relays.states()[0]?.reserved === true, "a reservation");
		b.learn(c.self, c.addresses());
		await connected(c, [a.self, b.self]);
		await a.linkNow(b.self);
		expect(c.detours.carried()).toEqual([]);

		b.learn(a.self, a.addresses());
		await b.linkNow(a.self);
		await bothSee(a, b, "direct");
	});

	it("closes the circuits of a member that is removed, and opens no new one for it", async () => {
		const { world, a, b, c } = await three();
		world.cut(a, b);
		await a.detours.linkThrough(b.self, c.self);
		await bothSee(a, b, c.self);
		world.memberships[2]?.set("a", "stranger");
		await bothSee(a, b, "down");
		expect(c.detours.carried()).toEqual([]);
		expect(await codeOf(a.detours.linkThrough(b.self, c.self))).toBe("network.unreachable");
		expect(await codeOf(b.detours.linkThrough(a.self, c.self))).toBe("network.unreachable");
	});

	it("holds no more circuits than its limit", async () => {
		const { a, b, c } = await three({ limits: { forwardedCircuits: 1 } });
		await a.detours.linkThrough(b.self, c.self);
		expect(await codeOf(b.detours.linkThrough(a.self, c.self))).toBe("network.unreachable");
		expect(c.detours.carried()).toHaveLength(1);
	});

	it("keeps only the two newest circuits from one member to another", async () => {
		const { a, b, c } = await three();
		const dial = () => a.relays.dialThrough(b.self, c.self, AbortSignal.timeout(10_000));
		const circuits = [await dial(), await dial(), await dial()];
		await until(() => circuits[0]?.status !== "open", "the oldest circuit closes");
		expect(circuits.slice(1).map(({ status }) => status)).toEqual(["open", "open"]);
		expect(c.detours.carried()).toHaveLength(2);
	});

	it("forwards more than its queue holds, and closes a circuit whose receiver stops reading", async () => {
		const { world, a, b, c } = await three({ limits: { forwardedQueueBytes: 4 * 2 ** 20 } });
		await a.detours.linkThrough(b.self, c.self);
		b.onMessage("bulk", () => {});
		for (let turn = 0; turn < 6; turn += 1)
			await a.send(b.self, "bulk", { body: bytes(""), blob: pattern(2 ** 20, turn) });
		expect(c.detours.carried()[0]?.sizeBytes).toBeGreaterThan(6 * 2 ** 20);

		world.drop(c, b);
		const streams = a.connectionsTo(c.self).flatMap((connection) => connection.streams);
		streams.find(({ protocol }) => protocol === RELAY_V2_HOP_CODEC)?.send(new Uint8Array(24 * 2 ** 20));
		await until(() => c.detours.carried().length === 0, "the circuit closes");
		expect(pathOf(a, c)).toBe("direct");
	});
});
