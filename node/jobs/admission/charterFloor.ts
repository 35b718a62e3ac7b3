/** Checks a job against the federation's charter, which is the same at every member. */

import { minSafeSurvivors } from "#crypto/aggregation/limits.ts";
import { AlthingError } from "#crypto/error.ts";
import { type Charter, corruptionOf, listMembersWithRecords } from "#protocols/federation/index.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { disclosureOf, traitsOf } from "#src/catalog/techniques.ts";
import { howToAmend } from "#src/jobs/charterRule.ts";
import { exactItems } from "#src/jobs/disclosure.ts";
import { refuseCohortSize } from "#src/jobs/keys/cohortSize.ts";
import { unitMismatch, unmetUnitRule } from "#src/jobs/keys/unitRules.ts";
import type { Participation } from "#src/jobs/participation.ts";
import { DEFAULT_SMALLEST_CELL } from "#src/jobs/traits.ts";
import { cohortSecurityOf } from "./cohortSecurity.ts";
import { requireFederationSize } from "./federationSize.ts";
import { listAskedMembers, requireDeliverable, requireNoneNamed } from "./recipient.ts";
import { requireProposalRoom } from "./resourceLimits.ts";
import {
	charterMinimumOf,
	organizationsOf,
	participationOf,
	requireEnoughWithRecords,
	requireSafeChoice,
} from "./selection.ts";

const NOT_ALLOWED = "the federation's charter does not allow this job";

/**
 * Checks a specification against the charter's privacy floor. Every member would refuse a violation, so the
 * submitter learns of it immediately.
 * @returns the participation to plan for, assuming that every member that is asked takes part
 * @throws AlthingError `job.below_privacy_floor`, `job.cohort_too_small`, `job.invalid`,
 *   `job.too_large`, `job.needs_records`, `aggregation.no_parameters`
 */
export function requireCharter(spec: ResolvedSpecification, charter: Charter): Participation {
	refuseCohortSize(spec);
	requireProposalRoom(spec);
	const violation = floorViolation(spec, charter.rules.privacyFloor);
	if (violation !== undefined) throw violation;
	requireDeliverable(spec, charter);
	requireNoneNamed(spec, charter);
	requireFederationSize(traitsOf(spec), charter);
	const { set, description } = spec.data;
	const mismatch = description && unitMismatch(traitsOf(spec).promise, set, description);
	if (mismatch !== undefined) throw new AlthingError("job.invalid", mismatch, { key: "privacy.unit" });
	const minimum = spec.aggregation.minimumSurvivors;
	const members = listAskedMembers(spec, charter);
	requireEnoughWithRecords(spec, charter);
	const charterMinimum = charterMinimumOf(spec, charter, members.length);
	if (minimum !== undefined && minimum > members.length) {
		const why = `it requires ${minimum} survivors of ${members.length} members`;
		throw new AlthingError("job.below_privacy_floor", `${NOT_ALLOWED}: ${why}`);
	}
	// A sum of fewer inputs reveals more about each, so the charter's threshold is a minimum.
	if (minimum !== undefined && minimum < charterMinimum) {
		const why = `it would reveal sums over ${minimum} participants, but the charter requires ${charterMinimum}`;
		const isFraction = charterMinimum > minSafeSurvivors(corruptionOf(charter));
		throw refusalBy(isFraction ? "minimumSurvivorFraction" : "assumedCorruptFraction", why);
	}
	requireMembers(spec, charter);
	requireSafeChoice(spec, charter);
	traitsOf(spec).requireSafe?.(members.length);
	const who = participationOf(spec, charter, members.length);
	// A large cohort may have no secure masking graph. Refuse it here, not in the first round.
	cohortSecurityOf(spec, who);
	return { ...who, ...organizationsOf(spec, members) };
}

/** Returns the first rule of a privacy floor that a job violates, as `job.below_privacy_floor`. */
export function floorViolation(
	spec: ResolvedSpecification,
	floor: Charter["rules"]["privacyFloor"],
): AlthingError | undefined {
	const by = (rule: string, why: string, key?: string) => refusalBy(`privacyFloor.${rule}`, why, key);
	const { promise, smallestCell } = traitsOf(spec);
	if (promise === undefined && floor.requireDifferentialPrivacy)
		return by(
			"allowExactResults",
			"it requires differential privacy (privacyFloor.requireDifferentialPrivacy)",
		);
	if (promise !== undefined && promise.epsilon > floor.maximumEpsilon)
		return by(
			"maximumEpsilon",
			`epsilon ${promise.epsilon} exceeds the maximum of ${floor.maximumEpsilon}`,
			"privacy.epsilon",
		);
	if (promise !== undefined && promise.delta > floor.maximumDelta)
		return by(
			"maximumDelta",
			`delta ${promise.delta} exceeds the maximum of ${floor.maximumDelta}`,
			"privacy.delta",
		);
	for (const rule of ["privacyUnit", "minimumSitesPerPerson"] as const) {
		const unmet = unmetUnitRule(promise, { [rule]: floor[rule] }, "privacyFloor");
		if (unmet !== undefined) return by(rule, `it requires ${unmet}`, "privacy.unit");
	}
	const mechanism = promise?.mechanism ?? "none";
	if (!(floor.techniques as readonly string[]).includes(mechanism)) {
		const why = `mechanism ${mechanism} is not among ${floor.techniques.join(", ")} (privacyFloor.techniques)`;
		return by(promise === undefined ? "allowExactResults" : "techniques", why, "privacy.mechanism");
	}
	const { smallestCell: leastCell = DEFAULT_SMALLEST_CELL } = floor;
	if (smallestCell !== undefined && smallestCell < leastCell)
		return by(
			"smallestCell",
			`smallestCell ${smallestCell} is below the minimum of ${leastCell}`,
			"smallestCell",
		);
	const exact = floor.exactDisclosures === "refuse" ? exactDisclosureOf(spec) : undefined;
	if (exact === undefined) return undefined;
	return by("exactDisclosures", `it reveals ${exact} without differential privacy`, "technique");
}

/**
 * @param rule the key of a rules file to change
 * @param key the key of the job file that violates it
 */
function refusalBy(rule: string, why: string, key?: string): AlthingError {
	return new AlthingError("job.below_privacy_floor", `${NOT_ALLOWED}: ${why}. ${howToAmend(rule)}`, {
		key,
		rule,
	});
}

/**
 * Adds the rule and the ways out, easiest first, to the reason that a job found too few participants, if the rule asked
 * for more than a quorum.
 * @param canAskAlone whether the job is a query that this organization could answer from its own records
 */
export function withCohortRule(
	reason: string,
	charter: Charter,
	acceptancesNeeded: number,
	canAskAlone = false,
): string {
	const { minimumCohort } = charter.rules;
	const members = listMembersWithRecords(charter);
	const isBeyondQuorum = minimumCohort > Math.floor((members.length + corruptionOf(charter)) / 2) + 1;
	if (minimumCohort < acceptancesNeeded || !isBeyondQuorum) return reason;

	return [
		`${reason.replace(/[.: ]*$/, "")}. The charter requires ${minimumCohort} participants.`,
		members.length < minimumCohort
			? "Add members with `althing federation invite`."
			: "Change the job so that the members who refused it can accept it, or ask them to remove the cause of their refusal. Then submit it again.",
		...(canAskAlone
			? ["Without --federation, `althing query` answers from this organization's records."]
			: []),
		howToAmend("minimumCohort"),
	].join(" ");
}

/** A cohort under a wrong peer id would leave the intended organization's rows unfiltered. */
function requireMembers(spec: ResolvedSpecification, { members }: Charter): void {
	const named = Object.keys(traitsOf(spec).choices?.at ?? {});
	const stranger = named.find((one) => !members.some(({ peer }) => peer === one));
	if (stranger === undefined) return;
	throw new AlthingError(
		"job.invalid",
		`data.at names ${stranger}, which is not a member. Use a peer ID from \`althing peers\`.`,
		{ key: "data.at" },
	);
}

/** The first thing that a job reveals exactly, as a noun phrase; undefined if there is none. */
export function exactDisclosureOf(spec: ResolvedSpecification): string | undefined {
	return exactItems(disclosureOf(spec))[0]?.what;
}
