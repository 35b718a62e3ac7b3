/** The contract between a job's rounds and a protocol that sums each round over several cohorts. */
import type { PeerId } from "../../contract.ts";
import type { Electorate } from "../../decision/index.ts";
import type { CohortParameters } from "../cohort/cohortParameters.ts";
import type { RoundSum } from "./roundSum.ts";
import type { SumDecisionOptions } from "./sumDecision.ts";
import type { SecureSumOptions, SessionRules } from "./sumOptions.ts";

export interface TreeProtocol {
	/**
	 * Assigns the members to cohorts, identically at every member.
	 * @throws AlthingError `hierarchy.bad_size`, `aggregation.no_parameters`
	 */
	assignCohorts(rules: HierarchyRules): AssignedCohort[];
	/** Creates this member's side of one round. */
	createSum(options: TreeSumOptions): RoundSum;
}

export interface HierarchyRules {
	/** All members, sorted. */
	readonly members: readonly PeerId[];
	/** f over all members. */
	readonly corruption: number;
	/** The maximum cohort size, 3 to 1024. */
	readonly cohortSize: number;
	/** The fraction of a cohort that may drop out. */
	readonly toleratedDropout: number;
	/** 32 bytes derived from a stretched beacon (`graphSeedOf`), fixed after the membership. */
	readonly seed: Uint8Array;
}

export interface AssignedCohort {
	readonly index: number;
	/** The cohort's sorted members, which are its only voters, and its corruption bound. */
	readonly electorate: Electorate;
	readonly minimumSurvivors: number;
	readonly parameters: CohortParameters;
	/** The seed that orders the cohort's ring. */
	readonly graphSeed: Uint8Array;
}

/** Identifies a round of a job. */
export interface RoundName {
	readonly federationId: string;
	readonly jobId: string;
	readonly round: number;
}

/** What all participants derive for one round. */
export interface TreeRound extends RoundName {
	readonly cohorts: readonly AssignedCohort[];
	/** The leader of an iteration within a cohort. */
	readonly cohortLeaderOf: (cohort: Electorate, iteration: number) => PeerId;
	/** The session rules, except those that the cohort assignment determines. */
	readonly rules: Omit<SessionRules, "jobId" | "minimumSurvivors" | "cohort" | "graphSeed" | "selected">;
	/** Members convicted in earlier rounds. They vote, but contribute to no sum. */
	readonly excluded?: readonly PeerId[] | undefined;
}

export interface TreeSumOptions
	extends TreeRound,
		Omit<SumDecisionOptions, "isLast" | "isQuorum">,
		Pick<SecureSumOptions, "held" | "computations"> {}
