/** Determines whom an account's total protects. Charges in different units are never converted into each other. */
import type { Account } from "./account.ts";
import { type Charge, counts } from "./charges.ts";
import type { AccountUnit, PrivacyUnit } from "./records.ts";
import type { AccountTree } from "./tree.ts";

export interface AccountUnits {
	/**
	 * The unit of the current period's total and limit. `mixed` is not a guarantee per person: the account covers a
	 * dataset without a person, or a charge in another unit.
	 */
	readonly unit: AccountUnit;
	/** With `person`, the smallest `sitesPerPerson` among the period's charges. The total assumes it. */
	readonly sitesPerPerson?: number;
	/** The epsilon of each unit's charges alone, over all periods. Absent unless persons share the account with another unit. */
	readonly byUnit?: readonly { readonly unit: PrivacyUnit; readonly epsilon: number }[];
}

/**
 * @param charges all charges in the ledger. They are read only if the account covers a dataset with persons.
 * @param epsilonOf returns the epsilon of some of the account's charges
 */
export function unitsOf(
	account: Account,
	tree: AccountTree,
	charges: Iterable<Charge>,
	epsilonOf: (charges: readonly Charge[]) => number,
): AccountUnits {
	const datasets = tree.datasetsUnder(account);
	if (datasets.every(({ unit }) => unit === undefined)) return { unit: "record" };
	const ids = new Set(datasets.map(({ id }) => id));
	const isOwn = ({ record }: Charge) =>
		ids.has(record.dataset) && (account.kind !== "job" || record.jobId === account.id);
	const own = [...charges].filter((charge) => counts(charge) && isOwn(charge));
	const current = own.filter(({ place }) => place >= account.period.firstCharge).map(({ record }) => record);
	const groups = [...Map.groupBy(own, ({ record }): PrivacyUnit => record.unit ?? "record")];
	const apart = groups.some(([unit]) => unit !== "person") && {
		byUnit: groups.map(([unit, group]) => ({ unit, epsilon: epsilonOf(group) })),
	};
	if ([...datasets, ...current].some(({ unit }) => unit !== "person")) return { unit: "mixed", ...apart };
	const sites = new Set(current.map(({ sitesPerPerson = 1 }) => sitesPerPerson));
	return { unit: "person", ...(sites.size > 0 && { sitesPerPerson: Math.min(...sites) }), ...apart };
}
