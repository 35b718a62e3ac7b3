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
	#stored: Map<PeerId, string[]> | undefined;
	#timer: NodeJS.Timeout | undefined;
	#writing = Promise.resolve();

	constructor(network: Links, store: Pick<Store, "collection">, onError: (error: unknown) => void) {
		this.#network = network;
		this.#store = store;
		this.#onError = onError;
		this.#unsubscribe = network.onPeerChange((_, isLinked) => isLinked && this.update());
		this.update();
	}

	/** Stores what has changed, now and after a moment. */
	update(): void {
		if (this.#timer === undefined) this.#enqueue();
		this.#timer ??= setTimeout(() => {
			this.#timer = undefined;
			this.#enqueue();
		}, SECOND_LOOK_MS).unref();
	}

	async stop(): Promise<void> {
		this.#unsubscribe();
		clearTimeout(this.#timer);
		this.#timer = undefined;
		await this.#writing;
	}

	#enqueue(): void {
		const peers = this.#network.peers().flatMap(({ peer, connected }) => (connected ? peer : []));
		this.#writing = this.#writing.then(() => this.#write(peers)).catch(this.#onError);
	}

	async #write(peers: readonly PeerId[]): Promise<void> {
		this.#stored ??= await readLastAddresses(this.#store);
		const day = Math.floor(Date.now() / DAY_MS);
		const known = await Promise.all(
			peers.map(async (peer) => [peer, await this.#network.allAddressesOf(peer)] as const),
		);

		const writes: Promise<unknown>[] = [];
		for (const [peer, all] of known) {
			const [addresses, before = []] = [fitting(all), this.#stored.get(peer)];
			const changes = this.#changes.get(peer);
			const count = changes?.day === day ? changes.count : 0;
			if (addresses.every((address) => before.includes(address)) || count >= MAX_DAILY_CHANGES) continue;

			this.#changes.set(peer, { day, count: count + 1 });
			this.#stored.set(peer, addresses);
			writes.push(this.#store.collection(LAST_ADDRESSES).put(peer, { addresses }));
		}
		await Promise.all(writes);
	}
}
