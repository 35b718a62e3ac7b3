/** What the released sentences share. The current table has its own copies of these helpers, which may change. */
import type { Finding } from "../contract/finding.ts";
import type { ReleasedRevision } from "../contract/revisions.ts";
import type { SharedSentences } from "../findings/facts.ts";

/** The advice that a revision's sentences give. */
export interface Wording {
	/** Refusals and warnings name rare levels, and recommend keys and terms that release 0.3 lacks. */
	readonly advisesNewerKeys: boolean;
	/** Refusals and warnings name the nearest analysis that is allowed, and the key `missingValues`. */
	readonly advisesAlternatives: boolean;
}

/** By revision. */
export const WORDINGS = {
	1: { advisesNewerKeys: false, advisesAlternatives: false },
	2: { advisesNewerKeys: true, advisesAlternatives: false },
	3: { advisesNewerKeys: true, advisesAlternatives: false },
	4: { advisesNewerKeys: true, advisesAlternatives: true },
} as const satisfies Record<ReleasedRevision, Wording>;

export interface Writer extends Wording {
	describe(finding: Finding): string;
}

/** A finding that only later revisions have needs no entry. */
export type ReleasedSentences = {
	readonly [Key in keyof SharedSentences]?: (
		facts: Parameters<SharedSentences[Key]>[0],
		writer: Writer,
	) => string;
};

export function quote(name: string): string {
	return `"${name}"`;
}

export function quoteAll(names: readonly string[]): string {
	return names.map(quote).join(", ");
}

export function listText(items: readonly string[]): string {
	return items.length < 2 ? items.join("") : `${items.slice(0, -1).join(", ")} and ${items.at(-1)}`;
}
