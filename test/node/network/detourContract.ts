import { describe, expect, it } from "vitest";
import type { Detours, Network } from "#node/network/port.ts";
import { codeOf, pattern } from "./contract.ts";
import { bytes, string, type TestMembership, until } from "./fixtures.ts";

export type Member = Network & { readonly detours: Detours };

/** Members that are all linked to each other at first. */
export interface DetourWorld {
	readonly members: readonly Member[];
	readonly memberships: readonly TestMembership[];
	/** Closes the connections between two members, and refuses new ones. */
	cut(one: Member, other: Member): void;
	repair(one: Member, other: Member): void;
}

/** Returns `direct`, `down`, or the peer that relays the link. */
export function pathOf(from: Network, to: Network): string {
	const state = from.peers().find(({ peer }) => peer === to.self);
	return state?.connected ? (state.via ?? "direct") : "down";
}

export function bothSee(one: Network, other: Network, path: string): Promise<void> {
	return until(() => pathOf(one, other) === path && pathOf(other, one) === path, `the link is ${path}`);
}

async function expectDelivery(from: Network, to: Network, blob = pattern(100)): Promise<void> {
	const arrived: { sender: string; isWhole: boolean }[] = [];
	const stop = to.onMessage("detour", (sender, _, packet) => {
		arrived.push({ sender, isWhole: Buffer.compare(packet.blob as Uint8Array, blob) === 0 });
	});
	await from.send(to.self, "detour", { body: bytes("x"), blob });
	stop();
	expect(arrived).toEqual([{ sender: from.self, isWhole: true }]);
}

export function detourContract(
	name: string,
	start: (names: readonly string[]) => Promise<DetourWorld>,
): void {
	async function broken(names = ["a", "b", "c"]) {
		const world = await start(names);
		const [a, b, c, d] = world.members as [Member, Member, Member, Member];
		world.cut(a, b);
		await bothSee(a, b, "down");
		return { world, a, b, c, d };
	}

	describe(`detours on the ${name} network`, () => {
		it("carry messages, payloads and requests both ways, and never reach the carrier's handlers", async () => {
			const { a, b, c } = await broken();
			const overheard: string[] = [];
			c.onMessage("detour", (from) => void overheard.push(from));
			await a.detours.linkThrough(b.self, c.self);
			await bothSee(a, b, c.self);

			await expectDelivery(a, b, pattern(2 ** 21));
			await expectDelivery(b, a);
			a.onRequest("who", (from) => ({ body: bytes(from) }));
			expect(string((await b.request(a.self, "who", { body: bytes("") })).body)).toBe(b.self);

			expect(overheard).toEqual([]);
			expect(c.detours.carried().map(({ pair }) => pair)).toEqual([[a.self, b.self]]);
			expect(c.detours.carried()[0]?.sizeBytes).toBeGreaterThan(2 ** 21);
			expect([pathOf(c, a), pathOf(c, b)]).toEqual(["direct", "direct"]);
		});

		it("stay until the direct path works and one end asks for it", async () => {
			const { world, a, b, c } = await broken();
			await a.detours.linkThrough(b.self, c.self);
			await bothSee(a, b, c.self);
			expect(await b.detours.linkDirectly(a.self)).toBe(false);
			await expectDelivery(a, b);

			world.repair(a, b);
			expect(pathOf(a, b)).toBe(c.self);
			expect(await b.detours.linkDirectly(a.self)).toBe(true);
			await bothSee(a, b, "direct");
			await expectDelivery(a, b);
			await until(() => c.detours.carried().length === 0, "the circuit closes");
		});

		it("replace a direct link, which both ends see as lost and then connected", async () => {
			const [a, b, c] = (await start(["a", "b", "c"])).members as [Member, Member, Member];
			const changes = [a, b].map((node) => {
				const seen: boolean[] = [];
				node.onPeerChange((_, isConnected) => seen.push(isConnected));
				return seen;
			});
			await a.detours.linkThrough(b.self, c.self);
			await bothSee(a, b, c.self);
			await expectDelivery(b, a);
			expect(changes.map((seen) => seen.slice(-2))).toEqual([
				[false, true],
				[false, true],
			]);
		});

		it("are lost with either of the carrier's links, and need both", async () => {
			const { world, a, b, c } = await broken();
			await a.detours.linkThrough(b.self, c.self);
			await bothSee(a, b, c.self);
			world.cut(b, c);
			await bothSee(a, b, "down");
			expect(await codeOf(a.detours.linkThrough(b.self, c.self))).toBe("network.unreachable");
			expect(await codeOf(b.detours.linkThrough(a.self, c.self))).toBe("network.unreachable");
		});

		it("are refused by a carrier that does not know both ends as members", async () => {
			const { world, a, b, c } = await broken();
			world.memberships[2]?.set("b", "candidate");
			expect(await codeOf(a.detours.linkThrough(b.self, c.self))).toBe("network.unreachable");
			expect(await codeOf(b.detours.linkThrough(a.self, c.self))).toBe("network.unreachable");
		});

		it("join the ends of a chain of four members", async () => {
			const { world, a, b, c, d } = await broken(["a", "b", "c", "d"]);
			// The chain is a, c, d, b.
			world.cut(a, d);
			world.cut(c, b);
			await Promise.all([bothSee(a, d, "down"), bothSee(c, b, "down")]);
			await c.detours.linkThrough(b.self, d.self);
			await bothSee(c, b, d.self);
			await a.detours.linkThrough(b.self, c.self);
			await bothSee(a, b, c.self);
			await expectDelivery(a, b, pattern(2 ** 20));
			await expectDelivery(b, a);
		});
	});
}
