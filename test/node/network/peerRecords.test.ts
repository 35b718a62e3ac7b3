import { peerIdFromString } from "@libp2p/peer-id";
import { MemoryDatastore } from "datastore-core/memory";
import { Key } from "interface-datastore";
import { base32 } from "multiformats/bases/base32";
import { expect, it } from "vitest";
import { PeerRecords } from "#node/network/libp2p/discovery/peerRecords.ts";
import { federationNames } from "#node/network/libp2p/wire/names.ts";
import { FEDERATION, peerOf } from "./fixtures.ts";

const { provider } = federationNames(FEDERATION, "test");
const [member, stranger] = [peerOf("a"), peerOf("m")];
const addresses = (peer: string): Key => new Key(`/peers/${peerIdFromString(peer).toCID()}`);
const provides = (peer: string, key = base32.baseEncode(provider.multihash.bytes)): Key =>
	new Key(`/dht/provider/${key}/${peer}`);

async function keysOf(store: Pick<MemoryDatastore, "queryKeys">): Promise<string[]> {
	const keys: string[] = [];
	for await (const key of store.queryKeys({})) keys.push(key.toString());
	return keys.sort();
}

function records() {
	const book = new MemoryDatastore();
	const members = new Set([member]);
	return { book, members, store: new PeerRecords(book, (peer) => members.has(peer), provider) };
}

it("writes members' addresses and their one record of the DHT, and nothing of strangers", async () => {
	const { book, store } = records();
	const value = new Uint8Array([1]);
	const kept = [addresses(member), provides(member)];
	const refused = [provides(stranger), provides(member, "ciqaaaa"), new Key("/dht/record/abc")];
	for (const key of [...kept, ...refused, addresses(stranger)]) await store.put(key, value);
	expect(await keysOf(book)).toEqual(kept.map(String).sort());
	expect(await keysOf(store)).toEqual([...kept, addresses(stranger)].map(String).sort());
	expect(await store.get(addresses(stranger))).toEqual(value);
	for (const key of refused) expect(await store.has(key)).toBe(false);
	await store.delete(addresses(stranger));
	await expect(store.get(addresses(stranger))).rejects.toThrow();
});

it("moves a peer's addresses to the book when it becomes a member", async () => {
	const { book, members, store } = records();
	await store.put(addresses(stranger), new Uint8Array([1]));
	members.add(stranger);
	await store.put(addresses(stranger), new Uint8Array([2]));
	expect(await store.get(addresses(stranger))).toEqual(new Uint8Array([2]));
	expect(await keysOf(book)).toEqual([addresses(stranger).toString()]);
});

it("forgets the oldest strangers when many come", async () => {
	const { store } = records();
	const names = Array.from({ length: 50 }, (_, index) => addresses(peerOf(`stranger ${index}`)));
	for (const name of names) await store.put(name, new Uint8Array(100_000));
	expect(await store.has(names[0] as Key)).toBe(false);
	expect(await store.has(names[49] as Key)).toBe(true);
	expect((await keysOf(store)).length).toBe(41);
});
