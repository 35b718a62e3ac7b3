/** Outputs of the membership machine. */
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { EffectCollector } from "../effects.ts";
import type { CharterChain, ForkProof } from "./charter/chain.ts";
import type { ChangeRequest } from "./charter/changeRequest.ts";
import type { FederationMessage } from "./messages.ts";

/** A pending request with its verdicts, for display. */
export interface PendingRequest {
	readonly requestId: string;
	readonly request: ChangeRequest;
	/** Current members that approved. */
	readonly approvals: readonly PeerId[];
	readonly rejections: readonly PeerId[];
	/** The number of approvals required before the request can be proposed. 0 for leaving. */
	readonly approvalsNeeded: number;
}

export type FederationOutput =
	/** The chain grew, or a new member received it in full. The driver must store it. */
	| { readonly kind: "charter"; readonly chain: CharterChain }
	/** The set of waiting requests or of verdicts on them changed. */
	| { readonly kind: "pending"; readonly requests: readonly PendingRequest[] }
	/** This node's request to join was granted. */
	| { readonly kind: "joined"; readonly version: number }
	/** A member refused the join request. This is only a hint, because other members may disagree. */
	| { readonly kind: "refused"; readonly by: PeerId; readonly code: string; readonly reason: string }
	/** This node has ceased to be a member. */
	| {
			readonly kind: "left";
			readonly version: number;
			readonly expelledFor?: string | undefined;
			readonly successor?: PeerId;
	  }
	/** Two different charters are certified for one version. Neither can be trusted. */
	| { readonly kind: "fork"; readonly proof: ForkProof };

/** Collects the effects of one step of the membership machine. */
export type Out = EffectCollector<FederationMessage, never, FederationOutput, Uint8Array>;
