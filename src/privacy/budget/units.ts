/** The unit of privacy of a charge, and what follows from it for accounts and partitions. */
import { AlthingError } from "#crypto/error.ts";
import type { PrivacyEvent } from "../accounting/events.ts";
import type { Account } from "./account.ts";
import { type ChargeRecord, PARTITIONS, type Partition, type PrivacyUnit } from "./records.ts";

/** The fields of a charge that state its unit. A charge per record or organization has none of them. */
export type ChargeUnit = Pick<ChargeRecord, "unit" | "sitesPerPerson" | "paired">;

/** Whom a release protects. With neither field, it protects each record. */
export interface Protected {
	readonly person?: { readonly sitesPerPerson: number } | undefined;
	readonly coversOrganization?: boolean | undefined;
}

interface PartitionCost {
	readonly partition: Partition;
	readonly event: PrivacyEvent;
	readonly stated?: PrivacyEvent | undefined;
}

/** Returns the unit of a release, as views and logs state it. */
export function unitOf({ person, coversOrganization }: Protected): {
	readonly unit: PrivacyUnit;
	readonly sitesPerPerson?: number;
} {
	if (person !== undefined) return { unit: "person", sitesPerPerson: person.sitesPerPerson };
	return { unit: coversOrganization ? "organization" : "record" };
}

/**
 * Returns the costs of a release that protects an organization, whose epsilon compares its contribution with none. One
 * record of either partition can turn the contribution into any other, twice as far away.
 * @throws AlthingError `budget.unit` for an event with sampling, which has no such bound
 */
export function organizationCosts(
	stated: PrivacyEvent,
): (PartitionCost & { readonly stated: PrivacyEvent })[] {
	const event = perRecord(stated);
	return PARTITIONS.map((partition) => ({ partition, event, stated }));
}

function perRecord(event: PrivacyEvent): PrivacyEvent {
	if (event.kind === "composed") return { ...event, events: event.events.map(perRecord) };
	if (event.kind === "selfComposed") return { ...event, event: perRecord(event.event) };
	if (event.kind === "gaussian") return { ...event, noiseMultiplier: event.noiseMultiplier / 2 };
	throw new AlthingError("budget.unit", `A ${event.kind} charge per organization has no cost per record.`);
}

/**
 * Adds the unit to the costs of one release.
 * @param costs a mechanism that reads the whole dataset appears once per partition, with the same event object. Events
 *   that are merely equal belong to separate mechanisms, such as training and evaluation with the same noise.
 * @throws AlthingError `budget.unit` if a cost per organization is not from {@link organizationCosts}
 */
export function withUnit<Cost extends PartitionCost>(
	costs: readonly Cost[],
	{ person, coversOrganization }: Protected = {},
): (Cost & ChargeUnit)[] {
	if (coversOrganization && costs.some(({ stated }) => stated === undefined))
		throw new AlthingError("budget.unit", "Nothing was released, because its cost per record is unknown.");
	if (person === undefined) return [...costs];
	const { sitesPerPerson } = person;
	return costs.map((cost) => {
		if (sitesPerPerson === 1) return { ...cost, unit: "person" };
		const isPaired = costs.some(
			({ partition, event }) => event === cost.event && partition !== cost.partition,
		);
		return { ...cost, unit: "person", sitesPerPerson, ...(isPaired && { paired: true }) };
	});
}

/**
 * Returns the partitions that a charge counts toward. Nodes split with different keys, so a person at several
 * organizations can be in the training set at one and in the test set at another.
 */
export function partitionsOf(charge: ChargeUnit & { readonly partition: Partition }): readonly Partition[] {
	return charge.sitesPerPerson === undefined || charge.paired ? [charge.partition] : PARTITIONS;
}

/**
 * Whether a dataset's account takes a charge in this unit. An account for persons takes no other.
 */
export function acceptsUnit(account: Pick<Account, "unit">, { unit }: ChargeUnit): boolean {
	return account.unit === undefined || unit === account.unit;
}

/** Says why an account refuses a charge. It follows the account's name. */
export const PERSONS_ONLY =
	"protects persons and refuses charges per record or organization. Use privacy.unit person, on a dataset whose schema names its person column";

/** @throws AlthingError `budget.unit` for a charge in another unit to an account that protects persons */
export function requireUnit(account: Account, charge: ChargeUnit): void {
	if (acceptsUnit(account, charge)) return;
	throw new AlthingError(
		"budget.unit",
		`Nothing was released. The privacy budget "${account.id}" ${PERSONS_ONLY}.`,
		{ account: account.id },
	);
}
