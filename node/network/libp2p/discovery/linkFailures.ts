/** Remembers why peers and relays could not be reached. */
import type { AbortOptions, Connection } from "@libp2p/interface";
import type { Multiaddr } from "@multiformats/multiaddr";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Finding } from "../../diagnosis/advice.ts";
import { failureNote } from "../../diagnosis/failureText.ts";
import {
	BANNED,
	circuitFinding,
	dialFinding,
	helloFinding,
	NO_ADDRESS,
	RELAY_UNREACHED,
} from "../../diagnosis/findings.ts";
import type { LinkFailure } from "../../port.ts";
import { chooseFailure, classifyAddress, showAddress } from "./addressKinds.ts";

/** Strangers can make the DHT dial any number of peers and addresses, so the oldest are forgotten. */
const MAX_PEERS = 2_000;
const MAX_ADDRESSES = 32;

type DialOptions = AbortOptions & { onProgress?: (event: { readonly type: string }) => void };

/** The part of libp2p's `TransportManager` through which every dial passes. */
interface Transports {
	dial(address: Multiaddr, options?: DialOptions): Promise<Connection>;
}

interface Trouble {
	/** The last failure at each address. */
	readonly dials: Map<string, { readonly finding: Finding; readonly unreachedRelay?: PeerId | undefined }>;
	/** The last attempt's failure, if it was not at a dial, or that of a later test. */
	other?: LinkFailure | undefined;
	readonly logged: Set<string>;
}

interface FailureDeps {
	readonly log: { warn(facts: object, message: string): void };
	readonly nameOf: (peer: PeerId) => string;
	/** Whether this node is configured to be reached through the peer. */
	readonly isRelay: (peer: PeerId) => boolean;
}

export class LinkFailures {
	readonly #deps: FailureDeps;
	readonly #troubles = new Map<PeerId, Trouble>();

	constructor(deps: FailureDeps) {
		this.#deps = deps;
	}

	/**
	 * Returns a libp2p service that observes every dial. The caller of `libp2p.dial` cannot: the dial queue merges
	 * dials to one peer, and replaces the error of one that times out.
	 */
	service(): (components: { transportManager: Transports }) => object {
		return ({ transportManager }) => {
			const dial = transportManager.dial.bind(transportManager);
			transportManager.dial = (address, options = {}) => this.#observe(dial, address, options);
			return {};
		};
	}

	/** Returns the most useful of a peer's or a relay's failures, without the peer's id in the address. */
	of(peer: PeerId): LinkFailure | undefined {
		return this.#troubles.get(peer)?.other ?? this.#bestDial(peer, true);
	}

	/** Records that none of a peer's addresses answered. `error` has the errors of the addresses as its cause. */
	unanswered(peer: PeerId, error: unknown): void {
		const trouble = this.#troubleOf(peer);
		const { errors = [] } = ((error as Error).cause ?? {}) as { errors?: Error[] };
		// These errors arise before any transport is asked.
		const isUndialable = errors.every(({ name }) => name === "NoValidAddressesError");
		const isBanned = errors.some(({ name }) => name === "DialDeniedError");
		trouble.other =
			isUndialable || isBanned ? { ...(isBanned ? BANNED : NO_ADDRESS), address: "" } : undefined;
		// A transport reports a timeout slightly later than the dial queue does.
		setImmediate(() => this.#report(peer));
	}

	helloFailed({ remotePeer, remoteAddr }: Connection, error: unknown): void {
		const peer = remotePeer.toString();
		this.#troubleOf(peer).other = { ...helloFinding(error), address: showAddress(remoteAddr.toString()) };
		this.#report(peer);
	}

	/** Records the result of a test, which is newer than the last dial. */
	tested(peer: PeerId, failure: LinkFailure): void {
		this.#troubleOf(peer).other = failure;
	}

	linked(peer: PeerId): void {
		this.#troubles.delete(peer);
	}

	async #observe(dial: Transports["dial"], address: Multiaddr, options: DialOptions): Promise<Connection> {
		const ids = address.getComponents().filter(({ name }) => name === "p2p");
		const [peer, relay] = ids.map(({ value }) => value).reverse();
		if (peer === undefined) return await dial(address, options);
		let stage: "toRelay" | "circuit" | "toPeer" = relay === undefined ? "toPeer" : "toRelay";
		const onProgress: DialOptions["onProgress"] = (event) => {
			if (event.type === "circuit-relay:open-hop-stream" && stage === "toRelay") stage = "circuit";
			if (event.type === "upgrader:encrypt-outbound-connection" && stage === "circuit") stage = "toPeer";
			options.onProgress?.(event);
		};
		try {
			const connection = await dial(address, { ...options, onProgress });
			if (this.#deps.isRelay(peer)) this.#troubles.delete(peer);
			else this.#troubles.get(peer)?.dials.clear();
			return connection;
		} catch (error) {
			const isTimeout = options.signal?.aborted === true;
			const failed = {
				toRelay: { finding: RELAY_UNREACHED, unreachedRelay: relay },
				circuit: { finding: circuitFinding(error) },
				toPeer: { finding: dialFinding(error, isTimeout, classifyAddress(address.toString()) === "local") },
			}[stage];
			setNewest(this.#troubleOf(peer).dials, address.toString(), failed, MAX_ADDRESSES);
			// A relay has no link, so `unanswered` is never called for it.
			if (this.#deps.isRelay(peer)) this.#report(peer);
			throw error;
		}
	}

	/** @param followsRelays false for a relay's own failures, because relays could name each other */
	#bestDial(peer: PeerId, followsRelays: boolean): LinkFailure | undefined {
		const attempts = [...(this.#troubles.get(peer)?.dials ?? [])].map(
			([route, { finding, unreachedRelay }]) => {
				const atRelay = followsRelays && unreachedRelay ? this.#bestDial(unreachedRelay, false) : undefined;
				return { route, failure: atRelay ?? { ...finding, address: showAddress(route) } };
			},
		);
		// The order of the dials changes, and the reported address should not.
		return chooseFailure(attempts.sort((a, b) => a.failure.address.localeCompare(b.failure.address)));
	}

	/** Logs each distinct failure once until the peer is linked. A version mismatch has its own warning. */
	#report(peer: PeerId): void {
		const [failure, logged] = [this.of(peer), this.#troubles.get(peer)?.logged];
		if (failure === undefined || logged === undefined || failure.step === "version") return;
		const { step, address, reason } = failure;
		const key = `${address} ${reason}`;
		if (logged.has(key)) return;
		if (logged.size >= MAX_ADDRESSES) logged.clear();
		logged.add(key);
		const { log, nameOf, isRelay } = this.#deps;
		log.warn(
			{ peer, code: "network.unreachable", step, address },
			failureNote(isRelay(peer) ? "the relay" : nameOf(peer), failure),
		);
	}

	#troubleOf(peer: PeerId): Trouble {
		const trouble = this.#troubles.get(peer) ?? { dials: new Map(), logged: new Set() };
		setNewest(this.#troubles, peer, trouble, MAX_PEERS);
		return trouble;
	}
}

/** Sets an entry as the newest, and drops the oldest beyond `limit`. */
function setNewest<Key, Value>(map: Map<Key, Value>, key: Key, value: Value, limit: number): void {
	map.delete(key);
	map.set(key, value);
	if (map.size > limit) map.delete(map.keys().next().value as Key);
}
