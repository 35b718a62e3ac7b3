/**
 * Decides when a link to a member goes through a third member, through which one, and when it becomes direct again.
 * Protocols see only that the member is connected, so one policy serves every kind of job and the charter.
 */
import { toHex } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Detours, Network } from "../../network/port.ts";
import type { LinkReport } from "./linkReports.ts";

/** The time that ordinary redialing gets before a third member is asked. */
const REDIAL_MS = 3_000;
/** The same for a member that has not been linked yet, whose address may still be on its way. */
const FIRST_DIAL_MS = 6_000;
/** The member with the greater id waits this much longer, so that the two do not both open a circuit. */
const STAGGER_MS = 2_000;
/** After this long, redialing has slowed down, so the direct path is tried again before a detour. */
const SLOW_REDIAL_MS = 10_000;
const DIRECT_HEAD_START_MS = 2_000;
const LONGEST_PAUSE_MS = 60_000;
const CARRIERS_PER_TURN = 3;
/** A direct link that lasts this long has its earlier breaks forgiven. */
const STABLE_MS = 10 * 60_000;
/** A link that breaks this often in a row is relayed at once, even if it could be redialed. */
const FLAPPING_BREAKS = 3;
/** How long a link stays relayed before the direct path is tried, by its number of breaks in a row. */
const HOLD_MS = [5_000, 15_000, 60_000, 4 * 60_000, 15 * 60_000];

export interface LinkState {
	readonly kind: "direct" | "relayed" | "down";
	/** The member that relays the link. */
	readonly via?: PeerId | undefined;
	/** Monotonic ms. */
	readonly sinceMs: number;
}

interface Track {
	state: LinkState;
	/** Aborted when the state changes. */
	period: AbortController;
	/** The next turn. Undefined during a turn, and for a direct link. */
	next: { readonly atMs: number; readonly timer: NodeJS.Timeout } | undefined;
	earliestMs: number;
	failedTurns: number;
	breaks: number;
	/** When each member was last asked to relay. */
	readonly askedMs: Map<PeerId, number>;
}

interface PolicyDeps {
	readonly network: Pick<Network, "self" | "detours" | "peers">;
	readonly reportOf: (peer: PeerId) => LinkReport | undefined;
	readonly nowMs: () => number;
}

export class DetourPolicy {
	readonly #deps: PolicyDeps;
	readonly #tracks = new Map<PeerId, Track>();

	constructor(deps: PolicyDeps) {
		this.#deps = deps;
	}

	/** Returns the state of the link to each other member. */
	states(): Map<PeerId, LinkState> {
		return new Map([...this.#tracks].map(([peer, { state }]) => [peer, state]));
	}

	/** Sets the members to keep links to. An empty list stops the policy. */
	follow(members: readonly PeerId[]): void {
		const { network, nowMs } = this.#deps;
		const others = new Set(members.filter((peer) => peer !== network.self));
		for (const [peer, track] of this.#tracks) {
			if (others.delete(peer)) continue;
			endPeriod(track);
			this.#tracks.delete(peer);
		}

		const links = new Map(network.peers().map((link) => [link.peer, link]));
		for (const peer of others) {
			const track: Track = {
				state: { kind: "down", sinceMs: nowMs() },
				period: new AbortController(),
				next: undefined,
				earliestMs: 0,
				failedTurns: 0,
				breaks: 0,
				askedMs: new Map(),
			};
			this.#tracks.set(peer, track);
			const link = links.get(peer);
			if (link?.connected) this.#linked(peer, track, link.via);
			else this.#awaitRedial(peer, track, FIRST_DIAL_MS);
		}
	}

	peerChanged(peer: PeerId, isConnected: boolean): void {
		const track = this.#tracks.get(peer);
		if (track === undefined) return;
		if (!isConnected) {
			if (track.state.kind !== "down") this.#lost(peer, track);
			return;
		}
		this.#linked(peer, track, this.#deps.network.peers().find((link) => link.peer === peer)?.via);
		this.hurry();
	}

	/** Shortens the pauses of the missing links, because another member may now be able to relay. */
	hurry(): void {
		for (const [peer, track] of this.#tracks) {
			if (track.state.kind !== "down" || track.next === undefined) continue;
			const delayMs = Math.max(this.#stagger(peer, REDIAL_MS), track.earliestMs - this.#deps.nowMs());
			if (this.#deps.nowMs() + delayMs < track.next.atMs) this.#schedule(peer, track, delayMs);
		}
	}

	#linked(peer: PeerId, track: Track, via: PeerId | undefined): void {
		// The attempt that a flapping link started goes on, although redialing was quicker.
		const isMoving = via === undefined && track.breaks >= FLAPPING_BREAKS && track.next === undefined;
		if (!isMoving) endPeriod(track);
		track.state = { kind: via === undefined ? "direct" : "relayed", via, sinceMs: this.#deps.nowMs() };
		if (via !== undefined)
			this.#schedule(peer, track, HOLD_MS[Math.min(track.breaks, HOLD_MS.length - 1)] as number);
	}

	#lost(peer: PeerId, track: Track): void {
		const { kind, sinceMs } = track.state;
		const nowMs = this.#deps.nowMs();
		endPeriod(track);
		track.state = { kind: "down", sinceMs: nowMs };
		if (kind === "direct") track.breaks = nowMs - sinceMs < STABLE_MS ? track.breaks + 1 : 1;
		const isFlapping = kind === "direct" && track.breaks >= FLAPPING_BREAKS;
		if (isFlapping) void this.#leaveFlapping(peer, track);
		else this.#awaitRedial(peer, track, REDIAL_MS);
	}

	#awaitRedial(peer: PeerId, track: Track, redialMs: number): void {
		const delayMs = this.#stagger(peer, redialMs);
		track.earliestMs = this.#deps.nowMs() + delayMs;
		this.#schedule(peer, track, delayMs);
	}

	#stagger(peer: PeerId, delayMs: number): number {
		return this.#deps.network.self > peer ? delayMs + STAGGER_MS : delayMs;
	}

	#schedule(peer: PeerId, track: Track, delayMs: number): void {
		const { detours } = this.#deps.network;
		if (detours === undefined) return;
		clearTimeout(track.next?.timer);
		const timer = setTimeout(() => void this.#takeTurn(detours, peer, track), delayMs).unref();
		track.next = { atMs: this.#deps.nowMs() + delayMs, timer };
	}

	/** A turn that succeeds changes the link's state, which ends the period. */
	async #takeTurn(detours: Detours, peer: PeerId, track: Track): Promise<void> {
		const { signal } = track.period;
		track.next = undefined;
		if (track.state.kind === "relayed") await detours.linkDirectly(peer);
		else await this.#findCarrier(detours, peer, track, signal);
		if (signal.aborted || track.state.kind === "direct") return;
		track.failedTurns += 1;
		this.#schedule(peer, track, Math.min(REDIAL_MS * 2 ** track.failedTurns, LONGEST_PAUSE_MS));
	}

	async #findCarrier(detours: Detours, peer: PeerId, track: Track, signal: AbortSignal): Promise<void> {
		const carriers = this.#rankCarriers(peer, track).slice(0, CARRIERS_PER_TURN);
		if (carriers.length > 0 && this.#deps.nowMs() - track.state.sinceMs > SLOW_REDIAL_MS) {
			const headStart = new Promise((resolve) => setTimeout(resolve, DIRECT_HEAD_START_MS).unref());
			await Promise.race([detours.linkDirectly(peer), headStart]);
		}
		for (const carrier of carriers) {
			if (signal.aborted || track.state.kind !== "down" || (await this.#ask(peer, track, carrier))) return;
		}
	}

	/** Asks one member only. If that one cannot reach the peer either, the peer is restarting and the link is not at fault. */
	async #leaveFlapping(peer: PeerId, track: Track): Promise<void> {
		const { signal } = track.period;
		const [carrier] = this.#rankCarriers(peer, track);
		const isRelayed = carrier !== undefined && (await this.#ask(peer, track, carrier));
		if (signal.aborted) return;
		if (!isRelayed) track.breaks = FLAPPING_BREAKS - 1;
		if (track.state.kind === "down") this.#awaitRedial(peer, track, REDIAL_MS);
	}

	async #ask(peer: PeerId, track: Track, carrier: PeerId): Promise<boolean> {
		track.askedMs.set(carrier, this.#deps.nowMs());
		try {
			await this.#deps.network.detours?.linkThrough(peer, carrier, track.period.signal);
			return true;
		} catch {
			// The carrier may refuse, or have no link to the peer either. The next turn asks again.
			return false;
		}
	}

	/**
	 * Returns the members that may be able to relay. Those that were asked longest ago come first, so a member that accepts
	 * a circuit and then drops its traffic does not get the next one. Then come those with a direct link to the peer. A
	 * hash decides the rest, which spreads the pairs over the members.
	 */
	#rankCarriers(peer: PeerId, { askedMs }: Track): PeerId[] {
		const { network, reportOf } = this.#deps;
		return [...this.#tracks]
			.filter(([carrier, { state }]) => carrier !== peer && state.kind === "direct")
			.filter(([carrier]) => !reportOf(carrier)?.missing.includes(peer))
			.map(([carrier]) => ({
				carrier,
				askedMs: askedMs.get(carrier) ?? -1,
				hops: Number(reportOf(carrier)?.relayed.some((link) => link.peer === peer) === true),
				lot: toHex(hashFields("althing/carrier/1", network.self, peer, carrier)),
			}))
			.sort((a, b) => a.askedMs - b.askedMs || a.hops - b.hops || (a.lot < b.lot ? -1 : 1))
			.map(({ carrier }) => carrier);
	}
}

function endPeriod(track: Track): void {
	clearTimeout(track.next?.timer);
	track.next = undefined;
	track.period.abort();
	track.period = new AbortController();
	track.failedTurns = 0;
}
