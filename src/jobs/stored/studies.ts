/** How the studies of revisions 1 to 4 differ from today's. A study without the key `revision` has revision 1. */
import type { AnswerWarning } from "../results/answerWarnings.ts";

interface StoredStudy {
	readonly revision?: number | undefined;
	readonly privacy: { readonly mechanism: string };
}

/**
 * Returns undefined for a study of revision 5. Every earlier one clamped numbers and dates to their bounds, had no
 * baseline hazard, did not check counts for overdispersion, and hid no merged levels.
 */
export function describeEarlierStudy({ revision = 1, privacy }: StoredStudy) {
	if (revision >= 5) return undefined;
	return {
		/** It moved a negative or late survival time to its bound, instead of dropping or censoring it. */
		clampedTimes: revision === 1,
		/** The answer of its Table 1 holds small counts of missing values, which must not be printed. */
		showedFewMissing: revision < 4 && privacy.mechanism === "none",
	};
}

/** Returns the notice for a study whose stored answer holds small counts, which only its tables hide. */
export function warnOfSmallCounts(study: StoredStudy): string | undefined {
	if (!describeEarlierStudy(study)?.showedFewMissing) return undefined;
	return "This study's tables hide small counts, but its stored data (the field `answer`) can still reveal them, for example the number of missing values or the size of a small organization.";
}

/** The fields of an analysis's result that show which method computed it. */
interface StoredResult {
	readonly warnings: readonly { readonly code: string }[];
	readonly imputation?: { readonly hasSettled?: boolean; readonly columns: readonly unknown[] };
}

const LATE_EVENTS = {
	code: "study.outside_bounds",
	message:
		"An earlier version computed this study. It counted an event after the upper bound of the time variable as an event at the bound. If follow-up can exceed that bound, run the study again.",
};
const UNSETTLED_IMPUTATION = {
	code: "study.imputation_unsettled",
	message:
		"An earlier version imputed these values in 5 sweeps, by copying donors' values, and did not check convergence. If the incomplete columns are strongly correlated, the estimates may be biased and the intervals too narrow. Run the study again.",
};
const BIASED_BASELINE = {
	code: "study.baseline_bias",
	message:
		"This fit used the private survival model of an earlier version. If most events occur early in a long follow-up, its hazard ratios can be far too large, and its intervals can miss the true values. Run the study again.",
};

/** Returns the warnings about methods that no study uses any more. A stored answer cannot change, so it lacks them. */
export function warnOfEarlierMethods(job: StoredStudy, result: StoredResult): AnswerWarning[] {
	const earlier = describeEarlierStudy(job);
	if (earlier === undefined) return [];

	const { imputation, warnings } = result;
	const hasPowerBaseline = warnings.some(({ code }) => code === "study.piecewise_exponential");
	// An exact study counted its clamped times, and has its own warning.
	const hasNoisyTimes = job.privacy.mechanism !== "none" && (hasPowerBaseline || "curves" in result);
	const isUnsettled = imputation && imputation.hasSettled === undefined && imputation.columns.length > 1;
	return [
		...(hasPowerBaseline ? [BIASED_BASELINE] : []),
		...(isUnsettled ? [UNSETTLED_IMPUTATION] : []),
		...(earlier.clampedTimes && hasNoisyTimes ? [LATE_EVENTS] : []),
	];
}
