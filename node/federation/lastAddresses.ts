/** Copies linked members' addresses into the store, because a backup does not hold the network's address book. */
import { z } from "zod";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Libp2pNetwork } from "../network/libp2p/index.ts";
import { defineCollection } from "../store/collection.ts";
import type { Store } from "../store/index.ts";
import { fitting } from "./addressExchange.ts";

/** A restore moves them into the seat that it asks for. */
const LAST_ADDRESSES = defineCollection(
	"last-addresses",
	z.object({ addresses: z.array(z.string()) }),
	"discard",
);

/** A member announces its addresses shortly after it has linked, so each link is looked at twice. */
const SECOND_LOOK_MS = 2_000;
/** A member that keeps announcing other addresses cannot fill the journal. */
const MAX_DAILY_CHANGES = 8;
const DAY_MS = 86_400_000;

type Links = Pick<Libp2pNetwork, "allAddressesOf" | "peers" | "onPeerChange">;

export async function readLastAddresses(store: Pick<Store, "collection">): Promise<Map<PeerId, string[]>> {
	const entries = await Array.fromAsync(store.collection(LAST_ADDRESSES).entries());
	return new Map(entries.map(([peer, { addresses }]) => [peer, addresses]));
}

export class LastAddresses {
	readonly #network: Links;
	readonly #store: Pick<Store, "collection">;
	readonly #onError: (error: unknown) => void;
	readonly #unsubscribe: () => void;
	readonly #changes = new Map<PeerId, { readonly day: number; readonly count: number }>();
	/** The timer of each member that awaits its second look. */
	readonly #secondLooks = new Map<PeerId, NodeJS.Timeout>();
	#stored: Map<PeerId, string[]> | undefined;
	#writing = Promise.resolve();
	#isStopped = false;

	constructor(network: Links, store: Pick<Store, "collection">, onError: (error: unknown) => void) {
		this.#network = network;
		this.#store = store;
		this.#onError = onError;
		this.#unsubscribe = network.onPeerChange((peer, isLinked) => isLinked && this.#lookTwice(peer));
		this.update();
	}

	/** Stores what has changed about the linked members, now and after a moment. */
	update(): void {
		if (this.#isStopped) return;
		for (const { peer, connected } of this.#network.peers())
			if (connected && !this.#secondLooks.has(peer)) this.#lookTwice(peer);
	}

	/** Takes the remaining second looks now, since a stopped node can be backed up. */
	async stop(): Promise<void> {
		this.#isStopped = true;
		this.#unsubscribe();
		for (const peer of this.#secondLooks.keys()) this.#lookAgain(peer);
		await this.#writing;
	}

	/** The first look does not wait, because a script may back up the node as soon as a member has joined. */
	#lookTwice(peer: PeerId): void {
		this.#enqueue(peer);
		clearTimeout(this.#secondLooks.get(peer));
		this.#secondLooks.set(peer, setTimeout(() => this.#lookAgain(peer), SECOND_LOOK_MS).unref());
	}

	#lookAgain(peer: PeerId): void {
		clearTimeout(this.#secondLooks.get(peer));
		this.#secondLooks.delete(peer);
		this.#enqueue(peer);
	}

	#enqueue(peer: PeerId): void {
		this.#writing = this.#writing.then(() => this.#write(peer)).catch(this.#onError);
	}

	async #write(peer: PeerId): Promise<void> {
		this.#stored ??= await readLastAddresses(this.#store);
		const addresses = fitting(await this.#network.allAddressesOf(peer));
		const before = this.#stored.get(peer) ?? [];
		const day = Math.floor(Date.now() / DAY_MS);
		const changes = this.#changes.get(peer);
		const count = changes?.day === day ? changes.count : 0;
		if (addresses.every((address) => before.includes(address)) || count >= MAX_DAILY_CHANGES) return;

		await this.#store.collection(LAST_ADDRESSES).put(peer, { addresses });
		// After the write, so that a later look repeats one that has failed.
		this.#changes.set(peer, { day, count: count + 1 });
		this.#stored.set(peer, addresses);
	}
}
