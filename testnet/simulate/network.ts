/**
 * An in-memory network for tests and simulations, with seeded latency, loss, partitions and broken links in virtual
 * or real time. It passes the same contract tests as libp2p (`test/node/network/contract.ts`). It encrypts nothing
 * and must not carry real data.
 *
 * ```ts
 * const clock = new VirtualClock();
 * const world = new SimulatedWorld({ clock, seed: 1, latencyMs: [5, 30] });
 * const a = world.join(peerA, membershipA);
 * clock.advance(1000);
 * ```
 */
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { checkName, checkPacket, Handlers, type Openness, tooLarge } from "../../node/network/channels.ts";
import { PayloadLimits } from "../../node/network/payloadLimits.ts";
import {
	type AnnouncementHandler,
	MAX_ANNOUNCEMENT_BYTES,
	MAX_JOB_PAYLOAD_BYTES,
	type Network,
	type Packet,
	type PeerState,
	type RequestHandler,
	type RequestOptions,
} from "../../node/network/port.ts";
import { type LinkCondition, namePair, Routes } from "./routes.ts";

/** A simulation's source of time. */
export interface SimulationClock {
	nowMs(): number;
	/** Calls back after `delayMs`. Returns a function that cancels the timer. */
	after(delayMs: number, callback: () => void): () => void;
}

export const realClock: SimulationClock = {
	nowMs: () => performance.now(),
	after: (delayMs, callback) => {
		const timer = setTimeout(callback, delayMs);
		return () => clearTimeout(timer);
	},
};

interface Due {
	readonly atMs: number;
	readonly order: number;
	/** The callback, or undefined once it is canceled. */
	callback: (() => void) | undefined;
}

/**
 * A clock that advances only on request. Simultaneous callbacks run in the order in which they were
 * scheduled.
 */
export class VirtualClock implements SimulationClock {
	#nowMs = 0;
	#order = 0;
	readonly #heap: Due[] = [];

	nowMs(): number {
		return this.#nowMs;
	}

	after(delayMs: number, callback: () => void): () => void {
		const due: Due = { atMs: this.#nowMs + Math.max(0, delayMs), order: this.#order++, callback };
		push(this.#heap, due);
		return () => {
			due.callback = undefined;
		};
	}

	/** Runs the next callback. Returns false if there is none. */
	step(): boolean {
		for (;;) {
			const due = pop(this.#heap);
			if (due === undefined) return false;
			if (due.callback === undefined) continue;
			this.#nowMs = due.atMs;
			due.callback();
			return true;
		}
	}

	/**
	 * Runs everything due within `byMs`, letting promise continuations run after each
	 * callback, since those set further timers.
	 */
	async advance(byMs: number): Promise<void> {
		const untilMs = this.#nowMs + byMs;
		await settle();
		while ((this.#heap[0]?.atMs ?? Number.POSITIVE_INFINITY) <= untilMs) {
			this.step();
			await settle();
		}
		this.#nowMs = untilMs;
	}
}

/** All promise continuations run before a macrotask does. */
function settle(): Promise<void> {
	return new Promise((resolve) => setImmediate(resolve));
}

function before(a: Due, b: Due): boolean {
	return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}

function push(heap: Due[], due: Due): void {
	let at = heap.push(due) - 1;
	while (at > 0) {
		const parent = (at - 1) >> 1;
		if (!before(due, heap[parent] as Due)) break;
		heap[at] = heap[parent] as Due;
		at = parent;
	}
	heap[at] = due;
}

function pop(heap: Due[]): Due | undefined {
	const top = heap[0];
	const last = heap.pop();
	if (top === undefined || last === undefined || heap.length === 0) return top;
	let at = 0;
	for (;;) {
		let child = 2 * at + 1;
		if (child >= heap.length) break;
		if (child + 1 < heap.length && before(heap[child + 1] as Due, heap[child] as Due)) child += 1;
		if (!before(heap[child] as Due, last)) break;
		heap[at] = heap[child] as Due;
		at = child;
	}
	heap[at] = last;
	return top;
}

/** xorshift32: reproducible, for simulations only; keys and noise never come from it. */
function seededGeneratorForTests(seed: number): () => number {
	let state = seed | 0 || 0x9e3779b9;
	return () => {
		state ^= state << 13;
		state ^= state >>> 17;
		state ^= state << 5;
		return (state >>> 0) / 2 ** 32;
	};
}

export interface SimulatedMembership {
	classify(peer: PeerId): "member" | "candidate" | "stranger";
}

export interface WorldOptions {
	readonly clock: SimulationClock;
	readonly seed: number;
	/** One-way latency in ms, drawn uniformly from the interval. */
	readonly latencyMs?: readonly [number, number];
	/** The bandwidth of every link. A packet's transfer time is added to its latency. */
	readonly bytesPerSecond?: number;
	/**
	 * The probability that a packet or its reply is lost. The sender gets `network.unreachable`, as it would
	 * after a broken connection.
	 */
	readonly lossRate?: number;
	readonly maxBlobBytes?: number;
	readonly acknowledgeMs?: number;
	/** Supplies the condition of every direct link, instead of `setLink`. Call `changed` when an answer changes. */
	readonly findLink?: (a: PeerId, b: PeerId) => LinkCondition;
}

const OPEN: LinkCondition = { state: "open" };
const DOWN: LinkCondition = { state: "down" };

/** The simulated nodes and the links between them. */
export class SimulatedWorld {
	readonly clock: SimulationClock;
	readonly maxBlobBytes: number;
	readonly acknowledgeMs: number;
	readonly #random: () => number;
	readonly #latencyMs: readonly [number, number];
	readonly #bytesPerSecond: number;
	readonly #nodes = new Map<PeerId, SimulatedNetwork>();
	readonly #side = new Map<PeerId, number>();
	readonly #links = new Map<string, LinkCondition>();
	readonly #findLink: (a: PeerId, b: PeerId) => LinkCondition;
	/** The packets that wait on a stalled link. */
	readonly #stalled: (() => void)[] = [];
	readonly routes = new Routes((a, b) => this.findDirectLink(a, b));
	lossRate: number;

	constructor(options: WorldOptions) {
		this.clock = options.clock;
		this.maxBlobBytes = options.maxBlobBytes ?? 128 * 1024 * 1024;
		this.acknowledgeMs = options.acknowledgeMs ?? 30_000;
		this.lossRate = options.lossRate ?? 0;
		this.#random = seededGeneratorForTests(options.seed);
		this.#latencyMs = options.latencyMs ?? [0, 0];
		this.#bytesPerSecond = options.bytesPerSecond ?? Number.POSITIVE_INFINITY;
		this.#findLink = options.findLink ?? ((a, b) => this.#links.get(namePair(a, b)) ?? OPEN);
	}

	/**
	 * Adds a node, which may have left earlier.
	 * @param clock runs this node's handlers and timeouts
	 */
	join(self: PeerId, membership: SimulatedMembership, clock = this.clock): SimulatedNetwork {
		if (this.#nodes.has(self)) {
			throw new AlthingError("network.already_joined", `${self} is already in the simulated world.`);
		}
		const node = new SimulatedNetwork(this, self, membership, clock);
		this.#nodes.set(self, node);
		this.changed();
		return node;
	}

	leave(self: PeerId): void {
		this.#nodes.delete(self);
		this.changed();
	}

	/** Partitions the network into groups. Peers that are not listed form one more group. */
	partition(...groups: readonly (readonly PeerId[])[]): void {
		this.#side.clear();
		groups.forEach((group, index) => {
			for (const peer of group) this.#side.set(peer, index + 1);
		});
		this.changed();
	}

	heal(): void {
		this.partition();
	}

	/** Breaks, stalls, slows or repairs the direct link of one pair. */
	setLink(a: PeerId, b: PeerId, condition: LinkCondition): void {
		this.#links.set(namePair(a, b), condition);
		this.changed();
	}

	/** Makes every node recheck its connections. Call this after a membership change. */
	changed(): void {
		do for (const node of this.#nodes.values()) node.recheck();
		while (this.routes.dropBroken());
		for (const retry of this.#stalled.splice(0)) retry();
	}

	/** Closes a pair's link, and opens it again through a third node or directly. */
	reroute(from: PeerId, to: PeerId, via?: PeerId): void {
		this.routes.reroute(from, to, via, () => this.changed());
		this.changed();
	}

	findDirectLink(a: PeerId, b: PeerId): LinkCondition {
		if (a === b || !this.#nodes.has(a) || !this.#nodes.has(b)) return DOWN;
		return (this.#side.get(a) ?? 0) === (this.#side.get(b) ?? 0) ? this.#findLink(a, b) : DOWN;
	}

	/** Calls `arrive` on the receiver's clock after the delay, or later if the link is stalled by then. */
	transmit(from: PeerId, to: SimulatedNetwork, delayMs: number, arrive: () => void): void {
		to.clock.after(delayMs, () => {
			const isStalled = this.routes.findLegs(from, to.self)?.some(({ state }) => state === "stalled");
			if (isStalled) this.#stalled.push(() => this.transmit(from, to, 0, arrive));
			else arrive();
		});
	}

	nodes(): Iterable<SimulatedNetwork> {
		return this.#nodes.values();
	}

	/** Returns the destination node if it is reachable. */
	reach(from: PeerId, to: PeerId): SimulatedNetwork | undefined {
		return this.routes.findLegs(from, to) && this.#nodes.get(to);
	}

	/** Draws a packet's time on its way, and counts it for a member that carries the link. */
	drawDelayMs(from: PeerId, to: PeerId, sizeBytes: number): number {
		const detour = this.routes.findDetour(from, to);
		if (detour !== undefined) detour.sizeBytes += sizeBytes;
		const [least, most] = this.#latencyMs;
		let delayMs = 0;
		for (const { latencyMs = 0, bytesPerSecond = this.#bytesPerSecond } of this.routes.findLegs(from, to) ?? [
			OPEN,
		])
			delayMs += least + (most - least) * this.#random() + (sizeBytes / bytesPerSecond) * 1000 + latencyMs;
		return delayMs;
	}

	loses(): boolean {
		return this.lossRate > 0 && this.#random() < this.lossRate;
	}
}

interface Announcement {
	readonly author: PeerId;
	readonly topic: string;
	readonly body: Uint8Array;
	/** The nodes that it has been sent to over an open link. */
	readonly reached: Set<SimulatedNetwork>;
}

interface Counters {
	bytesIn: number;
	bytesOut: number;
	rttMs: number | undefined;
	lastSeenMs: number | undefined;
}

export class SimulatedNetwork implements Network {
	readonly self: PeerId;
	readonly clock: SimulationClock;
	/** Links through a third member. */
	readonly detours = {
		linkThrough: (peer: PeerId, via: PeerId): Promise<void> => this.#linkThrough(peer, via),
		linkDirectly: (peer: PeerId): Promise<boolean> => this.#linkDirectly(peer),
		carried: () =>
			this.#world.routes
				.listDetours()
				.flatMap(({ pair, via, sizeBytes }) => (via === this.self ? { pair, sizeBytes } : [])),
	};
	/** Whether this node relays for other members, as `network.relay.forward` decides. */
	forwards = true;
	readonly #world: SimulatedWorld;
	readonly #membership: SimulatedMembership;
	readonly #sizes: PayloadLimits;
	readonly #handlers = new Handlers();
	readonly #observers = new Set<(peer: PeerId, connected: boolean) => void>();
	readonly #connected = new Set<PeerId>();
	readonly #heard = new WeakSet<Announcement>();
	readonly #counters = new Map<PeerId, Counters>();
	/** Packets in transit, in one FIFO queue per receiver and channel. */
	readonly #lanes = new WeakMap<SimulatedNetwork, Map<string, { arrive: (() => void) | undefined }[]>>();
	/** Callbacks that fail the pending requests to each peer. */
	readonly #pending = new Map<PeerId, Set<() => void>>();

	constructor(world: SimulatedWorld, self: PeerId, membership: SimulatedMembership, clock: SimulationClock) {
		this.#world = world;
		this.clock = clock;
		this.#sizes = new PayloadLimits({
			maxBlobBytes: world.maxBlobBytes,
			maxJobBlobBytes: MAX_JOB_PAYLOAD_BYTES,
		});
		this.self = self;
		this.#membership = membership;
	}

	/** Simulates a crash. Packets in transit to or from this node are lost. */
	stop(): void {
		this.#world.leave(this.self);
		this.recheck();
	}

	async send(to: PeerId, channel: string, packet: Packet): Promise<void> {
		checkName(channel);
		checkPacket(packet, this.#sizes.of(to, channel));
		if (this.#membership.classify(to) !== "member") {
			throw new AlthingError(
				"network.refused",
				`${to} is not a member of the charter: nothing is sent to it.`,
			);
		}
		await this.#carry(to, channel, packet, this.#world.acknowledgeMs, (remote, received, answer) => {
			const settle = remote.#receive(this.self, channel, received);
			answer(16, settle);
		});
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

	async request(to: PeerId, method: string, packet: Packet, options: RequestOptions = {}): Promise<Packet> {
		checkName(method);
		checkPacket(packet, this.#world.maxBlobBytes);
		const timeoutMs = options.timeoutMs ?? this.#world.acknowledgeMs;
		const answerBytes = Math.max(this.#world.maxBlobBytes, options.answerBytes ?? 0);
		const answered = this.#carry<Packet>(
			to,
			`request ${method}`,
			packet,
			timeoutMs,
			(remote, received, answer) => {
				void remote.#serve(this.self, method, received, answerBytes).then(
					(response) => answer(sizeOf(response), () => copy(response)),
					(error) =>
						answer(16, () => {
							throw error;
						}),
				);
			},
		);
		const { signal } = options;
		if (signal === undefined) return await answered;
		return await new Promise((resolve, reject) => {
			const onAbort = (): void => reject(signal.reason);
			signal.addEventListener("abort", onAbort, { once: true });
			answered.then(resolve, reject).finally(() => signal.removeEventListener("abort", onAbort));
			if (signal.aborted) onAbort();
		});
	}

	onRequest(method: string, handler: RequestHandler, options: { open?: Openness } = {}): () => void {
		return this.#handlers.onRequest(method, handler, options.open ?? "members");
	}

	async announce(topic: string, body: Uint8Array): Promise<void> {
		checkName(topic);
		if (body.length > MAX_ANNOUNCEMENT_BYTES) {
			throw tooLarge("announcement", body.length, MAX_ANNOUNCEMENT_BYTES);
		}
		this.#spread({ author: this.self, topic, body: body.slice(), reached: new Set([this]) });
	}

	onAnnouncement(topic: string, handler: AnnouncementHandler): () => void {
		const remove = this.#handlers.onAnnouncement(topic, handler);
		return () => void remove();
	}

	peers(): readonly PeerState[] {
		const known = new Set([...this.#connected, ...this.#counters.keys()]);
		return [...known].map((peer) => ({
			peer,
			connected: this.#connected.has(peer),
			addresses: [],
			...this.#describeDetour(peer),
			...this.#count(peer),
		}));
	}

	onPeerChange(handler: (peer: PeerId, connected: boolean) => void): () => void {
		this.#observers.add(handler);
		return () => this.#observers.delete(handler);
	}

	/** Recomputes the reachable peers, and notifies observers of changes. */
	recheck(): void {
		const reachable = new Set<PeerId>();
		for (const node of this.#world.nodes()) {
			const mutual =
				this.#world.reach(this.self, node.self) !== undefined &&
				this.#membership.classify(node.self) === "member" &&
				node.#membership.classify(this.self) === "member";
			if (mutual) reachable.add(node.self);
		}
		for (const peer of [...this.#connected]) if (!reachable.has(peer)) this.#tell(peer, false);
		for (const peer of reachable) if (!this.#connected.has(peer)) this.#tell(peer, true);
		for (const [peer, waiting] of this.#pending) {
			if (this.#world.reach(this.self, peer) === undefined) for (const giveUp of [...waiting]) giveUp();
		}
	}

	#describeDetour(peer: PeerId): { via?: PeerId } {
		const via = this.#world.routes.findDetour(this.self, peer)?.via;
		return via === undefined ? {} : { via };
	}

	async #linkThrough(peer: PeerId, via: PeerId): Promise<void> {
		const world = this.#world;
		await this.#awaitDial(via);
		const [carrier, remote] = [world.reach(this.self, via), world.reach(via, peer)];
		if (!carrier?.forwards || remote === undefined || peer === this.self) throw unreachable(peer);
		const legs = [world.findDirectLink(this.self, via), ...(world.routes.findLegs(via, peer) ?? [])];
		const isAllowed = [this, carrier, remote].every((node) =>
			[this.self, via, peer].every(
				(other) => other === node.self || node.#membership.classify(other) === "member",
			),
		);
		if (!isAllowed || world.routes.findDetour(this.self, via) || legs.some(({ state }) => state !== "open"))
			throw unreachable(peer);
		world.reroute(this.self, peer, via);
		if (world.routes.findDetour(this.self, peer) === undefined) throw unreachable(peer);
	}

	async #linkDirectly(peer: PeerId): Promise<boolean> {
		await this.#awaitDial(peer);
		if (this.#world.findDirectLink(this.self, peer).state !== "open") return false;
		if (this.#world.routes.findDetour(this.self, peer)) this.#world.reroute(this.self, peer);
		return true;
	}

	/** A dial and its handshake take about four one-way delays. */
	#awaitDial(peer: PeerId): Promise<void> {
		return new Promise((resolve) =>
			this.clock.after(4 * this.#world.drawDelayMs(this.self, peer, 0), resolve),
		);
	}

	/** Passes an announcement to the reachable nodes that it is not on its way to yet. Their subscribers pass it on. */
	#spread(announcement: Announcement): void {
		const { author, topic, body, reached } = announcement;
		const world = this.#world;
		for (const node of world.nodes()) {
			const legs = world.routes.findLegs(this.self, node.self);
			if (reached.has(node) || legs === undefined) continue;
			if (legs.every(({ state }) => state === "open")) reached.add(node);
			if (world.loses()) continue;
			world.transmit(this.self, node, world.drawDelayMs(this.self, node.self, body.length), () => {
				const isRefused = [author, this.self].some((peer) => node.#membership.classify(peer) !== "member");
				if (world.reach(this.self, node.self) !== node || isRefused || node.#heard.has(announcement)) return;
				node.#heard.add(announcement);
				node.#seen(this.self, body.length);
				const handlers = [...node.#handlers.announced(topic)];
				if (handlers.length > 0) node.#spread(announcement);
				for (const handler of handlers) handler(author, body.slice());
			});
		}
	}

	/** Calls `arrive` in `delayMs`, but not before the arrivals that were sent earlier on the lane. */
	#inOrder(remote: SimulatedNetwork, lane: string, delayMs: number, arrive: () => void): void {
		const lanes = this.#lanes.get(remote) ?? new Map();
		this.#lanes.set(remote, lanes);
		const queue: { arrive: (() => void) | undefined }[] = lanes.get(lane) ?? [];
		lanes.set(lane, queue);
		const entry: { arrive: (() => void) | undefined } = { arrive: undefined };
		queue.push(entry);
		this.#world.transmit(this.self, remote, delayMs, () => {
			entry.arrive = arrive;
			while (queue[0]?.arrive !== undefined) queue.shift()?.arrive?.();
			if (queue.length === 0 && lanes.get(lane) === queue) lanes.delete(lane);
		});
	}

	#tell(peer: PeerId, connected: boolean): void {
		if (connected) this.#connected.add(peer);
		else this.#connected.delete(peer);
		this.clock.after(0, () => {
			for (const observer of this.#observers) observer(peer, connected);
		});
	}

	/** Delivers a packet and returns its reply. Each is delayed and may be lost. */
	#carry<T>(
		to: PeerId,
		lane: string,
		packet: Packet,
		timeoutMs: number,
		deliver: (
			remote: SimulatedNetwork,
			packet: Packet,
			answer: (sizeBytes: number, settle: () => T) => void,
		) => void,
	): Promise<T> {
		const { clock } = this;
		const remote = this.#world.reach(this.self, to);
		const sentMs = clock.nowMs();
		return new Promise((resolve, reject) => {
			const waiting = this.#pending.get(to) ?? new Set();
			this.#pending.set(to, waiting);
			const settled = (): void => {
				cancelTimeout();
				waiting.delete(lost);
				if (waiting.size === 0 && this.#pending.get(to) === waiting) this.#pending.delete(to);
			};
			const lost = (): void => {
				settled();
				reject(unreachable(to));
			};
			const sizeBytes = sizeOf(packet);
			// As with libp2p, a payload that keeps moving has no deadline.
			const rates =
				this.#world.routes.findLegs(this.self, to)?.map(({ bytesPerSecond }) => bytesPerSecond) ?? [];
			const payloadMs = rates.reduce(
				(sum: number, rate) => sum + (rate ? (1000 * (packet.blob?.length ?? 0)) / rate : 0),
				0,
			);
			const cancelTimeout = clock.after(timeoutMs + payloadMs, () => {
				settled();
				reject(new AlthingError("network.timeout", `${to} did not answer in time.`));
			});
			waiting.add(lost);
			if (remote === undefined) {
				lost();
				return;
			}
			const received = copy(packet);
			this.#count(to).bytesOut += sizeBytes;
			// Losses are drawn when the packet is sent, so that a run is reproducible from its seed.
			const losesThere = this.#world.loses();
			const losesBack = this.#world.loses();
			this.#inOrder(remote, lane, this.#world.drawDelayMs(this.self, to, sizeBytes), () => {
				if (losesThere || this.#world.reach(this.self, to) !== remote) {
					lost();
					return;
				}
				remote.#seen(this.self, sizeBytes);
				deliver(remote, received, (answerBytes, settle) => {
					remote.#count(this.self).bytesOut += answerBytes;
					this.#world.transmit(to, this, this.#world.drawDelayMs(to, this.self, answerBytes), () => {
						if (losesBack || this.#world.reach(to, this.self) !== this) {
							lost();
							return;
						}
						settled();
						this.#seen(to, answerBytes);
						this.#count(to).rttMs = clock.nowMs() - sentMs;
						try {
							resolve(settle());
						} catch (error) {
							reject(error);
						}
					});
				});
			});
		});
	}

	#receive(from: PeerId, channel: string, packet: Packet): () => void {
		const refuse = (why: string) => () => {
			throw new AlthingError("network.refused", `${this.self} refused: ${why}`);
		};
		if (this.#membership.classify(from) !== "member") return refuse("only members may send messages.");
		const handler = this.#handlers.channel(channel);
		if (handler === undefined) return refuse(`nothing listens on channel "${channel}".`);
		const [sizeBytes, limitBytes] = [packet.blob?.length ?? 0, this.#sizes.of(from, channel)];
		if (sizeBytes > limitBytes)
			return () => {
				throw tooLarge("payload", sizeBytes, limitBytes);
			};
		// As with libp2p, a handler's failure is not reported to the sender.
		try {
			const running = handler(from, channel, packet);
			if (running !== undefined) running.catch(() => {});
		} catch (error) {
			if (!(error instanceof AlthingError) || error.code !== "network.busy") return () => {};
			return () => {
				throw new AlthingError(error.code, `${this.self} refused: ${error.message}`);
			};
		}
		return () => {};
	}

	async #serve(from: PeerId, method: string, packet: Packet, answerBytes: number): Promise<Packet> {
		const found = this.#handlers.method(method);
		const peerClass = this.#membership.classify(from);
		const allowed = peerClass === "member" || (peerClass === "candidate" && found?.open === "candidates");
		if (!allowed || found === undefined) {
			const why = allowed ? `there is no method "${method}".` : `only members may call "${method}".`;
			throw new AlthingError("network.refused", `${this.self} refused: ${why}`);
		}
		try {
			const answer = await found.handler(from, packet);
			checkPacket(answer, answerBytes);
			return answer;
		} catch (error) {
			const told =
				error instanceof AlthingError
					? { remoteCode: error.code, remoteMessage: error.message }
					: { remoteCode: "internal", remoteMessage: "the handler failed; see the peer's log." };
			throw new AlthingError(
				"network.remote_error",
				`${this.self} answered with an error: ${told.remoteMessage}`,
				{ peer: this.self, ...told },
			);
		}
	}

	#seen(peer: PeerId, sizeBytes: number): void {
		const counters = this.#count(peer);
		counters.bytesIn += sizeBytes;
		counters.lastSeenMs = this.clock.nowMs();
	}

	#count(peer: PeerId): Counters {
		let counters = this.#counters.get(peer);
		if (counters === undefined) {
			counters = { bytesIn: 0, bytesOut: 0, rttMs: undefined, lastSeenMs: undefined };
			this.#counters.set(peer, counters);
		}
		return counters;
	}
}

/** Gives the receiver its own copy, as a real network would. A shared buffer could hide bugs. */
function copy(packet: Packet): Packet {
	return {
		body: packet.body.slice(),
		...(packet.blob === undefined || packet.blob.length === 0 ? {} : { blob: packet.blob.slice() }),
	};
}

function sizeOf(packet: Packet): number {
	return packet.body.length + (packet.blob?.length ?? 0);
}

function unreachable(peer: PeerId): AlthingError {
	return new AlthingError("network.unreachable", `${peer} cannot be reached in the simulated world.`, {
		peer,
	});
}
