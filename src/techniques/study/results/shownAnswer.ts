/** Turns a certified answer into the one that clients get. Nothing here is certified. */

import { describeEarlierStudy, warnOfEarlierMethods } from "#src/jobs/stored/studies.ts";
import type { AnalysisAnswer, StudyAnswer } from "../contract/answer.ts";
import { writeSentences } from "../findings/writeSentences.ts";
import { kindOf } from "../job/analyses.ts";
import { withLabeledWarnings } from "../job/labeledWarnings.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import { addRemedy } from "../remedies/remedies.ts";
import { type Comparisons, compareAnalyses } from "./comparisons.ts";
import { gateAnalyses } from "./gate.ts";

/**
 * Passes the answer through the gate, writes each finding's sentence, and adds the remedies of refusals and the warnings
 * that follow from the numbers. A second call changes nothing.
 * @param comparisons by default, those of a study that has no other before it
 */
export function showStudyAnswer(
	job: ResolvedStudyJob,
	answer: StudyAnswer,
	comparisons?: Comparisons,
): StudyAnswer {
	const write = (one: AnalysisAnswer) => writeSentences(one, kindOf(one).findings);
	const analyses: AnalysisAnswer[] = [];
	for (const one of answer.analyses)
		analyses.push(hasPassed(one) ? one : addDiagnoses(job, write(one), analyses));

	const isGated = analyses.every((one) => "refused" in one || hasPassed(one));
	// A warning that loses its count needs a new sentence.
	const gated = isGated
		? analyses
		: gateAnalyses(job, analyses, comparisons ?? compareAnalyses(job, analyses)).map(write);
	return withLabeledWarnings({ ...answer, analyses: gated });
}

function hasPassed(answer: AnalysisAnswer): boolean {
	return "bounds" in answer;
}

function addDiagnoses(
	job: ResolvedStudyJob,
	answer: AnalysisAnswer,
	earlier: readonly AnalysisAnswer[],
): AnalysisAnswer {
	const index = earlier.length;
	if ("refused" in answer) {
		const source = earlier.find(({ name }) => name !== undefined && name === job.analyses[index]?.weights);
		const ofSource = source && "refused" in source ? source.refused : undefined;
		return { ...answer, refused: addRemedy(job, index, answer.refused, ofSource) };
	}
	const stored = describeEarlierStudy(job);
	const found = [
		...(kindOf(answer).presentation.diagnose?.(answer, job.analyses[index]!, stored) ?? []),
		...warnOfEarlierMethods(job, answer),
	];
	const added = found.filter(({ code }) => !answer.warnings.some((known) => known.code === code));
	return { ...answer, warnings: [...answer.warnings, ...added] };
}
