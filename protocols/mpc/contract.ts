/** The options, tasks and outputs of the {@link MpcJob} state machine. */
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { PersistedStep, RandomBytes } from "../contract.ts";
import type { EffectCollector } from "../effects.ts";
import type { End, MpcMessage } from "./messages.ts";

export interface MpcOptions {
	readonly self: PeerId;
	readonly federationId: string;
	readonly jobId: string;
	/** Of everything that parties agree on, their circuits among it. */
	readonly planHash: Uint8Array;
	/** In the order of their places; this one among them. */
	readonly parties: readonly PeerId[];
	/** So many of them, the first, compute; the others share their inputs with these. All by default. */
	readonly computing?: number | undefined;
	/**
	 * So many of those that compute may be corrupt. Outputs are then opened as soon as enough shares of them fit, whoever
	 * keeps others back; absent where everybody's are needed.
	 */
	readonly threshold?: number | undefined;
	readonly stages: number;
	/** Who learns the outputs. */
	readonly recipients: readonly PeerId[];
	/** After it people are told whom the computation waits for. */
	readonly phaseTimeoutMs: number;
	readonly random: RandomBytes;
	/** The journal's records of this job, in order. */
	readonly promises: readonly Uint8Array[];
	/** What {@link bytesNeeded} names, by hash. */
	readonly stored: ReadonlyMap<string, Uint8Array>;
}

/** Work for whoever holds the vectors. */
export type MpcTask =
	/** @property kept hash of the state that the stage before left; undefined for the first */
	| {
			readonly kind: "begin";
			readonly stage: number;
			readonly session: Uint8Array;
			readonly kept: Uint8Array | undefined;
	  }
	/** @property received by place; the own message as it was */
	| {
			readonly kind: "turn";
			readonly stage: number;
			readonly session: Uint8Array;
			readonly received: readonly Uint8Array[];
	  }
	/** The own shares of what a stage opens. @property state hash of what was stored */
	| { readonly kind: "disclose"; readonly stage: number; readonly state: Uint8Array }
	/** @property received everybody's shares, by place; empty where none has come: an error `mpc.wrong_share` asks for it */
	| {
			readonly kind: "open";
			readonly stage: number;
			readonly state: Uint8Array;
			readonly received: readonly Uint8Array[];
	  };

/** The answer to a {@link MpcTask}; a failure is answered with an Error, whose facts may have `places` of cheaters. */
export type MpcTaskResult =
	/**
	 * What everybody is to get, by place.
	 * @property isPreprocessing the party has not used its inputs in this attempt yet. Without it, a restart counts as
	 *   one after inputs.
	 */
	| { readonly kind: "speak"; readonly messages: readonly Uint8Array[]; readonly isPreprocessing?: boolean }
	/** Of a party that does not compute: what it is told comes in this turn. */
	| { readonly kind: "listen"; readonly turn: number }
	/** Its inputs, to those who do; none where the stage wants nothing of it. */
	| {
			readonly kind: "shared";
			readonly messages: readonly Uint8Array[];
			readonly attempt: number | undefined;
	  }
	| {
			readonly kind: "computed";
			/** The party's shares, to be stored. */
			readonly state: Uint8Array;
			readonly common: Uint8Array;
			/** Of the ledger's; undefined where nothing was to be paid. */
			readonly attempt: number | undefined;
			/** Places of those who sent wrong shares, which made no difference. */
			readonly liars?: readonly number[];
	  }
	| { readonly kind: "disclosed"; readonly messages: readonly Uint8Array[] }
	| { readonly kind: "opened"; readonly result: Uint8Array };

/** What a computation tells its surroundings. */
export type MpcOutput =
	/** Everybody has stored the stage; it is over but for its outputs. */
	| {
			readonly kind: "stage";
			readonly stage: number;
			readonly attempt: number | undefined;
			readonly common: Uint8Array;
	  }
	/** This party learned what a stage opens. */
	| { readonly kind: "opened"; readonly stage: number; readonly result: Uint8Array }
	/** A party restarted, so the attempt is given up. @property isAfterInputs this party had shared its inputs in it */
	| {
			readonly kind: "again";
			readonly stage: number;
			readonly because: PeerId;
			readonly isAfterInputs: boolean;
	  }
	/** Nothing comes from these parties for longer than a turn should take. */
	| { readonly kind: "waits"; readonly stage: number; readonly missing: readonly PeerId[] }
	| { readonly kind: "continues" }
	/** Nobody computes any more. @property by whoever ended it; its reason is its own word */
	| ({ readonly kind: "ended"; readonly by: PeerId } & End)
	| { readonly kind: "done" };

export type Collector = EffectCollector<MpcMessage, MpcTask, MpcOutput, PersistedStep>;
export type Step = ReturnType<Collector["effects"]>;
