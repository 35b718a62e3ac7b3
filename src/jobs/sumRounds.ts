/**
 * Jobs whose rounds are sums: every site contributes a vector of integers, the sum of all is opened, and each
 * participant works out the next common state from it, bit for bit alike.
 */
import { AlthingError } from "../../crypto/error.ts";
import type { ModulusBits } from "../../crypto/masking/ringPacking.ts";
import type { ChargeView } from "../privacy/budget/charges.ts";
import type { CorrelationHistory } from "../privacy/correlatedNoise/encoder.ts";
import { roundBuffers, type StreamedRound } from "../techniques/training/local/streamedRound.ts";
import type { screeningRules } from "../techniques/training/release/robustUpdate.ts";
import { KEPT_INPUT_BYTES } from "../techniques/training/robustness/keptInputs.ts";
import type { JobPlan, LocalJob, LocalOutcome } from "./technique.ts";

export interface SumPlan extends JobPlan {
	/** Coordinates of the aggregated vector, and bits of the ring. */
	readonly length: number;
	readonly modulusBits: ModulusBits;
	/** Of the last round's vector, where that round only evaluates the final model. */
	readonly evaluationRing?: Pick<SumPlan, "length" | "modulusBits"> | undefined;
	/** Chance that a sum wraps around the ring. */
	readonly wrapProbability: number;
	/**
	 * The common state before the first round.
	 * @param seed beacon of the job's start
	 * @param start parameters of the model that the job goes on from, where it names one
	 */
	initialState(jobId: string, seed: Uint8Array, start?: Float32Array): Uint8Array;
	/**
	 * Names of the participations that earlier charges have paid for; absent where a restart begins new participations.
	 * @param charges all of the job at this node, in order
	 * @param submitted whether this organization submitted the job
	 */
	paidParticipations?(charges: readonly ChargeView[], submitted: boolean): Set<string>;
	/** Bytes that every participant shows of its update; absent where nothing is shown. */
	readonly publicBytes?: number | undefined;
	/** What the inputs of the round that starts from a common state are screened by; absent where none are. */
	screening?(state: Uint8Array): ReturnType<typeof screeningRules>;
	/** What the job found out, for who asked: in a common state, once it is there. */
	answer?(state: Uint8Array): object | undefined;
}

/** What a worker thread does for such a job. */
export interface SumTasks {
	contribute(job: LocalJob, task: ContributeTask): Promise<LocalOutcome<LocalContribution>>;
	apply(job: LocalJob, task: ApplyTask): Promise<LocalOutcome<AppliedSum>>;
	/** Buffered rounds: what a `contribute` of an earlier version made, for the round that takes it. */
	weigh?(job: LocalJob, task: WeighTask): Promise<LocalOutcome<WeighedContribution>>;
	/** What is left to be done for the site's own state after the last round. @returns that state */
	personalize?(job: LocalJob, task: PersonalizeTask): Promise<LocalOutcome<Uint8Array>>;
}

/** What a pass found: for a round of a training, or for a query. */
export type StreamedPart =
	| { readonly kind: "round"; readonly round: StreamedRound }
	| { readonly kind: "sums"; readonly sums: Float64Array };

/**
 * What a pass over the records found for a task; undefined where they are in memory.
 * @throws AlthingError `workers.protocol` where neither is: a defect
 */
export function passedFor<Kind extends StreamedPart["kind"]>(
	{ records }: Pick<LocalJob, "records">,
	part: StreamedPart | undefined,
	kind: Kind,
): Extract<StreamedPart, { kind: Kind }> | undefined {
	if (records === undefined ? part?.kind === kind : part === undefined)
		return part as Extract<StreamedPart, { kind: Kind }> | undefined;
	throw new AlthingError("workers.protocol", "a task has either records or what a pass over them found");
}

/** The buffers of what a pass found, to be moved. */
export function streamedBuffers(part: StreamedPart | undefined): ArrayBuffer[] {
	if (part === undefined) return [];
	return part.kind === "sums" ? [part.sums.buffer as ArrayBuffer] : roundBuffers(part.round);
}

export interface ContributeTask {
	readonly round: number;
	readonly state: Uint8Array;
	/** Nobody else has these bytes: they are given back when the contribution is made. */
	readonly ownsState?: boolean;
	/** Correlated noise: this site's past sums, moved to the worker and back. */
	readonly history?: CorrelationHistory;
	/** Error feedback: what this site did not send of earlier updates. */
	readonly unsent?: Float32Array;
	/** In place of the records, where they are read in passes. */
	readonly streamed?: StreamedPart;
	/** Momentum of the site's own updates. */
	readonly momentum?: Float32Array;
	/** What this site keeps of the job for itself, if anything yet. */
	readonly own?: Uint8Array;
}

export interface LocalContribution {
	/** Mod 2^modulusBits. */
	readonly vector: Uint32Array;
	/** Of noise; 0 where there is one. */
	readonly level: number;
	/** Total-variation distance per value of the noise drawn to its exact law. */
	readonly samplerDistance: number;
	/** Correlated noise: names of the participations that the vector shows. */
	readonly participations: readonly string[];
	readonly history?: CorrelationHistory;
	readonly unsent?: Float32Array;
	/** What everybody is to see beside the masked vector. */
	readonly publicPart?: Uint8Array;
	/** Momentum of the site's own updates. */
	readonly momentum?: Float32Array;
	/** What the site keeps if the vector is in the certified sum; left out for jobs that keep nothing. */
	readonly own?: Uint8Array;
}

export interface WeighTask {
	readonly prepared: Uint32Array;
	readonly staleness: number;
	/** That the round starts from: it says which bound an update is held to. */
	readonly state: Uint8Array;
}

export type WeighedContribution = Pick<LocalContribution, "vector" | "samplerDistance">;

export interface PersonalizeTask {
	readonly rounds: number;
	readonly state: Uint8Array;
	readonly own?: Uint8Array;
}

/** What became of a round's contributions, for the next common state. */
export interface OpenedSum {
	readonly round: number;
	readonly sum: Uint32Array;
	readonly survivors: number;
	/** Where inputs are screened: estimated L2 norms of the survivors' vectors, in integer units. */
	readonly norms?: readonly number[] | undefined;
	/** With a reputation: agreement with the last aggregate of each participant that was seen, in their order. */
	readonly alignments?: readonly (number | undefined)[] | undefined;
	/** Where a part of every input is shown: those of the survivors, in their order, and the round's beacon. */
	readonly shown?: { readonly parts: readonly Uint8Array[]; readonly beacon: Uint8Array } | undefined;
	/** Where a rule was computed on shares: the mean that it opened. */
	readonly aggregate?: Float64Array | undefined;
}

export interface ApplyTask extends OpenedSum {
	readonly state: Uint8Array;
	/** Nobody else has the state's bytes, nor those of the sum: the next state may take their place. */
	readonly ownsState?: boolean;
}

export interface AppliedSum {
	readonly state: Uint8Array;
	readonly metrics: Readonly<Record<string, number>>;
	/** Robustness in the clear: places of the survivors that the rule left out. */
	readonly leftOut?: readonly number[];
}

const VALUE_BYTES = 4;
/** This site's masked vector, the masked sum, and as coordinator two inputs that arrive, or wait to be added up. */
const PACKED_AT_ONCE = 4;

/**
 * Memory that the sums take at one site, the largest of them as coordinator included: inputs are added up as they
 * arrive, and where some may yet be left out small ones are kept.
 */
export function sumBytes(
	{ length, modulusBits }: Pick<SumPlan, "length" | "modulusBits">,
	participants: number,
	keepsInputs = false,
): number {
	const packedBytes = Math.ceil((length * modulusBits) / 8);
	const inputBytes = participants * packedBytes;
	const kept = keepsInputs && inputBytes <= KEPT_INPUT_BYTES ? inputBytes : 0;
	// The site's own vector, and the sum that is opened.
	return 2 * length * VALUE_BYTES + PACKED_AT_ONCE * packedBytes + kept;
}
