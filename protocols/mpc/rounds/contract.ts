/** The options, tasks and outputs of the {@link MpcRounds} state machine. */
import type { PeerId, SigningKey } from "../../../crypto/primitives/identity.ts";
import type { PersistedStep } from "../../contract.ts";
import type { EffectCollector } from "../../effects.ts";
import type { MpcOptions, MpcTask, MpcTaskResult } from "../contract.ts";
import type { Gone } from "./abortRecovery.ts";
import type { RoundMessage } from "./messages.ts";

export interface MpcRoundsOptions
	extends Pick<MpcOptions, "federationId" | "jobId" | "phaseTimeoutMs" | "random"> {
	readonly self: SigningKey;
	readonly participants: readonly PeerId[];
	/** Of them, as the charter has it. */
	readonly corruption: number;
	/** How the job goes on without some of them; undefined where too few are left. */
	readonly settingWithout: (gone: readonly Gone[]) => RoundSetting | undefined;
	readonly rounds: number;
	/** Before the first round: the same for all. */
	readonly initialState: Uint8Array;
	/** The journal's records of this job, in order. */
	readonly promises: readonly Uint8Array[];
	/** What `roundBytesNeeded` names, by hash. */
	readonly stored: ReadonlyMap<string, Uint8Array>;
}

/** Who computes rounds, and what. */
export interface RoundSetting {
	/**
	 * Participants by their places in a round, those that compute first.
	 * @param from hash of the state that the round starts from
	 * @param trial computations that failed before: each has another order
	 */
	readonly placesIn: (round: number, from: Uint8Array, trial: number) => readonly PeerId[];
	/** So many of them compute. */
	readonly computing: number;
	/** Corrupt ones among these that can do nothing together. */
	readonly threshold: number;
	/** Computations of a round, one after another. */
	readonly stages: number;
	/** Of everything that parties agree on beyond the state that a round starts from. */
	readonly planHash: Uint8Array;
}

export type RoundTask =
	/**
	 * Of whoever holds the vectors.
	 * @property state that the round starts from @property place own one in the round @property gone who takes no part any more
	 */
	| {
			readonly kind: "compute";
			readonly round: number;
			readonly gone: readonly Gone[];
			readonly state: Uint8Array;
			readonly place: number;
			readonly task: MpcTask;
	  }
	/** The next common state. @property opened by the round's computations, in order */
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

/** A round that is over for this party. */
export interface AppliedRound {
	readonly round: number;
	/** Of the ledger's: the charge that paid for this party's part. */
	readonly attempt: number;
	/** SHA-256 of the state after it. */
	readonly state: Uint8Array;
	readonly metrics: Readonly<Record<string, number>>;
}

export type RoundOutput =
	/** What a computation of the round opened to all. */
	| {
			readonly kind: "opened";
			readonly round: number;
			readonly stage: number;
			readonly result: Uint8Array;
	  }
	/** @property gone who took no part in it */
	| { readonly kind: "round"; readonly applied: AppliedRound; readonly gone: readonly Gone[] }
	/** Its computation failed, and it begins again. @property gone with whom it goes on no more, if anybody */
	| { readonly kind: "failed"; readonly round: number; readonly gone: Gone | undefined }
	/** A party restarted, so the attempt is given up. @property isAfterInputs this party had shared its inputs in it */
	| {
			readonly kind: "again";
			readonly round: number;
			readonly because: PeerId;
			readonly isAfterInputs: boolean;
	  }
	| { readonly kind: "waits"; readonly missing: readonly PeerId[] }
	| { readonly kind: "continues" }
	/** Nothing stored under these hashes (hex) is needed any more. */
	| { readonly kind: "obsolete"; readonly blobs: readonly string[] }
	/** Nobody goes on. @property by whoever ended it; its reason is its own word */
	| { readonly kind: "ended"; readonly by: PeerId; readonly code: string; readonly reason: string }
	| { readonly kind: "done" };

export type RoundCollector = EffectCollector<RoundMessage, RoundTask, RoundOutput, PersistedStep>;
export type RoundStep = ReturnType<RoundCollector["effects"]>;
