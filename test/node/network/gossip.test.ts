import type { GossipSub } from "@libp2p/gossipsub";
import type { Connection } from "@libp2p/interface";
import { expect, it } from "vitest";
import { Handlers } from "#node/network/channels.ts";
import { Gossip, MAX_GOSSIP_BYTES } from "#node/network/libp2p/gossip.ts";
import type { Conduct } from "#node/network/libp2p/limits/conduct.ts";
import { federationNames } from "#node/network/libp2p/wire/names.ts";
import { MAX_ANNOUNCEMENT_BYTES } from "#node/network/port.ts";
import { FEDERATION, peerOf, startRogue } from "./fixtures.ts";

interface Rpc {
	messages: { data?: Uint8Array }[];
}

function gossipOver(streamsOutbound: Map<string, unknown>, sent: Rpc[] = []) {
	const pubsub = {
		streamsOutbound,
		addEventListener: () => {},
		sendRpc: (_: string, rpc: Rpc) => sent.push(rpc),
	};
	const gossip = new Gossip({
		self: peerOf("a"),
		pubsub: pubsub as unknown as GossipSub,
		names: federationNames(FEDERATION, "test"),
		handlers: new Handlers(),
		conduct: {} as Conduct,
		log: { debug: () => {}, info: () => {}, warn: () => {} },
		classify: () => "member",
	});
	return { gossip, pubsub };
}

it("sends a member that missed much no more than it takes in one message", () => {
	const sent: Rpc[] = [];
	const { pubsub } = gossipOver(new Map(), sent);
	const missed = Array.from({ length: 100 }, () => ({ data: new Uint8Array(MAX_ANNOUNCEMENT_BYTES) }));
	pubsub.sendRpc("b", { messages: missed });
	pubsub.sendRpc("b", { messages: missed.slice(0, 3) });
	const sizes = sent.map(({ messages }) => messages.reduce((sum, { data }) => sum + (data?.length ?? 0), 0));
	expect(sizes[0]).toBeGreaterThan(MAX_GOSSIP_BYTES / 2);
	expect(sizes[0]).toBeLessThan(MAX_GOSSIP_BYTES);
	expect(sizes[1]).toBe(3 * MAX_ANNOUNCEMENT_BYTES);
});

it("calls a connection broken when announcements went over it and no longer do", () => {
	const streams = new Map<string, unknown>();
	const { gossip } = gossipOver(streams);
	const connection = { remotePeer: peerOf("b") } as unknown as Connection;
	expect(gossip.broken(connection)).toBe(false);
	streams.set(peerOf("b"), {});
	expect(gossip.broken(connection)).toBe(false);
	streams.delete(peerOf("b"));
	expect(gossip.broken(connection)).toBe(true);
	expect(gossip.broken({ remotePeer: peerOf("b") } as unknown as Connection)).toBe(false);
});

it("holds an address that many members share against none of them", async () => {
	const { pubsub } = (await startRogue("n")).services;
	const { score, getScore } = pubsub as unknown as {
		score: { addPeer(peer: string): void; addIP(peer: string, address: string): void };
		getScore(peer: string): number;
	};
	const members = Array.from({ length: 30 }, (_, index) => peerOf(`member ${index}`));
	for (const member of members) {
		score.addPeer(member);
		score.addIP(member, "198.51.100.7");
	}
	expect(getScore.call(pubsub, members[0] as string)).toBe(0);
});
