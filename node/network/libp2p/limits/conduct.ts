/** Per-peer rate limits, fault scores and temporary bans. */
import { Counter, type Registry } from "prom-client";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { NetworkLimits, NetworkLog, PeerClass } from "../options.ts";
import { TokenBucket } from "./tokenBucket.ts";

/**
 * Penalty points per fault. A peer that exceeds {@link PARDON} within about a minute is disconnected and
 * banned.
 */
export const FAULT_POINTS = { minor: 5, serious: 100 } as const;
/** Points for a message that a protocol rejects. The fifth in a row causes a ban. */
export const PROTOCOL_FAULT_POINTS = 20;
const PARDON = 99;
const FORGIVEN_PER_SECOND = 2;
/**
 * A newcomer learns of its admission before some members do, and cannot tell which. It is refused like any stranger,
 * but is at fault only if it tries more often than redialing and its first messages account for.
 */
const NOT_A_MEMBER = "network.not_a_member";
export const EXCUSED_REFUSALS = 32;
const EXCUSED_PER_SECOND = 1;

interface PeerConduct {
	readonly messages: TokenBucket;
	readonly bytes: TokenBucket;
	readonly pardon: TokenBucket;
	readonly refusals: TokenBucket;
	readonly bytesClass: PeerClass;
}

/** Tracks peers' rates and faults, and bans peers that exceed the limits. */
export class Conduct {
	readonly #limits: NetworkLimits;
	readonly #log: NetworkLog;
	readonly #nowMs: () => number;
	readonly #classify: (peer: PeerId) => PeerClass;
	readonly #cut: (peer: PeerId, code: string) => void;
	readonly #counter: Counter<"code"> | undefined;
	readonly #records = new Map<PeerId, PeerConduct>();
	readonly #bannedUntilMs = new Map<PeerId, number>();
	#faults = 0;

	constructor(deps: {
		limits: NetworkLimits;
		log: NetworkLog;
		nowMs: () => number;
		classify: (peer: PeerId) => PeerClass;
		/** Closes every connection of the peer. */
		cut: (peer: PeerId, code: string) => void;
		metrics?: Registry | undefined;
	}) {
		this.#limits = deps.limits;
		this.#log = deps.log;
		this.#nowMs = deps.nowMs;
		this.#classify = deps.classify;
		this.#cut = deps.cut;
		this.#counter = deps.metrics && faultCounter(deps.metrics);
	}

	get faults(): number {
		return this.#faults;
	}

	banned(peer: PeerId): boolean {
		const until = this.#bannedUntilMs.get(peer);
		if (until === undefined) return false;
		if (until > this.#nowMs()) return true;
		this.#bannedUntilMs.delete(peer);
		return false;
	}

	/** Counts one control message. If the peer is flooding, records a serious fault and returns false. */
	message(peer: PeerId): boolean {
		if (this.#record(peer).messages.take(1, this.#nowMs())) return true;
		this.fault(peer, "network.message_flood", FAULT_POINTS.serious);
		return false;
	}

	/** Counts a connection's bytes. If the peer is flooding, records a serious fault and returns false. */
	bytes(peer: PeerId, sizeBytes: number): boolean {
		if (this.#record(peer).bytes.take(sizeBytes, this.#nowMs())) return true;
		this.fault(peer, "network.byte_flood", FAULT_POINTS.serious);
		return false;
	}

	fault(peer: PeerId, code: string, points: number): void {
		const now = this.#nowMs();
		if (code === NOT_A_MEMBER && this.#record(peer).refusals.take(1, now)) {
			this.#log.debug({ peer }, "refused a peer that is not a member of the charter known here");
			return;
		}

		this.#faults += 1;
		this.#counter?.inc({ code });
		this.#log.warn({ peer, code, points }, "peer violated a network limit or protocol rule");
		if (points <= PARDON && this.#record(peer).pardon.take(points, now)) return;
		for (const [other, until] of this.#bannedUntilMs) if (until <= now) this.#bannedUntilMs.delete(other);
		this.#bannedUntilMs.set(peer, now + this.#limits.banMs);
		this.#records.delete(peer);
		this.#cut(peer, code);
	}

	/** Forgets a peer without connections. A ban remains until it expires. */
	forget(peer: PeerId): void {
		this.#records.delete(peer);
	}

	#record(peer: PeerId): PeerConduct {
		const peerClass = this.#classify(peer);
		let record = this.#records.get(peer);
		if (record === undefined || record.bytesClass !== peerClass) {
			const now = this.#nowMs();
			const { messagesPerSecond, memberBytesPerSecond, strangerBytesPerSecond } = this.#limits;
			const bytesPerSecond = peerClass === "member" ? memberBytesPerSecond : strangerBytesPerSecond;
			// A candidate joins with a handful of requests, so it does not need a member's rate limit.
			const messages = peerClass === "member" ? messagesPerSecond : Math.min(20, messagesPerSecond);
			record = {
				messages: new TokenBucket(messages, messages * 5, now),
				bytes: new TokenBucket(bytesPerSecond, bytesPerSecond * 2, now),
				pardon: record?.pardon ?? new TokenBucket(FORGIVEN_PER_SECOND, PARDON, now),
				refusals: record?.refusals ?? new TokenBucket(EXCUSED_PER_SECOND, EXCUSED_REFUSALS, now),
				bytesClass: peerClass,
			};
			this.#records.set(peer, record);
		}
		return record;
	}
}

function faultCounter(registry: Registry): Counter<"code"> {
	const name = "althing_network_faults_total";
	const existing = registry.getSingleMetric(name);
	if (existing !== undefined) return existing as Counter<"code">;
	return new Counter({ name, help: "Faults of peers by code.", labelNames: ["code"], registers: [registry] });
}
