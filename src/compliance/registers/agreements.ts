/** The agreements with other members. They are stored only in the audit log. */
import type { Entry } from "../../audit/entry.ts";

export type Agreement = Entry<"compliance.agreement">;

/**
 * Returns the agreement in force at an ISO time. A later declaration supersedes earlier ones from its start date, so
 * it can also end an agreement early.
 * @param agreements those with one member, in log order
 */
export function inForceAt(agreements: readonly Agreement[], time: string): Agreement | undefined {
	const atMs = Date.parse(time);
	const begun = agreements.findLast(({ facts }) => Date.parse(facts.validFrom) <= atMs);
	return begun !== undefined && atMs < Date.parse(begun.facts.expiresAt) ? begun : undefined;
}
