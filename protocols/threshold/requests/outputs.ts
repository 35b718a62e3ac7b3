/** The outputs that the key request protocol reports to the node. */
import type { PeerId } from "../../../crypto/primitives/identity.ts";
import type { EffectCollector } from "../../effects.ts";
import type { KeyRequestMessage } from "./messages.ts";
import type { KeyUse } from "./uses.ts";

/** How far an own request has got. Ids are hex. */
export interface RequestProgress {
	readonly id: string;
	readonly use: KeyUse;
	/** Answers that are needed: the key's threshold. */
	readonly needed: number;
	readonly answered: readonly PeerId[];
	/** Where a person has to agree first. */
	readonly waiting: readonly PeerId[];
	readonly refused: readonly { readonly peer: PeerId; readonly code: string; readonly reason: string }[];
}

export type RequestOutput =
	/** A member asks for this organization's part: to be answered by `judge`. */
	| { readonly kind: "asked"; readonly asker: PeerId; readonly id: string; readonly use: KeyUse }
	/** A member does not wait any more for what a person here was to decide. */
	| { readonly kind: "withdrawn"; readonly asker: PeerId; readonly id: string }
	| { readonly kind: "progress"; readonly progress: RequestProgress }
	/** Of an own request: 64 bytes of a signature, or the 32 of a sealed key or a value. */
	| { readonly kind: "done"; readonly id: string; readonly result: Uint8Array }
	/** Too few holders are left that could answer. */
	| { readonly kind: "refused"; readonly progress: RequestProgress }
	/** A statement that the federation signed, checked; whoever asked for it. */
	| { readonly kind: "signed"; readonly statement: Uint8Array; readonly signature: Uint8Array };

export type RequestEffects = EffectCollector<KeyRequestMessage, never, RequestOutput, never>;
