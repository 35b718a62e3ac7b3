/** What a study needs to know about a kind of analysis. The kinds are listed in ../job/kinds.ts. */
import { z } from "zod";
import type { PersonBounds } from "../../../jobs/keys/privacyUnit.ts";
import type { AnswerWarning } from "../../../jobs/results/answerWarnings.ts";
import type { ExactAnalysis, PrivateAnalysis, RowWeights } from "./analysis.ts";
import type { AnalysisResult, DropReason } from "./answer.ts";
import type { StudySetting, StudyTable } from "./table.ts";

/** The key `name` of every analysis. */
export const analysisName = z
	.string()
	.regex(/^[A-Za-z][\w.-]{0,62}$/, "must be a letter followed by up to 62 letters, digits, `_`, `.` and `-`")
	.describe("A name for the analysis, unique within the study.");

/** The keys that the study itself reads. */
export interface AnalysisSpec {
	readonly kind: AnalysisResult["kind"];
	readonly name?: string | undefined;
	/** A column, or the name of an earlier propensity analysis. The study ensures that it is exactly one of them. */
	readonly weights?: string | undefined;
	/** ../cohort/withCohort.ts adds these two to every kind, and applies them. */
	readonly where?: string | readonly string[] | undefined;
	readonly onePerPerson?: { readonly first: string } | { readonly last: string } | undefined;
}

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

/**
 * Every method is a pure function of public values. A job is checked before its participants are known, with
 * placeholders in `setting.organizations`.
 */
export interface AnalysisKind<
	Spec extends AnalysisSpec = AnalysisSpec,
	Result extends AnalysisResult = AnalysisResult,
> {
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
	/** Returns noun phrases for the disclosure statement: precisely what the exact sums reveal. */
	reveals(spec: Spec, setting: StudySetting): readonly string[];
	/** Returns warnings about what the noise will leave of the result, before any budget is spent. */
	foresee?(spec: Spec, setting: StudySetting, prospect: Prospect): readonly AnswerWarning[];
}
