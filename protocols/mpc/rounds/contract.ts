/** The options, tasks and outputs of the {@link MpcRounds} state machine. */
import type { PeerId, SigningKey } from "#crypto/primitives/identity.ts";
import type { PersistedStep } from "../../contract.ts";
import type { EffectCollector } from "../../effects.ts";
import type { MpcOptions, MpcTask, MpcTaskResult } from "../contract.ts";
import type { Gone } from "./abortRecovery.ts";
import type { RoundMessage } from "./messages.ts";

export interface MpcRoundsOptions
	extends Pick<MpcOptions, "federationId" | "jobId" | "phaseTimeoutMs" | "random"> {
	readonly self: SigningKey;
	readonly participants: readonly PeerId[];
	/** The number of corrupt participants that the charter assumes. */
	readonly corruption: number;
	/** Returns the setting without the excluded participants, or undefined if too few remain. */
	readonly settingWithout: (gone: readonly Gone[]) => RoundSetting | undefined;
	readonly rounds: number;
	/** The global state before the first round. */
	readonly initialState: Uint8Array;
	/** The journal's records of this job, in order. */
	readonly writeAheads: readonly Uint8Array[];
	/** The blobs listed by `roundBytesNeeded`, by hash. */
	readonly stored: ReadonlyMap<string, Uint8Array>;
}

/** The parties and the plan of a job's rounds. */
export interface RoundSetting {
	/**
	 * Returns the participants of a round in index order, computing parties first.
	 * @param from hash of the round's starting state
	 * @param trial number of earlier failed computations; each trial has a different order
	 */
	readonly placesIn: (round: number, from: Uint8Array, trial: number) => readonly PeerId[];
	/** The number of computing parties. */
	readonly computing: number;
	/** The number of computing parties that may be corrupt. */
	readonly threshold: number;
	/** The number of sequential stages in a round. */
	readonly stages: number;
	/** The hash of everything that the parties agree on, apart from a round's starting state. */
	readonly planHash: Uint8Array;
}

export type RoundTask =
	/**
	 * A task for the worker thread that holds the vectors.
	 * @property state the round's starting state
	 * @property place this party's index in the round
	 * @property gone the excluded participants
	 */
	| {
			readonly kind: "compute";
			readonly round: number;
			readonly gone: readonly Gone[];
			readonly state: Uint8Array;
			readonly place: number;
			readonly task: MpcTask;
	  }
	/**
	 * Derives the next global state.
	 * @property opened the outputs of the round's stages, in order
	 */
	| {
			readonly kind: "apply";
			readonly round: number;
			readonly gone: readonly Gone[];
			readonly state: Uint8Array;
			readonly opened: readonly Uint8Array[];
	  };

export type RoundTaskResult =
	| MpcTaskResult
	| {
			readonly kind: "applied";
			readonly state: Uint8Array;
			readonly metrics: Readonly<Record<string, number>>;
	  };

/** A round that this party has completed. */
export interface AppliedRound {
	readonly round: number;
	/** The ledger attempt that paid for this party's contribution. */
	readonly attempt: number;
	/** The SHA-256 of the state after the round. */
	readonly state: Uint8Array;
	readonly metrics: Readonly<Record<string, number>>;
}

export type RoundOutput =
	/** The outputs of one stage, which all participants learn. */
	| {
			readonly kind: "opened";
			readonly round: number;
			readonly stage: number;
			readonly result: Uint8Array;
	  }
	/** @property gone the participants that were excluded from the round */
	| { readonly kind: "round"; readonly applied: AppliedRound; readonly gone: readonly Gone[] }
	/**
	 * The round's computation failed and is repeated.
	 * @property gone the participant that was excluded, if any
	 */
	| { readonly kind: "failed"; readonly round: number; readonly gone: Gone | undefined }
	/**
	 * A party restarted, so the attempt is abandoned.
	 * @property isAfterInputs whether this party had already shared its inputs in the attempt
	 */
	| {
			readonly kind: "again";
			readonly round: number;
			readonly because: PeerId;
			readonly isAfterInputs: boolean;
	  }
	| { readonly kind: "waits"; readonly missing: readonly PeerId[] }
	| { readonly kind: "continues" }
	/** The blobs with these hashes (hex) can be deleted. */
	| { readonly kind: "obsolete"; readonly blobs: readonly string[] }
	/**
	 * The job was aborted.
	 * @property by the party that ended it; its reason is unverified
	 */
	| { readonly kind: "ended"; readonly by: PeerId; readonly code: string; readonly reason: string }
	| { readonly kind: "done" };

export type RoundCollector = EffectCollector<RoundMessage, RoundTask, RoundOutput, PersistedStep>;
export type RoundStep = ReturnType<RoundCollector["effects"]>;
