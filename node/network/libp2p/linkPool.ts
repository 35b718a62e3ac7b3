/** Keeps one link to every member, opens links to other peers on demand, and cuts off peers that lose their rights. */
import type { Connection } from "@libp2p/interface";
import { peerIdFromString } from "@libp2p/peer-id";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { unlessAborted } from "../../outbound/connector.ts";
import type { Dialer } from "./discovery/dialer.ts";
import type { LinkFailures } from "./discovery/linkFailures.ts";
import { Redialer } from "./discovery/redial.ts";
import { Heartbeat } from "./links/heartbeat.ts";
import { VersionMismatch } from "./links/hello.ts";
import { Link, type LinkDeps, unreachable } from "./links/link.ts";
import type { PeerVersions } from "./links/peerVersions.ts";
import type { Node } from "./node.ts";
import type { NetworkOptions, PeerClass } from "./options.ts";

/** How long a message waits for a peer that is being dialed. */
const DIAL_WAIT_MS = 10_000;
/** How long a broken payload waits for the link to come back before it fails. */
const RELINK_MS = 10_000;

interface Deps
	extends Pick<NetworkOptions, "membership" | "log">,
		Pick<LinkDeps, "limits" | "protocol" | "hello" | "nowMs"> {
	readonly self: PeerId;
	readonly dialer: Pick<Dialer, "dial" | "remember">;
	readonly failures: LinkFailures;
	readonly versions: PeerVersions;
	readonly gate: { linked(connection: Connection): void };
	readonly relays: { carries(peer: PeerId): boolean };
	/** See `TrafficMeter.lastSeenOn`. */
	readonly lastSeenOn: (connection: Connection) => number | undefined;
}

export class LinkPool {
	readonly redialer: Redialer;
	readonly #deps: Deps;
	readonly #heartbeat: Heartbeat;
	readonly #links = new Map<PeerId, Link>();
	readonly #opening = new Map<PeerId, Promise<Link>>();
	/** Connections whose peer refused this node's hello because of its version. Retrying would not help. */
	readonly #mismatched = new WeakMap<Connection, VersionMismatch>();
	/** The class of each member and connected peer at the last change of membership. */
	readonly #known = new Map<PeerId, PeerClass>();
	readonly #observers = new Set<(peer: PeerId, connected: boolean) => void>();
	#node: Node | undefined;
	#isRunning = false;

	constructor(deps: Deps) {
		this.#deps = deps;
		this.#heartbeat = new Heartbeat(deps.limits.heartbeatMs);
		this.redialer = new Redialer({
			self: deps.self,
			capMs: deps.limits.redialCapMs,
			isLinked: (peer) => this.#links.has(peer),
			connect: async (peer) => {
				await this.#link(peer);
			},
		});
	}

	/** The open links, by peer. */
	get open(): ReadonlyMap<PeerId, Link> {
		return this.#links;
	}

	/** Follows the connections of a node that is about to start. */
	watch(node: Node): void {
		this.#node = node;
		node.addEventListener("connection:open", ({ detail }) => this.linkIfMember(detail.remotePeer.toString()));
		node.addEventListener("connection:close", ({ detail }) => {
			const link = this.#links.get(detail.remotePeer.toString());
			if (link?.connection === detail) link.close(new Error("the connection closed"));
		});
	}

	start(): void {
		this.#isRunning = true;
		this.followMembership();
	}

	stop(): void {
		this.#isRunning = false;
		this.redialer.stop();
		for (const link of [...this.#links.values()]) link.close(new Error("this node stops"));
	}

	onChange(handler: (peer: PeerId, connected: boolean) => void): () => void {
		this.#observers.add(handler);
		return () => this.#observers.delete(handler);
	}

	/** Returns the link to a peer, dialing once if there is none. Fails immediately while dials are failing. */
	async reach(peer: PeerId, signal?: AbortSignal): Promise<Link> {
		const link = this.#links.get(peer);
		if (link !== undefined) return link;
		if (!this.#isRunning) throw unreachable(peer, "this node is stopped");
		if (peer === this.#deps.self) throw unreachable(peer, "it is this node");
		const opening = this.#opening.get(peer);
		if (opening === undefined && this.redialer.failing(peer)) throw unreachable(peer, "recent dials failed");

		const wait = AbortSignal.timeout(DIAL_WAIT_MS);
		try {
			return await unlessAborted(
				opening ?? this.#link(peer),
				signal ? AbortSignal.any([signal, wait]) : wait,
			);
		} catch (error) {
			if (wait.aborted && !signal?.aborted) throw unreachable(peer, "it is still being dialed", error);
			throw error;
		}
	}

	/** Returns a connection for a payload, waiting for a broken link to come back. */
	async connect(peer: PeerId): Promise<Connection> {
		const open = this.#links.get(peer)?.connection ?? this.connectionsTo(peer).at(-1);
		if (open?.status === "open") return open;

		const untilMs = this.#deps.nowMs() + RELINK_MS;
		for (;;) {
			try {
				return (await this.#link(peer)).connection;
			} catch (error) {
				if (!this.#isRunning || this.#deps.nowMs() > untilMs) throw error;
				await new Promise((resolve) => setTimeout(resolve, 250));
			}
		}
	}

	connectionsTo(peer: PeerId): Connection[] {
		return (this.#node?.getConnections(peerIdFromString(peer)) ?? []).filter(
			({ status }) => status === "open",
		);
	}

	/** Opens a link in the background if the peer is another member. */
	linkIfMember(peer: PeerId): void {
		const { self, membership } = this.#deps;
		if (!this.#isRunning || peer === self || this.#links.has(peer)) return;
		if (membership.classify(peer) === "member") this.#link(peer).catch(() => this.redialer.poke(peer));
	}

	/** Closes some of a peer's connections, so that its link moves to the newest of the others. */
	leave(peer: PeerId, isLeft: (connection: Connection) => boolean): void {
		const error = new Error("the link takes another path");
		const left = this.connectionsTo(peer).filter(isLeft);
		const link = this.#links.get(peer);
		for (const connection of left) connection.abort(error);
		if (link !== undefined && left.includes(link.connection)) link.close(error);
	}

	/** Returns the link to a peer, and dials now if there is none. An attempt that was already under way is not the last. */
	async linkNow(peer: PeerId): Promise<Link> {
		await this.#opening.get(peer)?.catch(() => {});
		if (!this.#isRunning) throw unreachable(peer, "this node is stopped");
		return await this.#link(peer);
	}

	/** Closes the peer's link and every connection to it. */
	cut(peer: PeerId, code: string): void {
		const error = new Error(`cut off: ${code}`);
		this.#links.get(peer)?.close(error);
		// Deferred, so that a connection is not aborted during one of its own reads.
		setImmediate(() => {
			for (const connection of this.connectionsTo(peer)) connection.abort(error);
		});
	}

	/** Links to new members, and cuts off former members and candidates. */
	followMembership(): void {
		const { membership, relays } = this.#deps;
		const members = membership.members().map(({ peer }) => peer);
		this.redialer.want(members);

		const present = new Set(this.#node?.getConnections().map(({ remotePeer }) => remotePeer.toString()));
		for (const peer of new Set([...present, ...this.#known.keys()])) {
			this.linkIfMember(peer);
			const before = this.#known.get(peer);
			// A link that was opened for a request to join stays open.
			if (before !== "member" && this.#links.has(peer) && members.includes(peer)) this.#remember(peer);
			// While an invitation is open, a relay counts as a candidate too.
			const hadRights = before === "member" || (before === "candidate" && !relays.carries(peer));
			if (hadRights && membership.classify(peer) === "stranger") this.cut(peer, "network.expelled");
		}

		this.#known.clear();
		for (const peer of members) this.#known.set(peer, "member");
		for (const peer of present) this.#known.set(peer, membership.classify(peer));
	}

	#link(peer: PeerId): Promise<Link> {
		const linked = this.#links.get(peer);
		if (linked !== undefined) return Promise.resolve(linked);
		return this.#opening.getOrInsertComputed(peer, () =>
			this.#openLink(peer).finally(() => this.#opening.delete(peer)),
		);
	}

	async #openLink(peer: PeerId): Promise<Link> {
		const { log, failures, versions, gate, lastSeenOn } = this.#deps;
		const connection = this.connectionsTo(peer).at(-1) ?? (await this.#dial(peer));
		const mismatch = this.#mismatched.get(connection);
		if (mismatch !== undefined) throw mismatch;

		let link: Link;
		try {
			link = await Link.open(connection, {
				...this.#deps,
				heartbeat: this.#heartbeat,
				members: () => this.#deps.membership.members().length,
				lastSeenMs: () => lastSeenOn(connection),
				onClose: (closed) => this.#remove(closed),
			});
		} catch (error) {
			log.debug({ peer, error: String(error) }, "no link");
			if (this.#isRunning) failures.helloFailed(connection, error);
			if (error instanceof VersionMismatch) {
				this.#mismatched.set(connection, error);
				versions.heard(peer, error.theirs);
			}
			if (error instanceof AlthingError) throw error;
			throw unreachable(peer, "it did not complete the Althing handshake", error);
		}
		if (!link.open || !this.#isRunning) throw unreachable(peer, "the link closed immediately");

		this.#links.set(peer, link);
		failures.linked(peer);
		versions.heard(peer, link.remote);
		log.info({ peer, charterVersion: link.remote.charterVersion }, "peer linked");
		this.#remember(peer);
		gate.linked(connection);
		this.#notifyObservers(peer, true);
		return link;
	}

	#remember(peer: PeerId): void {
		this.#deps.dialer.remember(peer).catch((error: unknown) => {
			if (this.#isRunning) this.#deps.log.warn({ peer, error: String(error) }, "address not stored");
		});
	}

	async #dial(peer: PeerId): Promise<Connection> {
		try {
			return await this.#deps.dialer.dial(peer, this.redialer.failing(peer));
		} catch (error) {
			if (this.#isRunning) this.#deps.failures.unanswered(peer, error);
			throw error;
		}
	}

	#remove(link: Link): void {
		if (this.#links.get(link.peer) !== link) return;
		this.#links.delete(link.peer);
		this.#deps.log.info({ peer: link.peer }, "peer lost");
		// A spare connection on a path that has gone silent would otherwise be chosen for the next link.
		const { nowMs, lastSeenOn, limits } = this.#deps;
		if (this.#isRunning)
			this.leave(link.peer, (spare) => nowMs() - (lastSeenOn(spare) ?? 0) > limits.silenceMs);
		this.#notifyObservers(link.peer, false);
		this.redialer.poke(link.peer);
	}

	#notifyObservers(peer: PeerId, connected: boolean): void {
		for (const observer of this.#observers) {
			try {
				observer(peer, connected);
			} catch (error) {
				this.#deps.log.warn({ peer, error: String(error) }, "peer observer failed");
			}
		}
	}
}
