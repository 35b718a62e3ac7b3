/** Describes what a state machine is waiting for. This is diagnostic only and never affects a protocol. */
import type { PeerId } from "./contract.ts";

export const STEPS = [
	// Of a secure sum, in order.
	"keys",
	"shares",
	"input",
	"screening",
	"vote",
	"opening",
	"cohorts",
	"beacon",
	"result",
	// In place of a sum.
	"catch_up",
	"consent",
	// Of other protocols.
	"training",
	"exchange",
	"computation",
] as const;
export type Step = (typeof STEPS)[number];

export interface Wait {
	readonly step: Step;
	/** From whom this node lacks something; itself, while it works. */
	readonly awaited: readonly PeerId[];
	/** Who collects the step's answers, and alone sees whose are missing. */
	readonly coordinator?: PeerId | undefined;
	/** Who is asked to contribute, where that need not be every participant. */
	readonly invited?: readonly PeerId[] | undefined;
	/** Those of them who are still in, once that is fixed. */
	readonly remaining?: readonly PeerId[] | undefined;
	/** That is worked on, where the one before it need not be certified yet. */
	readonly round?: number | undefined;
	/** When the round began here, by the machine's clock. */
	readonly sinceMs?: number | undefined;
}
