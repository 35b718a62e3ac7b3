import { describe, expect, it } from "vitest";
import { contactAddresses } from "#node/federation/contactAddresses.ts";
import { circuitTo } from "#node/network/libp2p/wire/circuits.ts";
import { peersOf } from "#protocols/federation/charter/ticket.ts";
import { parseTicket } from "#protocols/federation/index.ts";
import { connected, peerOf, until } from "../network/fixtures.ts";
import { relayNamed } from "../relay/relays.ts";
import { openFederation } from "./fixtures.ts";

function open(name: string, use: string[] = [], journal?: Map<string, Uint8Array[]>, listen: string[] = []) {
	return openFederation(name, { network: { listen, bootstrap: [], relay: { use } } }, journal);
}

describe("nodes without a listen address", () => {
	it("found, invite and join while the relay is down, and keep the ticket's relay", {
		tags: "slow",
	}, async () => {
		const earlier = await relayNamed("r");
		const { address } = earlier;
		await earlier.stop();
		const a = await open("a", [address]);
		const { id } = await a.commands.create({ name: "demo", rules: {} });
		const { ticket } = await a.commands.invite({ organization: "b", expiresInHours: 1 });
		expect(peersOf(parseTicket(ticket))).toEqual([peerOf("a")]);
		const journal = new Map<string, Uint8Array[]>();
		const b = await open("b", [], journal);
		await b.commands.join({ ticket, declaration: {} });
		await relayNamed("r", { at: address, federationId: id });
		await until(() => b.isMember, "the admission");
		for (const { peer, addresses } of b.chain?.head.members ?? [])
			expect(addresses).toEqual([circuitTo(address, peer)]);
		await b.stop();
		const { network } = await open("b", [], journal);
		if (network === undefined) throw new Error("no network");
		await connected(network, [peerOf("a")]);
		await until(() => network.addresses().includes(circuitTo(address, network.self)), "the reservation");
	});

	it("do not put a former member's relay into tickets", { tags: "slow" }, async () => {
		const relay = `/ip4/127.0.0.1/tcp/1/p2p/${peerOf("b")}`;
		const a = await open("a", [relay], undefined, ["/ip4/127.0.0.1/tcp/0"]);
		await a.commands.create({ name: "demo", rules: {} });
		const invite = async (organization: string) =>
			(await a.commands.invite({ organization, expiresInHours: 1 })).ticket;
		const b = await open("b");
		await b.commands.join({ ticket: await invite("b"), declaration: {} });
		await until(() => b.isMember, "the admission");
		expect(parseTicket(await invite("c")).addresses.join()).toContain(relay);
		await b.commands.leave();
		await until(() => a.chain?.head.members.length === 1, "the departure");
		expect(parseTicket(await invite("d")).addresses.join()).not.toContain(relay);
	});

	it("cannot invite without a relay", async () => {
		const a = await open("a");
		await a.commands.create({ name: "demo", rules: {} });
		await expect(a.commands.invite({ organization: "b", expiresInHours: 1 })).rejects.toMatchObject({
			code: "federation.no_address",
		});
	});
});

it("keeps every relay in the ticket of a node with many addresses", () => {
	const self = peerOf("a");
	const own = ["127.0.0.1", "192.0.2.1", "192.0.2.2", "192.0.2.3", "192.0.2.4"].map(
		(ip) => `/ip4/${ip}/tcp/1`,
	);
	const relays = ["r", "s"].map((name) => `/dns4/${name}.example.org/tcp/443/wss/p2p/${peerOf(name)}`);
	const circuits = relays.map((relay) => circuitTo(relay, self));
	expect(contactAddresses(self, [...own, ...circuits], relays)).toEqual([own[1], own[2], ...circuits]);
	expect(contactAddresses(self, own, [])).toEqual(own.slice(1));
	expect(contactAddresses(self, own.slice(0, 2), [])).toEqual(own.slice(0, 2));
});
