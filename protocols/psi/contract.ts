/** The options, tasks and outputs of the two-party PSI state machines. */
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Effects, Machine, RandomBytes } from "../contract.ts";
import type { EffectCollector } from "../effects.ts";
import type { PsiMessage } from "./messages.ts";
import type { Learned } from "./writeAhead.ts";

export interface PsiOptions {
	readonly self: PeerId;
	readonly jobId: string;
	/** The two organizations, in an order that is the same for both. */
	readonly parties: readonly [PeerId, PeerId];
	/** Of everything that they agree on. */
	readonly planHash: Uint8Array;
	/** Who learns the result. */
	readonly recipients: readonly PeerId[];
	/** They learn the number of common keys alone: tags go back in an order that tells nothing. */
	readonly countsOnly: boolean;
	/**
	 * Neither keeps to the protocol for certain: both commit to their keys before either sees the other's, and prove that
	 * one secret was used on all that goes back.
	 */
	readonly commits?: boolean;
	/** The other party is answered in one exchange only, as it always is with `countsOnly`. */
	readonly answersOnce?: boolean;
	/** The longest list of the other organization that is taken. */
	readonly maximumKeys: number;
	/** After it people are told that the other organization is silent. */
	readonly phaseTimeoutMs: number;
	/** For nonces, and for the secrets that keys are blinded by. */
	readonly random: RandomBytes;
	/** The journal's records of this job, in order. */
	readonly promises: readonly Uint8Array[];
	/** What a crash has left of an exchange; it goes on if the other organization still knows it. */
	readonly interrupted?: InterruptedExchange | undefined;
}

/** What names an exchange, and the secret of it alone. */
export interface ExchangeSecrets {
	/** Of the exchange: it follows from a nonce of each. */
	readonly id: Uint8Array;
	/** This organization's. */
	readonly nonce: Uint8Array;
	/**
	 * What keys are multiplied by. It stays with the one list that was made for it: under two lists the other
	 * organization would see which keys have come and gone between them.
	 */
	readonly blind: Uint8Array;
}

/** What an organization binds itself to before it sees any keys: its list, and its secret. */
export interface Commitment {
	/** The group's generator, times the secret. */
	readonly key: Uint8Array;
	/** Of the Merkle tree over the chunks of its blinded keys. */
	readonly root: Uint8Array;
	readonly chunks: number;
}

export interface InterruptedExchange extends ExchangeSecrets {
	/** Own keys, as they were hashed for it. */
	readonly keys: number;
	readonly attempt?: number | undefined;
	/** Chunks of the other organization's keys that are blinded, and of own ones that have come back. */
	readonly others: readonly number[];
	readonly own: readonly number[];
	/** The other organization's. */
	readonly theirs?: Commitment | undefined;
}

/** What is known of the length of another organization's list while it arrives. */
export interface ListLength {
	/** It has at least this many keys, and no more than this many have arrived. */
	readonly keys: number;
	readonly maximumKeys: number;
}

/** Hash all keys, and draw the noise if there is any. */
export type HashTask = { readonly kind: "hash" };

/** Work for whoever holds the records, and the lists of an exchange: of them the machine knows chunk numbers alone. */
export type PsiTask =
	| HashTask
	/** Of earlier exchanges nothing is needed any more. */
	| { readonly kind: "open"; readonly secrets: ExchangeSecrets }
	/** Own keys, all of them, times the blind. */
	| { readonly kind: "commit"; readonly blind: Uint8Array }
	/** What the other organization commits to is kept. */
	| { readonly kind: "trust"; readonly theirs: Commitment }
	/** Own keys of a chunk, times the blind. */
	| { readonly kind: "blind"; readonly chunk: number; readonly blind: Uint8Array }
	/** The other's blinded keys, times the blind; what comes of it is kept. */
	| {
			readonly kind: "blindAgain";
			readonly chunk: number;
			readonly points: Uint8Array;
			readonly blind: Uint8Array;
			readonly length: ListLength;
			/** That they are of the list that it committed to. */
			readonly proof?: Uint8Array | undefined;
			readonly theirs?: Commitment | undefined;
	  }
	/** All that is to go back, in an order that tells nothing. */
	| { readonly kind: "sort" }
	/** A chunk of what is to go back. */
	| { readonly kind: "fetch"; readonly chunk: number }
	/** A chunk of own keys that has come back. */
	| {
			readonly kind: "keep";
			readonly chunk: number;
			readonly tags: Uint8Array;
			/** That they were multiplied by the secret which the other organization committed to. */
			readonly proof?: Uint8Array | undefined;
			readonly theirs?: Commitment | undefined;
	  }
	/** What is common, by tags of keys that both have blinded. */
	| { readonly kind: "list" };

export type CommonResult =
	/**
	 * @property keys own ones, as many as the other organization sees
	 * @property attempt of the ledger's: the charge that has paid for noise between them
	 */
	| { readonly kind: "hashed"; readonly keys: number; readonly attempt?: number | undefined }
	/** The list is on this organization's disk. */
	| { readonly kind: "listed"; readonly learned: Learned };

export type PsiTaskResult =
	| CommonResult
	| { readonly kind: "opened" }
	| { readonly kind: "committed"; readonly key: Uint8Array; readonly root: Uint8Array }
	/** @property others chunks of its keys that are here from an earlier job; none where absent */
	| { readonly kind: "trusted"; readonly theirs: Commitment; readonly others?: readonly number[] }
	/** Proofs are there where both commit to their keys. */
	| { readonly kind: "blinded"; readonly points: Uint8Array; readonly proof?: Uint8Array | undefined }
	| { readonly kind: "tags"; readonly tags: Uint8Array; readonly proof?: Uint8Array | undefined }
	| { readonly kind: "sorted" }
	| { readonly kind: "fetched"; readonly tags: Uint8Array; readonly proof?: Uint8Array | undefined }
	| { readonly kind: "kept" };

export type PsiOutput =
	/** The other organization began again, so both do. */
	| { readonly kind: "again" }
	/** Nothing comes from it for longer than that should take. */
	| { readonly kind: "waits" }
	| { readonly kind: "continues" }
	/** @property by whoever ended it; its reason is its own word */
	| { readonly kind: "ended"; readonly by: PeerId; readonly code: string; readonly reason: string }
	| { readonly kind: "done" };

/** Of one step of a machine whose suite has such work, beside hashing. */
export type PairCollector<Task> = EffectCollector<PsiMessage, Task | HashTask, PsiOutput, Uint8Array>;
export type PairStep<Task> = ReturnType<PairCollector<Task>["effects"]>;

/** One organization's side, whatever keys are compared by. */
export interface PairMachine<Task, Result> extends Machine<PsiMessage, Task, Result, PsiOutput> {
	connectivity(peer: PeerId, connected: boolean, nowMs: number): Effects<PsiMessage, Task, PsiOutput>;
}
