/** The result of a pooled evaluation: a `CountedPerformance` without its small cells. */
import type { Caps, CountedPerformance, HorizonPerformance, Measures } from "../report.ts";

/** What was left out or merged because of small cells. */
export interface Withheld {
	readonly thresholds?: number[];
	/** The thresholds of the decision curve. */
	readonly decisionThresholds?: number[];
	readonly horizons?: number[];
	readonly accuracy?: true;
	/** The figures of each class against the others. */
	readonly classes?: true;
	/** The total number of events of a survival model. */
	readonly events?: true;
	/** The number of event-free rows at each horizon. */
	readonly eventFree?: true;
	/** Whether neighboring groups of a calibration curve were merged. */
	readonly calibrationGroups?: true;
}

export interface PooledHorizon extends Omit<HorizonPerformance, "eventFree"> {
	readonly eventFree?: number;
}

export interface GuardedPerformance extends Omit<CountedPerformance, "horizons"> {
	readonly horizons?: PooledHorizon[];
	/** Absent if nothing is withheld. */
	readonly withheld?: Withheld;
}

/** One subgroup, or several that were joined because one of them is too small. */
export interface PooledGroup extends GuardedPerformance {
	/** The indices of its subgroups, in ascending order. */
	readonly members: number[];
	/** Whether the rows that are in no subgroup were joined with it. */
	readonly hasUngrouped?: true;
}

export interface PooledPerformance extends GuardedPerformance {
	/** Present if subgroups were asked for. It is empty if they would all have to be joined. */
	readonly groups?: PooledGroup[];
	/** The rows that are in none of `groups`. */
	readonly ungrouped?: number;
}

/** Why there are no figures at all. `bad_totals` means that a participant added values that no rows can give. */
export interface NoPerformance {
	readonly refused: "few_units" | "few_outcomes" | "bad_totals";
}

/** One site's discrimination and calibration. Its counts are absent if they would reveal a small count by subtraction. */
export interface SitePerformance {
	readonly records?: number;
	readonly events?: number;
	readonly measures: Measures;
	readonly caps?: Caps;
	/** The horizons at which the site has enough rows with and without an event. */
	readonly horizons?: { readonly time: number; readonly measures: Measures }[];
}
