/** Assembles links, payload transfers, discovery and gossip into the network port. */
import { performance } from "node:perf_hooks";
import type { Connection } from "@libp2p/interface";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { PROTOCOL_VERSION } from "#protocols/version.ts";
import { buildId } from "../../build.ts";
import { Handlers, type Openness } from "../channels.ts";
import { PayloadLimits } from "../payloadLimits.ts";
import type {
	AnnouncementHandler,
	Network,
	Packet,
	PeerState,
	RequestHandler,
	RequestOptions,
	SendOptions,
} from "../port.ts";
import { Calls } from "./calls.ts";
import { privateKeyOf } from "./config.ts";
import { listenError, reachabilityNotes, withPeer } from "./discovery/addresses.ts";
import { Dialer } from "./discovery/dialer.ts";
import { type Discovered, Discovery } from "./discovery/discovery.ts";
import { LinkFailures } from "./discovery/linkFailures.ts";
import type { MemberAddresses } from "./discovery/memberAddresses.ts";
import { MemberSearch } from "./discovery/memberSearch.ts";
import { Prober } from "./discovery/prober.ts";
import { pushChanges } from "./discovery/selfUpdates.ts";
import { Gate } from "./gate.ts";
import { Gossip } from "./gossip.ts";
import { Conduct, PROTOCOL_FAULT_POINTS } from "./limits/conduct.ts";
import { TrafficMeter } from "./limits/traffic.ts";
import { LinkPool } from "./linkPool.ts";
import type { Hello } from "./links/hello.ts";
import { PeerVersions } from "./links/peerVersions.ts";
import { ControlServer } from "./links/serve.ts";
import type { Node } from "./node.ts";
import type { Membership, NetworkLimits, NetworkOptions, PeerClass } from "./options.ts";
import { AheadReceiver } from "./payloads/aheadReceiver.ts";
import { PayloadReceiver } from "./payloads/payloadReceiver.ts";
import { offerOf, PayloadSender } from "./payloads/payloadSender.ts";
import { CircuitDetours } from "./relays/detours.ts";
import { Forwarding } from "./relays/forwarding.ts";
import { type RelayState, Relays } from "./relays/relays.ts";
import { relayIdOf } from "./wire/circuits.ts";
import type { FederationNames } from "./wire/names.ts";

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
	readonly forwarding: Forwarding;
	readonly detours: CircuitDetours;
	readonly failures: LinkFailures;
	readonly versions: PeerVersions;
	readonly prober: Prober;
	readonly limits: NetworkLimits;
	readonly #options: NetworkOptions;
	readonly #sizes: PayloadLimits;
	readonly #names: FederationNames;
	readonly #handlers = new Handlers();
	readonly #traffic: TrafficMeter;
	readonly #conduct: Conduct;
	readonly #received: PayloadReceiver;
	readonly #server: ControlServer;
	readonly #dialer: Dialer;
	readonly #links: LinkPool;
	readonly #calls: Calls;
	readonly #closers: (() => void | Promise<void>)[] = [];
	readonly #nowMs = (): number => performance.now();
	#node: Node | undefined;
	#book: MemberAddresses | undefined;
	#gossip: Gossip | undefined;
	#discovery: Discovery | undefined;
	#search: MemberSearch | undefined;
	#isRunning = false;

	constructor(
		options: NetworkOptions,
		self: PeerId,
		limits: NetworkLimits,
		names: FederationNames,
		open: string[],
	) {
		this.self = self;
		this.#options = options;
		this.limits = limits;
		this.#sizes = new PayloadLimits(limits);
		this.#names = names;

		const { log, membership } = options;
		const lastSeenMs = (peer: PeerId): number | undefined => this.#traffic.of(peer).lastSeenMs;
		const classify = (peer: PeerId): PeerClass => membership.classify(peer);
		const nameOf = (peer: PeerId): string =>
			membership.members().find((member) => member.peer === peer)?.organization ?? peer;
		const { softwareVersion, fastRounds = true } = options;
		const ours = { protocolVersion: PROTOCOL_VERSION, softwareVersion, build: buildId(), fastRounds };
		this.versions = new PeerVersions({ ours, log, nameOf });
		this.failures = new LinkFailures({ log, nameOf, isRelay: (peer) => this.relays.uses(peer) });
		this.prober = new Prober({
			privateKey: () => privateKeyOf(options.identitySeed),
			prologue: names.prologue,
			connector: options.connector,
			limits,
		});

		this.#conduct = new Conduct({
			limits,
			log,
			nowMs: this.#nowMs,
			classify,
			cut: (peer, code) => this.#links.cut(peer, code),
			metrics: options.metrics,
		});
		const linkedConnection = (peer: PeerId): Connection | undefined => this.#links.open.get(peer)?.connection;
		this.forwarding = new Forwarding({
			serves: options.relay?.serve === true,
			forwards: options.relay?.forward !== false,
			limits,
			log,
			isMember: (peer) => classify(peer) === "member",
			linkedConnection,
		});
		this.relays = new Relays({
			self,
			use: options.relay?.use ?? [],
			limits,
			log,
			membership,
			lastSeenMs,
			linkedConnection,
			onReserved: () => {
				for (const peer of this.#links.redialer.missing()) this.#links.redialer.poke(peer);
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
			isLinked: (peer) => this.#links.open.has(peer),
		});

		const members = (): number => membership.members().length;
		this.#received = new PayloadReceiver({
			limits,
			sizes: this.#sizes,
			members,
			nowMs: this.#nowMs,
			log,
			conduct: this.#conduct,
			accepts: (peer, replyTo) =>
				replyTo === 0
					? classify(peer) === "member"
					: (this.#links.open.get(peer)?.isPending(replyTo) ?? false),
		});
		const sender = new PayloadSender({
			limits,
			log,
			protocol: names.payload,
			members,
			connection: (peer) => this.#links.connect(peer),
			window: (peer) => this.#links.open.get(peer)?.window,
		});
		this.#server = new ControlServer({
			limits,
			sizes: this.#sizes,
			nowMs: this.#nowMs,
			log,
			handlers: this.#handlers,
			conduct: this.#conduct,
			payloads: new AheadReceiver({ payloads: this.#received, conduct: this.#conduct, members }),
			classify,
			introduce: (peer, introduction) => membership.introduce?.(peer, introduction),
			hello: () => this.#hello(),
			sendPayload: async (peer, blob, replyTo) => await sender.send(peer, await offerOf(blob, replyTo), blob),
			onHello: (connection, hello) => {
				const peer = connection.remotePeer.toString();
				this.versions.heard(peer, hello);
				this.detours.greeted(connection);
				this.#links.linkIfMember(peer);
			},
			onMismatch: ({ remotePeer }, { theirs }) => this.versions.heard(remotePeer.toString(), theirs),
		});

		this.#dialer = new Dialer({
			self,
			membership,
			bootstrap: options.bootstrap,
			limits,
			relays: this.relays,
			node: () => this.#started().node,
			book: () => this.#started().book,
		});
		this.#links = new LinkPool({
			self,
			membership,
			limits,
			log,
			protocol: names.control,
			hello: () => this.#hello(),
			nowMs: this.#nowMs,
			lastSeenOn: (connection) => this.#traffic.lastSeenOn(connection),
			dialer: this.#dialer,
			failures: this.failures,
			versions: this.versions,
			gate: this.gate,
			relays: this.relays,
		});
		this.detours = new CircuitDetours({
			limits,
			membership,
			links: this.#links,
			dialer: this.#dialer,
			relays: this.relays,
			forwarding: this.forwarding,
		});
		this.#calls = new Calls({
			limits,
			sizes: this.#sizes,
			membership,
			links: this.#links,
			sender,
			received: this.#received,
			server: this.#server,
		});
	}

	/** Starts listening and dialing. Rejects with `network.port_taken`, which names the port. */
	async start(node: Node, book: MemberAddresses, closeStore: () => Promise<void>): Promise<void> {
		this.#node = node;
		this.#book = book;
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
				this.#links.redialer.missing().some((peer) => this.#links.connectionsTo(peer).length === 0),
			longestPauseMs: this.limits.discoveryIntervalMs,
		});

		this.#watch(node);
		this.#links.watch(node);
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

		this.#isRunning = true;
		pushChanges(node, () => node.services.identifyPush.push());
		this.#closers.push(membership.onChange(() => this.#followMembership()));
		this.#links.start();
		this.relays.start(node);
		this.#dialer.bootstrap();
		this.#mendGossip();
	}

	/** Closes links, connections and the address book; a second call does nothing. */
	async stop(): Promise<void> {
		if (!this.#isRunning) return;
		this.#isRunning = false;
		this.relays.stop();
		this.#dialer.stop();
		this.prober.stop();
		this.#search?.stop();
		this.#discovery?.stop();
		this.#server.acknowledge();
		this.#links.stop();
		this.#received.stop();
		await this.#node?.stop();
		for (const close of this.#closers) await close();
	}

	/** Multiaddrs at which others can reach this node. */
	addresses(): string[] {
		return (this.#node?.getMultiaddrs() ?? []).map((address) => address.toString());
	}

	/** The configured multiaddrs on which this node accepts connections. */
	get listenAddresses(): readonly string[] {
		return this.#options.listen;
	}

	/** Returns the members that this node keeps links to. May include this node. */
	members(): ReturnType<Membership["members"]> {
		return this.#options.membership.members();
	}

	isLinked(peer: PeerId): boolean {
		return this.#links.open.has(peer);
	}

	connectionsTo(peer: PeerId): Connection[] {
		return this.#links.connectionsTo(peer);
	}

	/** Like {@link connectionsTo}, without those that a member relays because the configured path is broken. */
	configuredConnectionsTo(peer: PeerId): Connection[] {
		return this.connectionsTo(peer).filter((connection) => this.relays.carrierOf(connection) === undefined);
	}

	/** Returns the addresses that this node would dial for a peer, and those at which it has an open connection. */
	async routesTo(peer: PeerId): Promise<string[]> {
		const dialed = this.configuredConnectionsTo(peer).filter(({ direction }) => direction === "outbound");
		const open = dialed.map(({ remoteAddr }) => withPeer(remoteAddr.toString(), peer));
		return [...new Set([...open, ...(await this.#dialer.candidates(peer)).map(String)])];
	}

	/** Tries to link to a member now, whatever the backoff. Resolves within ten seconds, also if that fails. */
	async linkNow(peer: PeerId): Promise<void> {
		this.#links.redialer.poke(peer);
		// `failures` has the reason.
		await this.#links.reach(peer).catch(() => {});
	}

	send(to: PeerId, channel: string, packet: Packet, options: SendOptions = {}): Promise<void> {
		return this.#calls.send(to, channel, packet, options);
	}

	onMessage(
		prefix: string,
		handler: (from: PeerId, channel: string, packet: Packet) => void | Promise<void>,
	): () => void {
		return this.#handlers.onMessage(prefix, handler);
	}

	allowPayloads(channel: string, bytesOf: (peer: PeerId) => number): () => void {
		return this.#sizes.allow(channel, bytesOf);
	}

	request(to: PeerId, method: string, packet: Packet, options: RequestOptions = {}): Promise<Packet> {
		return this.#calls.request(to, method, packet, options);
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
		for (const peer of this.#links.open.keys()) peers.add(peer);
		peers.delete(this.self);
		return [...peers].map((peer) => {
			const { bytesIn, lastSeenMs } = this.#traffic.of(peer);
			const link = this.#links.open.get(peer);
			const addresses = this.#dialer.addressesOf(peer);
			const via = this.detours.carrierOf(peer);
			return {
				peer,
				connected: link !== undefined,
				...(via !== undefined && { via }),
				rttMs: link?.rttMs,
				lastSeenMs,
				addresses,
				bytesIn,
				bytesOut: this.#traffic.deliveredTo(peer, link?.window.unconfirmedBytes ?? 0),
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
		return this.#links.onChange(handler);
	}

	/** Asks the DHT for the federation's nodes; their addresses feed the redial loop. */
	async discover(): Promise<Discovered[]> {
		const found = await this.#started().discovery.find();
		for (const { peer, addresses } of found) this.learn(peer, addresses);
		return found;
	}

	/** Returns every address that this node knows for a peer, starting with the last one that worked. */
	async allAddressesOf(peer: PeerId): Promise<string[]> {
		return [...new Set(await this.#dialer.allAddressesOf(peer))];
	}

	/** Adds addresses for a peer, e.g. from a ticket. Invalid multiaddrs are dropped. */
	learn(peer: PeerId, addresses: readonly string[]): void {
		if (this.#dialer.learn(peer, addresses) && !this.#links.open.has(peer)) this.#links.redialer.poke(peer);
	}

	/** Returns the network's status for `doctor`. */
	status(): NetworkStatus {
		const addresses = this.addresses();
		return {
			self: this.self,
			addresses,
			peers: this.peers(),
			missingMembers: this.#links.redialer.missing(),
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

	#started(): { node: Node; book: MemberAddresses; gossip: Gossip; discovery: Discovery } {
		if (!this.#node || !this.#book || !this.#gossip || !this.#discovery) {
			throw new AlthingError("network.not_started", "The network has not been started.");
		}
		return { node: this.#node, book: this.#book, gossip: this.#gossip, discovery: this.#discovery };
	}

	#hello(): Hello {
		const { introduction } = this.#options.membership;
		return {
			...(introduction && { introduction }),
			...this.versions.announced,
			federation: this.#names.tag,
			charterVersion: this.#options.charterVersion(),
			messagesPerSecond: this.limits.messagesPerSecond,
			maxBlobBytes: this.#sizes.largestBytes,
			aheadMemoryBytes: this.#received.aheadMemoryBytes,
		};
	}

	#watch(node: Node): void {
		node.addEventListener("connection:open", ({ detail }) =>
			this.gate.connectionOpened(detail.remotePeer.toString()),
		);
		node.addEventListener("connection:close", ({ detail }) =>
			this.gate.connectionClosed(detail.remotePeer.toString()),
		);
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
			for (const { peer, connection } of [...this.#links.open.values()]) {
				if (this.#gossip?.broken(connection)) this.#links.cut(peer, "network.gossip_broken");
			}
		}, this.limits.silenceMs);
		timer.unref();
		this.#closers.push(() => clearInterval(timer));
	}

	#followMembership(): void {
		if (!this.#isRunning) return;
		this.#search?.hurry();
		this.relays.membershipChanged();
		this.#links.followMembership();
	}
}
