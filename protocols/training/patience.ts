/**
 * Stops a round's deadlines while participants are still working, so that nobody has to set a timeout. Deadlines only
 * decide whom a round waits for, so no guarantee depends on this. The specification has the rules (RND-11).
 */
import { packedSize } from "../../crypto/masking/ringPacking.ts";
import type { PeerId } from "../contract.ts";
import type { Activity } from "../wait.ts";
import type { JobParticipants, PatienceOptions } from "./contract.ts";

/** Every busy participant tells every other, so larger jobs have fixed deadlines. */
export const MAX_PATIENT_PARTICIPANTS = 64;

/** Shorter work is not announced, so a quick round has no further message. */
const FIRST_NOTICE_MS = 1000;
const NOTICE_MS = 2000;
/** A notice outlasts one that is lost or late. */
const NOTICE_LASTS_MS = 5000;

const SAMPLE_MS = 1000;
/** Half a Mbit/s. Heartbeats and a trickle stay below it. */
const MIN_SAMPLE_BYTES = 64 * 1024;
/** A slow link delivers in bursts. */
const TRANSFER_LASTS_MS = 3000;
/** A round's transfers may take as long as all vectors need to cross one link of 2 Mbit/s four times. */
const SLOWEST = { bytesPerMs: 250, crossings: 4 };

/** A minority may work this many times as long as the majority. */
const SLOWER_BY = 16;
/** Any participant may work this long in a round. One that exceeds it loses this allowance for the same time. */
const ALLOWANCE_MS = 3_600_000;
const MAX_LIMIT_MS = 86_400_000;

/** A leader is `waiting` while its deadlines stand still, because a member may have told only it that it is busy. */
export type Notice = Activity | "waiting";

/** The round in flight, as this node sees it. */
export interface Situation {
	readonly round: number;
	readonly iteration: number;
	readonly participants: JobParticipants;
	/** The number of participants that the round asks for an input. */
	readonly invited: number;
	readonly leads: boolean;
	/** Includes this node. */
	readonly connected: ReadonlySet<PeerId>;
	/** What this node is computing, if anything. */
	readonly computing: Exclude<Activity, "transferring"> | undefined;
}

/** What one tick found. */
export interface Progress {
	/** The time by which the round's deadlines move. */
	readonly excusedMs: number;
	/** The peers whose links are busy. They are alive, although their heartbeats may be queued. */
	readonly moving: readonly PeerId[];
	/** What to tell the others, if a notice is due. */
	readonly notice?: Notice | undefined;
}

interface Busy {
	readonly activity: Activity;
	readonly sinceMs: number;
	readonly untilMs: number;
}

/** The time that one round has been given. */
interface Spent {
	readonly round: number;
	excusedMs: number;
	/** The part during which each participant was busy. */
	readonly busyMs: Map<PeerId, number>;
	/** The time during which only the leader said that it waits. */
	leaderMs: number;
	/** The part during which most of the invited participants were busy. */
	typicalMs: number;
	transferMs: number;
}

export class Patience {
	/** The totals by which deadlines, a phase's repetitions and requests for missing data have been postponed. */
	readonly postponed = { deadlinesMs: 0, repetitionsMs: 0, requestsMs: 0 };

	readonly #options: PatienceOptions;
	readonly #self: PeerId;
	readonly #busy = new Map<PeerId, Busy>();
	/**
	 * When each participant that was still busy at its limit has its allowance again. This keeps a trainer that hangs from
	 * costing an hour in every round. It does not restrain a liar, who can finish just within the limit.
	 */
	readonly #lateUntilMs = new Map<PeerId, number>();
	#spent = nothingSpent(-1);
	#tickMs: number | undefined;
	/** When this node last had nothing to announce, or began its round. */
	#idleMs = 0;
	#noticeMs = Number.NEGATIVE_INFINITY;
	#sample: { readonly atMs: number; readonly bytes: ReadonlyMap<PeerId, number> } | undefined;
	#transferUntilMs = 0;
	#leaderWaitsUntilMs = Number.NEGATIVE_INFINITY;

	constructor(self: PeerId, options: PatienceOptions) {
		this.#self = self;
		this.#options = options;
	}

	/** What each busy participant is doing, and since when. */
	get busy(): ReadonlyMap<PeerId, Pick<Busy, "activity" | "sinceMs">> {
		return this.#busy;
	}

	/** Notes that a participant is busy, by its own word. */
	note(peer: PeerId, activity: Activity, nowMs: number, lastsMs = NOTICE_LASTS_MS): void {
		const known = this.#busy.get(peer);
		const sinceMs = known?.activity === activity ? known.sinceMs : nowMs;
		this.#busy.set(peer, { activity, sinceMs, untilMs: nowMs + lastsMs });
	}

	noteLeaderWaits(nowMs: number): void {
		this.#leaderWaitsUntilMs = nowMs + NOTICE_LASTS_MS;
	}

	/**
	 * Waits for these participants as for any other again, because they have contributed. Their work is timed anew,
	 * since a notice can last into the next round.
	 */
	forgive(survivors: readonly PeerId[], nowMs: number): void {
		for (const peer of survivors) {
			this.#lateUntilMs.delete(peer);
			const busy = this.#busy.get(peer);
			if (busy !== undefined) this.#busy.set(peer, { ...busy, sinceMs: nowMs });
		}
	}

	/** Call it about four times a second. */
	tick(now: Situation, nowMs: number): Progress {
		const elapsedMs = nowMs - (this.#tickMs ?? nowMs);
		this.#tickMs = nowMs;
		if (now.round !== this.#spent.round) this.#begin(now.round, nowMs);

		const moving = this.#sampleLinks(now, nowMs);
		const isTransferring = nowMs < this.#transferUntilMs;
		if (isTransferring) {
			this.#spent.transferMs += elapsedMs;
			this.postponed.requestsMs += elapsedMs;
		}

		const own = isTransferring && now.computing !== "computing" ? "transferring" : now.computing;
		if (own !== undefined) this.note(this.#self, own, nowMs, 0);
		for (const [peer, { untilMs }] of this.#busy)
			if (untilMs < nowMs || !now.connected.has(peer)) this.#busy.delete(peer);
		// A participant that returns may have been repaired. Its time in the current round stays spent.
		for (const [peer, untilMs] of this.#lateUntilMs)
			if (untilMs < nowMs || !now.connected.has(peer)) this.#lateUntilMs.delete(peer);

		const awaited = this.#awaited(now, elapsedMs, nowMs);
		const excusedMs = awaited.length > 0 ? elapsedMs : 0;
		this.#spent.excusedMs += excusedMs;
		this.postponed.deadlinesMs += excusedMs;
		const hasVectorsInWork = awaited.includes("transferring") || awaited.includes("aggregating");
		if (isTransferring || hasVectorsInWork) this.postponed.repetitionsMs += elapsedMs;

		const notice = own ?? (now.leads && awaited.length > 0 ? "waiting" : undefined);
		if (notice === undefined) this.#idleMs = nowMs;
		const isDue = nowMs - this.#idleMs >= FIRST_NOTICE_MS && nowMs - this.#noticeMs >= NOTICE_MS;
		if (isDue) this.#noticeMs = nowMs;
		return { excusedMs, moving, notice: isDue ? notice : undefined };
	}

	#begin(round: number, nowMs: number): void {
		this.#spent = nothingSpent(round);
		this.#idleMs = nowMs;
	}

	/** Other jobs share the links, so traffic counts only for as long as this round's vectors could take. */
	#sampleLinks({ participants, iteration }: Situation, nowMs: number): PeerId[] {
		const leftMs = transferLimitMs(participants) * (iteration + 1) - this.#spent.transferMs;
		const before = this.#sample;
		if (leftMs < SAMPLE_MS) this.#sample = undefined;
		if (leftMs < SAMPLE_MS || (before !== undefined && nowMs - before.atMs < SAMPLE_MS)) return [];

		const bytes = this.#options.linkBytes();
		this.#sample = { atMs: nowMs, bytes };
		const { members } = participants.electorate;
		const moved = members.map((peer) => (bytes.get(peer) ?? 0) - (before?.bytes.get(peer) ?? Infinity));
		if (moved.reduce((sum, count) => sum + Math.max(0, count), 0) < MIN_SAMPLE_BYTES) return [];
		this.#transferUntilMs = nowMs + Math.min(leftMs, TRANSFER_LASTS_MS);
		return members.filter((_, i) => moved[i]! * members.length >= MIN_SAMPLE_BYTES);
	}

	/**
	 * Returns the activities for which the round's deadlines stand still in this tick. Each participant has its own limit,
	 * so that none can use up another's.
	 */
	#awaited({ participants, invited, iteration }: Situation, elapsedMs: number, nowMs: number): Notice[] {
		const { corruption } = participants.electorate;
		const counts = ({ activity }: Busy) => this.#options.awaitsTraining || activity !== "computing";
		const busy = [...this.#busy].filter(([, one]) => counts(one));
		const spent = this.#spent;
		// Corrupt members alone must not make a round look slow.
		if (busy.length > Math.max(invited / 2, corruption)) spent.typicalMs += elapsedMs;

		const usualMs = SLOWER_BY * spent.typicalMs;
		const fullMs = Math.max(usualMs, ALLOWANCE_MS);
		const hasTime = spent.excusedMs < MAX_LIMIT_MS * (iteration + 1) + spent.transferMs;
		const awaited: Notice[] = [];
		for (const [peer, { activity }] of busy) {
			const busyMs = spent.busyMs.get(peer) ?? 0;
			const isLate = this.#lateUntilMs.has(peer);
			// A round that has failed without a late participant may need it.
			const limitMs = iteration === 0 && isLate ? usualMs : fullMs;
			if (hasTime && busyMs < limitMs * 2 ** iteration + spent.transferMs) {
				spent.busyMs.set(peer, busyMs + elapsedMs);
				awaited.push(activity);
			} else if (!isLate) this.#lateUntilMs.set(peer, nowMs + ALLOWANCE_MS);
		}
		if (awaited.length > 0 || !hasTime || nowMs > this.#leaderWaitsUntilMs) return awaited;

		// The leader may be waiting for each corrupt member in turn, and has its own record of who was late.
		spent.leaderMs += elapsedMs;
		return spent.leaderMs < Math.max(1, corruption) * fullMs * 2 ** iteration ? ["waiting"] : [];
	}
}

function nothingSpent(round: number): Spent {
	return {
		round,
		excusedMs: 0,
		busyMs: new Map(),
		leaderMs: 0,
		typicalMs: 0,
		transferMs: 0,
	};
}

function transferLimitMs({ electorate, length, modulusBits }: JobParticipants): number {
	const bytes = electorate.members.length * packedSize(length, modulusBits);
	return (SLOWEST.crossings * bytes) / SLOWEST.bytesPerMs;
}
