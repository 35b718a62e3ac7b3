/** When the part of a held study is proposed, accepted and run. See the decision record "Run a held study's other analyses". */

import { encodeCanonical, equalBytes } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { JobAgreement, JobProposal } from "#protocols/agreement/index.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { MAX_NAMED } from "#src/jobs/keys/waitingKeys.ts";
import {
	isDivisible,
	otherAnalyses,
	partOf,
	runnableWithout,
	studyPart,
} from "#src/techniques/study/held/studyPart.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import type { Datasets } from "../../data/datasets.ts";
import { editionOf } from "../../data/deliveries/deliveryStore.ts";
import type { RowsCheck } from "../../data/streaming/studyPasses.ts";
import { pinnedIfPresent } from "./deliveries.ts";
import type { StudyNote, StudyNotes } from "./studyNotes.ts";

interface Job {
	readonly jobId: string;
	readonly self: PeerId;
	readonly spec: ResolvedSpecification;
	readonly charter: { readonly members: readonly unknown[] };
	readonly proposal: Pick<JobProposal, "submitter" | "charterHash" | "createdAt">;
	readonly participants: readonly PeerId[] | undefined;
	readonly departed: readonly PeerId[];
	readonly agreement: Pick<
		JobAgreement,
		"responses" | "holds" | "declines" | "awaited" | "acceptancesNeeded"
	>;
}

/** A part names all its members. */
export function mayHavePart<Some extends Pick<Job, "spec">>(
	job: Some & Pick<Job, "charter">,
): job is Some & Pick<Job, "charter"> & { readonly spec: ResolvedStudyJob } {
	return isDivisible(job.spec) && job.charter.members.length <= MAX_NAMED;
}

/** Returns the members that have accepted a study, or all of it but some analyses. */
function willingMembers({ agreement, departed }: Job): PeerId[] {
	const accepting = agreement.responses.flatMap(({ peer, accept }) => (accept ? peer : []));
	return [...accepting, ...agreement.holds.keys()].filter((peer) => !departed.includes(peer)).sort();
}

/** Returns the members of a study's part, if nothing but held analyses keeps the study from starting. */
export function membersOfPart(whole: Job): PeerId[] | undefined {
	const { holds, awaited, acceptancesNeeded } = whole.agreement;
	const members = willingMembers(whole);
	const needsHolder =
		members.filter((peer) => !holds.has(peer)).length < acceptancesNeeded ||
		awaited.some((peer) => holds.has(peer));
	const isComplete = members.length >= acceptancesNeeded && awaited.every((peer) => members.includes(peer));
	return needsHolder && isComplete ? members : undefined;
}

export function namedIn({ spec: { waitFor } }: Pick<Job, "spec">): PeerId[] {
	return Array.isArray(waitFor) ? waitFor : [];
}

/** Returns why this organization's consent to a study does not extend to a job that claims to be its part. */
export function misfitOf(part: Job, whole: Job, notes: Pick<StudyNotes, "of">): string | undefined {
	const [claim, members] = [partOf(part.spec)!, namedIn(part)];
	const signed = ({ submitter, charterHash, createdAt }: Job["proposal"], spec: object) =>
		encodeCanonical([submitter, charterHash, createdAt, spec] as never);
	const isPart =
		mayHavePart(whole) &&
		equalBytes(
			signed(part.proposal, part.spec),
			signed(whole.proposal, studyPart(whole.spec, claim, members)),
		);
	if (!isPart) return "it differs from the study that it names";

	const note = notes.of(whole.jobId);
	const held = (note.declined ?? whole.agreement.holds.get(whole.self))?.analyses ?? [];
	if (claim.analyses.some((index) => held.includes(index)))
		return "it includes an analysis that we are holding for review";
	if (!members.includes(part.self)) return "it does not name this organization";

	const { part: first, lastPart, declined } = note;
	if (first === undefined || first.job === part.jobId) {
		// Otherwise a submitter could choose whom to leave out, and subtract the result from that of another study.
		const isComplete = willingMembers(whole).every((peer) => members.includes(peer));
		return isComplete ? undefined : "it leaves out a member that takes part in its study";
	}

	if (lastPart !== undefined && lastPart.job !== part.jobId) return "its study already has a last part";
	if (!isSameSet(members, first.members)) return "its members differ from those of the first part";
	if (!addsTo(first.analyses, claim.analyses)) return "it does not extend the first part";
	const isDecided = declined !== undefined || hasAccepted(whole, whole.self);
	return isDecided ? undefined : "we have not decided on its study";
}

function isSameSet(some: readonly PeerId[] | undefined, others: readonly PeerId[]): boolean {
	return new Set(some).symmetricDifference(new Set(others)).size === 0;
}

function addsTo(first: readonly number[], later: readonly number[]): boolean {
	return later.length > first.length && first.every((index) => later.includes(index));
}

function hasAccepted({ agreement }: Job, member: PeerId): boolean {
	return agreement.responses.some(({ peer, accept }) => accept && peer === member);
}

/** Whether each of these members has approved a study, wholly or in part. */
export function isDecidedBy(whole: Job, members: readonly PeerId[]): boolean {
	return members.every((peer) => whole.agreement.holds.get(peer)?.isFinal || hasAccepted(whole, peer));
}

/** Returns the analyses that members say they have declined. Those who stay out of the study have no say. */
export function declinedByMembers({ agreement }: Job, note: StudyNote): number[] {
	const members = note.part?.members ?? [...agreement.holds.keys()];
	const said = members.flatMap((peer) => agreement.declines.get(peer) ?? []);
	return [...new Set([...(note.declinedByMembers ?? []), ...said])];
}

/** Returns the analyses that nobody has declined so far, if they need a last part. */
export function analysesOfLastPart(
	whole: Job & { readonly spec: ResolvedStudyJob },
	note: StudyNote,
): number[] | undefined {
	const allowed = runnableWithout(whole.spec, declinedByMembers(whole, note));
	const isShort = allowed.length < whole.spec.analyses.length;
	return isShort && note.part !== undefined && addsTo(note.part.analyses, allowed) ? allowed : undefined;
}

/** Identifies the records that a job reads here. */
export function editionRead(
	job: Pick<Job, "jobId" | "spec">,
	datasets: Pick<Datasets, "get">,
): string | undefined {
	const pinned = pinnedIfPresent(datasets, job);
	return pinned && editionOf(pinned);
}

/**
 * A study repeats its part's sums, so any difference in their records would show. Call it before a record is read.
 * @throws AlthingError `study.other_records`, also for a study that its last part has replaced
 */
export function requireSameRecords(
	job: Job,
	notes: Pick<StudyNotes, "of" | "wholeOf">,
	datasets: Pick<Datasets, "get">,
): void {
	const { part } = notes.of(notes.wholeOf(job.jobId));
	if (part === undefined) return;
	if (notes.of(job.jobId).lastPart !== undefined)
		throw new AlthingError(
			"study.other_records",
			"This study was replaced by its last part, which runs as a separate job. See that job's results.",
		);

	const hasSameMembers = isSameSet(job.participants, part.members);
	if (hasSameMembers && editionRead(job, datasets) === part.edition) return;
	throw otherRecords(hasSameMembers ? "the dataset was replaced here" : "their participants differ");
}

/**
 * A database changes without a new edition. Returns the check that each pass over one must pass before its sums are
 * used, if the job is a part or has one. The first pass sets the digest, durably.
 */
export function sameRowsCheck(
	jobId: string,
	notes: Pick<StudyNotes, "of" | "wholeOf" | "add">,
): RowsCheck | undefined {
	const whole = notes.wholeOf(jobId);
	if (notes.of(whole).part === undefined) return undefined;

	return async (rowsDigest) => {
		if ((notes.of(whole).rowsDigest ?? rowsDigest) !== rowsDigest)
			throw otherRecords("the database has changed here");
		// Even if it is known, because another job's write may still be under way.
		await notes.add(whole, { rowsDigest });
	};
}

function otherRecords(difference: string): AlthingError {
	return new AlthingError(
		"study.other_records",
		`A study and any part of it that runs as a separate job must cover the same records, but ${difference}. Submit the analyses that have no result as a new study.`,
	);
}

/**
 * Returns the named analyses, and those that take their weights from them.
 * @throws AlthingError `job.invalid` unless the others can run alone
 */
export function declinedAnalyses(job: Job, without: readonly number[]): number[] {
	const invalid = (message: string) =>
		new AlthingError("job.invalid", message, { job: job.jobId, key: "without" });
	if (!mayHavePart(job))
		throw invalid(
			"A job can be approved in part only if it is an exact study with several analyses, and the federation has at most 256 members. Approve or reject the whole job.",
		);

	const { length } = job.spec.analyses;
	if (without.some((index) => index >= length)) throw invalid(`The study has only ${length} analyses.`);
	const rest = runnableWithout(job.spec, without);
	if (rest.length === 0) throw invalid("No analysis would be left. Reject the study instead.");
	return otherAnalyses(job.spec, rest);
}
