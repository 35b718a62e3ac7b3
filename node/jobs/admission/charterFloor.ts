/** Checks a job against the federation's charter, which is the same at every member. */
import { AlthingError } from "../../../crypto/error.ts";
import type { Charter } from "../../../protocols/federation/index.ts";
import type { ResolvedSpecification } from "../../../src/catalog/specification.ts";
import { disclosureOf, traitsOf } from "../../../src/catalog/techniques.ts";
import { exactItems } from "../../../src/jobs/disclosure.ts";
import { unitMismatch, unmetUnitRule } from "../../../src/jobs/keys/unitRules.ts";
import type { Participation } from "../../../src/jobs/participation.ts";
import { cohortSecurityOf } from "./cohortSecurity.ts";
import { charterMinimumOf, participationOf, requireSafeChoice } from "./selection.ts";

/**
 * Checks a specification against the charter's privacy floor. Every member would refuse a violation, so the
 * submitter learns of it immediately.
 * @returns the participation to plan for, assuming that every member takes part
 * @throws AlthingError `job.below_privacy_floor`, `job.cohort_too_small`, `job.invalid`,
 *   `aggregation.no_parameters`
 */
export function requireCharter(spec: ResolvedSpecification, charter: Charter): Participation {
	const { privacyFloor } = charter.rules;
	const refuse = (why: string, key?: string): never => {
		throw new AlthingError(
			"job.below_privacy_floor",
			`the federation's charter does not allow this job: ${why}`,
			{ key },
		);
	};
	const { promise } = traitsOf(spec);
	if (promise === undefined) {
		if (privacyFloor.requireDifferentialPrivacy) refuse("it requires differential privacy");
	} else {
		if (promise.epsilon > privacyFloor.maximumEpsilon) {
			refuse(
				`epsilon ${promise.epsilon} exceeds the maximum of ${privacyFloor.maximumEpsilon}`,
				"privacy.epsilon",
			);
		}
		if (promise.delta > privacyFloor.maximumDelta) {
			refuse(`delta ${promise.delta} exceeds the maximum of ${privacyFloor.maximumDelta}`, "privacy.delta");
		}
	}
	const unmet = unmetUnitRule(promise, privacyFloor, "privacyFloor");
	if (unmet !== undefined) refuse(`it requires ${unmet}`, "privacy.unit");
	const { set, description } = spec.data;
	const mismatch = description && unitMismatch(promise, set, description);
	if (mismatch !== undefined) throw new AlthingError("job.invalid", mismatch, { key: "privacy.unit" });
	const mechanism = promise?.mechanism ?? "none";
	if (!(privacyFloor.techniques as readonly string[]).includes(mechanism)) {
		refuse(`technique ${mechanism} is not among ${privacyFloor.techniques.join(", ")}`, "privacy.mechanism");
	}
	const exact = privacyFloor.exactDisclosures === "refuse" ? exactDisclosureOf(spec) : undefined;
	if (exact !== undefined)
		refuse(`it reveals ${exact} without differential privacy (privacyFloor.exactDisclosures)`, "technique");
	const minimum = spec.aggregation.minimumSurvivors;
	const charterMinimum = charterMinimumOf(spec, charter, charter.members.length);
	if (minimum !== undefined && minimum > charter.members.length)
		refuse(`it requires ${minimum} survivors of ${charter.members.length} members`);
	// A sum of fewer inputs reveals more about each, so the charter's threshold is a minimum.
	if (minimum !== undefined && minimum < charterMinimum)
		refuse(`it would reveal sums over ${minimum} participants, but the charter requires ${charterMinimum}`);
	requireMembers(spec, charter);
	requireSafeChoice(spec, charter);
	traitsOf(spec).requireSafe?.(charter.members.length);
	const who = participationOf(spec, charter, charter.members.length);
	// A large cohort may have no secure masking graph. Refuse it here, not in the first round.
	cohortSecurityOf(spec, who);
	return who;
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
