/** The options, tasks and outputs of the two-party PSI state machine. */
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { RandomBytes } from "../contract.ts";
import type { EffectCollector } from "../effects.ts";
import type { PsiMessage } from "./messages.ts";
import type { Learned } from "./writeAhead.ts";

export interface PsiOptions {
	readonly self: PeerId;
	readonly jobId: string;
	/** The two organizations, in an order that is the same for both. */
	readonly parties: readonly [PeerId, PeerId];
	/** The hash of everything that the parties must agree on. */
	readonly planHash: Uint8Array;
	/** The parties that learn the result. */
	readonly recipients: readonly PeerId[];
	/** Whether recipients learn only the size of the intersection. Tags are then returned sorted. */
	readonly countsOnly: boolean;
	/**
	 * Whether each party commits to its keys before seeing the other's, and proves that all its answers use one
	 * secret.
	 */
	readonly commits?: boolean;
	/** Whether the other party is answered in only one exchange. This is always the case with `countsOnly`. */
	readonly answersOnce?: boolean;
	/** The maximum length of the other party's list. */
	readonly maximumKeys: number;
	/** The time after which the other party is reported as silent. */
	readonly phaseTimeoutMs: number;
	/** The randomness source for nonces and blinding secrets. */
	readonly random: RandomBytes;
	/** The journal's records of this job, in order. */
	readonly writeAheads: readonly Uint8Array[];
	/** The exchange that a crash interrupted. It resumes if the other party still knows it. */
	readonly interrupted?: InterruptedExchange | undefined;
}

/** An exchange's identity and this party's secret for it. */
export interface ExchangeSecrets {
	/** Derived from both parties' nonces. */
	readonly id: Uint8Array;
	/** This party's nonce. */
	readonly nonce: Uint8Array;
	/**
	 * The blinding scalar. It is used for one list only, because the other party would learn the difference
	 * between two.
	 */
	readonly blind: Uint8Array;
}

/** A party's commitment to its list and its secret, made before it sees any keys. */
export interface Commitment {
	/** The group generator multiplied by the secret. */
	readonly key: Uint8Array;
	/** The Merkle root over the chunks of the blinded keys. */
	readonly root: Uint8Array;
	readonly chunks: number;
}

export interface InterruptedExchange extends ExchangeSecrets {
	/** The length of this party's hashed list. */
	readonly keys: number;
	readonly attempt?: number | undefined;
	/**
	 * The other party's chunks that have been blinded again. `own` lists this party's chunks that have been
	 * returned.
	 */
	readonly others: readonly number[];
	readonly own: readonly number[];
	/** The other party's commitment. */
	readonly theirs?: Commitment | undefined;
}

/** The known bounds on the length of another organization's list while it arrives. */
export interface ListLength {
	/** The list has at least `keys` keys, and no more than that many have arrived. */
	readonly keys: number;
	readonly maximumKeys: number;
}

/**
 * The tasks of the host, which holds the records and the lists. The state machine tracks only chunk numbers.
 */
export type PsiTask =
	/** Hashes all keys, and draws the noise if there is any. */
	| { readonly kind: "hash" }
	/** Starts an exchange and discards earlier ones. */
	| { readonly kind: "open"; readonly secrets: ExchangeSecrets }
	/** Blinds all local keys and commits to them. */
	| { readonly kind: "commit"; readonly blind: Uint8Array }
	/** Stores the other party's commitment. */
	| { readonly kind: "trust"; readonly theirs: Commitment }
	/** Blinds one chunk of local keys. */
	| { readonly kind: "blind"; readonly chunk: number; readonly blind: Uint8Array }
	/** Blinds a chunk of the other party's blinded keys, and stores the result. */
	| {
			readonly kind: "blindAgain";
			readonly chunk: number;
			readonly points: Uint8Array;
			readonly blind: Uint8Array;
			readonly length: ListLength;
			/** The Merkle path that ties the chunk to the other party's commitment. */
			readonly proof?: Uint8Array | undefined;
			readonly theirs?: Commitment | undefined;
	  }
	/** Sorts the tags to be returned, which hides their keys. */
	| { readonly kind: "sort" }
	/** Reads a chunk of the tags to be returned. */
	| { readonly kind: "fetch"; readonly chunk: number }
	/** Stores a returned chunk of local keys. */
	| {
			readonly kind: "keep";
			readonly chunk: number;
			readonly tags: Uint8Array;
			/** Proves that the other party used the secret it committed to. */
			readonly proof?: Uint8Array | undefined;
			readonly theirs?: Commitment | undefined;
	  }
	/** Computes the intersection from the doubly blinded tags, and stores it. */
	| { readonly kind: "list" };

export type PsiTaskResult =
	/**
	 * @property keys the length of the padded list
	 * @property attempt the ledger charge that paid for its noise
	 */
	| { readonly kind: "hashed"; readonly keys: number; readonly attempt?: number | undefined }
	/** The list is stored on this organization's disk. */
	| { readonly kind: "listed"; readonly learned: Learned }
	| { readonly kind: "opened" }
	| { readonly kind: "committed"; readonly key: Uint8Array; readonly root: Uint8Array }
	/** @property others the chunks of the other party's list that an earlier job stored, if any */
	| { readonly kind: "trusted"; readonly theirs: Commitment; readonly others?: readonly number[] }
	/** Proofs are present if the parties commit to their keys. */
	| { readonly kind: "blinded"; readonly points: Uint8Array; readonly proof?: Uint8Array | undefined }
	| { readonly kind: "tags"; readonly tags: Uint8Array; readonly proof?: Uint8Array | undefined }
	| { readonly kind: "sorted" }
	| { readonly kind: "fetched"; readonly tags: Uint8Array; readonly proof?: Uint8Array | undefined }
	| { readonly kind: "kept" };

export type PsiOutput =
	/** The other party restarted, so a new exchange begins. */
	| { readonly kind: "again" }
	/** The other party has been silent for longer than the phase timeout. */
	| { readonly kind: "waits" }
	| { readonly kind: "continues" }
	/** @property by the party that ended the job; its reason is unverified */
	| { readonly kind: "ended"; readonly by: PeerId; readonly code: string; readonly reason: string }
	| { readonly kind: "done" };

/** Collects the effects of one step of the state machine. */
export type PairCollector = EffectCollector<PsiMessage, PsiTask, PsiOutput, Uint8Array>;
export type PairStep = ReturnType<PairCollector["effects"]>;
