/** The libp2p implementation of the network port. Connects links, payload transfers, discovery and gossip. */
import { performance } from "node:perf_hooks";
import type { Connection } from "@libp2p/interface";
import { peerIdFromString } from "@libp2p/peer-id";
import { Counter } from "prom-client";
import { AlthingError } from "../../../crypto/error.ts";
import type { PeerId } from "../../../crypto/primitives/identity.ts";
import { SPOKEN } from "../../../protocols/version.ts";
import { buildId } from "../../build.ts";
import { checkName, checkPacket, Handlers, type Openness } from "../channels.ts";
import type {
	AnnouncementHandler,
	Network,
	Packet,
	PeerState,
	RequestHandler,
	SendOptions,
} from "../port.ts";
import { listenError, reachabilityNotes } from "./discovery/addresses.ts";
import { Dialer } from "./discovery/dialer.ts";
import { type Discovered, Discovery } from "./discovery/discovery.ts";
import { LinkFailures } from "./discovery/linkFailures.ts";
import { MemberSearch } from "./discovery/memberSearch.ts";
import { Redialer } from "./discovery/redial.ts";
import { pushChanges } from "./discovery/selfUpdates.ts";
import { Gate } from "./gate.ts";
import { Gossip } from "./gossip.ts";
import { Conduct, PROTOCOL_FAULT_POINTS } from "./limits/conduct.ts";
import { type Permit, PermitPool } from "./limits/permits.ts";
import { TrafficMeter } from "./limits/traffic.ts";
import { Heartbeat } from "./links/heartbeat.ts";
import { type Hello, readRefusal, VersionMismatch } from "./links/hello.ts";
import { Link, unreachable } from "./links/link.ts";
import { PeerVersions } from "./links/peerVersions.ts";
import { ControlServer } from "./links/serve.ts";
import type { Node } from "./node.ts";
import type { NetworkLimits, NetworkOptions, PeerClass } from "./options.ts";
import { AheadReceiver } from "./payloads/aheadReceiver.ts";
import { MessageSender, requireRoom } from "./payloads/messageSender.ts";
import { payloadTimeoutMs } from "./payloads/payloadFormat.ts";
import { PayloadReceiver } from "./payloads/payloadReceiver.ts";
import { offerOf, PayloadSender } from "./payloads/payloadSender.ts";
import { type RelayState, Relays } from "./relays/relays.ts";
import { relayIdOf } from "./wire/circuits.ts";
import { FRAME, type Frame } from "./wire/frames.ts";
import type { FederationNames } from "./wire/names.ts";

/** How long a message waits for a peer that is being dialed. */
const DIAL_WAIT_MS = 10_000;
/** How long a broken payload waits for the link to come back before it fails. */
const RELINK_MS = 10_000;

export interface NetworkStatus {
	readonly self: PeerId;
	/** The multiaddrs to give to other nodes, including `/p2p/`. */
	readonly addresses: readonly string[];
	readonly peers: readonly PeerState[];
	readonly missingMembers: readonly PeerId[];
	/** Open connections of peers that are not members. */
	readonly strangers: number;
	readonly payloadPermitsTaken: number;
	/** The number of peer faults since startup. */
	readonly faults: number;
	readonly relays: readonly (RelayState & Pick<PeerState, "failure">)[];
	/** Notes on how this node can be reached. */
	readonly notes: readonly string[];
}

/** The network port over libp2p; built by `createLibp2pNetwork`. */
export class Libp2pNetwork implements Network {
	readonly self: PeerId;
	readonly gate: Gate;
	readonly relays: Relays;
	readonly failures: LinkFailures;
	readonly versions: PeerVersions;
	readonly #options: NetworkOptions;
	readonly #limits: NetworkLimits;
	readonly #heartbeat: Heartbeat;
	readonly #names: FederationNames;
	readonly #handlers = new Handlers();
	readonly #traffic: TrafficMeter;
	readonly #conduct: Conduct;
	readonly #received: PayloadReceiver;
	readonly #sender: PayloadSender;
	readonly #messages: MessageSender;
	readonly #server: ControlServer;
	readonly #dialer: Dialer;
	readonly #redialer: Redialer;
	/** Limits concurrent requests per peer, so that the excess queues here rather than being refused. */
	readonly #asking: PermitPool;
	/** Connections whose peer refused this node's hello because of its version. Retrying would not help. */
	readonly #mismatched = new WeakMap<Connection, VersionMismatch>();
	readonly #links = new Map<PeerId, Link>();
	readonly #opening = new Map<PeerId, Promise<Link>>();
	readonly #known = new Map<PeerId, PeerClass>();
	readonly #observers = new Set<(peer: PeerId, connected: boolean) => void>();
	readonly #closers: (() => void | Promise<void>)[] = [];
	readonly #nowMs = (): number => performance.now();
	#node: Node | undefined;
	#gossip: Gossip | undefined;
	#discovery: Discovery | undefined;
	#search: MemberSearch | undefined;
	#state: "new" | "started" | "stopped" = "new";

	constructor(
		options: NetworkOptions,
		self: PeerId,
		limits: NetworkLimits,
		names: FederationNames,
		open: string[],
	) {
		this.self = self;
		this.#options = options;
		this.#limits = limits;
		this.#heartbeat = new Heartbeat(this.#limits.heartbeatMs);
		this.#names = names;
		this.#asking = new PermitPool(Number.POSITIVE_INFINITY, limits.maxConcurrentRequests);
		const { log } = options;
		const classify = (peer: PeerId): PeerClass => options.membership.classify(peer);
		const nameOf = (peer: PeerId): string =>
			options.membership.members().find((member) => member.peer === peer)?.organization ?? peer;
		const ours = { ...SPOKEN, softwareVersion: options.softwareVersion, build: buildId() };
		this.versions = new PeerVersions({ ours, withheld: options.withheld, log, nameOf, nowMs: this.#nowMs });
		this.failures = new LinkFailures({ log, nameOf, isRelay: (peer) => this.relays.uses(peer) });
		this.#conduct = new Conduct({
			limits,
			log,
			nowMs: this.#nowMs,
			classify,
			cut: (peer, code) => this.#cut(peer, code),
			counter: options.metrics && faultCounter(options.metrics),
		});
		this.relays = new Relays({
			self,
			use: options.relay?.use ?? [],
			limits,
			log,
			membership: options.membership,
			lastSeenMs: (peer) => this.#traffic.of(peer).lastSeenMs,
			onReserved: () => {
				for (const peer of this.#redialer.missing()) this.#redialer.poke(peer);
			},
		});
		// Relayed bytes count against the peer at the other end, so that its flood cannot get the relay banned.
		this.#traffic = new TrafficMeter(
			this.#nowMs,
			(peer, sizeBytes) => this.relays.carries(peer) || this.#conduct.bytes(peer, sizeBytes),
		);
		this.gate = new Gate({
			classify,
			conduct: this.#conduct,
			traffic: this.#traffic,
			relays: this.relays,
			maxStrangers: limits.maxStrangers,
			connections: () => this.#node?.getConnections() ?? [],
			open: [...open, names.control, names.payload],
			isLinked: (peer) => this.#links.has(peer),
		});
		this.#received = new PayloadReceiver({
			limits,
			log,
			conduct: this.#conduct,
			accepts: (peer, replyTo) =>
				replyTo === 0 ? classify(peer) === "member" : (this.#links.get(peer)?.isPending(replyTo) ?? false),
		});
		this.#sender = new PayloadSender({
			limits,
			log,
			protocol: names.payload,
			connection: (peer) => this.#openConnection(peer),
		});
		const members = (): number => options.membership.members().length;
		this.#messages = new MessageSender({
			limits,
			payloads: this.#sender,
			members,
			linked: (peer) => this.#links.get(peer),
			reach: (peer, signal) => this.#reach(peer, signal),
		});
		this.#server = new ControlServer({
			limits,
			log,
			handlers: this.#handlers,
			conduct: this.#conduct,
			versions: this.versions,
			payloads: new AheadReceiver({ payloads: this.#received, conduct: this.#conduct, members }),
			classify,
			hello: () => this.#hello(),
			sendPayload: async (peer, blob, replyTo) => {
				const signal = AbortSignal.timeout(payloadTimeoutMs(limits, blob.length));
				return await this.#sender.send(peer, await offerOf(blob, replyTo), blob, signal);
			},
			onHello: (connection, hello) => this.#introduced(connection, hello),
			onMismatch: ({ remotePeer }, { theirs }) => this.versions.heard(remotePeer.toString(), theirs),
		});
		this.#dialer = new Dialer({
			self,
			membership: options.membership,
			bootstrap: options.bootstrap,
			limits,
			relays: this.relays,
			node: () => this.#started().node,
		});
		this.#redialer = new Redialer({
			self,
			capMs: limits.redialCapMs,
			isLinked: (peer) => this.#links.has(peer),
			connect: async (peer) => {
				await this.#link(peer);
			},
		});
	}

	/** Starts listening and dialing. Rejects with `network.port_taken`, which names the port. */
	async start(node: Node, closeStore: () => Promise<void>): Promise<void> {
		this.#node = node;
		this.#closers.push(closeStore);
		this.#gossip = new Gossip({
			self: this.self,
			pubsub: node.services.pubsub,
			names: this.#names,
			handlers: this.#handlers,
			conduct: this.#conduct,
			log: this.#options.log,
			classify: (peer) => this.#options.membership.classify(peer),
		});
		this.#discovery = new Discovery({
			dht: node.services.dht,
			self: node.peerId,
			provider: this.#names.provider,
			log: this.#options.log,
		});
		const { membership } = this.#options;
		this.#search = new MemberSearch({
			discovery: this.#discovery,
			discover: () => this.discover(),
			isMember: () => membership.classify(this.self) === "member",
			missesSomebody: () =>
				membership.members().length === 0 ||
				this.#redialer.missing().some((peer) => this.#connections(peer).length === 0),
			longestPauseMs: this.#limits.discoveryIntervalMs,
		});
		this.#watch(node);
		await node.handle(this.#names.control, (stream, connection) => this.#server.handle(stream, connection), {
			// Allow one stream in use and one being replaced after a break that the peer has not noticed yet.
			maxInboundStreams: 2,
			maxOutboundStreams: 2,
			runOnLimitedConnection: true,
		});
		await node.handle(
			this.#names.payload,
			(stream, connection) => this.#received.handle(stream, connection),
			{
				maxInboundStreams: 8,
				maxOutboundStreams: 8,
				runOnLimitedConnection: true,
			},
		);
		try {
			await node.start();
		} catch (error) {
			await closeStore();
			throw listenError(error, this.#options.listen);
		}
		this.#state = "started";
		pushChanges(node, () => node.services.identifyPush.push());
		this.#closers.push(this.#options.membership.onChange(() => this.#membershipChanged()));
		this.#membershipChanged();
		this.relays.start(node);
		this.#dialer.bootstrap();
		this.#mendGossip();
	}

	/** Closes links, connections and the address book; a second call does nothing. */
	async stop(): Promise<void> {
		if (this.#state !== "started") return;
		this.#state = "stopped";
		this.relays.stop();
		this.#dialer.stop();
		this.#redialer.stop();
		this.#search?.stop();
		this.#discovery?.stop();
		this.#server.acknowledge();
		for (const link of [...this.#links.values()]) link.close(new Error("this node stops"));
		this.#received.stop();
		await this.#node?.stop();
		for (const close of this.#closers) await close();
	}

	/** Multiaddrs at which others can reach this node. */
	addresses(): string[] {
		return (this.#node?.getMultiaddrs() ?? []).map((address) => address.toString());
	}

	async send(to: PeerId, channel: string, packet: Packet, options: SendOptions = {}): Promise<void> {
		checkName(channel);
		checkPacket(packet, this.#limits.maxBlobBytes);
		if (this.#options.membership.classify(to) !== "member") {
			throw new AlthingError(
				"network.refused",
				`${to} is not a member of the charter: nothing is sent to it.`,
				{
					peer: to,
				},
			);
		}
		const frame = await this.#messages.send(to, channel, packet, options).catch((error) => {
			throw timedOut(error, `${to} did not acknowledge a message on "${channel}"`);
		});
		if (frame.type !== FRAME.acknowledge) throw this.#refusal(to, frame);
	}

	onMessage(
		prefix: string,
		handler: (from: PeerId, channel: string, packet: Packet) => void | Promise<void>,
	): () => void {
		return this.#handlers.onMessage(prefix, handler);
	}

	async request(
		to: PeerId,
		method: string,
		packet: Packet,
		options: { timeoutMs?: number; signal?: AbortSignal } = {},
	): Promise<Packet> {
		checkName(method);
		checkPacket(packet, this.#limits.maxBlobBytes);
		const timeout = AbortSignal.timeout(options.timeoutMs ?? this.#limits.acknowledgeMs);
		const signal = options.signal === undefined ? timeout : AbortSignal.any([timeout, options.signal]);
		let permit: Permit | undefined;
		try {
			permit = await this.#asking.acquire(to, signal);
			const { link, transfer } = await this.#prepare(to, packet, signal);
			// Flush acknowledgments first, so that the peer knows which of its messages arrived.
			this.#server.acknowledge(to);
			const frame = await link.ask(FRAME.request, method, packet, transfer, signal);
			if (frame.type !== FRAME.response) throw this.#refusal(to, frame);
			if (frame.transfer === "") return { body: frame.body };
			const blob = this.#received.claim(to, frame.transfer);
			if (blob === undefined) throw unreachable(to, "the payload of its answer was lost");
			return { body: frame.body, blob };
		} catch (error) {
			throw timedOut(error, `${to} did not answer "${method}"`);
		} finally {
			permit?.release();
		}
	}

	onRequest(method: string, handler: RequestHandler, options: { open?: Openness } = {}): () => void {
		return this.#handlers.onRequest(method, handler, options.open ?? "members");
	}

	async announce(topic: string, body: Uint8Array): Promise<void> {
		await this.#started().gossip.announce(topic, body);
	}

	onAnnouncement(topic: string, handler: AnnouncementHandler): () => void {
		return this.#started().gossip.subscribe(topic, handler);
	}

	peers(): readonly PeerState[] {
		const peers = new Set<PeerId>(this.#options.membership.members().map((member) => member.peer));
		for (const peer of this.#links.keys()) peers.add(peer);
		peers.delete(this.self);
		return [...peers].map((peer) => {
			const { bytesIn, bytesOut, lastSeenMs } = this.#traffic.of(peer);
			const link = this.#links.get(peer);
			const addresses = this.#dialer.addressesOf(peer);
			return {
				peer,
				connected: link !== undefined,
				rttMs: link?.rttMs,
				lastSeenMs,
				addresses,
				bytesIn,
				bytesOut,
				...this.versions.of(peer),
				...(link === undefined && { failure: this.failures.of(peer) }),
			};
		});
	}

	/** Counts a protocol fault against a peer. Repeated faults cause a temporary ban. */
	reportFault(peer: PeerId, code: string): void {
		this.#conduct.fault(peer, code, PROTOCOL_FAULT_POINTS);
	}

	onPeerChange(handler: (peer: PeerId, connected: boolean) => void): () => void {
		this.#observers.add(handler);
		return () => this.#observers.delete(handler);
	}

	/** Asks the DHT for the federation's nodes; their addresses feed the redial loop. */
	async discover(): Promise<Discovered[]> {
		const found = await this.#started().discovery.find();
		for (const { peer, addresses } of found) this.learn(peer, addresses);
		return found;
	}

	/** Adds addresses for a peer, e.g. from a ticket. Invalid multiaddrs are dropped. */
	learn(peer: PeerId, addresses: readonly string[]): void {
		if (this.#dialer.learn(peer, addresses) && !this.#links.has(peer)) this.#redialer.poke(peer);
	}

	/** Returns the network's status for `doctor`. */
	status(): NetworkStatus {
		const addresses = this.addresses();
		return {
			self: this.self,
			addresses,
			peers: this.peers(),
			missingMembers: this.#redialer.missing(),
			strangers: this.gate.strangers(),
			payloadPermitsTaken: this.#received.permitsTaken,
			faults: this.#conduct.faults,
			relays: this.relays
				.states()
				.map((state) => ({ ...state, failure: this.failures.of(relayIdOf(state.address) ?? "") })),
			notes: [...reachabilityNotes(addresses, this.#options), ...this.relays.notes()],
		};
	}

	/** Returns the distinct security protocols that the open connections have negotiated. */
	encryption(): string[] {
		const connections = this.#node?.getConnections() ?? [];
		return [...new Set(connections.map(({ encryption }) => encryption ?? "none"))].sort();
	}

	#started(): { node: Node; gossip: Gossip; discovery: Discovery } {
		if (this.#node === undefined || this.#gossip === undefined || this.#discovery === undefined) {
			throw new AlthingError("network.not_started", "The network has not been started.");
		}
		return { node: this.#node, gossip: this.#gossip, discovery: this.#discovery };
	}

	#hello(): Hello {
		return {
			...this.versions.announced,
			federation: this.#names.tag,
			charterVersion: this.#options.charterVersion(),
			messagesPerSecond: this.#limits.messagesPerSecond,
			maxBlobBytes: this.#limits.maxBlobBytes,
			aheadMemoryBytes: this.#received.aheadMemoryBytes,
		};
	}

	/** Obtains a link and delivers a request's payload to the peer. */
	async #prepare(to: PeerId, packet: Packet, signal: AbortSignal): Promise<{ link: Link; transfer: string }> {
		let link = await this.#reach(to, signal);
		if (packet.blob === undefined || packet.blob.length === 0) return { link, transfer: "" };
		requireRoom(link, packet.blob.length);
		const transfer = await this.#sender.send(to, await offerOf(packet.blob, 0), packet.blob, signal);
		if (!link.open) link = await this.#reach(to, signal);
		return { link, transfer };
	}

	/** Returns the link to a peer, dialing once if there is none. Fails immediately while dials are failing. */
	async #reach(peer: PeerId, signal: AbortSignal): Promise<Link> {
		const link = this.#links.get(peer);
		if (link !== undefined) return link;
		if (this.#state !== "started") throw unreachable(peer, "this node is stopped");
		if (peer === this.self) throw unreachable(peer, "it is this node");
		const opening = this.#opening.get(peer);
		if (opening === undefined && this.#redialer.failing(peer)) throw unreachable(peer, "recent dials failed");
		const wait = AbortSignal.timeout(DIAL_WAIT_MS);
		try {
			return await withSignal(opening ?? this.#link(peer), AbortSignal.any([signal, wait]));
		} catch (error) {
			if (wait.aborted && !signal.aborted) throw unreachable(peer, "it is still being dialed", error);
			throw error;
		}
	}

	#link(peer: PeerId): Promise<Link> {
		const linked = this.#links.get(peer);
		if (linked !== undefined) return Promise.resolve(linked);
		const opening = this.#opening.get(peer) ?? this.#openLink(peer).finally(() => this.#opening.delete(peer));
		this.#opening.set(peer, opening);
		return opening;
	}

	async #openLink(peer: PeerId): Promise<Link> {
		const existing = this.#connections(peer).at(-1);
		const connection = existing ?? (await this.#dial(peer));
		const mismatch = this.#mismatched.get(connection);
		if (mismatch !== undefined) throw mismatch;
		let link: Link;
		try {
			link = await Link.open(connection, {
				limits: this.#limits,
				heartbeat: this.#heartbeat,
				protocol: this.#names.control,
				hello: () => this.#hello(),
				nowMs: this.#nowMs,
				lastSeenMs: () => this.#traffic.of(peer).lastSeenMs,
				excuses: (from) => this.versions.excuses(from),
				onClose: (closed) => this.#linkClosed(closed),
			});
		} catch (error) {
			this.#options.log.debug({ peer, error: String(error) }, "no link");
			if (this.#state === "started") this.failures.helloFailed(connection, error);
			if (error instanceof VersionMismatch) {
				this.#mismatched.set(connection, error);
				this.versions.heard(peer, error.theirs);
			}
			if (error instanceof AlthingError) throw error;
			throw unreachable(peer, "it did not complete the hello", error);
		}
		if (!link.open || this.#state !== "started") throw unreachable(peer, "the link closed immediately");
		this.#links.set(peer, link);
		this.failures.linked(peer);
		this.versions.heard(peer, link.remote);
		this.#options.log.info({ peer, charterVersion: link.remote.charterVersion }, "peer linked");
		// Connection pruning spares tagged peers. KEEP_ALIVE would enable libp2p's own reconnection.
		void this.#node?.peerStore
			.merge(connection.remotePeer, { tags: { "althing-member": { value: 100 } } })
			.catch(() => {});
		this.gate.linked(peer);
		this.#tell(peer, true);
		return link;
	}

	async #dial(peer: PeerId): Promise<Connection> {
		try {
			return await this.#dialer.dial(peer, this.#redialer.failing(peer));
		} catch (error) {
			if (this.#state === "started") this.failures.unanswered(peer, error);
			throw error;
		}
	}

	async #openConnection(peer: PeerId): Promise<Connection> {
		const open = this.#links.get(peer)?.connection ?? this.#connections(peer).at(-1);
		if (open?.status === "open") return open;
		const until = this.#nowMs() + RELINK_MS;
		for (;;) {
			try {
				return (await this.#link(peer)).connection;
			} catch (error) {
				if (this.#state !== "started" || this.#nowMs() > until) throw error;
				await new Promise((resolve) => setTimeout(resolve, 250));
			}
		}
	}

	#connections(peer: PeerId): Connection[] {
		return (this.#node?.getConnections(peerIdFromString(peer)) ?? []).filter(
			({ status }) => status === "open",
		);
	}

	#introduced(connection: Connection, hello: Hello): void {
		const peer = connection.remotePeer.toString();
		this.versions.heard(peer, hello);
		if (this.#options.membership.classify(peer) === "member") this.#linkSoon(peer);
	}

	#linkSoon(peer: PeerId): void {
		if (this.#state !== "started" || this.#links.has(peer)) return;
		this.#link(peer).catch(() => this.#redialer.poke(peer));
	}

	#linkClosed(link: Link): void {
		if (this.#links.get(link.peer) !== link) return;
		this.#links.delete(link.peer);
		this.#options.log.info({ peer: link.peer }, "peer lost");
		this.#tell(link.peer, false);
		this.#redialer.poke(link.peer);
	}

	#tell(peer: PeerId, connected: boolean): void {
		for (const observer of this.#observers) {
			try {
				observer(peer, connected);
			} catch (error) {
				this.#options.log.warn({ peer, error: String(error) }, "peer observer failed");
			}
		}
	}

	#cut(peer: PeerId, code: string): void {
		const error = new Error(`cut off: ${code}`);
		this.#links.get(peer)?.close(error);
		// Deferred, so that a connection is not aborted during one of its own reads.
		setImmediate(() => {
			for (const connection of this.#connections(peer)) connection.abort(error);
		});
	}

	#watch(node: Node): void {
		node.addEventListener("connection:open", ({ detail }) => {
			const peer = detail.remotePeer.toString();
			this.gate.connectionOpened(peer);
			if (this.#options.membership.classify(peer) === "member") this.#linkSoon(peer);
		});
		node.addEventListener("connection:close", ({ detail }) => {
			this.gate.connectionClosed(detail.remotePeer.toString());
			const link = this.#links.get(detail.remotePeer.toString());
			if (link?.connection === detail) link.close(new Error("the connection closed"));
		});
		node.addEventListener("peer:disconnect", ({ detail }) => {
			const peer = detail.toString();
			this.#conduct.forget(peer);
			if (this.#options.membership.classify(peer) === "member") return;
			this.#traffic.forget(peer);
			this.versions.forget(peer);
		});
		node.addEventListener("peer:identify", ({ detail }) => {
			if (detail.protocols.includes(this.#names.kad)) this.#search?.start();
		});
	}

	/** Reconnects to members that have stopped receiving announcements. */
	#mendGossip(): void {
		const timer = setInterval(() => {
			for (const { peer, connection } of [...this.#links.values()]) {
				if (this.#gossip?.broken(connection)) this.#cut(peer, "network.gossip_broken");
			}
		}, this.#limits.silenceMs);
		timer.unref();
		this.#closers.push(() => clearInterval(timer));
	}

	#membershipChanged(): void {
		if (this.#state !== "started" || this.#node === undefined) return;
		const { membership } = this.#options;
		this.#redialer.want(membership.members().map((member) => member.peer));
		this.#search?.hurry();
		this.relays.membershipChanged();
		const present = new Set(
			this.#node.getConnections().map((connection) => connection.remotePeer.toString()),
		);
		for (const peer of new Set([...present, ...this.#known.keys()])) {
			const before = this.#known.get(peer);
			const now = membership.classify(peer);
			if (now === "member") this.#linkSoon(peer);
			// While an invitation is open, a relay counts as a candidate too.
			const hadRights = before === "member" || (before === "candidate" && !this.relays.carries(peer));
			if (hadRights && now === "stranger") this.#cut(peer, "network.expelled");
		}
		this.#known.clear();
		for (const { peer } of membership.members()) this.#known.set(peer, "member");
		for (const peer of present) this.#known.set(peer, membership.classify(peer));
	}

	#refusal(peer: PeerId, frame: Frame): AlthingError {
		if (frame.type !== FRAME.failure) {
			return new AlthingError(
				"network.malformed",
				`${peer} answered with an unexpected frame of type ${frame.type}.`,
				{ peer },
			);
		}
		const { code, message, handler } = readRefusal(frame.body);
		if (handler) {
			return new AlthingError("network.remote_error", `${peer} answered with an error: ${message}`, {
				peer,
				remoteCode: code,
				remoteMessage: message,
			});
		}
		const known = ["network.too_large", "network.timeout", "network.busy", "network.corrupt"];
		return new AlthingError(known.includes(code) ? code : "network.refused", `${peer} refused: ${message}`, {
			peer,
		});
	}
}

function timedOut(error: unknown, what: string): unknown {
	if (!(error instanceof DOMException) || error.name !== "TimeoutError") return error;
	return new AlthingError("network.timeout", `${what} in time.`, {}, { cause: error });
}

function withSignal<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
	return new Promise((resolve, reject) => {
		const onAbort = (): void => reject(signal.reason);
		signal.addEventListener("abort", onAbort, { once: true });
		promise.then(resolve, reject).finally(() => signal.removeEventListener("abort", onAbort));
		if (signal.aborted) onAbort();
	});
}

function faultCounter(registry: NonNullable<NetworkOptions["metrics"]>): Counter<"code"> {
	const name = "althing_network_faults_total";
	const existing = registry.getSingleMetric(name);
	if (existing !== undefined) return existing as Counter<"code">;
	return new Counter({ name, help: "Faults of peers by code.", labelNames: ["code"], registers: [registry] });
}
