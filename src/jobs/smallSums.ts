/** What follows for a job whose sums may hold only two contributions. */

import { PAIR } from "../../crypto/aggregation/limits.ts";
import { ASSUMPTIONS, type DisclosedItem, type Disclosure } from "./disclosure.ts";
import type { Specification } from "./specification.ts";
import type { JobTraits } from "./traits.ts";

/** The ids of the items that describe a job's sums. */
const SUMS = new Set(["aggregate", "held_out_metrics"]);

/** Whether a job states that its sums may hold two contributions. No node accepts such a job unless it does. */
export function hasSumsOfTwo({ aggregation }: Specification, traits: JobTraits): boolean {
	const { sums, fixedSet } = traits;
	if (sums === "none" || aggregation.minimumSurvivors !== PAIR) return false;
	// A fixed set sums over all participants, and builds without `assumedCorrupt` needed three.
	return !fixedSet || aggregation.assumedCorrupt !== undefined;
}

/**
 * Whether each contribution to a sum carries the whole noise, and its guarantee does not rely on its mask. Every vector
 * that leaves the node then counts as released.
 */
export function isPrivateWithoutMasks(spec: Specification, traits: JobTraits): boolean {
	const { promise, sums } = traits;
	if (promise === undefined || sums === "none") return false;
	return promise.mechanism === "site_gaussian" || hasSumsOfTwo(spec, traits);
}

/** Begins a statement with what the partner in a sum of two learns. */
export function withPartner(statement: Disclosure): Disclosure {
	const summed = statement.items.find(({ id }) => SUMS.has(id));
	if (summed === undefined) return statement;

	const isExact = summed.protection.kind === "exact";
	const partner: DisclosedItem = {
		...summed,
		id: "own_totals",
		what: `your organization's own totals${isExact ? "" : ", with the whole noise"}, because your partner in a sum of two can subtract its own`,
		assumes: summed.assumes.filter((one) => one !== ASSUMPTIONS.fewCorrupt),
	};
	return { ...statement, items: [partner, ...statement.items] };
}

/** Restates what epsilon assumes in a job that {@link isPrivateWithoutMasks}: nothing of the others. */
export function withOwnNoise(statement: Disclosure): Disclosure {
	const items = statement.items.map((item) => {
		if (item.protection.kind !== "differential_privacy") return item;
		return { ...item, assumes: item.assumes.filter((one) => one !== ASSUMPTIONS.fewCorrupt) };
	});
	return { ...statement, items };
}
