/** Presents a study to approvers and analysts: one section for each analysis, and the methods. */

import {
	capitalized,
	type JobOutcome,
	type Presentation,
	type ResultSection,
	type ResultView,
} from "#src/jobs/results/presentation.ts";
import { type AnalysisAnswer, HELD, type StudyAnswer } from "../contract/answer.ts";
import { distinctBy } from "../contract/lists.ts";
import { studyDisclosure } from "../disclosure.ts";
import { describeFinding } from "../findings/shared.ts";
import { analysesText } from "../held/studyPart.ts";
import { kindOf } from "../job/analyses.ts";
import { analysisText, analysisTitle } from "../job/analysisText.ts";
import { listGeneralWarnings, listOwnWarnings } from "../job/labeledWarnings.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import { listUsableFits } from "../models/listFits.ts";
import { listCaveats } from "../presentation/caveats.ts";
import { type Context, countsText } from "../presentation/context.ts";
import { describeDesign } from "../presentation/fitDesign.ts";
import { flowTables, repeatedFlows, selectionSentences, selectionText } from "../presentation/flowSection.ts";
import { sizeNotes } from "../presentation/sizes.ts";
import { namedTerm } from "../presentation/termRows.ts";
import { termNotes, termTables } from "../presentation/termSection.ts";
import { inOrderOfNames, readOutcome } from "./contexts.ts";
import { listFrameFields } from "./frameFields.ts";
import { studyMethods } from "./methods.ts";

const NOISY = "All values include privacy noise, so counts may not add up.";

export function presentStudy(job: ResolvedStudyJob, outcome: JobOutcome): Presentation {
	const { analyses, partOf } = job;
	const answer = outcome.answer as StudyAnswer | undefined;
	const parts = (answer?.analyses ?? []).flatMap((one, index) => {
		const contributors = "contributors" in one ? one.contributors : undefined;
		return contributors === undefined ? [] : [{ title: analysisTitle(one, index), contributors }];
	});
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
		result: answer && readable(resultOf(job, outcome), outcome),
		...(parts.length > 0 && { parts }),
	};
}

/** Names every organization. It also removes right-to-left overrides, which would reverse the numbers after a level. */
function readable(view: ResultView, outcome: JobOutcome): ResultView {
	return JSON.parse(JSON.stringify(view), (_, value) =>
		typeof value === "string" ? namedTerm(value, outcome).replace(/\p{Bidi_Control}/gu, "\uFFFD") : value,
	);
}

function resultOf(job: ResolvedStudyJob, outcome: JobOutcome): ResultView {
	const { answer, contexts } = readOutcome(job, outcome);
	const repeated = repeatedFlows(answer.analyses, contexts);
	const models = listUsableFits(answer).map((index) => index + 1);
	return {
		// The warnings of an analysis are in its section.
		warnings: answer.warnings && listGeneralWarnings(answer),
		sections: answer.analyses.map((one, at) => {
			const context = contexts[at]!;
			const shown = inOrderOfNames(one, context);
			const section = sectionOf(shown, titleOf(answer.analyses, at, contexts), context, repeated[at]);
			if ("refused" in one) return section;
			const design = "covariance" in one ? describeDesign(one, context) : undefined;
			return { ...section, ...(!context.isPrivate && { shown: listFrameFields(one, context) }), design };
		}),
		...(models.length > 0 && { models }),
		methods: studyMethods(job, answer, contexts, outcome.disclosure ?? studyDisclosure(job)),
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
	return kindOf(answer).presentation.title("refused" in answer ? undefined : answer);
}

/** @param sameFlowAt the index of an earlier analysis that shows the same cohort flow */
function sectionOf(
	answer: AnalysisAnswer,
	title: string,
	context: Context,
	sameFlowAt: number | undefined,
): ResultSection {
	if ("refused" in answer) {
		const { code, explanation, nextStep } = answer.refused;
		const reason = explanation ?? describeFinding(answer.refused);
		const warnings = [{ code, message: code === HELD ? reason : `This analysis was refused: ${reason}` }];
		const summary = [`Requested: ${analysisText(context.spec)}.`];
		// A warning is followed by its code, and nothing may follow a line that is for pasting.
		return { title, warnings, summary, tables: [], notes: nextStep ? [nextStep.text] : [] };
	}
	const { presentation } = kindOf(answer);
	const { summary, tables, notes } = presentation.section(answer, context);
	const caveats = listCaveats(answer, context);
	const warnings = [...listOwnWarnings(answer), ...(presentation.sectionWarnings?.(answer, context) ?? [])];
	return {
		title,
		warnings: distinctBy(warnings, ({ message }) => message),
		summary: [
			...summary,
			...selectionSentences(context),
			`${capitalized(countsText(answer, context))}.`,
			...(sameFlowAt === undefined ? [] : [`The cohort flow is the same as in analysis ${sameFlowAt + 1}.`]),
			...(context.isPrivate ? [NOISY] : []),
		],
		tables: [
			...tables,
			...termTables(answer, context),
			...(sameFlowAt === undefined ? flowTables(answer, context) : []),
		].map((table) => (context.isPrivate ? { ...table, title: `${table.title}, with noise` } : table)),
		notes: [...notes, ...termNotes(answer, context), ...caveats, ...sizeNotes(context)],
		...(caveats.length > 0 && { caveats }),
	};
}
