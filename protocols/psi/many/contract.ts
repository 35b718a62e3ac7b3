/** The options, tasks and outputs of the multi-party PSI state machines. */
import type { PeerId, SigningKey } from "../../../crypto/primitives/identity.ts";
import type { PersistedStep, RandomBytes } from "../../contract.ts";
import type { EffectCollector } from "../../effects.ts";
import type { ListLength } from "../contract.ts";
import type { Learned } from "../writeAhead.ts";
import type { KeyWork } from "./keyWork.ts";
import type { SideMessage } from "./messages.ts";

export interface ManyOptions {
	readonly self: SigningKey;
	readonly jobId: string;
	/** In an order that is the same for all; the first is the hub. */
	readonly parties: readonly PeerId[];
	/** Of everything that they agree on. */
	readonly planHash: Uint8Array;
	/** Who learns the common keys: the hub, and perhaps others. */
	readonly recipients: readonly PeerId[];
	/** Organizations, the hub among them, that have to have a key for it to be common; all where absent. */
	readonly atLeast?: number | undefined;
	/** With fewer common keys the comparison ends, and the hub alone knows how many there are. */
	readonly fewest: number;
	/** The longest list of keys that is taken. */
	readonly maximumKeys: number;
	/** A lower limit for the lists of organizations that learn the result. */
	readonly maximumKeysQueried?: number | undefined;
	/** After it people are told who is silent. */
	readonly phaseTimeoutMs: number;
	/** For nonces and the keys that secrets are agreed with. */
	readonly random: RandomBytes;
	/** The journal's records of this job, in order. */
	readonly promises: readonly Uint8Array[];
	/** What they name by hex hash. */
	readonly stored: ReadonlyMap<string, Uint8Array>;
}

/** Keys of other organizations that a computation tests against this organization's own. */
export interface Queried extends ListLength {
	/** Drawn for the session. */
	readonly secret: Uint8Array;
}

export type ManyTask =
	/** Hash all own keys. */
	| { readonly kind: "hash" }
	| { readonly kind: "compute"; readonly work: KeyWork; readonly queried?: Queried | undefined }
	/** What is common goes to this organization's disk. */
	| { readonly kind: "list"; readonly common: Uint8Array };

export type ManyTaskResult =
	/** 32 bytes for each key, in an order that tells nothing. */
	| { readonly kind: "hashed"; readonly hashes: Uint8Array }
	| { readonly kind: "computed"; readonly bytes: Uint8Array }
	| { readonly kind: "listed"; readonly learned: Learned };

export type ManyOutput =
	/** An organization began again, so all do. */
	| { readonly kind: "again" }
	/** Nothing comes from these for longer than that should take. */
	| { readonly kind: "waits"; readonly missing: readonly PeerId[] }
	| { readonly kind: "continues" }
	/** @property by whoever ended it; its reason is its own word */
	| { readonly kind: "ended"; readonly by: PeerId; readonly code: string; readonly reason: string }
	/** This organization has what it is to learn; others may still ask. */
	| { readonly kind: "done" };

export type Collector = EffectCollector<SideMessage, ManyTask, ManyOutput, PersistedStep>;
export type Step = ReturnType<Collector["effects"]>;
