import { setImmediate as settle } from "node:timers/promises";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { LastAddresses } from "#node/federation/lastAddresses.ts";
import type { PeerState } from "#node/network/port.ts";
import type { Store } from "#node/store/index.ts";

const SECOND_LOOK_MS = 2_000;
const addressAt = (port: number) => `/ip4/192.0.2.1/tcp/${port}`;

class FakeNetwork {
	readonly book = new Map<string, string[]>();
	readonly #linked = new Set<string>();
	#handler: ((peer: string, isLinked: boolean) => void) | undefined;

	readonly allAddressesOf = vi.fn(async (peer: string) => this.book.get(peer) ?? []);

	peers() {
		return [...this.book.keys()].map((peer) => ({ peer, connected: this.#linked.has(peer) }) as PeerState);
	}

	onPeerChange(handler: (peer: string, isLinked: boolean) => void) {
		this.#handler = handler;
		return () => {
			this.#handler = undefined;
		};
	}

	link(peer: string, addresses: string[]) {
		this.book.set(peer, addresses);
		this.#linked.add(peer);
		this.#handler?.(peer, true);
	}

	unlink(peer: string) {
		this.#linked.delete(peer);
		this.#handler?.(peer, false);
	}
}

let stored: Record<string, string[]>;
let network: FakeNetwork;
let keeper: LastAddresses;

const onError = vi.fn();
const put = vi.fn(async (peer: string, { addresses }: { addresses: string[] }) => {
	stored[peer] = addresses;
});
const store = { collection: () => ({ entries: () => [], put }) } as unknown as Store;

beforeEach(() => {
	vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "Date"], now: 0 });
	onError.mockClear();
	stored = {};
	network = new FakeNetwork();
	keeper = new LastAddresses(network, store, onError);
});

afterEach(async () => {
	await keeper.stop();
	vi.useRealTimers();
});

async function readStored() {
	await settle();
	return stored;
}

it("stores each new member's addresses without waiting for the second look", async () => {
	network.link("a", [addressAt(1)]);
	network.link("b", [addressAt(2)]);

	expect(await readStored()).toEqual({ a: [addressAt(1)], b: [addressAt(2)] });
});

it("stores addresses that a member announces after it has linked, even if it has left since", async () => {
	network.link("a", []);
	expect(await readStored()).toEqual({});

	network.book.set("a", [addressAt(1)]);
	network.unlink("a");
	vi.advanceTimersByTime(SECOND_LOOK_MS);

	expect(await readStored()).toEqual({ a: [addressAt(1)] });
});

it("gives a member that links just before the second look the whole time to announce itself", async () => {
	vi.advanceTimersByTime(SECOND_LOOK_MS - 1);
	network.link("a", []);
	vi.advanceTimersByTime(1);
	expect(await readStored()).toEqual({});

	network.book.set("a", [addressAt(1)]);
	vi.advanceTimersByTime(SECOND_LOOK_MS);

	expect(await readStored()).toEqual({ a: [addressAt(1)] });
});

it("stores the new address of a member that has moved, when it links", async () => {
	network.link("a", [addressAt(1)]);
	await settle();
	network.unlink("a");
	network.link("a", [addressAt(2)]);

	expect(await readStored()).toEqual({ a: [addressAt(2)] });
});

it("takes the second look early when the node stops, and none afterwards", async () => {
	network.link("a", []);
	await settle();
	network.book.set("a", [addressAt(1)]);
	await Promise.all([keeper.stop(), keeper.stop()]);

	network.link("b", [addressAt(2)]);
	keeper.update();
	vi.advanceTimersByTime(SECOND_LOOK_MS);

	expect(await readStored()).toEqual({ a: [addressAt(1)] });
});

it("does not store what others report about a member that has not linked", async () => {
	network.book.set("a", [addressAt(1)]);
	keeper.update();
	vi.advanceTimersByTime(SECOND_LOOK_MS);

	expect(await readStored()).toEqual({});
});

it("stores eight changes of a member's addresses a day, and no more", async () => {
	for (let port = 1; port <= 9; port++) {
		network.link("a", [addressAt(port)]);
		await settle();
	}
	expect(await readStored()).toEqual({ a: [addressAt(8)] });

	vi.setSystemTime(86_400_000);
	vi.advanceTimersByTime(SECOND_LOOK_MS);
	expect(await readStored()).toEqual({ a: [addressAt(9)] });
});

it("reads each member's addresses twice when many link together", async () => {
	for (let index = 0; index < 50; index++) network.link(`member ${index}`, [addressAt(index + 1)]);
	vi.advanceTimersByTime(2 * SECOND_LOOK_MS);

	expect(Object.keys(await readStored())).toHaveLength(50);
	expect(network.allAddressesOf).toHaveBeenCalledTimes(100);
});

it("reports a failed write, and repeats it at the second look", async () => {
	const failure = new Error("the disk is full");
	put.mockRejectedValueOnce(failure);
	network.link("a", [addressAt(1)]);
	expect(await readStored()).toEqual({});

	vi.advanceTimersByTime(SECOND_LOOK_MS);

	expect(await readStored()).toEqual({ a: [addressAt(1)] });
	expect(onError.mock.calls).toEqual([[failure]]);
});
