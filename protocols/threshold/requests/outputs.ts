/** The outputs that the key request protocol reports to the node. */
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { EffectCollector } from "../../effects.ts";
import type { KeyRequestMessage } from "./messages.ts";
import type { KeyUse } from "./uses.ts";

/** The progress of one of this member's requests. Ids are hex. */
export interface RequestProgress {
	readonly id: string;
	readonly use: KeyUse;
	/** The number of answers needed, which is the key's threshold. */
	readonly needed: number;
	readonly answered: readonly PeerId[];
	/** The holders that are waiting for an operator's approval. */
	readonly waiting: readonly PeerId[];
	readonly refused: readonly { readonly peer: PeerId; readonly code: string; readonly reason: string }[];
}

export type RequestOutput =
	/** A member requests this organization's share. Respond with `judge`. */
	| { readonly kind: "asked"; readonly asker: PeerId; readonly id: string; readonly use: KeyUse }
	/** A request that awaited an operator was withdrawn. */
	| { readonly kind: "withdrawn"; readonly asker: PeerId; readonly id: string }
	| { readonly kind: "progress"; readonly progress: RequestProgress }
	/** The result of this member's request: a 64-byte signature, or a 32-byte file key or beacon. */
	| { readonly kind: "done"; readonly id: string; readonly result: Uint8Array }
	/** Too few holders are left that could answer. */
	| { readonly kind: "refused"; readonly progress: RequestProgress }
	/** A verified federation signature, requested by any member. */
	| { readonly kind: "signed"; readonly statement: Uint8Array; readonly signature: Uint8Array };

export type RequestEffects = EffectCollector<KeyRequestMessage, never, RequestOutput, never>;
