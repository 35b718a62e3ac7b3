/** How a kind of analysis shows its result. None of this is part of the certified state, so it may change freely. */

import type { Figure } from "#src/charts/figure.ts";
import type { CsvValue } from "#src/csv.ts";
import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import type { JobOutcome, ResultSection } from "#src/jobs/results/presentation.ts";
import type { Bounds, PrintedCounts, Rules } from "./printedCounts.ts";
import type { AnalysisSpec, ClusterUse } from "./spec.ts";
import type { EarlierStudy } from "./table.ts";

export interface ColumnLabels {
	readonly label: string | undefined;
	/** Returns undefined for a level without a label. */
	ofLevel(level: string): string | undefined;
}

/** What the presentation of an analysis needs besides its result. */
export interface Context extends Bounds, Pick<Rules, "setting" | "isPrivate">, ClusterUse {
	readonly spec: AnalysisSpec & {
		readonly ridge?: number;
		readonly reference?: Readonly<Record<string, string | number | boolean>>;
		readonly offset?: string;
		readonly step?: number;
		readonly ties?: string;
		readonly horizon?: number;
		readonly stabilized?: boolean;
	};
	/** Whether `weights` names a propensity analysis instead of a column. */
	readonly hasPropensityWeights: boolean;
	/** As in {@link KindPresentation}. */
	readonly statesEvents: boolean;
	/** Whether the result's counts are sums of weights in which each person counts once, so that no rows were counted. */
	readonly countsOnlyPersons?: boolean;
	/** The largest total weight of one unit's rows in a differentially private study. */
	readonly rowsPerUnit: number;
	readonly labels: ReadonlyMap<string, ColumnLabels>;
	readonly nameOf: JobOutcome["nameOf"];
}

export type SectionBody = Pick<ResultSection, "summary" | "tables" | "notes">;

export interface KindPresentation<Spec, Result> {
	/** Returns the heading of its section. A refused analysis has no result. */
	title(result: Result | undefined): string;
	/** Returns a noun phrase for an approver without statistics, such as "survival curves". */
	plainName(spec: Spec): string;
	/** The study adds the counts, the cohort flow and the tests of terms. */
	section(result: Result, context: Context): SectionBody;
	/** Continues the methods sentence "In analysis 1 (…), we", without the final period. */
	method(result: Result, context: Context): string;
	/** Whether the sentence about its records also gives the result's `events`. */
	readonly statesEvents?: true;
	/** Whether its private form gives each person the weight 1, whatever `rowsPerPerson` is. */
	readonly weighsPersonsEqually?: true;
	/** Returns warnings that only its section shows. */
	sectionWarnings?(result: Result, context: Context): AnswerWarning[];
	/** Returns warnings that follow from the result's numbers. Callers get them with those of the certified answer. */
	diagnose?(result: Result, spec: Spec, earlier?: EarlierStudy): AnswerWarning[];
	/** Orders the parts that belong to organizations by their names, instead of their peer ids. */
	sortSites?(result: Result, context: Context): Result;
}

/** How the rules for small cells apply to a kind. There is no default, because only the kind knows what its result holds. */
export interface SmallCells<Result> {
	/** Lists the counts in its result, so that the study can compare them with other analyses'. */
	listCounts(result: Result, rules: Rules): PrintedCounts;
	/**
	 * Returns the fields that replace the result's before anyone sees it, with null for each hidden count. The
	 * [gate](../results/gate.ts) itself handles the fields of `Counted` and `events`, and the parts of a bounded total.
	 */
	hideFields(result: Result, rules: Rules): Record<string, unknown>;
}

export const TIDY_COLUMNS = [
	"analysis",
	"name",
	"kind",
	"quantity",
	"term",
	"level",
	"group",
	"time",
	"estimate",
	"standardError",
	"lower",
	"upper",
	"statistic",
	"degreesOfFreedom",
	"denominatorDegreesOfFreedom",
	"pValue",
	"atRisk",
	"events",
	"censored",
	"privacy",
	"note",
] as const;

export type TidyRow = { readonly quantity: string } & {
	readonly [Column in (typeof TIDY_COLUMNS)[number]]?: CsvValue | null;
};

/** What a kind adds to a report. */
export interface KindReport<Result> {
	/** Returns a row for each quantity. The study adds the overall counts, the warnings and the cohort flow. */
	rows(result: Result, context: Context): TidyRow[];
	/** Whether the overall counts come before those rows. */
	readonly startsWithCounts?: true;
	figures?(result: Result, context: Context): Figure[];
}
