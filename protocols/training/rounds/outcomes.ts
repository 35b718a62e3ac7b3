/** Turns a decided round into its result: draws the beacon, then applies the unmasked sum or voids the round. */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashOf } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { SumOutput } from "../../aggregation/index.ts";
import {
	nextExclusion,
	nextGeneration,
	nextHistory,
	reportedLosses,
	type Voided,
	voidResult,
} from "../checkpoint.ts";
import type { CheckpointChain } from "../checkpointChain.ts";
import type { Collector, TrainingJobOptions, TrainingTaskResult } from "../contract.ts";
import type { JobState } from "../jobState.ts";
import { type RoundResult, resultHash } from "../result.ts";
import { encodeWriteAhead } from "../writeAhead.ts";
import type { Released, Round } from "./openRounds.ts";

type Job = Pick<TrainingJobOptions, "jobId" | "selection" | "roundsPerEpoch">;
type Chain = Pick<CheckpointChain, "head" | "certified" | "isReleased">;
type Decided = Extract<SumOutput, { kind: "decided" }>;
/** Receives a round's result and the global state after it. */
type OnResult = (out: Collector, content: RoundResult, state: JobState, nowMs: number) => void;

export class Outcomes {
	readonly #job: Job;
	readonly #chain: Chain;
	readonly #onResult: OnResult;

	constructor(job: Job, chain: Chain, onResult: OnResult) {
		this.#job = job;
		this.#chain = chain;
		this.#onResult = onResult;
	}

	/** The round is decided. If its coordinators gave up, no sum was or will be unmasked, and the round is void. */
	decided(out: Collector, round: Round, { value, isFast }: Decided, nowMs: number): void {
		const { from, givenUp } = value;
		if (this.#keptBeacon(round, isFast) === undefined) requestBeacon(out, round);
		if (givenUp === undefined || !equalBytes(from, this.#chain.head.previous)) return;
		const why = { iteration: givenUp, coordinator: round.rules.leaderOf(givenUp) };
		this.#voidWithBeacon(out, round, why, nowMs);
	}

	/** The sum is unmasked: has it applied to the global state as soon as the beacon is known. */
	released(out: Collector, round: Round, opened: Released, nowMs: number): void {
		const { round: number, generation, state } = round.start;
		if (round.released !== undefined) return;
		const kept = this.#keptBeacon(round, opened.isFast && opened.screening?.sound !== false);
		if (kept === undefined) requestBeacon(out, round);
		const drawn = kept?.beacon ?? round.beacon;
		if (drawn === "asked") {
			round.opened = opened;
			return;
		}
		const released = { ...opened, beacon: drawn ?? opened.beacon };
		// A sum that was considered lost still counts if it is unmasked before another result is certified.
		if (this.#chain.isReleased(number) || this.#chain.certified.round > number) return;
		const { sum, ...rest } = released;
		round.released = rest;
		const { screening, survivors, beacon } = released;
		if (screening?.sound === false) {
			const offenders = screening.offenders.map(({ peer }) => peer);
			this.#voidWithBeacon(out, round, { iteration: released.iteration, lost: survivors, offenders }, nowMs);
			return;
		}
		const { members } = round.rules.electorate;
		out.work(`apply/${number}`, {
			kind: "apply",
			round: number,
			generation,
			state,
			sum,
			survivors: survivors.length,
			fastSet: released.fastSet,
			...(round.rules.narrow && { isNarrow: true }),
			norms: screening?.norms,
			alignments: screening?.alignments && members.map((member) => screening.alignments?.get(member)),
			shown: released.publicParts && { parts: released.publicParts, beacon },
		});
	}

	/** A participant is proven to have made the decided sum unusable. */
	spoiled(out: Collector, round: Round, offender: PeerId, nowMs: number): void {
		this.#voidWithBeacon(out, round, { ...lostSum(round), offenders: [offender] }, nowMs);
	}

	/** The decided sum may be lost. A fast one has not asked for the beacon that its void result would need. */
	late(out: Collector, round: Round): void {
		requestBeacon(out, round);
	}

	/** The decided sum was not unmasked in time. This node reveals no more shares of it, and continues without it. */
	lost(out: Collector, round: Round, nowMs: number): void {
		close(out, round);
		const why = round.voided ?? lostSum(round);
		// The beacon is overdue too. If it still arrives, the result with it replaces this one.
		if (round.beacon === "asked") this.#void(out, round, why, nowMs);
		this.#voidWithBeacon(out, round, why, nowMs);
	}

	/** Gives up a sum that this node unmasked, if `hash` is that of the result which losing the sum would have had here. */
	conceded(out: Collector, round: Round, hash: Uint8Array, nowMs: number): void {
		const why = [undefined, drawnIn(round)]
			.map((drawn) => ({ ...lostSum(round), drawn }))
			.find((one) => equalBytes(resultHash(this.#voidResult(round, one)), hash));
		if (why === undefined) return;

		close(out, round);
		this.#void(out, round, why, nowMs);
	}

	/** The beacon task has finished. If it failed, the round is treated as if its sum had not been unmasked. */
	drawn(out: Collector, round: Round, result: TrainingTaskResult | Error, nowMs: number): void {
		if (result instanceof Error || result.kind !== "drawn") return;
		round.beacon = result.beacon;
		if (round.opened !== undefined) this.released(out, round, round.opened, nowMs);
		else if (round.voided !== undefined && !this.#chain.isReleased(round.start.round))
			this.#voidWithBeacon(out, round, round.voided, nowMs);
	}

	/** The apply task has finished. @throws AlthingError `training.apply_failed` */
	applied(out: Collector, round: Round, result: TrainingTaskResult | Error, nowMs: number): void {
		const { start, rules, released } = round;
		if (released === undefined) return;
		if (result instanceof Error) {
			throw new AlthingError(
				"training.apply_failed",
				`a verified sum could not be applied: ${result.message}`,
				{},
				{ cause: result },
			);
		}
		if (result.kind !== "applied") return;
		const { survivors, beacon, iteration, screening, publicParts, proposer } = released;
		// The next round starts from the same model, so it needs the same survivors, as after any lost sum.
		if (result.isDiscarded) {
			const offenders = screening?.offenders.map(({ peer }) => peer) ?? [];
			this.#voidWithBeacon(out, round, { iteration, lost: survivors, offenders }, nowMs);
			return;
		}
		const content: RoundResult = {
			jobId: this.#job.jobId,
			round: start.round,
			outcome: "released",
			attempt: iteration,
			survivors: [...survivors],
			stateHash: hashOf(result.state),
			beacon,
			...(round.beacon === undefined ? {} : { beaconKey: round.sum.value?.beaconKey }),
			...this.#keptBeacon(round, released.isFast),
			metrics: { ...result.metrics },
			previous: start.previous,
			coordinator: proposer,
			...(result.finished === true ? { finished: true } : {}),
			...leftOutOf(survivors, result.leftOut, screening?.leftOut),
			...nextExclusion(start, screening?.offenders.map(({ peer }) => peer) ?? []),
			...nextGeneration(start, round.sum.value?.generation),
			...nextHistory(start, rules, {
				invited: rules.askedIn(iteration, survivors),
				survivors,
				losses: reportedLosses(this.#job.selection, survivors, publicParts),
			}),
		};
		this.#onResult(out, content, result.state, nowMs);
	}

	/**
	 * Returns the previous result's beacon if a fast sum repeats it, because drawing another would add a delay. In such a
	 * job the beacon only ranks the leaders, so an epoch's last round draws one, and so does a void round.
	 */
	#keptBeacon({ start }: Round, isFast = false): Voided["drawn"] {
		const { round, beacon, last } = start;
		const endsEpoch = (round + 1) % this.#job.roundsPerEpoch === 0;
		return isFast && !endsEpoch && last?.beaconKey ? { beacon, beaconKey: last.beaconKey } : undefined;
	}

	/**
	 * Voids a round but keeps the key's beacon, so that a member cannot obtain a predictable beacon by spoiling
	 * a round.
	 */
	#voidWithBeacon(out: Collector, round: Round, why: Voided, nowMs: number): void {
		if (this.#chain.certified.round > round.start.round) return;
		requestBeacon(out, round);
		if (round.beacon === "asked") round.voided = why;
		else this.#void(out, round, { ...why, drawn: drawnIn(round) }, nowMs);
	}

	#void(out: Collector, round: Round, why: Omit<Voided, "generation">, nowMs: number): void {
		this.#onResult(out, this.#voidResult(round, why), round.start.state, nowMs);
	}

	#voidResult({ start, sum }: Round, why: Omit<Voided, "generation">): RoundResult {
		return voidResult(start, this.#job.jobId, { ...why, generation: sum.value?.generation });
	}
}

/** Stops revealing shares of a round's sum, also after a restart. */
function close(out: Collector, { start, sum }: Round): void {
	out.persist(encodeWriteAhead({ kind: "closed", round: start.round }));
	sum.close();
}

/** Returns the beacon that the federation's key has yielded for a round. */
function drawnIn({ beacon, sum }: Round): Voided["drawn"] {
	const beaconKey = sum.value?.beaconKey;
	return beacon instanceof Uint8Array && beaconKey !== undefined ? { beacon, beaconKey } : undefined;
}

/** Requests the beacon once, and only after the decision, when no participant can change the sum to bias it. */
function requestBeacon(out: Collector, round: Round): void {
	const key = round.sum.value?.beaconKey;
	if (key === undefined || round.beacon !== undefined) return;
	round.beacon = "asked";
	const { round: number } = round.start;
	out.work(`beacon/${number}`, { kind: "beacon", round: number, key });
}

/** Returns the iteration and the contributors of a decided sum that will not be used. */
function lostSum({ rules, sum, start }: Round): Pick<Voided, "iteration" | "lost"> {
	const iteration = sum.value?.sum?.iteration ?? 0;
	return { iteration, lost: sum.survivors ?? rules.askedIn(iteration, start.survivors) };
}

/** Lists the participants that broke no rule, but whose updates a robust rule or their reputation left out. */
function leftOutOf(
	survivors: readonly PeerId[],
	indices: readonly number[] | undefined,
	reputed: readonly PeerId[] | undefined,
): Pick<RoundResult, "leftOut"> {
	if (indices !== undefined) return { leftOut: indices.map((index) => survivors[index] as PeerId) };
	return reputed === undefined ? {} : { leftOut: [...reputed] };
}
