/**
 * What the trial finds, as codes and facts. Facts name analyses and give counts, but hold no value of a record. Stored
 * approvals identify a finding by them, so never rename a released code or fact. sentences.ts has the text.
 */
import type { AnalysisSpec } from "../contract/kind.ts";
import type { Summed } from "../contract/summed.ts";

export interface AnalysisName {
	/** The title of another job. It is undefined for the study on trial. */
	readonly job: string | undefined;
	/** The analysis and its index from 0. It is undefined for a job of another technique. */
	readonly entry:
		| { readonly index: number; readonly kind: string; readonly name: string | undefined }
		| undefined;
	/** The job's `data.where`, and then the analysis's own conditions. */
	readonly conditions: readonly string[];
	readonly onePerPerson?: AnalysisSpec["onePerPerson"];
}

export interface PartName {
	readonly subject: Summed["subject"];
	readonly analysis: AnalysisName;
}

export interface ValueName {
	/** A column, a level or a term of a formula. */
	readonly name: string;
	readonly analysis: AnalysisName;
}

export interface UnitCount {
	readonly count: number;
	readonly hasPersons: boolean;
}

interface FactsByCode {
	small_set: { part: PartName };
	near_sets: {
		one: PartName;
		other: PartName;
		/** Present if the second set is only the rows of `other` in which an indicator has this level. */
		group: { value: ValueName; level: number } | undefined;
		/** The number of units for which no missing value accounts. */
		chosen: number;
	};
	/** Parts of two jobs, whose rows differ only because of missing values. */
	near_jobs: { one: PartName; other: PartName };
	overlapping_sets: { parts: readonly PartName[] };
	near_copy: { one: ValueName; other: ValueName; isOpposite?: true };
	near_constant: { value: ValueName };
	/** `merged` joins levels of the registered column, and `other` is a variable or a condition that separates them. */
	split_merge: { column: string; merged: ValueName; other: ValueName };
	/** `estimates` counts the distinct pairs of a scenario and a time in all these analyses. */
	spread_scenarios: { parts: readonly PartName[]; estimates: number };
	high_leverage: {
		values: readonly ValueName[];
		threshold: number;
		/** All units of the analysis, if they are so few that all count as singled out. */
		crowded: UnitCount | undefined;
	};
	/** `finding` holds among the rows of one group. `group` names the indicators or the strata that define it. */
	within_group: { group: readonly string[]; finding: FindingFacts };
}

/** `units` counts those that the finding singles out. */
export type FindingFacts = {
	[Code in keyof FactsByCode]: Readonly<{ code: Code; units: UnitCount } & FactsByCode[Code]>;
}[keyof FactsByCode];
