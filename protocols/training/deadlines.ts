/** Applies patience.ts to a job: tells it what this node is doing, and moves the timers of the open rounds. */
import type { PeerId } from "../contract.ts";
import type { Wait } from "../wait.ts";
import type { CheckpointChain } from "./checkpointChain.ts";
import type { Collector, JobEffects, PatienceOptions } from "./contract.ts";
import type { Membership } from "./membership.ts";
import { MAX_PATIENT_PARTICIPANTS, type Notice, Patience } from "./patience.ts";
import type { OpenRounds } from "./rounds/openRounds.ts";
import type { OwnInput } from "./rounds/ownInput.ts";

/** The timers of a round's sessions. Consensus has only a tick, so a dead leader is noticed in real time. */
const SESSION_TIMER = /^sum\/\d+\/.+\//;
/** Work whose duration no record decides. */
const PUBLIC_WORK = /^(?:sum|apply)\//;
/** Training for a buffered round. */
const PREPARATION = /^prepare\//;

interface DeadlineParts {
	readonly membership: Membership;
	readonly chain: Pick<CheckpointChain, "head" | "hasInputs">;
	readonly rounds: Pick<OpenRounds, "get">;
	readonly input: Pick<OwnInput, "isAwaited" | "mayHaveLeft">;
}

export class Deadlines {
	readonly #self: PeerId;
	readonly #parts: DeadlineParts;
	readonly #patience: Patience;
	/** For each running timer, how far its kind had been postponed when it was set. */
	readonly #timers = new Map<string, number>();
	/** The number of running tasks by id. */
	readonly #work = new Map<string, number>();
	#round: number | undefined;

	constructor(self: PeerId, options: PatienceOptions, parts: DeadlineParts) {
		this.#self = self;
		this.#parts = parts;
		this.#patience = new Patience(self, options);
	}

	get busy(): Wait["busy"] {
		return this.#patience.busy;
	}

	/** Whether this node is still receiving, unmasking or applying a sum to which it has contributed. */
	get isFinishing(): boolean {
		const isTransferring = this.#patience.busy.get(this.#self)?.activity === "transferring";
		return this.#parts.input.mayHaveLeft && (isTransferring || this.#runs(PUBLIC_WORK));
	}

	/** Notes the timers and tasks of a step. */
	watch({ setTimer = [], work = [] }: JobEffects): void {
		for (const { id, afterMs } of setTimer) {
			if (afterMs === null) this.#timers.delete(id);
			else if (SESSION_TIMER.test(id)) this.#timers.set(id, this.#postponedMs(id));
		}
		for (const { id } of work)
			if (PUBLIC_WORK.test(id) || PREPARATION.test(id)) this.#work.set(id, (this.#work.get(id) ?? 0) + 1);
	}

	completed(workId: string): void {
		const running = (this.#work.get(workId) ?? 0) - 1;
		if (running > 0) this.#work.set(workId, running);
		else this.#work.delete(workId);
	}

	#runs(kind: RegExp): boolean {
		return [...this.#work.keys()].some((id) => kind.test(id));
	}

	/** Sets an expired timer again for the time that was excused while it ran. @returns whether there was any */
	postpone(out: Collector, timerId: string): boolean {
		const owedMs = this.#postponedMs(timerId) - (this.#timers.get(timerId) ?? Infinity);
		this.#timers.delete(timerId);
		// A timer of a closed round does nothing, and would otherwise be carried through the whole job.
		const isOwed = owedMs > 0 && this.#parts.rounds.get(Number(timerId.split("/")[1])) !== undefined;
		if (isOwed) out.timer(timerId, Math.ceil(owedMs));
		return isOwed;
	}

	/** A lost request must be repeated while others train, but not while its answer may be on its way or in work. */
	#postponedMs(timerId: string): number {
		const { deadlinesMs, repetitionsMs, requestsMs } = this.#patience.postponed;
		if (timerId.endsWith("deadline")) return deadlinesMs;
		return timerId.endsWith("repeat") ? repetitionsMs : requestsMs;
	}

	noteBusy(peer: PeerId, notice: Notice, nowMs: number): void {
		const { chain, rounds } = this.#parts;
		const sum = rounds.get(chain.head.round)?.sum;
		// A leader that is still busy with the previous round sends no heartbeats in this one.
		sum?.excuse(0, [peer], nowMs);
		if (notice !== "waiting") this.#patience.note(peer, notice, nowMs);
		else if (peer === sum?.leader) this.#patience.noteLeaderWaits(nowMs);
	}

	tick(out: Collector, nowMs: number): void {
		const { membership, chain, rounds, input } = this.#parts;
		const { latest: participants, connected, others } = membership;
		if (others.length >= MAX_PATIENT_PARTICIPANTS) return;
		const { round: number, survivors } = chain.head;
		if (number !== this.#round) this.#patience.forgive(survivors, nowMs);
		this.#round = number;

		const round = rounds.get(number);
		const iteration = round?.sum.iteration ?? 0;
		const invited =
			round && chain.hasInputs ? round.rules.invitedTo(iteration) : participants.electorate.members;
		// Training is announced only while a session waits for it. Its end is then the time at which the input leaves.
		const computing = input.isAwaited ? "computing" : this.#runs(PUBLIC_WORK) ? "aggregating" : undefined;
		const now = {
			round: number,
			iteration,
			participants,
			invited: invited.length,
			leads: round?.sum.leader === this.#self,
			connected,
			computing,
		} as const;
		const { excusedMs, moving, notice: activity } = this.#patience.tick(now, nowMs);

		// A member that has nothing to offer yet cannot blame the leader for an empty buffer.
		round?.sum.excuse(this.#runs(PREPARATION) ? Infinity : excusedMs, moving, nowMs);
		if (round?.decidedMs !== undefined) round.decidedMs += excusedMs;
		if (activity === undefined) return;
		out.sendAll(
			others.filter((peer) => connected.has(peer)),
			{ kind: "working", activity },
		);
	}
}
