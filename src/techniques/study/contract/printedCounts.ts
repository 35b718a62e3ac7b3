/** The counts that an analysis prints, and the rules by which a study hides those that would give a small cell away. */
import type { ColumnMean } from "./modelTerms.ts";
import type { StudySetting } from "./table.ts";

/** Both ends are included. One is infinite if a few persons, who may have any number of records, are left out. */
export interface Range {
	readonly low: number;
	readonly high: number;
}

/** The registered columns from which a variable is computed, in alphabetical order. The gate adds them. */
export type Sources = readonly string[];

export interface EventTotal {
	readonly column: string;
	readonly sources?: Sources;
	/** Present in a Table 1. */
	readonly level?: string;
	readonly count: number;
}

/** The records of one group, level or site. */
export interface GroupCount {
	/** The column whose level `group` is, or `site()`. */
	readonly by: string | undefined;
	readonly sources?: Sources;
	readonly group: string;
	readonly records: number;
	/** These are events of the first column in {@link PrintedCounts.events}. */
	readonly events?: number;
}

/** What a table of several columns prints besides its groups. All of it is rounded if a range stands for its size. */
export interface CellCounts {
	/** For each column, what a reader can tell about the number of records that have a value. */
	readonly present: readonly {
		readonly column: string;
		readonly range: Range;
		/** Whether a group's values are hidden, and so are those of all groups together. */
		readonly hidesGroup?: boolean;
	}[];
	/** Within each group, the count of each level of `column`, which may be another analysis's event, or of its numbers. */
	readonly levels: readonly {
		readonly by: string | undefined;
		readonly group: string;
		readonly column: string;
		readonly sources?: Sources;
		readonly count: number | undefined;
	}[];
	/** Every count in its rows, by a key that is the same in any table. */
	readonly counts: readonly { readonly key: string; readonly count: number }[];
	/** The categories that have a hidden cell. */
	readonly hiddenColumns: readonly string[];
	/** The columns whose number of missing values is hidden. */
	readonly hiddenMissing: readonly string[];
}

/** Records over which a result gives totals or means. */
export interface Averaged {
	readonly records: number;
	readonly means?: readonly ColumnMean[] | undefined;
	/** The records behind each group's mean, if a table's column lacks some values. */
	readonly parts?: readonly GroupCount[];
}

/** The counts that a reader could subtract from another analysis's, apart from the fields of `Counted`. */
export interface PrintedCounts {
	readonly groups: readonly GroupCount[];
	/** The events of all groups together, by cause. */
	readonly events: readonly EventTotal[];
	readonly cells?: CellCounts;
	/** Present in a table that rounds its means if {@link Rules.hasNearSets}. */
	readonly averaged?: readonly Averaged[];
	/** Whether a result that is no fit has tests or estimates with all their digits, which do not follow from its counts. */
	readonly hasFineEstimates?: boolean;
	/** The sum of a table of rates. */
	readonly personTime?: number;
	/** The total of the records that it prints for sites that it excludes. */
	readonly externalRecords?: number;
}

/**
 * The ranges that stand for counts from which another analysis's could be subtracted. An exact count has none. The result's
 * `records` or `events` is then the middle of the range.
 */
export interface Bounds {
	/** For the analyzed records, whose parts are then rounded. It is a single value if only they need hiding. */
	readonly size?: string | undefined;
	/** Likewise for all events, whose parts are then hidden. */
	readonly events?: string | undefined;
	readonly flowTexts?: FlowTexts | undefined;
	/** Present with `size`: the index of the first analysis that has as many records. Only such fits' likelihoods compare. */
	readonly sample?: number | undefined;
}

interface FlowTexts {
	readonly cohort: string;
	readonly selected: string;
	/** These two are in the order of the flow's steps. */
	readonly exclusions: readonly (string | undefined)[];
	readonly dropped: readonly (string | undefined)[];
	/** For the result's `dropped`. */
	readonly incomplete: string | undefined;
}

/** What the gate hides counts by. */
export interface Rules extends Bounds {
	readonly setting: StudySetting;
	/** Noisy counts need no hiding. */
	readonly isPrivate: boolean;
	/** The printed counts that are rounded in place of nearly equal ones: by the key of a group or cell, and outside a table by the count. */
	readonly anchors?: Readonly<Record<number | string, number>> | undefined;
	/** What the answer gives as the result's `records`. */
	readonly shownRecords?: number;
	/** The categories of which a Table 1 of the study hides a cell, or may do so later. */
	readonly hiddenColumns?: readonly string[];
	/** Likewise, the columns whose number of missing values it hides. */
	readonly hiddenMissing?: readonly string[];
	/** Whether the sums of some analyses of the study may be over nearly the same records. */
	readonly hasNearSets?: boolean;
	/** The digest of the job's derived columns and cohort. */
	readonly derivation?: string;
	/** With it, derived columns compare under any name. */
	readonly listSources?: (columns: readonly string[]) => Sources;
	/** An earlier study that the node cannot read. Every count may be near one of its counts. */
	readonly unreadJob?: string | undefined;
	/** As in {@link PrintedCounts}. */
	readonly externalRecords?: number | undefined;
}
