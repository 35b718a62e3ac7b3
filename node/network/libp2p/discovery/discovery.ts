/** Peer discovery through the federation's private Kademlia DHT. */
import type { AbortOptions, PeerId as Libp2pPeerId, PeerInfo } from "@libp2p/interface";
import type { KadDHT } from "@libp2p/kad-dht";
import type { CID } from "multiformats/cid";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { NetworkLog } from "../options.ts";

const QUERY_MS = 10_000;

export interface Discovered {
	readonly peer: PeerId;
	readonly addresses: readonly string[];
}

/**
 * Finds the federation's nodes through the DHT, where each provides one record under the
 * federation's key.
 */
export class Discovery {
	readonly #dht: KadDHT;
	readonly #self: Libp2pPeerId;
	readonly #provider: CID;
	readonly #log: NetworkLog;
	readonly #stop = new AbortController();

	constructor(deps: { dht: KadDHT; self: Libp2pPeerId; provider: CID; log: NetworkLog }) {
		this.#dht = deps.dht;
		this.#self = deps.self;
		this.#provider = deps.provider;
		this.#log = deps.log;
	}

	/**
	 * Looks up this node's own id, which fills routing tables and connects to the peers on the path. A private
	 * DHT would otherwise stay nearly empty: kad-dht's first self-query runs on an empty table, and the next
	 * one follows five minutes later.
	 */
	fill(): Promise<void> {
		const key = this.#self.toMultihash().bytes;
		return this.#walk("filling the routing table", this.#dht.getClosestPeers(key, this.#options()));
	}

	/** Provides the federation's record. Other nodes store it only if the provider is a member. */
	provide(): Promise<void> {
		return this.#walk("providing the record", this.#dht.provide(this.#provider, this.#options()));
	}

	/** Finds the other nodes that provide the federation's record. */
	async find(): Promise<Discovered[]> {
		const found = new Map<PeerId, Set<string>>();
		const add = (info: PeerInfo): void => {
			if (info.id.equals(this.#self)) return;
			const addresses = found.getOrInsert(info.id.toString(), new Set());
			for (const address of info.multiaddrs) addresses.add(address.toString());
		};
		try {
			for await (const event of this.#dht.findProviders(this.#provider, this.#options())) {
				if (event.name === "PROVIDER" || event.name === "PEER_RESPONSE") event.providers.forEach(add);
			}
		} catch (error) {
			// Keep the results of a query that timed out.
			this.#log.debug({ error: String(error) }, "provider query ended early");
		}
		return [...found].map(([peer, addresses]) => ({ peer, addresses: [...addresses] }));
	}

	stop(): void {
		this.#stop.abort();
	}

	async #walk(what: string, events: AsyncIterable<unknown>): Promise<void> {
		try {
			for await (const _ of events) {
				// Only the walk matters.
			}
		} catch (error) {
			this.#log.debug({ error: String(error) }, `${what} ended early`);
		}
	}

	#options(): AbortOptions {
		return { signal: AbortSignal.any([this.#stop.signal, AbortSignal.timeout(QUERY_MS)]) };
	}
}
