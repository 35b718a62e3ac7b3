/**
 * Recovery from an aborted round. All participants decide the outcome by BFT consensus (protocols/decision),
 * so they continue with the same set of parties. A party that broke the protocol, restarted too often or
 * stayed silent is excluded if this party observed that itself, or if more parties report it than may be
 * corrupt. A party that cannot continue announces that itself. If no party can be blamed, the round is
 * repeated in a different order, a limited number of times.
 */
import { toHex } from "../../../crypto/encoding/cbor.ts";
import { hashFields } from "../../../crypto/primitives/hash.ts";
import type { PeerId, SigningKey } from "../../../crypto/primitives/identity.ts";
import {
	Decision,
	type DecisionMessage,
	type DecisionSink,
	type Kept,
	Pace,
	restoredState,
} from "../../decision/index.ts";
import type { End } from "../messages.ts";

/** The reasons to exclude a participant. Only one that cheated counts as one of the corrupt. */
export const WHY_GONE = ["cheated", "restarted", "left"] as const;

/** A participant that is out of the job. */
export interface Gone {
	readonly peer: PeerId;
	readonly why: (typeof WHY_GONE)[number];
}

export type Outcome =
	| { readonly kind: "again" }
	| { readonly kind: "without"; readonly gone: Gone }
	| { readonly kind: "end" };

const END: Outcome = { kind: "end" };

export interface AbortRecoveryOptions {
	readonly self: SigningKey;
	readonly federationId: string;
	readonly jobId: string;
	/** Computations of the job that failed before. */
	readonly trial: number;
	readonly round: number;
	/** Those that take part, sorted. */
	readonly members: readonly PeerId[];
	readonly corruption: number;
	/** The members that compute: all of them, or a committee. */
	readonly computing: readonly PeerId[];
	/** Of those that compute: more of them say nothing wrong together. */
	readonly threshold: number;
	/** Whether the round may begin again with the same parties. */
	readonly mayRepeat: boolean;
	readonly isEnoughWithout: (gone: Gone) => boolean;
	/**
	 * Whether somebody may know what came of it. Then it never begins again: the same inputs beside others, or without some,
	 * would tell about single ones.
	 */
	readonly mayBeOpened: () => boolean;
	/** What is on the disk of this decision. */
	readonly kept: readonly Kept[];
	/** When this party heard that somebody stopped. */
	readonly sinceMs: number;
}

/** Of an {@link End}: the sender has stored shares of outputs, and will not have the round begin again. */
export const MAY_BE_OPENED = "mpc.may_be_opened";

/** Another party may still find out what was wrong: then this one does not just stop. */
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
	/** By hex of what is voted on. */
	readonly #outcomes = new Map<string, Outcome>();
	/** By party, why it stopped: its own word. */
	readonly #ends = new Map<PeerId, End>();
	/** Those of them that are in the round before, and may have been kept from its result. */
	readonly #behind = new Set<PeerId>();
	/** The computing parties that say that they stopped before they stored any shares of the round. */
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

	/** This party computes no more. */
	get hasStopped(): boolean {
		return this.#ends.has(this.#options.self.peer);
	}

	/** Why this party stopped. */
	get ownEnd(): End | undefined {
		return this.#ends.get(this.#options.self.peer);
	}

	/** Those who are out for good, by their own word, and why. */
	get left(): ReadonlyMap<PeerId, End> {
		return new Map([...this.#ends].filter(([, { cheaters }]) => cheaters === undefined));
	}

	/** What people are told: the reason of whoever found something out. */
	get reason(): Pick<End, "code" | "reason"> & { readonly by: PeerId } {
		const ends = [...this.#ends].map(([by, end]) => ({ ...end, by }));
		const named = ends.filter(
			({ cheaters, restarting = [] }) => cheaters === undefined || cheaters.length + restarting.length > 0,
		);
		const own = (end: { readonly by: PeerId }) => end.by === this.#options.self.peer;
		const found = named.find(own) ?? named[0] ?? ends[0];
		return found ?? { by: this.#options.self.peer, code: "mpc.failed", reason: "the computation failed" };
	}

	/** Whether a party that has found out nothing should stop as well. */
	isGraceOver(nowMs: number): boolean {
		return nowMs - this.#options.sinceMs > GRACE_MS;
	}

	/**
	 * Whether this party should end the job without a decision, which is always safe. A party that has left votes no
	 * more, and among few parties one that refuses to vote blocks every decision.
	 */
	isHopeless(nowMs: number): boolean {
		if (!this.hasStopped || this.outcome !== undefined) return false;
		const { isEnoughWithout, sinceMs } = this.#options;
		const isIndispensable = (peer: PeerId) => !isEnoughWithout({ peer, why: "left" });
		return [...this.left.keys()].some(isIndispensable) || nowMs - sinceMs > UNDECIDED_MS;
	}

	/** A party has stopped, and says why. @param isBehind in the round before: it may have been kept from its result */
	hear(from: PeerId, end: End, isBehind: boolean, out: DecisionSink): void {
		if (isBehind) this.#behind.add(from);
		else this.#behind.delete(from);
		if (this.#options.computing.includes(from) && end.cheaters !== undefined && !saysOpened(end))
			this.#stoppedInTime.add(from);
		// Who stopped may leave later.
		if (!this.#ends.has(from) || end.cheaters === undefined) this.#ends.set(from, end);
		this.#decision.reconsider(out);
	}

	receive(from: PeerId, message: DecisionMessage, out: DecisionSink): void {
		this.#decision.receive(from, message, out);
	}

	/** To be called about four times a second. */
	tick(nowMs: number, out: DecisionSink): void {
		if (!this.hasStopped) return;
		this.#decision.reconsider(out);
		this.#pace.tick(this.#decision, out, nowMs);
	}

	/** Undefined until it is decided; "unknown" for what others decided of the next round, while this party is in this one. */
	get outcome(): Outcome | "unknown" | undefined {
		const { value } = this.#decision;
		return value && (this.#outcomes.get(toHex(value)) ?? "unknown");
	}

	/** For who has not heard of the decision. */
	tell(to: readonly PeerId[], out: DecisionSink): void {
		const { certificate, iteration } = this.#decision;
		if (certificate === undefined) return;
		out.send(to, { iteration, asks: false, statements: [], certificates: [certificate] });
	}

	#valueOf(outcome: Outcome): Uint8Array {
		const { round } = this.#options;
		// Some may have gone on to the next round while others lack what this one opened: all can agree to the end.
		if (outcome.kind === "end") return hashFields("althing/mpc-aftermath/1", "end");
		const gone = outcome.kind === "without" ? [outcome.gone.peer, outcome.gone.why] : [];
		return hashFields("althing/mpc-aftermath/1", round, outcome.kind, ...gone);
	}

	/** Who certainly broke the protocol, in order. */
	get #cheaters(): PeerId[] {
		return this.#named("cheaters");
	}

	/** By this party, or by more than may be corrupt; in order. */
	#named(as: "cheaters" | "restarting" | "silent"): PeerId[] {
		const { members, threshold } = this.#options;
		return members.filter((peer) => {
			const witnesses = [...this.#ends.values()].filter((end) => end[as]?.includes(peer)).length;
			return this.ownEnd?.[as]?.includes(peer) === true || witnesses > threshold;
		});
	}

	/** Those would never agree to anything but the end. */
	get #isOpenedForOthers(): boolean {
		const cheaters = this.#cheaters;
		return [...this.#ends].some(([peer, end]) => saysOpened(end) && !cheaters.includes(peer));
	}

	/**
	 * Whether an honest computing party has stopped without storing shares, so that nothing can be opened any more. A
	 * party outside the committee needs the committee's word for that: those outside can be a quorum by themselves.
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
			// Others may not have heard that somebody left, and cannot vote for that.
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
