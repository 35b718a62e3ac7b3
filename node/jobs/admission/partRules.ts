/** When the part of a held study is proposed, accepted and run. See the decision record "Run a held study's other analyses". */

import { encodeCanonical, equalBytes } from "../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../crypto/error.ts";
import type { PeerId } from "../../../crypto/primitives/identity.ts";
import type { JobAgreement, JobProposal } from "../../../protocols/agreement/index.ts";
import type { ResolvedSpecification } from "../../../src/catalog/specification.ts";
import { MAX_NAMED } from "../../../src/jobs/keys/waitingKeys.ts";
import {
	analysesText,
	isDivisible,
	otherAnalyses,
	partOf,
	runnableWithout,
	studyPart,
} from "../../../src/techniques/study/held/studyPart.ts";
import type { ResolvedStudyJob } from "../../../src/techniques/study/job/studyJob.ts";
import type { Datasets } from "../../data/datasets.ts";
import { editionOf } from "../../data/deliveries/deliveryStore.ts";
import { pinnedIfPresent } from "./deliveries.ts";
import type { StudyNotes } from "./studyNotes.ts";

interface Job {
	readonly jobId: string;
	readonly self: PeerId;
	readonly spec: ResolvedSpecification;
	readonly charter: { readonly members: readonly unknown[] };
	readonly proposal: Pick<JobProposal, "submitter" | "charterHash" | "createdAt">;
	readonly participants: readonly PeerId[] | undefined;
	readonly departed: readonly PeerId[];
	readonly agreement: Pick<JobAgreement, "responses" | "holds" | "awaited" | "acceptancesNeeded">;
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

	const { part: bound, declined } = notes.of(whole.jobId);
	if (bound !== undefined && bound.job !== part.jobId) return "its study already has a part";
	if (!members.includes(part.self)) return "it does not name this organization";
	// Otherwise a submitter could choose whom to leave out, and subtract the result from that of another study.
	if (!willingMembers(whole).every((peer) => members.includes(peer)))
		return "it leaves out a member that takes part in its study";

	const held = (declined ?? whole.agreement.holds.get(whole.self))?.analyses ?? [];
	return claim.analyses.some((index) => held.includes(index)) ? "it has an analysis that we hold" : undefined;
}

/** The reason of the refusal that follows an approval in part. {@link declinedByMembers} reads it. */
export function declineReason(analyses: readonly number[]): string {
	return `approved without ${analysesText(analyses)}`;
}

/** Returns the analyses that members say they have declined, for display. A refusal replaces its member's hold. */
export function declinedByMembers({ holds, responses }: Job["agreement"]): number[] {
	const numbers = responses.flatMap(({ accept, reason }) =>
		!accept && /^approved without analys[ie]s [\d, and]+$/.test(reason) ? (reason.match(/\d+/g) ?? []) : [],
	);
	return [
		...[...holds.values()].flatMap(({ analyses, isFinal }) => (isFinal ? analyses : [])),
		...numbers.map((number) => Number(number) - 1),
	];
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
 * @throws AlthingError `study.other_records`
 */
export function requireSameRecords(
	job: Job,
	notes: Pick<StudyNotes, "of" | "wholeOf">,
	datasets: Pick<Datasets, "get">,
): void {
	const { part } = notes.of(notes.wholeOf(job.jobId));
	if (part === undefined) return;

	const hasSameMembers = new Set(job.participants).symmetricDifference(new Set(part.members)).size === 0;
	if (hasSameMembers && editionRead(job, datasets) === part.edition) return;
	throw new AlthingError(
		"study.other_records",
		`A study and its part must cover the same records, but ${hasSameMembers ? "the dataset was replaced here" : "their participants differ"}. Submit the analyses that have no result as a new study.`,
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
			"Only an exact study of several analyses can be approved in part, among at most 256 members that all have the capability `true-centres`. Approve or reject the whole job.",
		);

	const { length } = job.spec.analyses;
	if (without.some((index) => index >= length)) throw invalid(`The study has only ${length} analyses.`);
	const rest = runnableWithout(job.spec, without);
	if (rest.length === 0) throw invalid("No analysis would be left. Reject the study instead.");
	return otherAnalyses(job.spec, rest);
}
