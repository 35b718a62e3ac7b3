/** A libp2p datastore that bounds what non-members can make this node store. */
import { peerIdFromCID } from "@libp2p/peer-id";
import { BaseDatastore } from "datastore-core/base";
import { type Datastore, Key, type KeyQuery, type Pair, type Query } from "interface-datastore";
import { base32 } from "multiformats/bases/base32";
import { CID } from "multiformats/cid";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { isDiskFull } from "#node/api/diskFull.ts";

/** The total cache size for non-members' records, each of which is below 10 KiB. */
const STRANGERS_BYTES = 4 * 1024 * 1024;

/** Returns the key of the last address at which this node reached a peer. */
export function workingAddressKey(peer: PeerId): Key {
	return new Key(`/working/${peer}`);
}

/**
 * Routes libp2p's records. Members' addresses and one DHT provider record per member go to the address book.
 * Records of non-members stay in a bounded in-memory cache or are dropped. On a full disk, members' go there too.
 *
 * libp2p stores everything that it learns. Without this filter, anyone who knows the federation id could fill
 * a member's disk with records of invented identities.
 */
export class PeerRecords extends BaseDatastore {
	readonly #book: Datastore;
	readonly #isMember: (peer: PeerId) => boolean;
	readonly #providers: string;
	readonly #strangers = new Map<string, Uint8Array>();
	#strangersBytes = 0;

	/**
	 * @param book stores the records about members
	 * @param isMember whether a peer is a charter member or this node
	 * @param provider the key under which the federation's nodes find one another
	 */
	constructor(book: Datastore, isMember: (peer: PeerId) => boolean, provider: CID) {
		super();
		this.#book = book;
		this.#isMember = isMember;
		this.#providers = `/dht/provider/${base32.baseEncode(provider.multihash.bytes)}/`;
	}

	override async put(key: Key, value: Uint8Array): Promise<Key> {
		const name = key.toString();
		const home = this.#homeOf(name);
		this.#forget(name);
		if (home === "nowhere") return key;
		if (home === "memory" || !(await fitsOnDisk(async () => this.#book.put(key, value))))
			this.#remember(name, value);
		return key;
	}

	override async get(key: Key): Promise<Uint8Array> {
		return this.#strangers.get(key.toString()) ?? (await this.#book.get(key));
	}

	override async has(key: Key): Promise<boolean> {
		return this.#strangers.has(key.toString()) || (await this.#book.has(key));
	}

	override async delete(key: Key): Promise<void> {
		this.#forget(key.toString());
		await fitsOnDisk(async () => this.#book.delete(key));
	}

	override async *_all({ prefix }: Query): AsyncGenerator<Pair> {
		for await (const pair of this.#book.query(prefix === undefined ? {} : { prefix })) {
			if (!this.#strangers.has(pair.key.toString())) yield pair;
		}
		for (const [name, value] of [...this.#strangers]) yield { key: new Key(name, false), value };
	}

	override async *_allKeys(query: KeyQuery): AsyncGenerator<Key> {
		const { prefix } = query;
		for await (const { key } of this._all(prefix === undefined ? {} : { prefix })) yield key;
	}

	#homeOf(name: string): "book" | "memory" | "nowhere" {
		const [, area = "", id = ""] = name.split("/");
		if (area === "peers") {
			const peer = peerIdFromCID(CID.parse(id, base32)).toString();
			return this.#isMember(peer) ? "book" : "memory";
		}
		if (area === "working") return this.#isMember(id) ? "book" : "nowhere";
		if (area !== "dht") return "memory";
		return name.startsWith(this.#providers) && this.#isMember(name.slice(this.#providers.length))
			? "book"
			: "nowhere";
	}

	#remember(name: string, value: Uint8Array): void {
		this.#forget(name);
		this.#strangers.set(name, value);
		this.#strangersBytes += value.length;
		for (const oldest of this.#strangers.keys()) {
			if (this.#strangersBytes <= STRANGERS_BYTES) return;
			this.#forget(oldest);
		}
	}

	#forget(name: string): void {
		this.#strangersBytes -= this.#strangers.get(name)?.length ?? 0;
		this.#strangers.delete(name);
	}
}

async function fitsOnDisk(write: () => Promise<unknown>): Promise<boolean> {
	try {
		await write();
		return true;
	} catch (error) {
		if (isDiskFull(error)) return false;
		throw error;
	}
}
