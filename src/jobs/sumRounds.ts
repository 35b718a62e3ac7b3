/** The interfaces of jobs whose rounds each aggregate one vector from every participant. */

import type { ValidationRules } from "#crypto/aggregation/validationRules.ts";
import type { FastInput, FastSet } from "../../crypto/aggregation/fastSums.ts";
import { KEPT_INPUT_BYTES } from "../../crypto/aggregation/limits.ts";
import type { ModulusBits } from "../../crypto/masking/ringPacking.ts";
import { wordCount } from "../../crypto/masking/wideRing.ts";
import type { ChargeView } from "../privacy/budget/charges.ts";
import type { CorrelationHistory } from "../privacy/correlatedNoise/encoder.ts";
import type { Noised } from "../privacy/kernel/opaque.ts";
import type { JobPlan } from "./jobPlan.ts";
import type { LocalJob, LocalOutcome } from "./localJob.ts";
import type { PlannedProgress } from "./progress.ts";

export interface SumPlan extends JobPlan {
	/** The number of coordinates of the aggregated vector. */
	readonly length: number;
	readonly modulusBits: ModulusBits;
	/** Returns the number of coordinates in the round that starts from a global state. `length` is then their maximum. */
	readonly lengthFrom?: (state: Uint8Array) => number;
	/** Returns the number of coordinates that suffice in a round. A driver that uses it states it in {@link ContributeTask}. */
	readonly lengthIn?: (round: number) => number;
	/** Returns the narrower ring that the round from a global state may use instead, if there is one. */
	readonly narrowFrom?: (state: Uint8Array) => NarrowRound | undefined;
	/** Returns how far a job with the trait `reportsProgress` has come. */
	readonly progressAt?: (state: Uint8Array) => PlannedProgress;
	/** The size of the last round's vector, if that round only evaluates the final model. */
	readonly evaluationRing?: Pick<SumPlan, "length" | "modulusBits"> | undefined;
	/** The probability that a sum wraps around the ring. */
	readonly wrapProbability: number;
	/**
	 * Returns the global state before the first round.
	 * @param seed the beacon of the job's start
	 * @param start the parameters of the starting model, if the job names one
	 */
	initialState(jobId: string, seed: Uint8Array, start?: Float32Array): Uint8Array;
	/**
	 * Returns the names of the participations that earlier charges have paid for. Absent if a restart begins
	 * new participations.
	 * @param charges all charges of the job at this node, in order
	 * @param submitted whether this organization submitted the job
	 */
	paidParticipations?(charges: readonly ChargeView[], submitted: boolean): Set<string>;
	/** Returns what a contribution will be charged for, before it is computed. Absent if all rounds have level 0. */
	foresee?(task: ForeseenTask): Pick<LocalContribution, "level" | "participations">;
	/** The number of bytes that each participant publishes next to its masked vector, if any. */
	readonly publicBytes?: number | undefined;
	/**
	 * Returns the rules of input validation for the round that starts from a global state. Absent if inputs are
	 * not validated.
	 */
	screening?(state: Uint8Array): ValidationRules;
	/** Extracts the job's answer from a global state. Returns undefined until the state has one. */
	answer?(state: Uint8Array): object | undefined;
	/** Whether large states are kept on disk although the job has an answer. Only its last state may then hold one. */
	readonly storesLargeStates?: boolean;
}

/** The shape of a round whose sum may not fit its ring. The round after a lost sum uses the plan's own ring. */
export interface NarrowRound extends Pick<SumPlan, "length" | "modulusBits"> {
	/** Replaces the plan's rules of input validation. */
	readonly screening?: ValidationRules;
}

/** The functions that a worker thread runs for such a job. */
export interface SumTasks {
	contribute(job: LocalJob, task: ContributeTask): Promise<LocalOutcome<LocalContribution>>;
	apply(job: LocalJob, task: ApplyTask): Promise<LocalOutcome<AppliedSum>>;
	/**
	 * For buffered rounds: weights a contribution that was computed from an older model, for the round that
	 * includes it.
	 */
	weigh?(job: LocalJob, task: WeighTask): Promise<LocalOutcome<Noised<RoundOutput>>>;
	/** Finishes the local state after the last round, and returns it. */
	personalize?(job: LocalJob, task: PersonalizeTask): Promise<LocalOutcome<Uint8Array>>;
}

export interface ContributeTask {
	readonly round: number;
	readonly state: Uint8Array;
	/** No one else holds the bytes of `state`, so the task may release them when it is done. */
	readonly ownsState?: boolean;
	/** Present if a fast session asks for the contribution. */
	readonly fastSet?: FastSet | undefined;
	/** The round uses the ring of {@link SumPlan.narrowFrom}. */
	readonly isNarrow?: boolean | undefined;
	/** The vector must have this length, which {@link SumPlan.lengthIn} has returned. */
	readonly length?: number | undefined;
	/** The contribution must be noise alone, because the job's epsilon does not allow another with records. */
	readonly omitsRecords?: boolean;
	/** With correlated noise, this participant's past sums. They are transferred to the worker and back. */
	readonly history?: CorrelationHistory;
	/** With error feedback, the part of earlier updates that this participant did not send. */
	readonly unsent?: Float32Array;
	/** Replaces the records if they are streamed. Like them, it is for the kernel and its plug-ins. */
	readonly streamed?: unknown;
	/** The momentum of this participant's updates. */
	readonly momentum?: Float32Array;
	/** This participant's local state for the job, if it has any yet. */
	readonly own?: Uint8Array;
}

export type ForeseenTask = Pick<ContributeTask, "round" | "state" | "history">;

/** What a participant sends in a round. */
export interface RoundOutput {
	/** Values modulo 2^modulusBits, which are masked. */
	readonly vector: Uint32Array;
	/** Replaces `vector` in a fast session of its set. */
	readonly fast?: FastInput | undefined;
	/** Published to all participants next to the masked vector. */
	readonly publicPart?: Uint8Array | undefined;
}

export interface LocalContribution {
	readonly output: Noised<RoundOutput>;
	/** The index of the noise level; 0 by default. */
	readonly level?: number;
	/** With correlated noise, the names of the participations that the vector reveals. */
	readonly participations?: readonly string[];
	readonly history?: CorrelationHistory;
	readonly unsent?: Float32Array;
	/** The momentum of this participant's updates. */
	readonly momentum?: Float32Array;
	/** The task's momentum, which stays in force if the vector is not summed. */
	readonly lastMomentum?: Float32Array;
	/** The local state to keep if the vector is in the certified sum. Absent for jobs without local state. */
	readonly own?: Uint8Array;
}

export interface WeighTask {
	readonly prepared: Noised<RoundOutput>;
	readonly staleness: number;
	/** The global state that the round starts from, which determines the norm bound. */
	readonly state: Uint8Array;
}

export interface PersonalizeTask {
	readonly rounds: number;
	readonly state: Uint8Array;
	readonly own?: Uint8Array;
}

/** The outcome of a round's aggregation, from which the next global state is derived. */
export interface OpenedSum {
	readonly round: number;
	readonly sum: Uint32Array;
	readonly survivors: number;
	/** Present if a fast session made the sum. It is the same at every participant. */
	readonly fastSet?: FastSet | undefined;
	/** The round used the ring of {@link SumPlan.narrowFrom}. */
	readonly isNarrow?: boolean | undefined;
	/** With input validation, the estimated L2 norms of the survivors' vectors, in integer units. */
	readonly norms?: readonly number[] | undefined;
	/**
	 * With reputations, how well each participant's update agrees with the last aggregate, in participant
	 * order. Undefined for a participant that was not seen.
	 */
	readonly alignments?: readonly (number | undefined)[] | undefined;
	/** If inputs have a public part: the survivors' parts, in order, and the round's beacon. */
	readonly shown?: { readonly parts: readonly Uint8Array[]; readonly beacon: Uint8Array } | undefined;
	/** If a robust rule was computed under MPC, the mean that it revealed. */
	readonly aggregate?: Float64Array | undefined;
}

export interface ApplyTask extends OpenedSum {
	readonly state: Uint8Array;
	/** No one else holds the bytes of the state or the sum, so the next state may overwrite them. */
	readonly ownsState?: boolean;
}

export interface AppliedSum {
	readonly state: Uint8Array;
	/** For a large state or model: its SHA-256, and the canonical hash of its model. */
	readonly hashes?: { readonly state: Uint8Array; readonly model: Uint8Array };
	readonly metrics: Readonly<Record<string, number>>;
	/** With plaintext aggregation, the indices of the survivors that the robust rule excluded. */
	readonly leftOut?: readonly number[];
	/** The job ends with this state, although its plan allows more rounds. Requires the trait `finishesEarly`. */
	readonly finished?: boolean;
	/** The sum did not fit its narrow ring, so the state is unchanged and the round is void. */
	readonly isDiscarded?: boolean;
	/** The sum was applied, although its narrow ring has rounded it more coarsely than bfloat16 would. */
	readonly isCoarse?: boolean;
}

const VALUE_BYTES = 4;
/**
 * This participant's masked vector, the masked sum, and, as coordinator, two inputs that are arriving or
 * waiting to be added.
 */
const PACKED_AT_ONCE = 4;

/**
 * Estimates the memory that aggregation needs at one node, including its turn as coordinator. Inputs are
 * added as they arrive. If validation may still exclude some, small inputs are also kept.
 */
export function sumBytes(
	{ length, modulusBits }: Pick<SumPlan, "length" | "modulusBits">,
	participants: number,
	keepsInputs = false,
): number {
	const packedBytes = Math.ceil((length * modulusBits) / 8);
	const inputBytes = participants * packedBytes;
	const kept = keepsInputs && inputBytes <= KEPT_INPUT_BYTES ? inputBytes : 0;
	// The participant's own vector, and the revealed sum.
	return 2 * wordCount(length, modulusBits) * VALUE_BYTES + PACKED_AT_ONCE * packedBytes + kept;
}
