/** What a node asks of the local trial of an exact job, and what it finds. Both are plain data. */
import type { DatasetSchema } from "#src/data/schema.ts";
import type { Specification } from "#src/jobs/specification.ts";
import type { RowCondition } from "#src/jobs/traits.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import type { AppliedModel } from "../passes/question.ts";

export function isExactStudy(spec: Specification): spec is ResolvedStudyJob {
	return spec.technique === "study" && (spec as ResolvedStudyJob).privacy.mechanism === "none";
}

/** A job of another technique, which counts as a summary of each column that it reads. */
export interface Summary {
	/** The schema with which this organization reads its dataset in the job. */
	readonly description: DatasetSchema;
	/** Undefined if it reads all columns. */
	readonly columns: readonly string[] | undefined;
	/** The conditions that its program adds to the cohort. */
	readonly conditions?: readonly RowCondition[] | undefined;
}

/** Whether a job selects rows or derives columns. Otherwise its submitter has chosen only registered columns. */
export function hasExpressions({ description: { derivation }, conditions = [] }: Summary): boolean {
	const selects = conditions.some((one) => "equals" in one || "between" in one);
	return derivation?.where !== undefined || Boolean(derivation?.columns.length) || selects;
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
} & ({ readonly study: Study } | Summary);

export interface TrialQuestion<OtherStudy = ResolvedStudyJob> {
	/** The job on trial. */
	readonly study: ResolvedStudyJob | (Summary & { readonly dataset: string; readonly smallestCell: number });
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
	/** The titles of the other jobs that no longer fit the dataset's schema. */
	readonly uncompared: readonly string[];
}
