/** Members find each other after restarts, with nothing but their address books. */
import { mkdtemp, rm } from "node:fs/promises";
import { type AddressInfo, connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { peerIdFromString } from "@libp2p/peer-id";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { openAddressBook } from "#node/network/libp2p/discovery/addressBook.ts";
import { Dialer } from "#node/network/libp2p/discovery/dialer.ts";
import { connected, silentLog, startNode, TestMembership } from "./fixtures.ts";

const NAMES = ["a", "b"];
const DAY_MS = 24 * 3600 * 1000;

let dataDirectory: string;
beforeEach(async () => {
	dataDirectory = await mkdtemp(join(tmpdir(), "althing-addresses-"));
});
afterEach(async () => {
	vi.useRealTimers();
	await rm(dataDirectory, { recursive: true, force: true });
});

/** Starts a node that nobody can dial, so that a link proves that it knew the other's address. */
const startCaller = (options = {}, membership = new TestMembership(NAMES)) =>
	startNode("a", membership, { dataDirectory, listen: [], ...options });

/** Lets b dial a, and stops a. All that a then knows is what b announced. */
async function meetInbound(membership = new TestMembership(NAMES)) {
	const a = await startCaller({ listen: ["/ip4/127.0.0.1/tcp/0"] }, membership);
	const b = await startNode("b", new TestMembership(NAMES), { bootstrap: a.addresses() });
	await connected(b, [a.self]);
	membership.set("b", "member");
	await connected(a, [b.self]);
	await a.discover();
	await a.stop();
	return b;
}

it.each([8, 40, 3650])("links again after %i days", async (days) => {
	const b = await meetInbound();
	vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + days * DAY_MS, shouldAdvanceTime: true });

	const a = await startCaller();
	await connected(a, [b.self]);
	expect(a.status().missingMembers).toEqual([]);
});

it("keeps the address of a member that first connected as a candidate", async () => {
	const membership = new TestMembership(["a"]);
	membership.set("b", "candidate");
	const b = await meetInbound(membership);

	const a = await startCaller();
	await connected(a, [b.self]);
	expect(a.status().missingMembers).toEqual([]);
});

it("keeps a forwarded port that the member does not announce", async () => {
	const b = await startNode("b", new TestMembership(NAMES));
	const port = Number(b.addresses()[0]?.split("/")[4]);
	await b.stop();
	const hidden = await startNode("b", new TestMembership(NAMES), {
		listen: [`/ip4/127.0.0.1/tcp/${port}`],
		announce: ["/ip4/127.0.0.1/udp/1"],
	});
	const forwarder = createServer((socket) => {
		const inner = connect(port, "127.0.0.1");
		for (const end of [socket, inner]) end.on("error", () => {});
		socket.pipe(inner).pipe(socket);
	});
	onTestFinished(() => void forwarder.close());
	await new Promise<void>((resolve) => forwarder.listen(0, "127.0.0.1", resolve));
	const forwarded = `/ip4/127.0.0.1/tcp/${(forwarder.address() as AddressInfo).port}/p2p/${hidden.self}`;
	const first = await startCaller({ bootstrap: [forwarded] });
	await connected(first, [hidden.self]);
	await first.discover();
	await first.stop();

	const again = await startCaller();
	await connected(again, [hidden.self]);
	expect(again.status().missingMembers).toEqual([]);
});

it("recovers addresses that an earlier build removed as expired", async () => {
	const b = await meetInbound();
	const { createLibp2p } = await import("libp2p");
	const datastore = (await openAddressBook(dataDirectory, silentLog))!;
	const earlier = await createLibp2p({ start: false, datastore, peerStore: { maxAddressAge: 0 } });
	const emptied = await earlier.peerStore.merge(peerIdFromString(b.self), { tags: { member: { value: 1 } } });
	await datastore.close();
	expect(emptied.addresses).toEqual([]);

	const a = await startCaller();
	await connected(a, [b.self]);
});

it("still dials the last direct address after a relay has worked", async () => {
	const membership = new TestMembership(NAMES);
	const [self, peer] = membership.members().map((member) => member.peer) as [string, string];
	const direct = `/ip4/127.0.0.1/tcp/1/p2p/${peer}`;
	const relayed = `/ip4/127.0.0.1/tcp/2/p2p/${self}/p2p-circuit/p2p/${peer}`;
	let open = relayed;
	const dial = async (address: unknown) => {
		if (String(address) !== open) throw new Error("closed");
		return { direction: "outbound", remotePeer: peer, remoteAddr: address };
	};
	const dialer = new Dialer({
		...{ self, membership, bootstrap: [], limits: { layeredDialMs: 1000, redialCapMs: 1000 } },
		relays: { carries: () => false, routesTo: (_, known) => [...known, relayed], checkRoutes: () => {} },
		node: () => ({ dial, addEventListener: () => {} }) as never,
		book: () => ({ read: async () => ({ working: [direct], announced: [] }) }) as never,
	});
	await dialer.dial(peer, false);

	open = direct;
	await expect(dialer.dial(peer, false)).resolves.toMatchObject({ remotePeer: peer });
});
