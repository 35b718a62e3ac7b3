import { afterEach, describe, expect, it, vi } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AddressExchange } from "#node/federation/addressExchange.ts";
import type { Packet, RequestHandler } from "#node/network/port.ts";
import { peerOf } from "../network/fixtures.ts";
import { openFederation } from "./fixtures.ts";

it("six that join at once are all linked, and nobody is penalized", { tags: "slow" }, async () => {
	const network = { listen: ["/ip4/127.0.0.1/tcp/0"], bootstrap: [] };
	const reports: { atMs: number; requests: unknown }[] = [];
	const founder = await openFederation("founder", {
		network,
		publish: ({ type, data }) => {
			if (type === "federation.pending") reports.push({ atMs: performance.now(), requests: data.requests });
		},
	});
	await founder.commands.create({ name: "demo", rules: {} });

	const newcomers = await Promise.all(
		[..."abcdef"].map(async (name) => {
			const node = await openFederation(name, { network });
			const { ticket } = await founder.commands.invite({ organization: name, expiresInHours: 1 });
			await node.commands.join({ ticket, declaration: {} });
			return node;
		}),
	);
	const members = [founder, ...newcomers];
	const linksOf = (node: typeof founder) => node.network?.peers().filter(({ connected }) => connected).length;
	await vi.waitFor(() => expect(members.map(linksOf)).toEqual(members.map(() => 6)), { timeout: 40_000 });

	expect(members.map((node) => node.network?.status().faults)).toEqual(members.map(() => 0));
	await vi.waitFor(() => expect(reports.at(-1)?.requests).toEqual([]), { timeout: 10_000 });
	for (const [i, { atMs }] of reports.slice(1).entries())
		expect(atMs - reports[i]!.atMs).toBeGreaterThan(500);
});

describe("the exchange of addresses", () => {
	afterEach(() => void vi.useRealTimers());

	/** Members that are linked to the first of them only, and never dial. */
	function star(names: readonly string[], areRelayed = false) {
		vi.useFakeTimers();
		const handlers = new Map<string, RequestHandler>();
		const peers = names.map(peerOf);
		const members = peers.map((self, place) => {
			const learned = new Map<string, readonly string[]>();
			const request = vi.fn(async (to: string, _: string, packet: Packet) => handlers.get(to)!(self, packet));
			const exchange = new AddressExchange({
				addresses: () => [`/dns4/${names[place]}/tcp/4001`],
				learn: (peer, addresses) => void (addresses.length > 0 && learned.set(peer, addresses)),
				onPeerChange: () => () => {},
				onRequest: (_, handler) => {
					handlers.set(self, handler);
					return () => handlers.delete(self);
				},
				peers: () =>
					peers
						.filter((peer) => peer !== self)
						.map((peer) => {
							const isDirect = place === 0 || peer === peers[0];
							const via = areRelayed && !isDirect ? peers[0] : undefined;
							return {
								peer,
								connected: isDirect || areRelayed,
								via,
								addresses: learned.get(peer) ?? [],
							} as never;
						}),
				request,
			});
			return { exchange, learned, request };
		});
		for (const { exchange } of members) exchange.hurry();
		return { members, handlers };
	}

	it("goes on while a link is relayed, since a new address may restore the direct one", async () => {
		const [, a] = star(["inviter", "a", "b"], true).members;
		await vi.advanceTimersByTimeAsync(1_000);
		expect(a?.learned.get(peerOf("b"))).toEqual(["/dns4/b/tcp/4001"]);
	});

	it("tells newcomers of one another through their inviter", async () => {
		const [inviter, a, b] = star(["inviter", "a", "b"]).members;
		await vi.advanceTimersByTimeAsync(1_000);

		expect([...a!.learned]).toEqual([[peerOf("b"), ["/dns4/b/tcp/4001"]]]);
		expect([...b!.learned]).toEqual([[peerOf("a"), ["/dns4/a/tcp/4001"]]]);
		expect(inviter!.request).not.toHaveBeenCalled();
	});

	it("goes on once a minute if the member lacks the method, until it is stopped", async () => {
		const { members, handlers } = star(["inviter", "a", "b"]);
		handlers.delete(peerOf("inviter"));
		await vi.advanceTimersByTimeAsync(600_000);
		members[1]!.request.mockClear();
		await vi.advanceTimersByTimeAsync(600_000);
		expect(members[1]!.request).toHaveBeenCalledTimes(10);

		for (const { exchange } of members) exchange.stop();
		expect(vi.getTimerCount()).toBe(0);
	});

	it("refuses a question with too many addresses", async () => {
		const { members, handlers } = star(["inviter", "a"]);
		const body = encodeCanonical({ own: new Array(9).fill("/dns4/a/tcp/1"), wanted: [] });

		await expect(handlers.get(peerOf("inviter"))!(peerOf("a"), { body })).rejects.toMatchObject({
			code: "federation.malformed",
		});
		expect(members[0]!.learned.size).toBe(0);
	});
});
