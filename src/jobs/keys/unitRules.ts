/** Checks a job's unit of privacy against a dataset's schema, and against the rule of a charter or policy. */
import type { DatasetSchema } from "../../data/schema.ts";
import type { Protected } from "../../privacy/budget/units.ts";

/** The keys that `privacyFloor` and `policy` share. */
export interface UnitRule {
	readonly privacyUnit?: "record" | "person" | undefined;
	readonly minimumSitesPerPerson?: number | undefined;
}

/**
 * Returns why a release's unit does not fit a dataset, if it does not.
 * @param protects undefined for a release without differential privacy, which has no unit
 */
export function unitMismatch(
	protects: Protected | undefined,
	dataset: string,
	{ person }: Pick<DatasetSchema, "person">,
): string | undefined {
	if (protects === undefined) return undefined;
	if (protects.person !== undefined && person === undefined)
		return `privacy.unit is person, but the schema of dataset ${dataset} names no person column. Add \`person: COLUMN\` to the schema`;
	if (protects.person !== undefined || person === undefined) return undefined;
	return protects.coversOrganization
		? `dataset ${dataset} has a person column, and an epsilon per organization understates what one person can change. Use \`privacy.unit: person\``
		: `dataset ${dataset} has a person column, and an epsilon per record does not protect a person with several rows. Add \`privacy.unit: person\``;
}

/**
 * Returns what a rule requires and a release lacks, as a phrase that follows "requires".
 * `unit: client` does not satisfy the rule (see `acceptsUnit`).
 * @param protects undefined for a release without differential privacy, which other rules govern
 * @param section the rule's place, for the message
 */
export function unmetUnitRule(
	protects: Protected | undefined,
	{ privacyUnit, minimumSitesPerPerson = 1 }: UnitRule,
	section: "privacyFloor" | "policy",
): string | undefined {
	if (protects === undefined) return undefined;
	const { person } = protects;
	if (privacyUnit === "person" && person === undefined) return `privacy.unit person (${section}.privacyUnit)`;
	if ((person?.sitesPerPerson ?? 1) >= minimumSitesPerPerson) return undefined;
	return `privacy.unit person with privacy.sitesPerPerson of at least ${minimumSitesPerPerson} (${section}.minimumSitesPerPerson)`;
}

/**
 * Returns why the policy refuses a release's unit, if it does.
 * @param isLocal whether the release reads only this organization's rows, so that other organizations do not matter
 */
export function unitRefusalByPolicy(
	protects: Protected | undefined,
	policy: UnitRule,
	isLocal: boolean,
): { readonly code: string; readonly reason: string } | undefined {
	const rule = isLocal ? { privacyUnit: policy.privacyUnit } : policy;
	const unmet = unmetUnitRule(protects, rule, "policy");
	return unmet === undefined ? undefined : { code: "policy.unit", reason: `our policy requires ${unmet}` };
}
