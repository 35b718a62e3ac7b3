/**
 * Recovery from an aborted round. All participants decide the outcome by BFT consensus (protocols/decision),
 * so they continue with the same set of parties. A party that broke the protocol, restarted too often or
 * stayed silent is excluded if this party observed that itself, or if more parties report it than may be
 * corrupt. A party that cannot continue announces that itself. If no party can be blamed, the round is
 * repeated in a different order, a limited number of times.
 */
import { toHex } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId, SigningKey } from "#crypto/primitives/identity.ts";
import {
	Decision,
	type DecisionMessage,
	type DecisionSink,
	type Kept,
	Pace,
	restoredState,
} from "../../decision/index.ts";
import type { End } from "../messages.ts";

/** The reasons for excluding a participant. Only a participant that cheated counts as corrupt. */
export const WHY_GONE = ["cheated", "restarted", "left"] as const;

/** A participant that has been excluded from the job. */
export interface Gone {
	readonly peer: PeerId;
	readonly why: (typeof WHY_GONE)[number];
}

export type Outcome =
	{ readonly kind: "again" } | { readonly kind: "without"; readonly gone: Gone } | { readonly kind: "end" };

const END: Outcome = { kind: "end" };

export interface AbortRecoveryOptions {
	readonly self: SigningKey;
	readonly federationId: string;
	readonly jobId: string;
	/** The number of earlier failed computations in this job. */
	readonly trial: number;
	readonly round: number;
	/** The participants, sorted. */
	readonly members: readonly PeerId[];
	readonly corruption: number;
	/** The members that compute: all of them, or a committee. */
	readonly computing: readonly PeerId[];
	/** The number of computing parties that may be corrupt. A claim by more parties than this is true. */
	readonly threshold: number;
	/** Whether the round may begin again with the same parties. */
	readonly mayRepeat: boolean;
	readonly isEnoughWithout: (gone: Gone) => boolean;
	/**
	 * Whether any party may know the round's result. If so, the round is never repeated, because two results
	 * over overlapping inputs would reveal individual inputs.
	 */
	readonly mayBeOpened: () => boolean;
	/** The write-ahead records of this decision. */
	readonly kept: readonly Kept[];
	/** The time at which this party learned that a party had stopped. */
	readonly sinceMs: number;
}

/** An {@link End} code: the sender has stored output shares and refuses to repeat the round. */
export const MAY_BE_OPENED = "mpc.may_be_opened";

/**
 * The time that a party keeps computing after another has stopped, so that it can detect the fault itself.
 */
const GRACE_MS = 2000;
const PATIENCE_MS = 3000;
const PAUSE_MS = 1000;
const UNDECIDED_MS = 3_600_000;

export class AbortRecovery {
	readonly #options: AbortRecoveryOptions;
	readonly #decision: Decision;
	readonly #pace = new Pace({
		pauseMs: PAUSE_MS,
		isOver: (elapsedMs, factor) => elapsedMs > PATIENCE_MS * factor,
	});
	/** Outcomes by their consensus value, in hex. */
	readonly #outcomes = new Map<string, Outcome>();
	/** Each party's own, unverified reason for stopping. */
	readonly #ends = new Map<PeerId, End>();
	/** The stopped parties that are still in the previous round, and may have been denied its result. */
	readonly #behind = new Set<PeerId>();
	/** The computing parties that report having stopped before they stored any shares of the round. */
	readonly #stoppedInTime = new Set<PeerId>();

	constructor(options: AbortRecoveryOptions) {
		this.#options = options;
		const { self, federationId, jobId, trial, members, corruption, kept } = options;
		const possible: Outcome[] = [{ kind: "again" }, END];
		for (const peer of members)
			for (const why of WHY_GONE) possible.push({ kind: "without", gone: { peer, why } });
		for (const outcome of possible) this.#outcomes.set(toHex(this.#valueOf(outcome)), outcome);
		const slot = { scope: federationId, subject: "computation", instance: `${jobId}/${trial}` };
		this.#decision = new Decision(
			{
				self,
				slot,
				electorate: { members: [...members], corruption: Math.min(corruption, members.length) },
				leaderOf: (iteration) => members[(trial + iteration) % members.length] as PeerId,
				isAcceptable: (value) => this.#isAcceptable(this.#outcomes.get(toHex(value))),
				offer: () => {
					const outcome = [this.#preferred(), END].find((one) => this.#isAcceptable(one));
					return outcome && this.#valueOf(outcome);
				},
			},
			restoredState(self, slot, kept),
		);
	}

	/** Whether this party has stopped computing. */
	get hasStopped(): boolean {
		return this.#ends.has(this.#options.self.peer);
	}

	/** Why this party stopped. */
	get ownEnd(): End | undefined {
		return this.#ends.get(this.#options.self.peer);
	}

	/** The parties that announced that they are leaving the job, with their reasons. */
	get left(): ReadonlyMap<PeerId, End> {
		return new Map([...this.#ends].filter(([, { cheaters }]) => cheaters === undefined));
	}

	/** The reason to show to users, preferably from a party that detected the fault. */
	get reason(): Pick<End, "code" | "reason"> & { readonly by: PeerId } {
		const ends = [...this.#ends].map(([by, end]) => ({ ...end, by }));
		const named = ends.filter(
			({ cheaters, restarting = [] }) => cheaters === undefined || cheaters.length + restarting.length > 0,
		);
		const own = (end: { readonly by: PeerId }) => end.by === this.#options.self.peer;
		const found = named.find(own) ?? named[0] ?? ends[0];
		return found ?? { by: this.#options.self.peer, code: "mpc.failed", reason: "the computation failed" };
	}

	/** Whether a party that has detected nothing should stop too. */
	isGraceOver(nowMs: number): boolean {
		return nowMs - this.#options.sinceMs > GRACE_MS;
	}

	/**
	 * Whether this party should end the job without a decision, which is always safe. A party that has left
	 * stops voting, and with few parties, one that refuses to vote blocks every decision.
	 */
	isHopeless(nowMs: number): boolean {
		if (!this.hasStopped || this.outcome !== undefined) return false;
		const { isEnoughWithout, sinceMs } = this.#options;
		const isIndispensable = (peer: PeerId) => !isEnoughWithout({ peer, why: "left" });
		return [...this.left.keys()].some(isIndispensable) || nowMs - sinceMs > UNDECIDED_MS;
	}

	/**
	 * Records that a party has stopped.
	 * @param isBehind it is in the previous round, and may have been denied that round's result
	 */
	hear(from: PeerId, end: End, isBehind: boolean, out: DecisionSink): void {
		if (isBehind) this.#behind.add(from);
		else this.#behind.delete(from);
		if (this.#options.computing.includes(from) && end.cheaters !== undefined && !saysOpened(end))
			this.#stoppedInTime.add(from);
		// A party that has stopped may later leave.
		if (!this.#ends.has(from) || end.cheaters === undefined) this.#ends.set(from, end);
		this.#decision.reconsider(out);
	}

	receive(from: PeerId, message: DecisionMessage, out: DecisionSink): void {
		this.#decision.receive(from, message, out);
	}

	/** Call this about four times per second. */
	tick(nowMs: number, out: DecisionSink): void {
		if (!this.hasStopped) return;
		this.#decision.reconsider(out);
		this.#pace.tick(this.#decision, out, nowMs);
	}

	/**
	 * The decided outcome, or undefined. It is "unknown" if the others decided on the next round while this
	 * party is still in this one.
	 */
	get outcome(): Outcome | "unknown" | undefined {
		const { value } = this.#decision;
		return value && (this.#outcomes.get(toHex(value)) ?? "unknown");
	}

	/** Sends the decision's certificate to parties that missed it. */
	tell(to: readonly PeerId[], out: DecisionSink): void {
		const { certificate, iteration } = this.#decision;
		if (certificate === undefined) return;
		out.send(to, { iteration, asks: false, statements: [], certificates: [certificate] });
	}

	#valueOf(outcome: Outcome): Uint8Array {
		const { round } = this.#options;
		// Some parties may be in the next round while others lack this one's result. All of them must be able to
		// agree on the end.
		if (outcome.kind === "end") return hashFields("althing/mpc-aftermath/1", "end");
		const gone = outcome.kind === "without" ? [outcome.gone.peer, outcome.gone.why] : [];
		return hashFields("althing/mpc-aftermath/1", round, outcome.kind, ...gone);
	}

	/** The parties that certainly broke the protocol, in order. */
	get #cheaters(): PeerId[] {
		return this.#named("cheaters");
	}

	/** The parties named by this party or by more than `threshold` parties, in order. */
	#named(as: "cheaters" | "restarting" | "silent"): PeerId[] {
		const { members, threshold } = this.#options;
		return members.filter((peer) => {
			const witnesses = [...this.#ends.values()].filter((end) => end[as]?.includes(peer)).length;
			return this.ownEnd?.[as]?.includes(peer) === true || witnesses > threshold;
		});
	}

	/**
	 * Whether a party that is not a known cheater says that the result may be known. It will only agree to end
	 * the job.
	 */
	get #isOpenedForOthers(): boolean {
		const cheaters = this.#cheaters;
		return [...this.#ends].some(([peer, end]) => saysOpened(end) && !cheaters.includes(peer));
	}

	/**
	 * Whether an honest computing party has stopped without storing shares, so that nothing can be opened. A
	 * party outside the committee needs the committee to confirm this, because the outside parties can form a
	 * quorum on their own.
	 */
	get #isNeverOpened(): boolean {
		const { self, computing, threshold, mayBeOpened } = this.#options;
		return !mayBeOpened() && (computing.includes(self.peer) || this.#stoppedInTime.size > threshold);
	}

	get #possible(): Gone[] {
		const { members, isEnoughWithout } = this.#options;
		const silent = this.#named("silent").filter((peer) => !this.#ends.has(peer));
		const left = members.filter(
			(peer) => this.#ends.has(peer) && this.#ends.get(peer)?.cheaters === undefined,
		);
		const gone: Gone[] = [
			...this.#cheaters.map((peer) => ({ peer, why: "cheated" }) as const),
			...this.#named("restarting").map((peer) => ({ peer, why: "restarted" }) as const),
			...[...left, ...silent].map((peer) => ({ peer, why: "left" }) as const),
		];
		return gone.filter(isEnoughWithout);
	}

	#preferred(): Outcome {
		const cheaters = this.#cheaters;
		if (this.#options.mayBeOpened() || [...this.#behind].some((peer) => !cheaters.includes(peer))) return END;
		const [gone] = this.#possible;
		if (gone !== undefined) return { kind: "without", gone };
		const isOnesDoing = [...this.#ends.values()].some(({ cheaters }) => cheaters === undefined);
		return this.#options.mayRepeat && this.#cheaters.length === 0 && !isOnesDoing ? { kind: "again" } : END;
	}

	#isAcceptable(outcome: Outcome | undefined): boolean {
		if (outcome === undefined || !this.hasStopped) return false;
		if (outcome.kind !== "end" && !this.#isNeverOpened) return false;
		const { mayRepeat } = this.#options;
		const preferred = this.#preferred();
		switch (outcome.kind) {
			case "without":
				return this.#possible.some(({ peer, why }) => peer === outcome.gone.peer && why === outcome.gone.why);
			// Other parties may not know that a participant left, and cannot vote to exclude it.
			case "again":
				return mayRepeat && this.#cheaters.length === 0;
			case "end":
				return (
					preferred.kind === "end" || (!mayRepeat && this.#cheaters.length === 0) || this.#isOpenedForOthers
				);
		}
	}
}

function saysOpened({ code, mayBeOpened }: End): boolean {
	return code === MAY_BE_OPENED || mayBeOpened === true;
}
