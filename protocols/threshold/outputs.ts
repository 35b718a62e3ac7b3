/** The outputs that the threshold key state machine reports to the node. */
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { KeyShare, Keyset } from "../../crypto/threshold/keyset.ts";
import type { EffectCollector } from "../effects.ts";
import type { KeyTask } from "./combination.ts";
import type { KeyMessage } from "./messages.ts";

/** This node's view of the key. */
export interface CurrentKey {
	readonly keyset: Keyset;
	/** Undefined while this node lacks its share. */
	readonly share: KeyShare | undefined;
}

export type KeyOutput =
	/** A new epoch was adopted, or this node has received its share. */
	| { readonly kind: "key"; readonly key: CurrentKey }
	/** A holder has requested a repair that needs an operator's approval. */
	| { readonly kind: "repair_waits"; readonly peer: PeerId; readonly epoch: number };

/** The effects of one step. */
export type Out = EffectCollector<KeyMessage, KeyTask, KeyOutput, Uint8Array>;
