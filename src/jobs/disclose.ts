/**
 * The one door through which a job's values of this organization's own records reach the node's users. A value passes
 * only if the job's disclosure statement has its item for the user's role.
 */

import { AlthingError } from "../../crypto/error.ts";
import type { Disclosure, NodeRole, OwnItem } from "./disclosure.ts";

const REFUSALS: Record<OwnItem, string> = {
	personal_model:
		"this job's personal model or choice of cluster, because it can reveal individual records and the job's epsilon does not cover it. Ask an administrator, or train local layers with personalization.method fedper or fedbn under privacy.mechanism site_gaussian (docs/explanation/non-iid-data.md has an example)",
	local_metrics:
		"exact metrics of this organization's records, because they can reveal individual records. Ask a privacy officer",
};

/** Whether {@link disclose} lets an item pass. Use it for a field that is omitted instead of refused. */
export function mayDisclose({ items, overseers }: Disclosure, item: OwnItem, audience: NodeRole): boolean {
	if (audience !== "data_scientist") return overseers?.[item]?.includes(audience) ?? false;
	return items.some(({ id, to }) => id === item && to.kind === "own_data_scientists");
}

/**
 * Returns `value` if the statement has its item for the audience.
 * @throws AlthingError `job.not_disclosed`
 */
export function disclose<Value>(
	statement: Disclosure,
	item: OwnItem,
	audience: NodeRole,
	value: Value,
): Value {
	if (mayDisclose(statement, item, audience)) return value;
	const message = `The role ${audience} may not access ${REFUSALS[item]}.`;
	throw new AlthingError("job.not_disclosed", message, { item, role: audience });
}
