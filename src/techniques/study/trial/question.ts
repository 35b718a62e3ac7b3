/** What a node asks of the local trial of an exact study, and what it finds. Both are plain data. */
import type { DatasetSchema } from "#src/data/schema.ts";
import type { Specification } from "#src/jobs/specification.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import type { AppliedModel } from "../passes/question.ts";

/** After so many flagged studies of a dataset, a node holds all until a person decides on one. */
export const MAX_FLAGGED_STUDIES = 3;

/** Only these are tried. Whether a node accepts a private job must not depend on its records. */
export function isExactStudy(spec: Specification): spec is ResolvedStudyJob {
	return spec.technique === "study" && (spec as ResolvedStudyJob).privacy.mechanism === "none";
}

/** Another exact job on the same records. */
export type OtherJob<Study = ResolvedStudyJob> = {
	/** It enters the keys of stored approvals, so it comes from ../contract/trialNames.ts. */
	readonly title: string;
	/** Whether this organization has accepted it. Otherwise it still waits for a decision. */
	readonly isAccepted: boolean;
	/** Whether a person accepted it with its findings and their `acceptanceNote`, on today's edition of the dataset. */
	readonly isReviewed?: boolean;
	/** Limits that review to the findings of the {@link TrialOutcome} that the person was shown. */
	readonly findingKeys?: readonly string[] | undefined;
} & (
	| { readonly study: Study }
	/** Any other technique counts as a summary of each column that it reads; by default, of all. */
	| { readonly description: DatasetSchema; readonly columns: readonly string[] | undefined }
);

export interface TrialQuestion<OtherStudy = ResolvedStudyJob> {
	readonly study: ResolvedStudyJob;
	/** The accepted ones are in the order of their acceptance. */
	readonly others: readonly OtherJob<OtherStudy>[];
	readonly timeoutMs: number;
	/** Present if the study applies a model. Those of the other studies that apply one must have the same. */
	readonly model?: AppliedModel | undefined;
}

/** It depends on the records, so it must reach this organization's approvers only. */
export interface TrialOutcome {
	/** Sentences with counts and the jobs' own names, terms and conditions, but no value of a record. */
	readonly findings: readonly string[];
	/** The indices of the analyses that must wait, ascending. The others, tried alone, have no finding. */
	readonly flaggedAnalyses: readonly number[];
	/** What a person accepts for later studies by approving this one. It must be shown with the findings. */
	readonly acceptanceNote?: string;
	/** Identifies the findings that the note is about. */
	readonly findingKeys?: string[];
	/** Whether missing values in registered columns make some sums differ by a few units. That is not a finding. */
	readonly hasOrdinaryDifferences: boolean;
	/** The titles of the other jobs that no longer fit the dataset's schema. */
	readonly uncompared: readonly string[];
}
