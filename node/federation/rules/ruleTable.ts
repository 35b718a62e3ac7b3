/** Every rule of a charter, with the direction in which a change weakens privacy or security. */
import {
	DEFAULT_MAX_MEMBERS,
	EXACT_DISCLOSURE_RULES,
	type Rules,
} from "#protocols/federation/charter/rules.ts";
import { DEFAULT_REFRESH_DAYS } from "#protocols/threshold/plan.ts";
import { DEFAULT_SMALLEST_CELL } from "#src/jobs/traits.ts";

export type RuleValue = number | boolean | string | readonly string[];

interface Rule {
	/** What the rule means if the charter does not state it. */
	readonly unstated?: RuleValue;
	/** Returns what becomes possible, if the new value is weaker than the old one. */
	readonly risk: (before: never, after: never) => string | undefined;
}

const ifLower = (risk: string) => (before: number, after: number) => (after < before ? risk : undefined);
const ifHigher = (risk: string) => (before: number, after: number) => (after > before ? risk : undefined);

/** @param order the values from most lenient to strictest */
function ifLooser<Value>(order: readonly Value[], risk: string) {
	return (before: Value, after: Value) => ifLower(risk)(order.indexOf(before), order.indexOf(after));
}

function addedMechanisms(before: readonly string[], after: readonly string[]): string | undefined {
	const added = after.filter((mechanism) => !before.includes(mechanism));
	return added.length === 0 ? undefined : `Jobs can use privacy.mechanism ${added.join(" or ")}.`;
}

function describeMarkRisk(before: readonly string[], after: readonly string[]): string {
	const added = after.filter((name) => !before.includes(name));
	const removed = before.filter((name) => !after.includes(name));
	return [
		added.length > 0 &&
			`Jobs will start and run without ${added.join(", ")}, and need a quorum of the other members only.`,
		removed.length > 0 && `Jobs will ask for the records of ${removed.join(", ")}.`,
		"Subtracting a result computed without such a member from one computed with it (one before this change and one after) reveals that member's totals.",
	]
		.filter(Boolean)
		.join(" ");
}

/** By dotted path, in the order of a rules file. */
export const RULES: ReadonlyMap<string, Rule> = new Map(
	Object.entries<Rule>({
		assumedCorruptFraction: { risk: ifLower("Fewer corrupt members may be enough to break the protocols.") },
		minimumCohort: {
			risk: ifLower(
				"Jobs can start with fewer participants, so each participant's contribution is less well hidden.",
			),
		},
		minimumSurvivorFraction: { risk: ifLower("A revealed sum can have fewer contributions.") },
		"privacyFloor.maximumEpsilon": { risk: ifHigher("One job can reveal more about each record.") },
		"privacyFloor.maximumDelta": {
			risk: ifHigher("The probability that a job's epsilon guarantee fails can be higher."),
		},
		"privacyFloor.techniques": { risk: addedMechanisms },
		"privacyFloor.requireDifferentialPrivacy": {
			risk: ifLooser([false, true], "Jobs can release exact results, which can reveal individual records."),
		},
		"privacyFloor.exactDisclosures": {
			unstated: "allow",
			risk: ifLooser(EXACT_DISCLOSURE_RULES, "Jobs with an exact disclosure face fewer checks."),
		},
		"privacyFloor.smallestCell": {
			unstated: DEFAULT_SMALLEST_CELL,
			risk: ifLower("Exact studies can report on smaller groups of records."),
		},
		"privacyFloor.privacyUnit": {
			unstated: "record",
			risk: ifLooser(
				["record", "person"],
				"Jobs can use record-level privacy instead of person-level privacy.",
			),
		},
		"privacyFloor.minimumSitesPerPerson": {
			unstated: 1,
			risk: ifLower("Persons with records at several organizations may have a weaker privacy guarantee."),
		},
		"dataRequirements.minimumRecords": { risk: ifLower("Jobs can use smaller datasets and cohorts.") },
		maximumMembers: {
			unstated: DEFAULT_MAX_MEMBERS,
			risk: (before: number) =>
				before === DEFAULT_MAX_MEMBERS
					? "The federation gives up its threshold key: nothing is signed, and leaders can influence the beacon (the shared random value)."
					: undefined,
		},
		sumsOfTwo: {
			unstated: false,
			risk: ifLooser([false, true], "Two members can run jobs in which each learns the other's totals."),
		},
		membersWithoutRecords: { unstated: [], risk: describeMarkRisk },
		"jobDefaults.waitFor": { risk: () => undefined },
		"jobDefaults.expires": { risk: () => undefined },
		"thresholdKey.threshold": {
			risk: ifLower("Fewer members are needed to sign and decrypt for the federation."),
		},
		"thresholdKey.refreshDays": {
			unstated: DEFAULT_REFRESH_DAYS,
			risk: ifHigher("A stolen key share stays usable for longer."),
		},
		"thresholdKey.generation": { unstated: 1, risk: () => undefined },
	}),
);

/** Returns the value that the rules state for a dotted path. */
export function statedValue(rules: Rules, key: string): RuleValue | undefined {
	const [outer = "", inner] = key.split(".");
	const value = (rules as Record<string, unknown>)[outer];
	return (inner === undefined ? value : (value as Record<string, unknown> | undefined)?.[inner]) as
		| RuleValue
		| undefined;
}

/** Returns the value in force. It is undefined for a threshold that follows the number of members, and for an unset job default. */
export function valueInForce(rules: Rules, key: string): RuleValue | undefined {
	return statedValue(rules, key) ?? RULES.get(key)?.unstated;
}
