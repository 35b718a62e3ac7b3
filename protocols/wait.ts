/** Describes what a state machine is waiting for. This is diagnostic only and never affects a protocol. */
import type { PeerId } from "./contract.ts";

export const STEPS = [
	// Steps of secure aggregation, in order.
	"keys",
	"shares",
	"input",
	"screening",
	"vote",
	"opening",
	"beacon",
	"result",
	// Steps that replace a sum.
	"catch_up",
	"consent",
	// Steps of other protocols.
	"training",
	"exchange",
	"computation",
] as const;
export type Step = (typeof STEPS)[number];

/** What keeps a participant busy: its contribution, vectors on its links, or masks, proofs and the global model. */
export const ACTIVITIES = ["computing", "transferring", "aggregating"] as const;
export type Activity = (typeof ACTIVITIES)[number];

export interface Wait {
	readonly step: Step;
	/** The peers that this node is waiting for, or the node itself while it computes. */
	readonly awaited: readonly PeerId[];
	/** The participant that collects this step's responses. Only it knows which are missing. */
	readonly coordinator?: PeerId | undefined;
	/** The participants asked to contribute, if not all are. */
	readonly invited?: readonly PeerId[] | undefined;
	/** The invited participants that remain, once that set is fixed. */
	readonly remaining?: readonly PeerId[] | undefined;
	/** The round in progress. The previous one may not be certified yet. */
	readonly round?: number | undefined;
	/** The participants that say that they are busy, and since when. */
	readonly busy?: ReadonlyMap<PeerId, { readonly activity: Activity; readonly sinceMs: number }> | undefined;
	/** When the round began at this node, on the machine's clock. */
	readonly sinceMs?: number | undefined;
}
