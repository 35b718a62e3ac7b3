/** The part of an exact study that runs while its other analyses wait for a person. Indices count from 0. */

import { listText } from "#src/jobs/results/methods.ts";
import type { Specification } from "#src/jobs/specification.ts";
import { type AnalysisAnswer, HELD, type StudyAnswer } from "../contract/answer.ts";
import { kindOf } from "../job/analyses.ts";
import { withLabeledWarnings } from "../job/labeledWarnings.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import { suggestCommand, withNextStep } from "../remedies/nextStep.ts";
import { isExactStudy } from "../trial/question.ts";

const NAME_SUFFIX = "-part";
const MAX_NAME_LENGTH = 63;

/** Returns the study that a job claims to be a part of. */
export function partOf(spec: Specification): ResolvedStudyJob["partOf"] {
	return spec.technique === "study" ? (spec as ResolvedStudyJob).partOf : undefined;
}

export function isDivisible(spec: Specification): spec is ResolvedStudyJob {
	return announcesHolds(spec) && spec.analyses.length > 1;
}

/** Whether a member says that it holds the study's only analysis. The statement names that fact as `flagged_study`. */
export function isHeldWhole(spec: Specification): boolean {
	return announcesHolds(spec) && spec.analyses.length === 1;
}

function announcesHolds(spec: Specification): spec is ResolvedStudyJob {
	return isExactStudy(spec) && spec.partOf === undefined;
}

/** Returns the ascending indices that are not among `some`. */
export function otherAnalyses(
	{ analyses }: Pick<ResolvedStudyJob, "analyses">,
	some: readonly number[] = [],
): number[] {
	return [...analyses.keys()].filter((index) => !some.includes(index));
}

/** Returns the analyses that neither are held nor take their weights from one that is. */
export function runnableWithout({ analyses }: ResolvedStudyJob, held: readonly number[]): number[] {
	const lostWeights = new Set<string>();
	return analyses.flatMap((spec, index) => {
		const { name, weights } = spec;
		if (!held.includes(index) && (weights === undefined || !lostWeights.has(weights))) return index;
		if (kindOf(spec).givesWeights && name !== undefined) lostWeights.add(name);
		return [];
	});
}

/** Returns the only job that members accept as these analyses of the study `job`, among exactly these members. */
export function studyPart(
	whole: ResolvedStudyJob,
	{ job, analyses }: NonNullable<ResolvedStudyJob["partOf"]>,
	members: readonly string[],
): ResolvedStudyJob {
	return {
		...whole,
		name: whole.name.slice(0, MAX_NAME_LENGTH - NAME_SUFFIX.length) + NAME_SUFFIX,
		waitFor: [...members],
		analyses: whole.analyses.filter((_, index) => analyses.includes(index)),
		partOf: { job, analyses: otherAnalyses(whole).filter((index) => analyses.includes(index)) },
	};
}

/**
 * Puts a part's results in their places in the whole study.
 * @param reason why the other analyses have none
 * @param job the ID of the whole study
 */
export function partialAnswer(
	whole: ResolvedStudyJob,
	indices: readonly number[],
	ofPart: StudyAnswer,
	reason: string,
	job: string,
): StudyAnswer {
	const analyses = whole.analyses.map(
		({ kind, name }, index): AnalysisAnswer =>
			ofPart.analyses[indices.indexOf(index)] ?? {
				...(name && { name }),
				kind,
				refused: withNextStep({ code: HELD, reason }, suggestCommand("job.status", job)),
			},
	);
	return withLabeledWarnings({ ...ofPart, analyses });
}

/** Counts from 1, as in `analyses 2 and 5`. */
export function analysesText(indices: readonly number[]): string {
	return `${indices.length === 1 ? "analysis" : "analyses"} ${listText(indices.map((index) => String(index + 1)))}`;
}
