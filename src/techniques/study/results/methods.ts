/** The methods paragraphs of a study: what was computed from which records, and what that revealed. */

import { PAIR } from "#crypto/aggregation/limits.ts";
import { derivationFacts } from "#src/data/derivation/derivationText.ts";
import type { Disclosure } from "#src/jobs/disclosure.ts";
import { dataSentences } from "#src/jobs/results/methods.ts";
import { type AnalysisAnswer, HELD, type StudyAnswer } from "../contract/answer.ts";
import { kindOf } from "../job/analyses.ts";
import { boundsOf, type ResolvedStudyJob } from "../job/studyJob.ts";
import { type Context, countsText } from "../presentation/context.ts";
import { selectionText } from "../presentation/flowSection.ts";
import { isRounded } from "../presentation/sizes.ts";
import { termMethods } from "../presentation/termSection.ts";
import { revealedParagraph } from "./revealed.ts";

export function studyMethods(
	job: ResolvedStudyJob,
	answer: StudyAnswer,
	contexts: readonly Context[],
	disclosure: Disclosure,
): string[] {
	const { isPrivate, nameOf } = contexts[0]!;
	// A study names its columns in its analyses.
	const cohort = derivationFacts(job.data.description).filter(
		({ label }) => label !== "label" && label !== "features",
	);
	const noise = answer.organizations === PAIR ? "all of its own Gaussian noise" : "a share of Gaussian noise";
	const computed = [
		...dataSentences(job.data.set, answer.organizations, cohort),
		`The organizations combined sums over their own records by secure aggregation${isPrivate ? `, and each added ${noise}` : ""}.`,
		...personSentences(job),
		`Intervals are at 95% and tests are two-sided, without adjustment for multiple comparisons.${isPrivate ? " Both account for the noise, and all counts are noisy." : ""}`,
	];
	const analyses = answer.analyses.map((one, at) =>
		[analysisSentence(one, at, contexts[at]!), ...termMethods(one, contexts[at]!)].join(" "),
	);
	return [computed.join(" "), ...analyses, revealedParagraph(disclosure, nameOf)];
}

/** Bounding a person's rows changes what is estimated. */
function personSentences(job: ResolvedStudyJob): string[] {
	const rows = boundsOf(job)?.rowsPerPerson;
	return rows === undefined
		? []
		: [
				`Where necessary, a person's rows at an organization were down-weighted to a total weight of at most ${rows}.`,
			];
}

function analysisSentence(answer: AnalysisAnswer, at: number, context: Context): string {
	if ("refused" in answer)
		return `Analysis ${at + 1} was ${answer.refused.code === HELD ? "held for a privacy officer" : "refused"} and has no result.`;
	const selection = selectionText(context.spec);
	const rounded = isRounded(answer) ? "results" : context.size && "counts";
	const rounding = rounded ? ` Its ${rounded} were rounded to protect a few records.` : "";
	return `In analysis ${at + 1} (${selection === undefined ? "" : `${selection}: `}${countsText(answer, context)}), we ${kindOf(answer).presentation.method(answer, context)}.${rounding}`;
}
