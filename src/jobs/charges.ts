/** The types with which every technique declares the privacy cost of its rounds. */
import type { PrivacyEvent } from "../privacy/accounting/events.ts";
import type { Partition } from "../privacy/budget/records.ts";

/**
 * The privacy cost of one round for the records in one partition of the dataset. A mechanism that reads the whole
 * dataset is listed for each partition with the same event object; separate mechanisms must not share one. With
 * `sitesPerPerson` above 1, the ledger counts every mechanism once toward both partitions.
 */
export interface RoundCharge {
	readonly partition: Partition;
	readonly event: PrivacyEvent;
	/** The cost as the job's epsilon states it, if that is less than `event`. */
	readonly stated?: PrivacyEvent;
	/**
	 * Delta in addition to the accountant's. It covers the sampler's distance from the exact distribution, and
	 * the tails of sample sizes.
	 */
	readonly extraDelta: number;
	/**
	 * The charge is never refunded, whatever happens to the round, because later rounds rely on it or its
	 * result was already revealed.
	 */
	readonly standing?: boolean;
}

/** The cost of all rounds of a job to one partition. It may omit an `extraDelta` that is small. */
export type TotalCharge = Omit<RoundCharge, "extraDelta"> & { readonly extraDelta?: number };

/** The facts about a contribution on which its charge depends, besides the plan. */
export interface ContributionFacts {
	readonly round: number;
	/** The index of the plan's noise level that the contribution used. */
	readonly level: number;
	/** The total variation distance, per value, between the sampled noise and its exact distribution. */
	readonly samplerDistance: number;
	/**
	 * With correlated noise, the number of cycles whose participations this contribution is the first to
	 * reveal.
	 */
	readonly newCycles: number;
}
