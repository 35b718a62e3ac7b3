/** Presents a study to approvers and analysts: one section for each analysis, and the methods. */

import {
	capitalized,
	type JobOutcome,
	type Presentation,
	type ResultSection,
	type ResultView,
} from "../../../jobs/results/presentation.ts";
import { withoutSmallCounts } from "../cohort/countedWarnings.ts";
import { type AnalysisAnswer, type AnalysisResult, HELD, type StudyAnswer } from "../contract/answer.ts";
import { incidenceSection } from "../cumulativeIncidence/section.ts";
import { studyDisclosure } from "../disclosure.ts";
import { analysesText } from "../held/studyPart.ts";
import { analysisText, analysisTitle } from "../job/analysisText.ts";
import { boundsOf, type ResolvedStudyJob } from "../job/studyJob.ts";
import { survivalSection } from "../kaplanMeier/section.ts";
import { metaAnalysisSection } from "../metaAnalysis/section.ts";
import { type Context, contextsOf, countsText, type SectionBody } from "../presentation/context.ts";
import { addDispersionWarnings } from "../presentation/dispersionText.ts";
import { fitSection } from "../presentation/fitSection.ts";
import { flowTables, repeatedFlows, selectionSentences, selectionText } from "../presentation/flowSection.ts";
import { storedImputationWarnings } from "../presentation/imputationText.ts";
import { inOrderOfNames } from "../presentation/siteOrder.ts";
import { sizeNotes, withoutSize } from "../presentation/sizes.ts";
import { namedTerm } from "../presentation/termRows.ts";
import { termNotes, termTables } from "../presentation/termSection.ts";
import { tableOneSection } from "../tableOne/section.ts";
import { wideBounds } from "../tableOne/wideBounds.ts";
import { validationSection } from "../validation/section.ts";
import { studyMethods } from "./methods.ts";
import { shownFields } from "./shownCounts.ts";

const TITLES: Record<AnalysisResult["kind"], string> = {
	table_one: "Table 1",
	glm: "Regression",
	kaplan_meier: "Kaplan-Meier curves",
	cumulative_incidence: "Cumulative incidence",
	cox: "Proportional hazards regression",
	propensity: "Propensity weights",
	meta_analysis: "Meta-analysis",
	validation: "Validation",
};
const GLM_TITLES = {
	gaussian: "Linear regression",
	binomial: "Logistic regression",
	poisson: "Poisson regression",
};
const LATE_EVENTS = {
	code: "study.outside_bounds",
	message:
		"This study ran as in a build without the capability `revised-studies`, where an event after the time's upper bound counts as an event at the bound. If follow-up can be longer, run it again once every member has upgraded.",
};
const NOISY = "All values include privacy noise, so counts may not add up.";

export function presentStudy(job: ResolvedStudyJob, outcome: JobOutcome): Presentation {
	const { analyses, partOf } = job;
	const answer = outcome.answer as StudyAnswer | undefined;
	const contributors =
		answer?.analyses.flatMap((one) => ("contributors" in one ? (one.contributors ?? []) : [])) ?? [];
	return {
		subject: analyses.length === 1 ? "1 analysis" : `${analyses.length} analyses`,
		settings: [
			...(partOf ? [{ label: "part of", value: `job ${partOf.job}, ${analysesText(partOf.analyses)}` }] : []),
			...analyses.map((spec, index) => ({ label: analysisTitle(spec, index), value: analysisText(spec) })),
			...Object.entries(job.levels ?? {}).map(([column, levels]) => ({
				label: `levels of ${column}`,
				value: levels.join(", "),
			})),
		],
		result: answer && readable(resultOf(job, addDispersionWarnings(job, answer), outcome), outcome),
		...(contributors.length > 0 && { fewestContributors: Math.min(...contributors) }),
	};
}

/** Names every organization. It also removes right-to-left overrides, which would reverse the numbers after a level. */
function readable(view: ResultView, outcome: JobOutcome): ResultView {
	return JSON.parse(JSON.stringify(view), (_, value) =>
		typeof value === "string" ? namedTerm(value, outcome).replace(/\p{Bidi_Control}/gu, "\uFFFD") : value,
	);
}

function resultOf(job: ResolvedStudyJob, answer: StudyAnswer, outcome: JobOutcome): ResultView {
	const { disclosure, earlier } = outcome;
	const contexts = contextsOf(job, answer, outcome);
	const repeated = repeatedFlows(answer.analyses, contexts);
	return {
		// The warnings of an analysis are in its section.
		warnings: answer.warnings?.filter(({ message }) => !message.startsWith("analyses[")),
		sections: answer.analyses.map((one, at) => {
			const context = contexts[at]!;
			const shown = withoutSize(inOrderOfNames(one, context), context);
			const section = sectionOf(shown, titleOf(answer.analyses, at, contexts), context, repeated[at]);
			if (context.isPrivate && !("refused" in one) && one.kind === "table_one") {
				const rowsPerUnit = boundsOf(job)?.rowsPerPerson ?? 1;
				return {
					...section,
					warnings: [...section.warnings, ...wideBounds(one, context.setting, rowsPerUnit)],
				};
			}
			return "refused" in one || context.isPrivate
				? section
				: { ...section, shown: shownFields(one, context) };
		}),
		earlier,
		methods: studyMethods(job, answer, contexts, disclosure ?? studyDisclosure(job)),
	};
}

/** An analysis without a name is told from others of its kind by its records. */
function titleOf(answers: readonly AnalysisAnswer[], at: number, contexts: readonly Context[]): string {
	const kinds = answers.map(kindTitle);
	const selections = contexts.map(({ spec }) => selectionText(spec));
	const differs = kinds.some((kind, other) => kind === kinds[at] && selections[other] !== selections[at]);
	const name = contexts[at]!.spec.name ?? (differs ? selections[at] : undefined);
	return `Analysis ${at + 1}: ${kinds[at]}${name === undefined ? "" : ` (${name})`}`;
}

function kindTitle(answer: AnalysisAnswer): string {
	if (!("family" in answer)) return TITLES[answer.kind];
	return GLM_TITLES[answer.family] + (answer.randomIntercepts ? " with random intercepts" : "");
}

/** @param sameFlowAt the index of an earlier analysis that shows the same cohort flow */
function sectionOf(
	answer: AnalysisAnswer,
	title: string,
	context: Context,
	sameFlowAt: number | undefined,
): ResultSection {
	if ("refused" in answer) {
		const { code, reason } = answer.refused;
		const warnings = [{ code, message: code === HELD ? reason : `This analysis was refused: ${reason}` }];
		return { title, warnings, summary: [`Requested: ${analysisText(context.spec)}.`], tables: [], notes: [] };
	}
	const { summary, tables, notes } = bodyOf(answer, context);
	return {
		title,
		warnings: [
			...withoutSmallCounts(answer, context.setting),
			...storedImputationWarnings(answer),
			...(clampsUnnoticed(answer, context) ? [LATE_EVENTS] : []),
		],
		summary: [
			...summary,
			...selectionSentences(context),
			`${capitalized(countsText(answer, context))}.`,
			...(sameFlowAt === undefined ? [] : [`The cohort flow is that of analysis ${sameFlowAt + 1}.`]),
			...(context.isPrivate ? [NOISY] : []),
		],
		tables: [
			...tables,
			...termTables(answer, context),
			...(sameFlowAt === undefined ? flowTables(answer, context) : []),
		].map((table) => (context.isPrivate ? { ...table, title: `${table.title}, with noise` } : table)),
		notes: [...notes, ...termNotes(answer, context), ...sizeNotes(context)],
	};
}

/** An exact study counts its clamped times, and warns itself. */
function clampsUnnoticed({ kind }: AnalysisResult, { isPrivate, setting }: Context): boolean {
	return isPrivate && !setting.behaviors.readsRecordedTimes && (kind === "cox" || kind === "kaplan_meier");
}

function bodyOf(result: AnalysisResult, context: Context): SectionBody {
	if (result.kind === "cumulative_incidence") return incidenceSection(result, context);
	if (result.kind === "table_one") return tableOneSection(result, context);
	if (result.kind === "meta_analysis") return metaAnalysisSection(result, context);
	if (result.kind === "validation") return validationSection(result, context);
	return result.kind === "kaplan_meier" ? survivalSection(result, context) : fitSection(result, context);
}
