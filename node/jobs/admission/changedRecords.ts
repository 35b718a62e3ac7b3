/** Tells whether the records may differ by only a few from those that an earlier exact job has read. */
import { traitsOf } from "#src/catalog/techniques.ts";
import { DEFAULT_SMALLEST_CELL } from "#src/jobs/traits.ts";
import { nameJob } from "#src/techniques/study/contract/trialNames.ts";
import { isDivisible } from "#src/techniques/study/held/studyPart.ts";
import { isExactStudy } from "#src/techniques/study/trial/question.ts";
import type { RegisteredDataset } from "../../data/datasets.ts";
import { pinnedIfPresent, rowsOf } from "./deliveries.ts";
import { columnsNeeded } from "./readColumns.ts";
import type { StudyNotes } from "./studyNotes.ts";
import { isTried, type Job, type TriedRecords } from "./triedJobs.ts";

/** Returns at most one finding. */
export async function describeChange(
	job: Job,
	others: readonly Job[],
	dataset: RegisteredDataset,
	known: TriedRecords,
): Promise<string[]> {
	const { store, datasets, notes } = known;
	const hasDigests = others.some(({ jobId }) => notes.of(jobId).content);
	const now = { ...dataset, content: hasDigests ? await datasets.digestContent(dataset) : undefined };
	const missed = new Set(
		await Array.fromAsync(store.audit.entries({ types: ["backup.job_missed"] }), ({ job }) => job),
	);
	const isAccepted = isChangeAccepted(job, others, now, notes);
	return others
		.filter(({ jobId }) => !isAccepted || missed.has(jobId))
		.flatMap((other) => compareRecords(job, other, now, missed.has(other.jobId), known))
		.slice(0, 1);
}

/** Whether jobs that were tried and accepted have read these very records, in every column that the job reads. */
function isChangeAccepted(
	job: Job,
	others: readonly Job[],
	now: RegisteredDataset,
	notes: Pick<StudyNotes, "of">,
): boolean {
	const listColumns = ({ spec, proposal, self }: Job) =>
		columnsNeeded({ spec, submitter: proposal.submitter }, now, self);
	const accepted = others.filter(isTried).filter(({ jobId, spec, agreement }) => {
		const isSame = now.content !== undefined && notes.of(jobId).content === now.content;
		return isSame && agreement.ownResponse !== undefined && spec.data.set === now.name;
	});
	if (accepted.length === 0) return false;

	const [needed, read] = [listColumns(job), accepted.map(listColumns)];
	if (read.includes("all")) return true;
	return needed !== "all" && new Set(needed).isSubsetOf(new Set(read.flat()));
}

/**
 * The same sums before and after a small delivery or a correction differ by those records. A new column or new row
 * numbers change every row and can hide a correction, so any change counts unless the size changes by many rows too.
 */
function compareRecords(
	job: Job,
	other: Job,
	now: RegisteredDataset,
	isMissed: boolean,
	{ datasets, notes }: TriedRecords,
): string[] {
	// The part of a held study may run at any time, on the deliveries that the study has pinned.
	const mayRun =
		other.agreement.ownResponse !== undefined ||
		(isDivisible(other.spec) && other.agreement.holds?.has(other.self));
	// The job of an earlier release has no note.
	const { rows: noted, content } = notes.of(other.jobId);
	if (!mayRun || (noted === undefined && other.spec.data.set !== now.name)) return [];
	const rows = isMissed
		? countUnreadRows(other, now)
		: Math.abs(rowsOf(now) - (noted ?? rowsOf(pinnedIfPresent(datasets, other) ?? now)));
	const smallestCell = traitsOf(job.spec).smallestCell ?? DEFAULT_SMALLEST_CELL;
	const those = `those that ${nameJob(other.spec.name, other.jobId)} ${isMissed ? "may have read" : "read"}`;
	if (rows > 0 && rows < smallestCell)
		return [`Your deliveries differ by only ${rows} of your records from ${those}.`];
	if (!content || !now.content || content === now.content) return [];

	// A few persons may have many rows.
	const persons = now.persons ? now.persons.training + now.persons.heldOut : rowsOf(now);
	// A database grows without notice, and a trainer's digest has no size.
	const growth = Math.abs(Number(content.split("/")[1]) - Number(now.content.split("/")[1])) || rows;
	// A large delivery can add a single record to a cohort, and the gate compares only studies.
	const areUngated = [job, other].every(hasUngatedCohort);
	if (growth >= (smallestCell * rowsOf(now)) / persons && !areUngated) return [];
	return [
		`Your records differ from ${those}. If only a few of the analyzed ones were edited, added or removed, subtracting the results can reveal them. Your approval also covers later jobs that read the same columns.`,
	];
}

function hasUngatedCohort({ spec }: Job): boolean {
	return (
		!isExactStudy(spec) &&
		Boolean(spec.data.description?.derivation?.where ?? traitsOf(spec).conditions?.length)
	);
}

/**
 * A job that ran after a restored backup has no pin. It may have read any run of deliveries, which begins with the first
 * unless the job spends budget. Returns the fewest records that a run lacks, other than none, or 0 if no run lacks any.
 */
function countUnreadRows({ spec }: Job, { deliveries = [] }: RegisteredDataset): number {
	const sizes = deliveries.map(rowsOf).filter((rows) => rows > 0);
	if (sizes.length < 2) return 0;
	return Math.min(sizes.at(-1)!, traitsOf(spec).promise === undefined ? Infinity : sizes[0]!);
}
