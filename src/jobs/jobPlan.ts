/** The plan of a job for a given set of participants. Every organization derives the same one. */

import type { ChargeView } from "../privacy/budget/charges.ts";
import type { ContributionFacts, RoundCharge, TotalCharge } from "./charges.ts";
import type { Passes } from "./passes.ts";

export interface JobPlan {
	/** The number of protocol rounds: those of the job's traits, plus one if it evaluates its final model. */
	readonly rounds: number;
	/** Covers everything that participants must agree on besides the global state. It is part of every session id. */
	readonly hash: Uint8Array;
	/** The result of `Technique.plan`, as plain data that can be sent to a worker. */
	readonly planned: unknown;
	/** Returns what a participant charges to its ledger before it sends its contribution to a round. */
	charges(facts: ContributionFacts): readonly RoundCharge[];
	/** The charges of all rounds together, to decide whether the job fits a budget. */
	readonly total: readonly TotalCharge[];
	/** A bound on the `extraDelta` of all rounds, which admission compares with the job's delta. Absent if planning did. */
	readonly slack?: number;
	/** Replaces `slack` at admission: what the job's own guarantee needs, if its accounts are charged a looser bound. */
	readonly ownSlack?: number;
	/** Returns an upper estimate of the memory that the job needs at one node. */
	footprintBytes(facts: FootprintFacts): number;
	/** The size of the largest message that every participant must accept: an update, or the model. */
	readonly messageBytes: number;
	/** The most test records that one participant may have, or the final evaluation could wrap around its ring. */
	readonly testRecordRoom?: number | undefined;
	/**
	 * Only for jobs that accept `aggregation.sumBits`: `wide` if the sums have 64 bits, and `coarse` if 32 bits cost
	 * precision.
	 */
	readonly sumWidth?: "wide" | "coarse" | undefined;
	/** Only for a large model: the bits that a value of an update takes, and why, as a clause. */
	readonly ring?: { readonly bits: number; readonly reason: string } | undefined;
	/** How the job reads a dataset that does not fit in memory. */
	readonly passes: Passes;
	/**
	 * Returns the parameters of the mechanism that a round ran, for the records that auditors read.
	 * @param charges the charges that paid for the round
	 */
	mechanism(round: number, charges: readonly ChargeView[]): object;
}

/** The sizes on which a job's memory use depends. */
export interface FootprintFacts {
	/** The number of features of a local record. */
	readonly columns: number;
	/** The number of local records, in the training and test sets together. */
	readonly rows: number;
	/** The public number of records in a list of local keys, even if the dataset is streamed. Defaults to `rows`. */
	readonly listedRecords?: number;
	/** Whether each of those records is a person. */
	readonly listsPersons?: boolean;
	readonly participants: number;
}
