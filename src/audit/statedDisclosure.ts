/**
 * The text of a disclosure statement, as carried by the RPC and the audit log. Approval pages, `job show`,
 * model cards and compliance reports all print these texts, so they cannot disagree.
 */
import type { z } from "zod";
import type { statedDisclosureSchema } from "./statedDisclosureSchema.ts";

/** The description of every exact result, which must never read as an epsilon of 0. */
export const EXACT_TEXT = "exact, no differential privacy";

export type StatedItem = StatedDisclosure["items"][number];
export type StatedDisclosure = z.infer<typeof statedDisclosureSchema>;

/** An item's text with its details, for a table cell. */
export function fullText({ what, details }: Pick<StatedItem, "what" | "details">): string {
	return details === undefined
		? what
		: `${what}: ${details.map((one, at) => `(${at + 1}) ${one}`).join("; ")}`;
}

/**
 * Returns the items that a statement reveals exactly. Audit entries of earlier releases have no statement,
 * and so no items.
 */
export function exactStated(stated: StatedDisclosure | undefined): StatedItem[] {
	return stated?.items.filter(({ protection }) => protection === "exact") ?? [];
}
