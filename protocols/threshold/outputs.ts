/** The outputs that the threshold key state machine reports to the node. */
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { KeyShare, Keyset } from "../../crypto/threshold/keyset.ts";
import type { EffectCollector } from "../effects.ts";
import type { KeyTask } from "./combination.ts";
import type { KeyMessage } from "./messages.ts";

/** The key as this node has it. */
export interface CurrentKey {
	readonly keyset: Keyset;
	/** Undefined as long as this node lacks its own. */
	readonly share: KeyShare | undefined;
}

export type KeyOutput =
	/** A new epoch counts from now on, or this node has its share of it now. */
	| { readonly kind: "key"; readonly key: CurrentKey }
	/** A holder asks for its share, and this node helps only with a person's approval. */
	| { readonly kind: "repair_waits"; readonly peer: PeerId; readonly epoch: number };

/** The effects of one step. */
export type Out = EffectCollector<KeyMessage, KeyTask, KeyOutput, Uint8Array>;
