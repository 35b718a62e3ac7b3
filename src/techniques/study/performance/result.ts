/** The result of the analysis `model_performance`. */
import type {
	GuardedPerformance,
	SitePerformance,
	Withheld,
} from "#src/learning/performance/pooled/result.ts";
import type { ClassPerformance } from "#src/learning/performance/report.ts";
import type { Counted } from "../contract/counts.ts";
import type { Source } from "./sources/source.ts";

/** The figures of all records, or of a subgroup. */
export interface Figures extends Omit<GuardedPerformance, "units" | "classes" | "withheld"> {
	/** What the rule for small cells leaves out. */
	readonly suppressed?: Withheld;
	readonly persons?: number;
	readonly classes?: (ClassPerformance & { readonly name: string })[];
}

export interface GroupFigures extends Figures {
	/** The levels of `by`. There are several if small subgroups were joined. */
	readonly levels: readonly string[];
	/** Whether the records without a level were joined with them. */
	readonly hasUngrouped?: true;
}

/** `site` is the organization's peer id. One with too few records or outcomes has no figures. */
export type SiteFigures = { readonly site: string } & (SitePerformance | { readonly isTooSmall: true });

export interface ModelPerformance extends Counted, Figures {
	readonly kind: "model_performance";
	readonly task: Source["predicts"]["task"];
	/** The column of the class, the number or the event. */
	readonly outcome: string;
	/** The second of two classes. */
	readonly positiveClass?: string;
	/** Whether the predictions are not probabilities, so that there is no calibration. */
	readonly ranksOnly?: true;
	/** Whether the gate has hidden counts, and the shares that give them, because of another analysis. */
	readonly hasHiddenCounts?: true;
	/** Without it, each person counts once. */
	readonly weightedBy?: "persons" | "rows";
	readonly by?: string;
	/** The subgroups that have records. It is empty if they are too small to be shown. */
	readonly groups?: readonly GroupFigures[];
	/** The records that are in none of `groups`. */
	readonly ungrouped?: number;
	/** In the order of the participants. */
	readonly bySite?: readonly SiteFigures[];
}
