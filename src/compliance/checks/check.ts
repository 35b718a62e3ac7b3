/**
 * The framework for compliance checks. A check applies one rule to every case in scope, and passes only if
 * there are cases and the rule holds for all of them. Its texts appear in reports: see
 * ../reporting/wording.ts before changing any.
 */

import type { Law } from "../../audit/declarations/laws.ts";
import type { Entry } from "../../audit/entry.ts";
import type { CheckResult, EntryRange } from "../assessment.ts";
import type { Evidence, KeptType } from "../evidence/evidence.ts";
import type { Subjects } from "../evidence/subjects.ts";

const MAX_NAMED_CASES = 3;
const MAX_CITED_RANGES = 8;
/** A running node records observations of itself daily. */
const OBSERVATION_VALID_DAYS = 2;

export interface Examined extends Subjects {
	readonly log: Evidence;
	readonly law: Law;
	/** Which text of a reworded phrase the findings use. */
	readonly phrasing: Phrasing;
}

export interface Check {
	/** `cfg.*` configuration, `log.*` entries, `meas.*` measurements, `inv.*` inventories. */
	readonly evidence: `${"cfg" | "log" | "meas" | "inv"}.${string}`;
	/** States exactly what `cases` tests. */
	readonly text: string;
	/** The finding to report when there are no cases. */
	readonly none: string;
	/** Set if the cases depend on the law. Other checks run once for all laws. */
	readonly byLaw?: true;
	cases(examined: Examined): readonly Case[];
}

type Citation = { readonly index: number } | EntryRange | undefined;

/** Reports in the first wording use the `earlier` text. */
export type Phrasing = "current" | "earlier";
export type Phrase = string | Readonly<Record<Phrasing, string>>;

/** A finding contains user-chosen names, so its wording has to be selected before it is assembled. */
export function reworded(current: string, earlier: string): Phrase {
	return { current, earlier };
}

export interface Case {
	readonly outcome: CheckResult["outcome"];
	readonly subject: string;
	readonly reason?: Phrase;
	readonly cited: readonly Citation[];
}

/** A description of the problem, or false if there is none. */
export type Problem = Phrase | false;

export function judged(subject: string, problem: Problem, ...cited: Citation[]): Case {
	return problem === false
		? { outcome: "passed", subject, cited }
		: { outcome: "failed", subject, reason: problem, cited };
}

export function unknown(subject: string, reason: Phrase, ...cited: Citation[]): Case {
	return { outcome: "no_evidence", subject, reason, cited };
}

/** Returns a problem that lists the items found, or false if there are none. */
export function anyOf(what: string, found: readonly string[]): Problem {
	return found.length > 0 && `${what} ${firstFew(found, ", ")}`;
}

/**
 * Judges the node by the latest entry of a type, so a fixed problem passes again. An earlier problem in the
 * period is still cited.
 */
export function latestState<Type extends KeptType>(
	log: Evidence,
	type: Type,
	problemOf: (entry: Entry<Type>) => Problem,
): Case[] {
	const latest = log.latest(type);
	if (latest === undefined) return [];
	if (type.startsWith("observed.") && isStale(log, latest))
		return [unknown("the node", `last observed ${latest.time}`, latest)];
	const problem = problemOf(latest);
	if (problem !== false) return [judged("the node", problem, latest)];
	const earlier = log.inPeriod(type).findLast((entry) => problemOf(entry) !== false);
	const subject = earlier === undefined ? "the node" : `the node, though not at ${earlier.time}`;
	return [judged(subject, false, earlier, latest)];
}

export function isStale(log: Evidence, observation: { readonly time: string }): boolean {
	return log.daysSince(observation.time) > OBSERVATION_VALID_DAYS;
}

/** The worst outcome among a check's cases, with the cases that have it. */
export function verdictOf(
	check: Check,
	examined: Examined,
): Pick<CheckResult, "outcome" | "finding" | "entries"> {
	const { failed, no_evidence, passed } = Object.groupBy(check.cases(examined), ({ outcome }) => outcome);
	const cases = failed ?? no_evidence ?? passed;
	if (cases === undefined) return { outcome: "no_evidence", finding: check.none, entries: [] };
	const named = firstFew([...new Set(cases.map((one) => caseText(one, examined.phrasing)))], "; ");
	const entries = rangesOf(cases.flatMap(({ cited }) => cited));
	if (cases === failed && examined.log.activities.size + examined.log.all("data.added").length === 0)
		return { outcome: "no_evidence", finding: `Will fail once there are records, for ${named}.`, entries };
	if (cases === failed) return { outcome: "failed", finding: `Fails for ${named}.`, entries };
	if (cases === no_evidence) return { outcome: "no_evidence", finding: `Unknown for ${named}.`, entries };
	// Controls apply to processing, so correct settings are not evidence until records have been used.
	if (examined.activities.length === 0)
		return {
			outcome: "no_evidence",
			finding: `Holds for ${named}, but no records were used in scope.`,
			entries,
		};
	return { outcome: "passed", finding: `Holds for ${named}.`, entries };
}

function caseText({ subject, reason }: Case, phrasing: Phrasing): string {
	if (reason === undefined) return subject;
	return `${subject}: ${typeof reason === "string" ? reason : reason[phrasing]}`;
}

function firstFew(texts: readonly string[], separator: string): string {
	const more = texts.length - MAX_NAMED_CASES;
	return [...texts.slice(0, MAX_NAMED_CASES), ...(more > 0 ? [`and ${more} more`] : [])].join(separator);
}

/** Returns ascending, disjoint ranges. The last range absorbs any that do not fit. */
function rangesOf(citations: readonly Citation[]): EntryRange[] {
	const cited = citations
		.filter((citation) => citation !== undefined)
		.map((citation): EntryRange => ("index" in citation ? [citation.index, citation.index] : citation))
		.sort(([a], [b]) => a - b);
	const ranges: [number, number][] = [];
	for (const [first, last] of cited) {
		const before = ranges.at(-1);
		if (before !== undefined && (first <= before[1] + 1 || ranges.length === MAX_CITED_RANGES))
			before[1] = Math.max(before[1], last);
		else ranges.push([first, last]);
	}
	return ranges;
}
