/** The options, tasks and outputs of the multi-party PSI state machines. */
import type { PeerId, SigningKey } from "#crypto/primitives/identity.ts";
import type { PersistedStep, RandomBytes } from "../../contract.ts";
import type { EffectCollector } from "../../effects.ts";
import type { ListLength } from "../contract.ts";
import type { Learned } from "../writeAhead.ts";
import type { KeyWork } from "./keyWork.ts";
import type { SideMessage } from "./messages.ts";

export interface ManyOptions {
	readonly self: SigningKey;
	readonly jobId: string;
	/** The parties, in an order that all agree on. The first is the hub. */
	readonly parties: readonly PeerId[];
	/** The hash of everything that the parties must agree on. */
	readonly planHash: Uint8Array;
	/** The parties that learn the intersection: the hub, and possibly others. */
	readonly recipients: readonly PeerId[];
	/** The number of parties, including the hub, that must hold a key. Defaults to all. */
	readonly atLeast?: number | undefined;
	/** The minimum size of the intersection. Below it the job ends, and only the hub learns the size. */
	readonly fewest: number;
	/** The maximum length of a party's list. */
	readonly maximumKeys: number;
	/** A lower limit for the lists of organizations that learn the result. */
	readonly maximumKeysQueried?: number | undefined;
	/** The time after which silent parties are reported. */
	readonly phaseTimeoutMs: number;
	/** The randomness source for nonces and key agreement. */
	readonly random: RandomBytes;
	/** The journal's records of this job, in order. */
	readonly writeAheads: readonly Uint8Array[];
	/** The blobs that those records refer to, by hex hash. */
	readonly stored: ReadonlyMap<string, Uint8Array>;
}

/** Keys of other organizations that a computation tests against this organization's own. */
export interface Queried extends ListLength {
	/** The secret generated for the session. */
	readonly secret: Uint8Array;
}

export type ManyTask =
	/** Hash all of this party's keys. */
	| { readonly kind: "hash" }
	| { readonly kind: "compute"; readonly work: KeyWork; readonly queried?: Queried | undefined }
	/** Stores the intersection. */
	| { readonly kind: "list"; readonly common: Uint8Array };

export type ManyTaskResult =
	/** 32 bytes per key, in random order. */
	| { readonly kind: "hashed"; readonly hashes: Uint8Array }
	| { readonly kind: "computed"; readonly bytes: Uint8Array }
	| { readonly kind: "listed"; readonly learned: Learned };

export type ManyOutput =
	/** A party restarted, so a new session begins. */
	| { readonly kind: "again" }
	/** These parties have been silent for longer than the phase timeout. */
	| { readonly kind: "waits"; readonly missing: readonly PeerId[] }
	| { readonly kind: "continues" }
	/** @property by the party that ended the job; its reason is unverified */
	| { readonly kind: "ended"; readonly by: PeerId; readonly code: string; readonly reason: string }
	/** This party has its result. Others may still send requests. */
	| { readonly kind: "done" };

export type Collector = EffectCollector<SideMessage, ManyTask, ManyOutput, PersistedStep>;
export type Step = ReturnType<Collector["effects"]>;
