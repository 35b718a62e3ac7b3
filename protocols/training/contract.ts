/**
 * The interface of a training job: its options, the tasks that it requests and the outputs that it reports.
 */

import type { ByteParts } from "../../crypto/encoding/byteParts.ts";
import type { ModulusBits } from "../../crypto/masking/ringPacking.ts";
import type { PeerId, SigningKey } from "../../crypto/primitives/identity.ts";
import type {
	AppliedSum,
	ApplyTask,
	ContributeTask,
	NarrowRound,
	RoundOutput,
} from "../../src/jobs/sumRounds.ts";
import type { Noised, Released } from "../../src/privacy/kernel/opaque.ts";
import type { SelectionRule } from "../../src/techniques/training/selection/select.ts";
import type { ValidationRules } from "../aggregation/configuration/validationRules.ts";
import type {
	AggregationTask,
	AggregationTaskResult,
	FastOptions,
	LeaderTiming,
} from "../aggregation/index.ts";
import type { Effects, PersistedStep, RandomBytes } from "../contract.ts";
import type { Electorate } from "../decision/index.ts";
import type { EffectCollector } from "../effects.ts";
import type { JobState } from "./jobState.ts";
import type { TrainingMessage } from "./messages.ts";
import type { RoundResult } from "./result.ts";

/** A task for the driver's worker pool or ledger. */
export type TrainingTask =
	/** Compute this node's encoded, noised contribution from the global state. */
	| {
			readonly kind: "contribute";
			readonly round: number;
			/** The generation whose plan applies. */
			readonly generation: number;
			readonly state: JobState;
			readonly fastSet?: ContributeTask["fastSet"];
			readonly isNarrow?: boolean;
			readonly length?: number;
	  }
	/** Buffered rounds: train from a model version, and keep the update. */
	| { readonly kind: "prepare"; readonly version: number; readonly state: JobState }
	/**
	 * Buffered rounds: weight the prepared update by staleness, clip it to this round's bound, encode it and
	 * add noise. Each update is used once.
	 */
	| {
			readonly kind: "finish";
			readonly round: number;
			readonly version: number;
			readonly state: JobState;
	  }
	/** Durably charge the budget for the round's contribution. An error withdraws this node from the round. */
	| {
			readonly kind: "charge";
			readonly round: number;
			readonly generation: number;
			readonly attempt: number;
			/** Absent once it is released. The charge then pays for sending it in another attempt. */
			readonly output?: Noised<RoundOutput> | undefined;
	  }
	/** Compute the next global state from a verified sum. */
	| ({ readonly kind: "apply"; readonly generation: number; readonly state: JobState } & Omit<
			ApplyTask,
			"state"
	  >)
	/** Draw a decided round's beacon from the federation's key: 32 bytes, identical at every node. */
	| { readonly kind: "beacon"; readonly round: number; readonly key: Uint8Array }
	| { readonly kind: "aggregate"; readonly task: AggregationTask };

/** The result of a {@link TrainingTask}. A failed task yields an Error instead. */
export type TrainingTaskResult =
	| { readonly kind: "contribution"; readonly output: Noised<RoundOutput> }
	| { readonly kind: "prepared" }
	/** Has an output if the task had one. */
	| { readonly kind: "charged"; readonly output?: Released<RoundOutput> | undefined }
	| ({ readonly kind: "applied" } & Omit<AppliedSum, "hashes">)
	| { readonly kind: "drawn"; readonly beacon: Uint8Array }
	| { readonly kind: "aggregated"; readonly result: AggregationTaskResult };

/** A round for which participants have computed different results from the same sum. Hashes are hexadecimal. */
export interface ResultSplit {
	readonly round: number;
	/** The result of this node, and of each participant that has named its own. */
	readonly hashes: ReadonlyMap<PeerId, string>;
	/** The result that a quorum has certified, if this node knows of one. */
	readonly certifiedHash: string | undefined;
}

/** The outputs of a training job. */
export type TrainingOutput =
	/** The round's current coordinator. Iteration 0 has the first in line. */
	| {
			readonly kind: "coordinator";
			readonly round: number;
			readonly iteration: number;
			readonly coordinator: PeerId;
			/** Set if it has only completed the decision on an earlier coordinator's sum. */
			readonly hasInherited?: true;
	  }
	| { readonly kind: "stage"; readonly round: number; readonly attempt: number; readonly stage: string }
	/** An iteration failed, and the next coordinator retries. */
	| {
			readonly kind: "retry";
			readonly round: number;
			readonly attempt: number;
			readonly reason: string;
	  }
	| { readonly kind: "withdrawn"; readonly round: number; readonly code: string; readonly reason: string }
	/** The job is halted until the organization consents ({@link TrainingJob.agree}). */
	| { readonly kind: "waits"; readonly round: number; readonly reason: string }
	/**
	 * A certified round, which is a checkpoint. Rounds that others certified while this node was offline are
	 * skipped.
	 */
	| {
			readonly kind: "round";
			readonly content: RoundResult;
			readonly resultHash: Uint8Array;
			/** The generation that ran the round. */
			readonly generation: number;
			/** The only iteration that can have unmasked this node's input. */
			readonly opened: number | undefined;
			/** Whether `opened` comes from a decision that this node verified. Only then may other iterations be refunded. */
			readonly isVerified: boolean;
			/** Set if this node unmasked the sum in a fast session. */
			readonly isFast?: boolean;
			/** Set if this node took part in the round, and its ring was narrow. */
			readonly narrow?: NarrowRound;
			/**
			 * The participants asked to contribute. For a buffered round, or one that this node missed, its
			 * survivors.
			 */
			readonly invited: readonly PeerId[];
	  }
	/**
	 * The state after this certified round is missing on disk. The node waits to fetch it from another
	 * participant.
	 */
	| { readonly kind: "lost"; readonly round: number }
	/** Repeated whenever this node learns more about the split. */
	| { readonly kind: "split"; readonly split: ResultSplit }
	/** The missing state has arrived. Its round was reported earlier. */
	| { readonly kind: "recovered"; readonly content: RoundResult }
	/** Peers refer to an unknown generation, which the driver should request from `holder`. */
	| { readonly kind: "generation_wanted"; readonly holder: PeerId }
	/** A participant needs a state that is on disk or has several parts. The driver sends it, offers it, or sends the part. */
	| {
			readonly kind: "state_wanted";
			readonly to: PeerId;
			readonly content: RoundResult;
			readonly state: JobState;
			readonly part?: number | undefined;
	  }
	/** The blobs with these hashes (hex) can be deleted. */
	| { readonly kind: "obsolete"; readonly blobs: readonly string[] }
	/** The masked sums of closed rounds. The job reads them no more, but a peer may still be receiving one. */
	| { readonly kind: "spent"; readonly vectors: readonly Uint8Array[] }
	| { readonly kind: "done"; readonly rounds: number };

export type Collector = EffectCollector<
	TrainingMessage,
	TrainingTask,
	TrainingOutput,
	PersistedStep<ByteParts>
>;
export type JobEffects = Effects<TrainingMessage, TrainingTask, TrainingOutput, PersistedStep<ByteParts>>;

/** One generation of participants, and the parameters derived from it. */
export interface JobParticipants {
	/** The voters: all participants, whether or not they are selected to contribute. */
	readonly electorate: Electorate;
	/** The participants in order of joining; absent if all of them started the job. */
	readonly joined?: readonly PeerId[] | undefined;
	/** Hash of the resolved specification and everything derived from it. */
	readonly configHash: Uint8Array;
	/** The rule that selects each round's contributors. By default, all contribute. */
	readonly selection?: SelectionRule | undefined;
	/** The number of contributions at which a round proceeds. By default it waits for all that were invited. */
	readonly enoughInputs?: number | undefined;
	/**
	 * The size of each contribution's public part: the update under plaintext aggregation, or the report for
	 * selection by loss, whose first byte is the loss.
	 */
	readonly publicBytes?: number | undefined;
	readonly minimumSurvivors: number;
	/** The smallest roster of a session, if it is larger than `minimumSurvivors`. */
	readonly minimumRoster?: number | undefined;
	/** The number of coordinates in the aggregated vector. */
	readonly length: number;
	readonly modulusBits: ModulusBits;
	/** Returns the number of coordinates in the round that starts from a state. `length` is then their maximum. */
	readonly lengthFrom?: ((state: Uint8Array) => number) | undefined;
	/** The same for a job in which a round's number decides. The task `contribute` then states it. */
	readonly lengthIn?: ((round: number) => number) | undefined;
	/** Returns the narrower ring of the round that starts from a state, which applies unless the last sum was lost. */
	readonly narrowFrom?: ((state: Uint8Array) => NarrowRound | undefined) | undefined;
	/**
	 * The vector shape of the last round, if it only evaluates the final model. That round has no public parts,
	 * no input validation and no stale contributions.
	 */
	readonly evaluationRing?: Pick<JobParticipants, "length" | "modulusBits"> | undefined;
	/**
	 * Returns the input validation rules for the round that starts from a state. If absent, inputs are not
	 * validated.
	 */
	readonly screening?: ((state: Uint8Array) => ValidationRules) | undefined;
}

export interface PatienceOptions {
	/** Whether deadlines wait for local training too. False if the job states how long that may take. */
	readonly awaitsTraining: boolean;
	/** Returns the bytes that have crossed each peer's link in either direction, since any fixed time. */
	readonly linkBytes: () => ReadonlyMap<PeerId, number>;
}

export interface TrainingJobOptions extends JobParticipants {
	readonly self: SigningKey;
	readonly federationId: string;
	readonly charterHash: Uint8Array;
	readonly jobId: string;
	/** The later generations that are already known. {@link TrainingJob.admit} adds more. */
	readonly later?: readonly JobParticipants[] | undefined;
	/** A member that is no participant, and receives the certified results and the final state (delivery/). */
	readonly recipient?: PeerId | undefined;
	/** Whether an unknown peer may have become a participant. Defaults to false. */
	readonly mayHaveJoined?: ((peer: PeerId) => boolean) | undefined;
	/** Buffered rounds: the number of contributions per round, and their maximum staleness in rounds. */
	readonly buffer?: { readonly capacity: number; readonly maximumStaleness: number } | undefined;
	/** The maximum number of rounds. A result that is `finished` ends the job earlier. */
	readonly rounds: number;
	/**
	 * Whether every sum must hold all participants, whatever `minimumSurvivors` says (specification, RND-9). It excludes
	 * later generations, selection and buffered rounds.
	 */
	readonly fixedSet?: boolean | undefined;
	/** Whether training that failed with this error is repeated when an iteration of its round fails. By default none is. */
	readonly isTransient?: ((error: Error) => boolean) | undefined;
	/** The number of rounds after which the coordinator rotates. */
	readonly roundsPerEpoch: number;
	readonly phaseTimeoutMs: number;
	/** The timeout for contributions, which includes training. Defaults to the phase timeout. */
	readonly contributionTimeoutMs?: number | undefined;
	/** Makes deadlines wait for participants that are still working (patience.ts). */
	readonly patience?: PatienceOptions | undefined;
	/** The beacon of the job's start. */
	readonly seed: Uint8Array;
	readonly initialState: JobState;
	/** States of at least this size are dropped from memory once persisted. By default all are kept. */
	readonly leastStoredBytes?: number | undefined;
	/**
	 * Whether contributions carry noise; true by default. Without noise, a lost sum must be repeated with the
	 * same participants, unless the organization consents.
	 */
	readonly hasNoise?: boolean | undefined;
	/**
	 * The job's write-ahead records in order. `blobs` holds what they refer to, by hex hash ({@link
	 * blobsNeeded}).
	 */
	readonly writeAheads: readonly Uint8Array[];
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
	/** Enables fast rounds (aggregation/fast/README.md) in a job without selection. */
	readonly fast?: Omit<FastOptions, "keys" | "survivors"> | undefined;
	/**
	 * How long a decided sum may stay masked before this participant considers it lost. Defaults to 20 phase
	 * timeouts, and at least 10 minutes.
	 */
	readonly voidAfterMs?: number;
}
