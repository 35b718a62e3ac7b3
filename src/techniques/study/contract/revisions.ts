/** The values of a job's key `revision`. A job without the key has revision 1, which is that of release 0.3. */
export const REVISIONS = [2, 3, 4, 5] as const;
export type Revision = (typeof REVISIONS)[number];
/** The revisions that certify sentences. Later ones certify findings. */
export type ReleasedRevision = 1 | 2 | 3 | 4;

/** The first revision that has each behavior. */
const FIRST_REVISIONS = {
	/** Every analysis counts its cohort flow, even if it selects no rows. */
	countsFlow: 2,
	/** A survival time is computed from the values as recorded. It is censored at its bound, and dropped if negative. */
	readsRecordedTimes: 2,
	/** A fit describes its terms, and tests those that have several coefficients. */
	describesTerms: 2,
	/** A private fit marks the coefficients of skewed terms. */
	marksSkewedTerms: 2,
	/** Table 1 hides a small cell or group, instead of withholding the whole column. */
	hidesSingleCells: 2,

	/** An imputation sweeps until it settles, instead of five times. */
	settlesImputation: 3,

	/** Table 1 hides small counts of missing values. */
	hidesFewMissing: 4,
	/** The cohort flow and the warnings hide counts that may be those of a few persons. */
	hidesFewPersons: 4,
	/** A small organization is joined with others, omits terms or tests the others' model, instead of being left out. */
	keepsSmallSites: 4,
	/** The null model and the cohort flow share the rounds of the fit, and a linear model may end after one step. */
	sharesRounds: 4,
	/** A limit of streaming refuses one analysis, instead of stopping the participant. */
	containsStreamingLimits: 4,
	/** The refusal of curves by organization does not name the small ones. */
	hidesSmallSiteNames: 4,
	/** The analyses that no member holds for a person can run ahead of the others. */
	runsInParts: 4,
	/** A person's approval also covers the same findings in later studies. */
	hasLastingAcceptance: 4,

	/** A model of counts sums its squared Pearson residuals. */
	measuresDispersion: 5,
	/** A fit reports the means of its numeric columns. */
	describesMeans: 5,
	/** Numbers and dates outside their bounds are used as recorded, instead of being clamped. */
	keepsOutsideValues: 5,
	/** The warning about invalid start times hides its count, as those about other times do. */
	hidesFewBadStarts: 5,
	/** A private survival model groups the times by a life table, instead of assuming a power of time. */
	groupsPrivateTimes: 5,
	/** The answer of a Cox model has a baseline hazard, with which it predicts risks. */
	estimatesBaselineHazard: 5,
	/** A Cox model has the score test beside the other two. */
	testsScore: 5,
	/** A linear model with random intercepts takes the sums of one with random slopes. */
	searchesComponents: 5,
	/** Kaplan-Meier curves with `times` have the differences and ratios of their groups' risks. */
	comparesCurves: 5,
	/** Table 1 hides a rare level together with those that the study merges it with. */
	hidesMergedLevels: 5,
} as const satisfies Record<string, Revision>;

export type Behaviors = Readonly<Record<keyof typeof FIRST_REVISIONS, boolean>>;

interface Row {
	/** By mode, the revision up to which the study has every behavior. */
	readonly exact: number;
	readonly private: number;
	/** Later behaviors that the study has in either mode. */
	readonly also?: readonly (keyof Behaviors)[];
	/** Present if the final state holds sentences, in either mode. */
	readonly sentences?: ReleasedRevision;
}

/** No node proposes a private study of revision 4, but release 0.4.0 would run one as an exact study of that revision. */
const TABLE: Readonly<Record<1 | Revision, Row>> = {
	1: { exact: 1, private: 1, sentences: 1 },
	2: { exact: 2, private: 2, sentences: 2 },
	3: { exact: 3, private: 3, sentences: 3 },
	4: { exact: 4, private: 4, sentences: 4 },
	// A private study scales its sums by the bounds, so it keeps clamping. It budgets no sum for the dispersion.
	5: {
		exact: 5,
		private: 3,
		also: ["groupsPrivateTimes", "estimatesBaselineHazard"],
	},
};

/** The keys of a job that decide its behaviors. */
export interface RevisedJob {
	readonly revision?: Revision | undefined;
	readonly privacy: { readonly mechanism: string };
}

export function findBehaviors({ revision, privacy }: RevisedJob): Behaviors {
	const row = TABLE[revision ?? 1];
	const also: readonly string[] = row.also ?? [];
	const last = row[privacy.mechanism === "none" ? "exact" : "private"];
	return Object.fromEntries(
		Object.entries(FIRST_REVISIONS).map(([behavior, first]) => [
			behavior,
			first <= last || also.includes(behavior),
		]),
	) as Behaviors;
}

/** Returns the revision whose sentences the final state holds, or undefined if it holds findings. */
export function findReleasedRevision({
	revision,
}: Pick<RevisedJob, "revision">): ReleasedRevision | undefined {
	return TABLE[revision ?? 1].sentences;
}
