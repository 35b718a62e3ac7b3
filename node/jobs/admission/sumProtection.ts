/**
 * Makes a job on secure sums withstand one corrupt participant, even if the charter's f is 0. The job itself says so,
 * because jobs that started without this must keep their sessions. The charter keeps its f and its quorum: three members
 * could otherwise never expel one.
 */

import { PAIR } from "#crypto/aggregation/limits.ts";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { countNeeded, type SumTerms } from "#protocols/aggregation/index.ts";
import {
	type Charter,
	corruptionOf,
	listMembersWithRecords,
	minimumSurvivorsOf,
} from "#protocols/federation/index.ts";
import { thresholdOf } from "#protocols/threshold/plan.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { techniqueOf, traitsOf } from "#src/catalog/techniques.ts";
import { hasSumsOfTwo } from "#src/jobs/smallSums.ts";
import { MIN_ADDING } from "#src/techniques/training/selection/cohort.ts";
import { listAskedMembers } from "./recipient.ts";

type ProtectionKeys = Pick<ResolvedSpecification["aggregation"], "assumedCorrupt" | "minimumSurvivors">;

/** Returns f, the number of a job's participants that may be corrupt. */
export function corruptionIn(spec: ResolvedSpecification, charter: Charter, participants: number): number {
	return Math.min(Math.max(corruptionOf(charter), spec.aggregation.assumedCorrupt ?? 0), participants);
}

/** Whether a job asks two members for their records, under a charter that lets two compute sums. */
export function isPair(spec: ResolvedSpecification, charter: Charter): boolean {
	return charter.rules.sumsOfTwo === true && listAskedMembers(spec, charter).length === PAIR;
}

/** Whether a job's sums may hold two contributions. */
function allowsSumsOfTwo(spec: ResolvedSpecification, charter: Charter): boolean {
	if (isPair(spec, charter)) return true;

	const { fixedSet, contributors } = traitsOf(spec);
	if (fixedSet || (spec.aggregation.minimumSurvivors ?? PAIR) > PAIR) return false;
	// The charter must allow two of three. A submitter who selects only two does not get around it, and neither does one who
	// claims to have no records.
	const asked = contributors(listMembersWithRecords(charter).length);
	return minimumSurvivorsOf(charter, Math.max(MIN_ADDING, asked)) === PAIR;
}

/** Writes into a new job what its sums withstand under a charter. */
export function withSumProtection(spec: ResolvedSpecification, charter: Charter): ResolvedSpecification {
	if (!needsProtection(spec, charter)) return spec;
	return { ...spec, aggregation: { ...spec.aggregation, ...keysFor(spec, charter) } };
}

/**
 * Checks a job that this organization has not accepted yet. Without this check, a submitter could leave the keys out.
 * @throws AlthingError `job.weak_sums`
 */
export function requireSumProtection(spec: ResolvedSpecification, charter: Charter): void {
	if (!needsProtection(spec, charter)) return;

	const { assumedCorrupt, minimumSurvivors } = spec.aggregation;
	const needed = { assumedCorrupt, minimumSurvivors, ...keysFor(spec, charter) };
	if (needed.assumedCorrupt === assumedCorrupt && needed.minimumSurvivors === minimumSurvivors) return;
	const why =
		needed.assumedCorrupt === assumedCorrupt && needed.minimumSurvivors === PAIR
			? "does not declare that its sums may contain only two contributions"
			: "would not withstand one member that cheats";
	throw new AlthingError(
		"job.weak_sums",
		`the job ${why}. Submit it again from a node with a current release`,
	);
}

/** Whether a job runs with sums of two. One that asks for them where f is above 0 runs with the safe minimum. */
export function runsSumsOfTwo(spec: ResolvedSpecification, charter: Charter): boolean {
	return corruptionOf(charter) === 0 && hasSumsOfTwo(spec, traitsOf(spec));
}

/** Returns the terms of a job's sums among these participants. */
export function deriveSumTerms(
	spec: ResolvedSpecification,
	charter: Charter,
	members: readonly PeerId[],
	minimumSurvivors: number,
): SumTerms {
	const electorate = { members, corruption: corruptionIn(spec, charter, members.length) };
	if (runsSumsOfTwo(spec, charter) && traitsOf(spec).alignment === undefined)
		return { electorate, minimumSurvivors };
	return { electorate, minimumSurvivors, minimumRoster: Math.min(MIN_ADDING, members.length) };
}

/** Returns how many members with records a round needs if all take part in a new job that sets no key of its aggregation. */
export function countUsuallyNeeded(charter: Charter): number {
	const members = listMembersWithRecords(charter).map(({ peer }) => peer);
	if (members.length <= PAIR && corruptionOf(charter) === 0) return members.length;

	const minimumSurvivors = minimumSurvivorsOf(charter, members.length);
	if (minimumSurvivors > members.length) return minimumSurvivors;
	const corruption = minimumSurvivors === PAIR ? 0 : Math.max(1, corruptionOf(charter));
	const threshold = thresholdOf(charter);
	// A job does not use the key if too few of its holders are asked.
	const key = threshold <= members.length && { key: { holders: members, threshold } };
	return countNeeded({ electorate: { members, corruption }, minimumSurvivors, ...key }).members;
}

function needsProtection(spec: ResolvedSpecification, charter: Charter): boolean {
	return corruptionOf(charter) === 0 && traitsOf(spec).sums !== "none" && techniqueOf(spec).alone !== true;
}

function keysFor(spec: ResolvedSpecification, charter: Charter): ProtectionKeys {
	const { minimumSurvivors } = spec.aggregation;
	if (isPair(spec, charter)) return { assumedCorrupt: 1, minimumSurvivors: minimumSurvivors ?? PAIR };
	// With f = 1, all three would have to vote, and the charter allows one to be away.
	if (allowsSumsOfTwo(spec, charter) && spec.aggregation.assumedCorrupt === undefined)
		return { minimumSurvivors: PAIR };
	return { assumedCorrupt: 1, ...(minimumSurvivors === PAIR && { minimumSurvivors: MIN_ADDING }) };
}
