/** The answer of a training: how well its models predict records that they have not seen. */
import type {
	GuardedPerformance,
	NoPerformance,
	SitePerformance,
} from "#src/learning/performance/pooled/result.ts";
import type { Spread } from "#src/learning/performance/spread.ts";

/** Why there are no figures. `overflow` means that a participant's values exceeded every range of a sum. */
export interface Unmeasured {
	readonly refused: NoPerformance["refused"] | "overflow" | "no_model" | "single_site";
}

/** Why there is no model without a site. With `small_site`, some participant is too small, and no site was left out. */
export const FOLD_FAILURES = ["small_site", "too_few_records", "constant", "overflow"] as const;
export type FoldFailure = (typeof FOLD_FAILURES)[number];

/** `complement` means that the row would let others derive a withheld one from the pooled figures. */
export type WithheldRow = FoldFailure | "policy" | "small_cell" | "complement" | "no_row" | "unmeasured";

export interface LeftOutSite extends Partial<SitePerformance> {
	/** The organization's peer id. */
	readonly site: string;
	/** Why the site has no figures. After a {@link FoldFailure}, its records are not in the pooled figures either. */
	readonly withheld?: WithheldRow;
}

export interface LeftOutAnswer {
	/** Of all records together, each predicted by the model that was fitted without its site. */
	readonly pooled: GuardedPerformance | Unmeasured;
	/** In the order of the participants. */
	readonly sites: readonly LeftOutSite[];
	/** The final model's horizons that lie beyond the follow-up of a model without a site. */
	readonly droppedHorizons?: readonly number[];
	/** The spread of each measure between the sites that have figures. Each node adds it when it shows the answer. */
	readonly spread?: readonly (Spread & { readonly label: string })[];
}

export interface SplineAnswer {
	/** What the final model was fitted to. */
	readonly fitted: { readonly records: number; readonly persons?: number };
	/** Present if the rows name their person. The figures of version 0.5.0, which lack it, counted each person once. */
	readonly weights?: "rows";
	/** Of the model that was fitted without the test set, on that set. */
	readonly test: GuardedPerformance | Unmeasured;
	/** Present if the job has `leaveSitesOut`. */
	readonly leftOut?: LeftOutAnswer;
}
