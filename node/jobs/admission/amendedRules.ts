/**
 * Applies amendments to jobs that were proposed before them. A job keeps the charter version of its proposal, so
 * looser rules never reach it, and stricter rules reach it only through these checks.
 */
import { isDeepStrictEqual } from "node:util";
import { AlthingError } from "#crypto/error.ts";
import {
	type Charter,
	corruptionOf,
	enlarges,
	listMembersWithRecords,
	memberOf,
} from "#protocols/federation/index.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { techniqueOf, traitsOf } from "#src/catalog/techniques.ts";
import { floorViolation } from "./charterFloor.ts";
import { listAskedMembers, listBystanders } from "./recipient.ts";

/** Rules that determine a job's agreement and plan, which cannot change afterward. */
const PLANNED_RULES = ["assumedCorruptFraction", "minimumCohort", "minimumSurvivorFraction"] as const;

interface ProposedJob {
	readonly spec: ResolvedSpecification;
	/** The version that the job was proposed under. */
	readonly charter: Charter;
}

/** Returns why an amendment since a job's proposal stops it: a stricter privacy floor, or the end of the threshold key. */
export function refusalByAmendment(
	{ spec, charter }: ProposedJob,
	current: Charter,
): AlthingError | undefined {
	if (enlarges(charter.rules, current.rules))
		return new AlthingError(
			"job.rules_changed",
			"the job was proposed before an amendment raised the charter's maximumMembers, which ended the threshold key's beacon. Submit it again",
			{ rule: "maximumMembers" },
		);
	const { privacyFloor } = current.rules;
	if (isDeepStrictEqual(privacyFloor, charter.rules.privacyFloor)) return undefined;
	return floorViolation(spec, privacyFloor);
}

/**
 * Checks a job that this organization has not accepted yet. Without this check, a submitter could evade an amendment
 * by naming the version before it.
 * @throws AlthingError `job.below_privacy_floor`, `job.rules_changed`
 */
export function requireAmendedRules(job: ProposedJob, current: Charter): void {
	const refusal = refusalByAmendment(job, current);
	if (refusal !== undefined) throw refusal;

	const raised = raisedRule(job, current);
	if (raised !== undefined)
		throw new AlthingError(
			"job.rules_changed",
			`the job was proposed before an amendment raised the charter's ${raised}. Submit it again`,
			{ rule: raised },
		);

	requireSameMarks(job, current);

	// Growth raises f without changing a rule.
	const [planned, assumed] = [corruptionOf(job.charter), corruptionOf(current)];
	if (planned < assumed)
		throw new AlthingError(
			"job.rules_changed",
			`the job was proposed before the federation grew, and withstands ${planned} corrupt members where the charter now assumes ${assumed}. Submit it again`,
			{ rule: "assumedCorruptFraction" },
		);
}

function requireSameMarks({ spec, charter }: ProposedJob, current: Charter): void {
	// Otherwise a submitter could choose the version that leaves a member out, and subtract the results of two jobs.
	const bystanders = listBystanders(spec, charter);
	const leftOut = listMembersWithRecords(current).find(({ peer }) => bystanders.includes(peer));
	if (leftOut !== undefined)
		throw new AlthingError(
			"job.rules_changed",
			`the job was proposed while the charter marked ${leftOut.organization} as a member without records, and would leave it out. Submit it again`,
			{ rule: "membersWithoutRecords" },
		);

	// A marked member could otherwise count toward the quorum and the minimum of a sum, to which it adds nothing.
	const asked = listAskedMembers(spec, charter);
	const counted = listBystanders(spec, current).find((peer) => asked.includes(peer));
	if (counted !== undefined && !techniqueOf(spec).alone)
		throw new AlthingError(
			"job.rules_changed",
			`the job was proposed before the charter marked ${memberOf(current, counted)!.organization} as a member without records, and would count it. Submit it again`,
			{ rule: "membersWithoutRecords" },
		);
}

function raisedRule({ spec, charter: { rules: own } }: ProposedJob, { rules }: Charter): string | undefined {
	// The cohort of an exact job is counted only after approval, under the job's own version (minimumRecords.ts).
	const isExact = traitsOf(spec).promise === undefined;
	if (isExact && rules.dataRequirements.minimumRecords > own.dataRequirements.minimumRecords)
		return "dataRequirements.minimumRecords";
	return PLANNED_RULES.find((key) => rules[key] > own[key]);
}
