/** Applies the charter's minimum number of records to datasets, cohorts and apps. */

import { AlthingError, hasCode } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Charter } from "#protocols/federation/index.ts";
import { ownChoice, ownSchema, type Participant } from "#src/catalog/ownSchema.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { howToAmend } from "#src/jobs/charterRule.ts";
import { analysesText } from "#src/techniques/study/held/studyPart.ts";
import { isExactStudy } from "#src/techniques/study/trial/question.ts";
import type { Datasets } from "../../data/datasets.ts";
import { exactSizes } from "../../data/publicSize.ts";
import type { RegisteredDataset } from "../../data/registered.ts";
import { HOW_TO_STATE_RECORDS } from "../../trainers/appRecords.ts";
import { type Judgement, type Refusal, refuse } from "./judgement.ts";

type Sizes = Pick<RegisteredDataset, "trainingRows" | "heldOutRows">;
type Admitted = NonNullable<ReturnType<Judgement["dataset"]>>;
type CountedJob = { readonly spec: ResolvedSpecification; readonly minimumRecords: number };

export interface ProposedJob {
	readonly jobId: string;
	readonly spec: ResolvedSpecification;
	readonly charter: Charter;
	/** This organization's peer id in the job. */
	readonly self: PeerId;
	readonly proposal: { readonly submitter: PeerId };
}

/** Whether a job trains on the dataset's training set alone. Other jobs read the test set too. */
function countsTrainingSet(spec: ResolvedSpecification): boolean {
	const { model, readsSides, trainsOnAllRecords } = traitsOf(spec);
	return model !== undefined && !readsSides && !trainsOnAllRecords;
}

function countRecords(spec: ResolvedSpecification, { trainingRows, heldOutRows }: Sizes): number {
	return countsTrainingSet(spec) ? trainingRows : trainingRows + heldOutRows;
}

/** A Flower app or a FLARE script loads its own records, so the node has only the count that its operator has stated. */
function isApp(spec: ResolvedSpecification, { trainingRows }: Sizes): boolean {
	return trainingRows === 0 && traitsOf(spec).countsRecordsLate === true;
}

/**
 * Refuses a proposal if the dataset's public size is below the minimum. Every member sees the refusal, and every role
 * can ask for it, so the exact count waits for {@link refusalOnceApproved}.
 */
export function refusalByMinimum(
	spec: ResolvedSpecification,
	dataset: Admitted,
	minimumRecords: number,
): Refusal | undefined {
	if (isApp(spec, dataset.exactSizes))
		return dataset.countAppRecords?.() === undefined ? refusalByMissingCount(minimumRecords) : undefined;
	return traitsOf(spec).promise === undefined && !countsTrainingSet(spec)
		? refuseBelow(minimumRecords, countRecords(spec, dataset), "")
		: refuseBelow(minimumRecords, dataset.trainingRows, " in the training set");
}

/**
 * Compares the exact count, for a job that this node is about to accept. A size that is rounded up or declared would let
 * a few records into an exact result. A differentially private job never sees the count.
 */
export function refusalOnceApproved(
	spec: ResolvedSpecification,
	{ exactSizes, countAppRecords }: Admitted,
	minimumRecords: number,
): Refusal | undefined {
	if (isApp(spec, exactSizes)) return refuseBelow(minimumRecords, countAppRecords?.() ?? 0, "");
	if (traitsOf(spec).promise !== undefined) return undefined;
	const where = countsTrainingSet(spec) ? " in the training set" : "";
	return refuseBelow(minimumRecords, countRecords(spec, exactSizes), where);
}

function refuseBelow(minimumRecords: number, count: number, where: string): Refusal | undefined {
	if (count >= minimumRecords) return undefined;
	return refuse(
		"policy.few_records",
		`the charter requires ${minimumRecords} records, and the dataset has fewer${where}. Its owner can register a larger one. ${howToAmend("dataRequirements.minimumRecords")}`,
	);
}

/**
 * Repeats the exact comparison for an accepted job, whose dataset may have been removed and added again.
 * @throws AlthingError `policy.few_records`
 */
export function requireDatasetMinimum(
	spec: ResolvedSpecification,
	dataset: RegisteredDataset,
	minimumRecords: number,
): void {
	const sizes = exactSizes(dataset);
	if (traitsOf(spec).promise !== undefined || isApp(spec, sizes)) return;
	if (countRecords(spec, sizes) >= minimumRecords) return;
	const counted = countsTrainingSet(spec) ? "the training set of dataset" : "dataset";
	throw new AlthingError(
		"policy.few_records",
		`The charter requires ${minimumRecords} records, but ${counted} ${spec.data.set} now has fewer than that. Add a large enough dataset under that name, and submit a new job.`,
	);
}

/**
 * Call it only after approval, because the outcome is exact: a refusal of the proposal would answer a question about
 * the cohort for free. A differentially private job is never checked, since its cohort's size must not show.
 * @throws AlthingError `policy.few_records`, `data.*`
 */
export async function requireMinimumRecords(
	{ jobId, spec, charter, self, proposal }: ProposedJob,
	datasets: Pick<Datasets, "get" | "source" | "streams">,
): Promise<void> {
	const own = { peer: self, submitted: proposal.submitter === self };
	const { minimumRecords } = charter.rules.dataRequirements;
	if (traitsOf(spec).bringsRecords?.(self) === false) return;
	const dataset = datasets.get(spec.data.set, jobId);
	if (dataset !== undefined) requireDatasetMinimum(spec, dataset, minimumRecords);
	await requireCohortMinimum({ spec, minimumRecords }, own, dataset ?? spec.data.set, datasets);
}

/** Whether a job may use only some of this organization's records, and those must reach the minimum too. */
function hasCountedCohort({ spec, minimumRecords }: CountedJob, own: Required<Participant>): boolean {
	const { promise, bringsRecords } = traitsOf(spec);
	if (minimumRecords === 0 || promise !== undefined || bringsRecords?.(own.peer) === false) return false;
	return (spec.data.description?.derivation ?? ownChoice(spec, own)) !== undefined;
}

/** Reads the dataset until the job's cohort reaches the minimum. @throws AlthingError `policy.few_records`, `data.*` */
export async function requireCohortMinimum(
	job: CountedJob,
	own: Required<Participant>,
	set: RegisteredDataset | string,
	datasets: Pick<Datasets, "source" | "streams">,
): Promise<void> {
	if (!hasCountedCohort(job, own)) return;
	const { spec, minimumRecords } = job;
	const description = ownSchema(spec, { ...own, description: datasets.source(set).description });
	const part = countsTrainingSet(spec) ? "train" : "all";
	if (await datasets.streams.reaches(datasets.source(set, description), minimumRecords, part)) return;

	const remedy =
		spec.technique === "study"
			? "Widen the condition (`--where`, or `data.where` in a job file). In a job file, you can instead move the condition to each analysis's `where`, so that only the pooled records are counted"
			: "Widen the cohort";
	throw new AlthingError(
		"policy.few_records",
		`The charter requires ${minimumRecords} records, and the job's cohort has fewer here${part === "train" ? " in its training set" : ""}. ${remedy}. ${howToAmend("dataRequirements.minimumRecords")}`,
	);
}

/** Refuses a job of an app whose operator has not stated its number of records. */
function refusalByMissingCount(minimumRecords: number): Refusal | undefined {
	if (minimumRecords === 0) return undefined;
	return refuse(
		"policy.few_records",
		`the charter requires ${minimumRecords} records, and the node cannot count those of a Flower app or a FLARE script. ${HOW_TO_STATE_RECORDS}`,
	);
}

/** Tells an approver that the job's cohort will be compared with the minimum, as {@link requireMinimumRecords} does. */
export function cohortMinimumNotices(
	spec: ResolvedSpecification,
	{ rules }: Charter,
	own: Required<Participant>,
): string[] {
	const { minimumRecords } = rules.dataRequirements;
	if (!hasCountedCohort({ spec, minimumRecords }, own)) return [];

	const counted = countsTrainingSet(spec) ? "records of your training set" : "of your records";
	const outcome = traitsOf(spec).fixedSet
		? "the job ends for all participants, and they are told why"
		: "the job fails at your organization, and continues only if the others can do without you";
	return [
		`The charter requires that the job's cohort includes at least ${minimumRecords} ${counted}. Your node counts them when the job starts. If there are fewer, ${outcome}.`,
	];
}

/**
 * Warns that an approval would fail. The outcome is exact, so show it only to this organization's approvers.
 * @throws AlthingError `data.*`
 */
export async function listSmallCohortWarnings(
	{ spec, charter, self, proposal }: ProposedJob,
	dataset: RegisteredDataset,
	datasets: Pick<Datasets, "source" | "streams">,
): Promise<string[]> {
	const { minimumRecords } = charter.rules.dataRequirements;
	const own = { peer: self, submitted: proposal.submitter === self };
	try {
		await requireCohortMinimum({ spec, minimumRecords }, own, dataset, datasets);
		return [];
	} catch (error) {
		if (!hasCode(error, "policy.few_records")) throw error;
		return [
			"Your node has counted your records in this study's cohort, and there are fewer than the charter's minimum. If you approve, the study ends without a result. Reject it instead, and ask the requester to widen the cohort.",
		];
	}
}

/** Tells an approver what the minimum does not cover, if a study's analyses select rows of their own. */
export function minimumRecordsNotices(spec: ResolvedSpecification, { rules }: Charter): string[] {
	const { minimumRecords } = rules.dataRequirements;
	if (!isExactStudy(spec) || minimumRecords <= 1) return [];

	const selecting = spec.analyses.flatMap((one, index) => ("where" in one && one.where ? index : []));
	if (selecting.length === 0) return [];
	return [
		`The charter's minimumRecords (${minimumRecords}) counts your records after \`data.where\`, but not after an analysis's \`where\`. So ${analysesText(selecting)} may use fewer of your records than that minimum.`,
	];
}
