/** The privacy cost of the queries from which `althing train` chooses its settings. */
import type { PrivacyEvent } from "#src/privacy/accounting/events.ts";
import { planLocally } from "#src/techniques/queries/local.ts";
import { parseQuerySpec } from "#src/techniques/queries/spec.ts";

/** `count` also stands for a histogram, and for either of them over one row of each person. They cost the same. */
export type SizeQuery = "count" | "rowsPerPerson";

/** @throws AlthingError `query.invalid` if the epsilon is out of range */
export function sizeQueryEvent(kind: SizeQuery, epsilon: number): PrivacyEvent {
	const unit = kind === "rowsPerPerson" ? "person" : "record";
	return planLocally(parseQuerySpec({ kind, privacy: { epsilon, unit } })).event;
}
