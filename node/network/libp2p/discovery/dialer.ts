/** Knows the addresses of peers and opens connections to them. */
import type { Connection } from "@libp2p/interface";
import type { Multiaddr } from "@multiformats/multiaddr";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { unreachable } from "../links/link.ts";
import type { Node } from "../node.ts";
import type { NetworkLimits, NetworkOptions } from "../options.ts";
import { isDetour } from "../wire/circuits.ts";
import { parseAddress, withPeer } from "./addresses.ts";
import { dialInTurn } from "./dialing.ts";
import type { MemberAddresses } from "./memberAddresses.ts";

const MAX_LEARNED_PEERS = 1_000;
const MAX_LEARNED_ADDRESSES = 16;
/** The delay before a peer's next address is dialed. A peer that did not answer gets the longer delay. */
const ADDRESS_DIAL_MS = 2_000;
const PATIENT_DIAL_MS = 6_000;

interface DialerDeps extends Pick<NetworkOptions, "membership" | "bootstrap"> {
	readonly self: PeerId;
	readonly limits: Pick<NetworkLimits, "layeredDialMs" | "redialCapMs">;
	/** See ../relays/relays.ts. */
	readonly relays: {
		carries(peer: PeerId): boolean;
		routesTo(peer: PeerId, known: readonly string[]): string[];
		checkRoutes(routes: readonly string[]): void;
	};
	/** Returns the libp2p node, which exists once the network has started. */
	readonly node: () => Node;
	readonly book: () => MemberAddresses;
}

/** Dials peers at the addresses from the charter, node.yaml, tickets, the DHT and the address book. */
export class Dialer {
	readonly #deps: DialerDeps;
	readonly #learned = new Map<PeerId, Set<string>>();
	readonly #reachedAt = new Map<PeerId, string>();
	#bootstrapTimer: NodeJS.Timeout | undefined;
	#stopped = false;

	constructor(deps: DialerDeps) {
		this.#deps = deps;
	}

	/** Adds addresses for a peer, and returns whether any was new. Invalid multiaddrs are dropped. */
	learn(peer: PeerId, addresses: readonly string[]): boolean {
		const { self, membership } = this.#deps;
		// Strangers can put any number of peers into the DHT: members are always kept, others up to a bound.
		const full = this.#learned.size >= MAX_LEARNED_PEERS && !this.#learned.has(peer);
		if (peer === self || (full && membership.classify(peer) !== "member")) return false;
		const known = this.#learned.get(peer) ?? new Set();
		const news = addresses.filter((address) => !known.has(address) && parseAddress(address) !== undefined);
		if (news.length === 0) return false;
		// Keep only the newest addresses. Announcements and the DHT could grow the set indefinitely, and old ones
		// may be dead.
		this.#learned.set(peer, new Set([...news, ...known].slice(0, MAX_LEARNED_ADDRESSES)));
		return true;
	}

	/** Returns a peer's addresses from the charter, node.yaml and {@link learn}. */
	addressesOf(peer: PeerId): string[] {
		const { membership, bootstrap } = this.#deps;
		const charter = membership.members().find((member) => member.peer === peer)?.addresses ?? [];
		const configured = bootstrap.filter((address) => address.endsWith(`/p2p/${peer}`));
		return [...new Set([...charter, ...configured, ...(this.#learned.get(peer) ?? [])])];
	}

	/**
	 * Dials a peer's addresses in turn. Also accepts a connection that the peer opens in the meantime, and a detour.
	 * @param patient whether each address gets more time, because the last dials failed
	 * @throws AlthingError `network.unreachable`
	 */
	async dial(peer: PeerId, patient: boolean): Promise<Connection> {
		const node = this.#deps.node();
		const addresses = await this.candidates(peer);
		// Dialing by id alone would make libp2p search the DHT for up to ten seconds. The discovery loop runs
		// that search for all members together.
		if (addresses.length === 0) throw unreachable(peer, "its address is unknown");
		this.#deps.relays.checkRoutes(addresses.map(String));
		const settled = new AbortController();
		const met = new AbortController();
		const meanwhile = new Promise<Connection>((resolve) => {
			const onOpen = ({ detail }: CustomEvent<Connection>): void => {
				// Our own connection is announced before its dial resolves; aborting then would close it.
				const isOwn = detail.direction === "outbound" && !isDetour(detail.remoteAddr.toString());
				if (isOwn || detail.remotePeer.toString() !== peer) return;
				met.abort();
				resolve(detail);
			};
			node.addEventListener("connection:open", onOpen, { signal: settled.signal });
		});
		const timeoutMs = patient ? PATIENT_DIAL_MS : ADDRESS_DIAL_MS;
		const { layeredDialMs } = this.#deps.limits;
		const dial = dialInTurn(node, addresses, { timeoutMs, layeredDialMs, signal: met.signal }).then(
			(reached) => this.#noteAddress(reached),
		);
		// An inbound connection aborts the dial, which is not an error.
		dial.catch(() => {});
		try {
			return await Promise.race([meanwhile, dial]);
		} catch (error) {
			throw unreachable(peer, `no answer at ${addresses.join(", ")}`, error);
		} finally {
			settled.abort();
		}
	}

	/**
	 * Opens another connection to a peer that is connected through a member.
	 * @throws AggregateError with the error of each address
	 */
	async dialAgain(peer: PeerId): Promise<Connection> {
		const { layeredDialMs } = this.#deps.limits;
		const { signal } = new AbortController();
		const options = { timeoutMs: PATIENT_DIAL_MS, layeredDialMs, signal, force: true };
		return this.#noteAddress(await dialInTurn(this.#deps.node(), await this.candidates(peer), options));
	}

	/** Dials the bootstrap addresses whenever this node has no connection to another node, until {@link stop}. */
	bootstrap(): void {
		const addresses = parseAll(this.#deps.bootstrap);
		const { relays, membership } = this.#deps;
		const isOnlyRelay = (peer: PeerId): boolean =>
			relays.carries(peer) && membership.classify(peer) !== "member";
		const { layeredDialMs, redialCapMs } = this.#deps.limits;
		let pauseMs = 500;
		const attempt = async (): Promise<void> => {
			const node = this.#deps.node();
			if (node.getPeers().every((peer) => isOnlyRelay(peer.toString()))) {
				const options = { timeoutMs: PATIENT_DIAL_MS, layeredDialMs, signal: new AbortController().signal };
				await Promise.allSettled(
					addresses.map(async (address) => this.#noteAddress(await dialInTurn(node, [address], options))),
				);
			}
			if (this.#stopped) return;
			pauseMs = Math.min(pauseMs * 2, redialCapMs);
			this.#bootstrapTimer = setTimeout(() => void attempt(), pauseMs * (0.7 + 0.6 * Math.random()));
			this.#bootstrapTimer.unref();
		};
		if (addresses.length > 0) void attempt();
	}

	/** Writes a linked member's addresses to the address book. */
	remember(peer: PeerId): Promise<void> {
		return this.#deps.book().keep(peer, this.#reachedAt.get(peer));
	}

	stop(): void {
		this.#stopped = true;
		clearTimeout(this.#bootstrapTimer);
	}

	#noteAddress({ connection, address }: { connection: Connection; address: Multiaddr }): Connection {
		// libp2p answers a dial with an inbound connection if there is one, which says nothing about the address.
		if (connection.direction === "outbound" && !isDetour(connection.remoteAddr.toString()))
			this.#reachedAt.set(connection.remotePeer.toString(), address.toString());
		return connection;
	}

	/** Returns the addresses that {@link dial} would try, each with the peer's id. */
	async candidates(peer: PeerId): Promise<Multiaddr[]> {
		const routes = this.#deps.relays.routesTo(peer, await this.allAddressesOf(peer));
		return parseAll([...new Set(routes.map((address) => withPeer(address, peer)))]);
	}

	/** Like {@link addressesOf}, with those in the address book, and starting with the last one that worked. */
	async allAddressesOf(peer: PeerId): Promise<string[]> {
		const { working, announced } = await this.#deps.book().read(peer);
		return [
			this.#reachedAt.get(peer) ?? [],
			working,
			this.addressesOf(peer),
			announced.slice(0, MAX_LEARNED_ADDRESSES),
		].flat();
	}
}

function parseAll(addresses: readonly string[]): Multiaddr[] {
	return addresses.map((address) => parseAddress(address)).filter((address) => address !== undefined);
}
