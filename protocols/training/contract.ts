/**
 * The interface of a training job: its options, the tasks that it requests and the outputs that it reports.
 */
import type { ByteParts } from "../../crypto/encoding/byteParts.ts";
import type { ModulusBits } from "../../crypto/masking/ringPacking.ts";
import type { PeerId, SigningKey } from "../../crypto/primitives/identity.ts";
import type { ApplyTask } from "../../src/jobs/sumRounds.ts";
import type { SelectionRule } from "../../src/techniques/training/selection/select.ts";
import type { ValidationRules } from "../aggregation/configuration/validationRules.ts";
import type { AggregationTask, AggregationTaskResult, LeaderTiming } from "../aggregation/index.ts";
import type { Effects, PersistedStep, RandomBytes } from "../contract.ts";
import type { Electorate } from "../decision/index.ts";
import type { EffectCollector } from "../effects.ts";
import type { JobState, StoredState } from "./jobState.ts";
import type { TrainingMessage } from "./messages.ts";
import type { RoundResult } from "./result.ts";

/** Work for the driver's worker pool or its ledger. */
export type TrainingTask =
	/** This site's encoded, noised contribution to a round, computed from the common state. */
	| {
			readonly kind: "contribute";
			readonly round: number;
			/** Of the participants whose plan it follows. */
			readonly generation: number;
			readonly state: JobState;
	  }
	/** Buffered rounds: trains from a version of the model, the state that this round starts from, and keeps the outcome. */
	| { readonly kind: "prepare"; readonly version: number; readonly state: JobState }
	/**
	 * Buffered rounds: what was prepared from the version, weighted for its staleness, held to the bound of the
	 * round, which starts from the state, encoded and noised; once.
	 */
	| {
			readonly kind: "finish";
			readonly round: number;
			readonly version: number;
			readonly state: JobState;
	  }
	/** Charge the budget for releasing the round's contribution, durably; an error withdraws this site from the round. */
	| {
			readonly kind: "charge";
			readonly round: number;
			readonly generation: number;
			readonly attempt: number;
	  }
	/** The next common state from a verified sum. */
	| ({ readonly kind: "apply"; readonly generation: number; readonly state: JobState } & Omit<
			ApplyTask,
			"state"
	  >)
	/** The value of the federation's key for a round whose sum is decided: 32 bytes, the same at everybody. */
	| { readonly kind: "beacon"; readonly round: number; readonly key: Uint8Array }
	| { readonly kind: "aggregate"; readonly task: AggregationTask };

/** The answer to a {@link TrainingTask}; a failure is answered with an Error instead. */
export type TrainingTaskResult =
	| {
			readonly kind: "contribution";
			readonly vector: Uint32Array;
			/** What everybody is to see beside it, where the job asks for that. */
			readonly publicPart?: Uint8Array | undefined;
	  }
	| { readonly kind: "prepared" }
	| { readonly kind: "charged" }
	| {
			readonly kind: "applied";
			readonly state: Uint8Array;
			readonly metrics: Readonly<Record<string, number>>;
			/** Places of the survivors that a robust rule left out. */
			readonly leftOut?: readonly number[];
	  }
	| { readonly kind: "drawn"; readonly beacon: Uint8Array }
	| { readonly kind: "aggregated"; readonly result: AggregationTaskResult };

/** What a job tells its surroundings. */
export type TrainingOutput =
	/** Who leads the round's decision now: the first in line in iteration 0. */
	| {
			readonly kind: "coordinator";
			readonly round: number;
			readonly iteration: number;
			readonly coordinator: PeerId;
	  }
	| { readonly kind: "stage"; readonly round: number; readonly attempt: number; readonly stage: string }
	/** An iteration came to nothing: the next in line tries again. */
	| {
			readonly kind: "retry";
			readonly round: number;
			readonly attempt: number;
			readonly reason: string;
	  }
	| { readonly kind: "withdrawn"; readonly round: number; readonly code: string; readonly reason: string }
	/** The job stands still until people agree that it goes on ({@link TrainingJob.agree}). */
	| { readonly kind: "waits"; readonly round: number; readonly reason: string }
	/** A certified round: a checkpoint. Rounds that others certified while this node was away are skipped. */
	| {
			readonly kind: "round";
			readonly content: RoundResult;
			readonly resultHash: Uint8Array;
			/** Of the participants who worked on it. */
			readonly generation: number;
			/**
			 * The only iteration whose session can have opened this site's part. Undefined over a tree of cohorts when
			 * this site has not seen its cohort's decision: any iteration may have been opened.
			 */
			readonly opened: number | undefined;
			/** Who was asked to contribute; its survivors, of a buffered round or one that this node was away in. */
			readonly invited: readonly PeerId[];
	  }
	/** The state after this certified round is gone from this node's disk: it waits for another participant to give it. */
	| { readonly kind: "lost"; readonly round: number }
	/** That state came: the round was told of before. */
	| { readonly kind: "recovered"; readonly content: RoundResult }
	/** Others speak of participants that are not known here: somebody has to be asked who they are. */
	| { readonly kind: "generation_wanted"; readonly holder: PeerId }
	/** A participant lacks a result whose state is on the disk: it is to get both, in a message of kind "state". */
	| {
			readonly kind: "state_wanted";
			readonly to: PeerId;
			readonly content: RoundResult;
			readonly state: StoredState;
	  }
	/** Nothing stored under these hashes (hex) is needed any more. */
	| { readonly kind: "obsolete"; readonly blobs: readonly string[] }
	| { readonly kind: "done"; readonly rounds: number };

export type Collector = EffectCollector<
	TrainingMessage,
	TrainingTask,
	TrainingOutput,
	PersistedStep<ByteParts>
>;
export type JobEffects = Effects<TrainingMessage, TrainingTask, TrainingOutput, PersistedStep<ByteParts>>;

/** The participants of one generation of the job's start, and what follows from who they are. */
export interface JobParticipants {
	/** They vote, whoever is in a cohort. */
	readonly electorate: Electorate;
	/** In the order in which they joined the job; absent where all of them began it. */
	readonly joined?: readonly PeerId[] | undefined;
	/** Hash of the resolved specification and everything derived from it. */
	readonly configHash: Uint8Array;
	/** Who is asked to contribute to a round; everybody where absent. */
	readonly selection?: SelectionRule | undefined;
	/** Contributions that a round is for: it goes on with that many; absent to wait for all that are asked. */
	readonly enoughInputs?: number | undefined;
	/**
	 * Bytes of the public part of each contribution: the update of a job in the clear, or what a selection
	 * by losses reports, of which the first byte is the loss.
	 */
	readonly publicBytes?: number | undefined;
	readonly minimumSurvivors: number;
	/** Coordinates of the aggregated vector, and bits of the ring. */
	readonly length: number;
	readonly modulusBits: ModulusBits;
	/**
	 * Where the last round only evaluates the final model: the size of its vector. That round has no public parts, is not
	 * screened, and takes no stale contribution.
	 */
	readonly evaluationRing?: Pick<JobParticipants, "length" | "modulusBits"> | undefined;
	/** What the inputs of the round that starts from a common state are screened by; absent to screen none. */
	readonly screening?: ((state: Uint8Array) => ValidationRules) | undefined;
}

export interface TrainingJobOptions extends JobParticipants {
	readonly self: SigningKey;
	readonly federationId: string;
	readonly charterHash: Uint8Array;
	readonly jobId: string;
	/** Further generations that are known already; {@link TrainingJob.admit} adds others. */
	readonly later?: readonly JobParticipants[] | undefined;
	/** Whether somebody who is no participant here may have become one; nobody where absent. */
	readonly mayHaveJoined?: ((peer: PeerId) => boolean) | undefined;
	/** Rounds over a tree: largest cohort, and the share of a cohort that may be missing from its sum. */
	readonly tree?: { readonly cohortSize: number; readonly toleratedDropout: number } | undefined;
	/** Buffered rounds: contributions that a round takes, and rounds that one may have missed while it was made. */
	readonly buffer?: { readonly capacity: number; readonly maximumStaleness: number } | undefined;
	readonly rounds: number;
	/** Rounds after which the coordinator's role moves on. */
	readonly roundsPerEpoch: number;
	readonly phaseTimeoutMs: number;
	/** For the contributions of a round, which take as long as training; as for any phase where absent. */
	readonly contributionTimeoutMs?: number | undefined;
	/** Beacon of the job's start: hash of nonces that the participants committed to before. */
	readonly seed: Uint8Array;
	readonly initialState: JobState;
	/** States from this size on are not kept in memory once they are persisted; absent to keep all. */
	readonly leastStoredBytes?: number | undefined;
	/**
	 * Whether contributions carry noise. Without any, a sum that is lost is followed by one over the same sites alone,
	 * or by people's agreement. True where absent.
	 */
	readonly hasNoise?: boolean | undefined;
	/** Journal records of this job, in order, and what they name by hex hash ({@link blobsNeeded}). */
	readonly promises: readonly Uint8Array[];
	readonly blobs: ReadonlyMap<string, Uint8Array>;
	readonly random: RandomBytes;
	readonly timing?: LeaderTiming;
	/**
	 * The federation's beacon key, if these participants include enough of its holders to use it. Without a key,
	 * beacons are hashes of the survivors' opened seeds.
	 */
	readonly beaconKey?: ((members: ReadonlySet<PeerId>) => Uint8Array | undefined) | undefined;
	/** Whether the job began without a key, and the key is so new that an honest leader may not know it yet. */
	readonly isKeyNew?: (() => boolean) | undefined;
	/** How long a decided sum may stay unopened before this participant holds it to be lost; by default a few phases. */
	readonly voidAfterMs?: number;
}
