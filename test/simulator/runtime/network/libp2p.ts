/** Takes the place of node/network/libp2p/index.ts: the simulated network, with what the daemon needs beyond the port. */
import { rememberHash, sha256 } from "#crypto/primitives/hash.ts";
import { type PeerId, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { buildId } from "#node/build.ts";
import { PeerVersions } from "#node/network/libp2p/links/peerVersions.ts";
import type { NetworkStatus } from "#node/network/libp2p/network.ts";
import { DEFAULT_LIMITS, type NetworkOptions } from "#node/network/libp2p/options.ts";
import type { Network, Packet, PeerState } from "#node/network/port.ts";
import { PROTOCOL_VERSION } from "#protocols/version.ts";
import type { SimulatedNetwork } from "#testnet/simulate/network.ts";
import { currentProcess, type SimulatedProcess } from "../system/process.ts";
import { Dialing, formatAddress } from "./dialing.ts";
import type { Endpoint, Internet, NetworkHost } from "./internet.ts";

export { requireListenable } from "#node/network/libp2p/discovery/addresses.ts";

export async function createLibp2pNetwork(options: NetworkOptions): Promise<Network> {
	return new NodeNetwork(currentProcess() as SimulatedProcess, options);
}

class NodeNetwork implements Network, Endpoint {
	readonly self: PeerId;
	readonly host: NetworkHost;
	readonly process: SimulatedProcess;
	readonly options: NetworkOptions;
	readonly versions: PeerVersions;
	readonly detours: SimulatedNetwork["detours"] & { carrierOf(peer: PeerId): PeerId | undefined };
	readonly prober: Dialing;
	readonly failures: Dialing;
	readonly limits = DEFAULT_LIMITS;
	readonly relays = { addresses: () => [], hurry() {} };
	readonly #internet: Internet;
	readonly #network: SimulatedNetwork;
	readonly #unfollow: () => void;
	/** The nodes that have this node's hello, and the introduction that it held. */
	readonly #greeted = new WeakMap<Endpoint, Uint8Array | undefined>();
	#faults = 0;

	constructor(process: SimulatedProcess, options: NetworkOptions) {
		this.self = signingKeyFromSeed(options.identitySeed).peer;
		this.host = process.host as NetworkHost;
		this.process = process;
		this.options = options;
		this.versions = new PeerVersions({
			ours: {
				protocolVersion: PROTOCOL_VERSION,
				fastRounds: options.fastRounds ?? true,
				softwareVersion: options.softwareVersion,
				build: buildId(),
			},
			log: options.log,
			nameOf: (peer) => peer,
		});
		this.prober = new Dialing(this);
		this.failures = this.prober;

		const { internet } = this.host;
		this.#internet = internet;
		internet.closeEndpoints(this.host);
		this.#network = internet.world.join(this.self, options.membership, process);
		this.#network.forwards = options.relay?.forward !== false;
		const { detours } = this.#network;
		this.detours = {
			...detours,
			carrierOf: (peer) => this.#network.peers().find((state) => state.peer === peer)?.via,
			linkDirectly: (peer) => {
				const other = internet.hosts.get(peer);
				if (other !== undefined) internet.wires.dialNow(this.host, other);
				return detours.linkDirectly(peer);
			},
		};
		internet.hosts.set(this.self, this.host);
		internet.endpoints.set(this.self, this);
		this.#unfollow = options.membership.onChange(() => internet.refresh());
		// A relayed link opens without a change of the wires, and has its hellos too.
		this.#network.onPeerChange((peer) => {
			this.greet();
			internet.endpoints.get(peer)?.greet();
		});
		internet.wires.dialAll(this.host);
		internet.refresh();
	}

	greet(): void {
		const { introduction } = this.options.membership;
		for (const other of this.#internet.endpoints.values() as Iterable<NodeNetwork>) {
			if (!this.process.isAlive || this.#internet.world.reach(this.self, other.self) === undefined) {
				this.#greeted.delete(other);
				continue;
			}
			if (!this.#greeted.has(other)) other.versions.heard(this.self, this.versions.announced);
			const theirs = other.options.membership;
			const isNew = introduction !== undefined && this.#greeted.get(other) === undefined;
			// Each reading encodes the introduction anew, and a pending one is recognized by its identity.
			if (isNew || introduction === undefined) this.#greeted.set(other, introduction);
			if (isNew) this.#introduce(other, introduction, theirs);
		}
	}

	close(): void {
		if (this.#internet.endpoints.get(this.self) !== this) return;
		this.#unfollow();
		this.#internet.endpoints.delete(this.self);
		this.#network.stop();
	}

	async stop(): Promise<void> {
		this.close();
	}

	send(to: PeerId, channel: string, packet: Packet): Promise<void> {
		// The audit log takes a payload's hash from the network.
		if (packet.blob !== undefined) rememberHash(packet.blob, sha256(packet.blob));
		return this.#transmit("message", to, channel, packet, () => this.#network.send(to, channel, packet));
	}

	request: Network["request"] = (to, method, packet, options) =>
		this.#transmit("request", to, method, packet, () => this.#network.request(to, method, packet, options));

	onRequest: Network["onRequest"] = (method, handler, options) => {
		const serve: typeof handler = async (from, packet) => {
			const answer = await handler(from, packet);
			return await this.#transmit("answer", from, method, answer, async () => answer);
		};
		return this.#network.onRequest(method, serve, options);
	};

	announce(topic: string, body: Uint8Array): Promise<void> {
		return this.#transmit("announcement", undefined, topic, { body }, () =>
			this.#network.announce(topic, body),
		);
	}

	onMessage: Network["onMessage"] = (prefix, handler) => this.#network.onMessage(prefix, handler);
	onAnnouncement: Network["onAnnouncement"] = (topic, handler) =>
		this.#network.onAnnouncement(topic, handler);
	onPeerChange: Network["onPeerChange"] = (handler) => this.#network.onPeerChange(handler);
	allowPayloads: SimulatedNetwork["allowPayloads"] = (...given) => this.#network.allowPayloads(...given);

	peers(): PeerState[] {
		const states = new Map(this.#network.peers().map((state) => [state.peer, state]));
		const peers = new Set(this.members().map(({ peer }) => peer));
		for (const { peer, connected } of states.values()) if (connected) peers.add(peer);
		peers.delete(this.self);
		return [...peers].map((peer) => {
			const state = states.get(peer) ?? { peer, connected: false, bytesIn: 0, bytesOut: 0 };
			const failure = state.connected ? {} : { failure: this.failures.of(peer) };
			return { ...state, addresses: this.prober.findAddresses(peer), ...this.versions.of(peer), ...failure };
		});
	}

	status(): NetworkStatus {
		const peers = this.peers();
		return {
			self: this.self,
			addresses: this.addresses(),
			peers,
			missingMembers: peers.flatMap(({ peer, connected }) => (connected ? [] : peer)),
			strangers: 0,
			payloadPermitsTaken: 0,
			faults: this.#faults,
			relays: [],
			notes: [],
		};
	}

	get listenAddresses(): readonly string[] {
		return this.options.listen;
	}

	async linkNow(peer: PeerId): Promise<void> {
		const host = this.#internet.hosts.get(peer);
		if (host !== undefined) this.#internet.wires.dialNow(this.host, host);
	}

	reportFault(peer: PeerId, code: string): void {
		this.#faults++;
		this.options.log.warn({ peer, code }, "peer fault");
	}

	addresses = () => [formatAddress(this.host, this.self)];
	members = () => this.options.membership.members();
	isLinked = (peer: PeerId) =>
		this.#isCandidateAt(peer) ||
		this.#network.peers().some((state) => state.peer === peer && state.connected);
	routesTo = async (peer: PeerId) => this.prober.findAddresses(peer);
	allAddressesOf = this.routesTo;
	connectionsTo = (peer: PeerId) => (this.isLinked(peer) ? this.prober.listConnections(peer) : []);
	configuredConnectionsTo = (peer: PeerId) => (this.detours.carrierOf(peer) ? [] : this.connectionsTo(peer));
	encryption = () => ["/noise"];
	learn(): void {}

	/** The simulated world reports only the links between members, but a candidate has one to its inviter too. */
	#isCandidateAt(peer: PeerId): boolean {
		const standing = this.#internet.endpoints.get(peer)?.options.membership.classify(this.self);
		return standing === "candidate" && this.#internet.world.reach(this.self, peer) !== undefined;
	}

	/** A node that is turned away keeps dialing, and each hello introduces it again. */
	#introduce(
		other: NodeNetwork,
		introduction: Uint8Array,
		theirs: NetworkOptions["membership"],
		pauseMs = 150,
	): void {
		other.process.after(pauseMs, () => {
			const isCurrent = this.process.isAlive && this.#greeted.get(other) === introduction;
			if (!isCurrent || theirs.classify(this.self) === "member") return;
			theirs.introduce?.(this.self, introduction);
			this.#introduce(other, introduction, theirs, Math.min(2 * pauseMs, DEFAULT_LIMITS.redialCapMs));
		});
	}

	async #transmit<Result>(
		kind: Parameters<Internet["report"]>[0],
		to: PeerId | undefined,
		channel: string,
		packet: Packet,
		transmit: () => Promise<Result>,
	): Promise<Result> {
		if (!this.process.isAlive) return new Promise(() => {});
		if (to === undefined || this.#internet.world.reach(this.self, to) !== undefined)
			this.#internet.report(kind, this.host, to, channel, packet);
		try {
			return await transmit();
		} catch (error) {
			// Another process may have caused the failure, and this one may be paused or dead.
			return await this.process.later(0, () => Promise.reject(error));
		}
	}
}
