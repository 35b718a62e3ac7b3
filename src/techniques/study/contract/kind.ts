/** What a study needs to know about a kind of analysis. The kinds are listed in ../job/allKinds.ts. */
import { z } from "zod";
import type { PersonBounds } from "#src/jobs/keys/privacyUnit.ts";
import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import type { ExactAnalysis, PrivateAnalysis, RowWeights } from "./analysis.ts";
import type { AnalysisResult, DropReason } from "./answer.ts";
import type { FindingTable } from "./finding.ts";
import type { KindModel } from "./model.ts";
import type { KindPresentation, KindReport, SmallCells } from "./presentation.ts";
import type { AnalysisSpec, ClusterUse } from "./spec.ts";
import type { Summed } from "./summed.ts";
import type { StudySetting, StudyTable } from "./table.ts";

/** The key `name` of every analysis. */
export const analysisName = z
	.string()
	.regex(/^[A-Za-z][\w.-]{0,62}$/, "must be a letter followed by up to 62 letters, digits, `_`, `.` and `-`")
	.describe("A name for the analysis, unique within the study.");

export type { AnalysisSpec };

/** A value that must be finite, or else the analysis drops the row. */
export interface Need extends Required<DropReason> {
	/** The columns that it is computed from; by default, all. If one has no value, that is the cause instead. */
	readonly columns?: readonly string[];
	/** Whether the values are the levels of the column `subject`. */
	readonly isGrouping?: boolean;
	values(table: StudyTable): Float64Array;
}

/**
 * A propensity analysis returns its result with `rowWeights`. The study removes them from the answer, and passes them to
 * `steps` of each analysis whose `weights` names it.
 */
export type WithWeights<Result> = Result & { readonly rowWeights?: RowWeights };

/** The public facts about a differentially private analysis before it runs. */
export interface Prospect {
	/** As in {@link PrivateAnalysis.steps}. */
	readonly mu: number;
	/** The participants' public sizes added up, in records or persons. */
	readonly units: number;
}

/** An analysis of a study, with its kind. */
export interface SpecWithKind {
	readonly spec: AnalysisSpec;
	readonly kind: AnalysisKind;
}

/** An item of an exact study's disclosure statement. The kinds that give the same `id` share it. */
export interface SumsItem {
	readonly id: `${string}_sums`;
	/** Returns a noun phrase that admits the worst that its analyses reveal, because a paper's methods quote only this. */
	describe(analyses: readonly SpecWithKind[], setting: StudySetting): string;
	/** What one kind adds to the headline of a shared item. `describe` must include it. */
	readonly addition?: string | undefined;
	/** Whether an analysis reveals each organization's own totals, other than through `by: site()`. */
	showsOwnTotals?(analysis: SpecWithKind, setting: StudySetting): boolean;
}

/**
 * Every method is a pure function of public values. A job is checked before its participants are known, with
 * placeholders in `setting.organizations`.
 */
export interface AnalysisKind<
	Spec extends AnalysisSpec = AnalysisSpec,
	Result extends AnalysisResult = AnalysisResult,
> extends ClusterUse {
	/** A `z.strictObject` with a literal `kind`, and `name`. */
	readonly keys: z.ZodType<Spec> & z.core.$ZodTypeDiscriminable;
	/** The analysis's share of a private study's mu² is its weight divided by the sum of all weights. */
	readonly budgetWeight: number;
	/** Fills in the keys whose defaults depend on the schema, so that approvers see them. */
	resolved?(spec: Spec, setting: StudySetting): Spec;
	/** Returns the columns that the analysis reads. Its tables have no others. */
	columns(spec: Spec, setting: StudySetting): readonly string[];
	/** Returns what a row must have, for the cohort flow. By default, it needs a value in every column. */
	needs?(spec: Spec, setting: StudySetting): readonly Need[];
	/** @throws AlthingError `job.invalid` for a bad formula, column or combination of keys */
	exact(spec: Spec, setting: StudySetting): ExactAnalysis<WithWeights<Result>>;
	/**
	 * Absent if the kind has no differentially private form.
	 * @param bounds undefined unless the unit of privacy is the person
	 * @throws AlthingError as {@link exact}
	 */
	private?(spec: Spec, setting: StudySetting, bounds: PersonBounds | undefined): PrivateAnalysis<Result>;
	/** The findings that only this kind reports, from `defineFindings`. It can also use those of ../findings/shared.ts. */
	readonly findings?: FindingTable;
	/** Returns warnings about what the noise will leave of the result, before any budget is spent. */
	foresee?(spec: Spec, setting: StudySetting, prospect: Prospect): readonly AnswerWarning[];

	// The members that protect records are required.
	readonly disclosedAs: SumsItem;
	/** Returns noun phrases for the details of that item: precisely what the exact sums reveal. */
	reveals(spec: Spec, setting: StudySetting): readonly string[];
	/** Returns what the exact sums add up, for the local trial. ../summedSets.ts builds the usual sets. */
	summed(spec: Spec, setting: StudySetting): Summed[];
	readonly smallCells: SmallCells<Result>;

	readonly presentation: KindPresentation<Spec, Result>;
	/** Loads its figures and tidy rows, which only reports need. */
	loadReport(): Promise<KindReport<Result>>;

	/** Present if its result is a fit that `althing model` can show, apply and export. */
	readonly model?: KindModel<Spec, Result>;

	/** Whether its result has `rowWeights`, so that a later analysis can name it in `weights`. */
	readonly givesWeights?: true;
	/** Whether it may exclude organizations. Its result then lists them in `sites`, and its flow is counted afterward. */
	readonly excludesSites?: true;
	/** Whether its formula may have `Surv(start, stop, event)`. */
	readonly takesStart?: true;
	/** Returns the number of its design's columns, if its formula is not that of a regression. The plan reserves memory for them. */
	countTerms?(spec: Spec, setting: StudySetting): number;
	/** Returns how many further fits keep their matrices until it ends, if it refits its model. The plan reserves memory for them. */
	countRefits?(spec: Spec, setting: StudySetting): number | undefined;
}
