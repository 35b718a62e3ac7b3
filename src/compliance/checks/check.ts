/**
 * The framework for compliance checks. A check applies one rule to every case in scope, and passes only if
 * there are cases and the rule holds for all of them.
 */

import type { Law } from "../../audit/declarations/laws.ts";
import type { Entry } from "../../audit/entry.ts";
import type { CheckResult, EntryRange } from "../assessment.ts";
import type { Evidence, KeptType } from "../evidence/evidence.ts";
import type { Subjects } from "../evidence/subjects.ts";
import { minuteText, quoted, series } from "../sentences.ts";

export const MAX_NAMED_CASES = 3;
/** A running node records observations of itself daily. */
const OBSERVATION_VALID_DAYS = 2;

export const NOT_REVIEWED = "has not been reviewed";

export interface Examined extends Subjects {
	readonly log: Evidence;
	readonly law: Law;
}

export interface Check {
	/** `cfg.*` configuration, `log.*` entries, `meas.*` measurements, `inv.*` inventories. */
	readonly evidence: `${"cfg" | "log" | "meas" | "inv"}.${string}`;
	/** States exactly what `cases` tests. */
	readonly text: string;
	/** The finding to report when there are no cases. */
	readonly none: string;
	/**
	 * The finding to report when all cases pass.
	 * @param subjects one or several of them, so no verb may agree with it
	 */
	holds(subjects: string): string;
	/** Set if the cases depend on the law. Other checks run once for all laws. */
	readonly byLaw?: true;
	cases(examined: Examined): readonly Case[];
}

export type Citation = { readonly index: number } | EntryRange | undefined;

/** `subject` and `reason` are the subject and the predicate of one sentence. */
export interface Case {
	readonly outcome: CheckResult["outcome"];
	readonly subject: string;
	readonly reason?: string;
	/** A sentence that the reader must see although the case passed. */
	readonly remark?: string;
	readonly cited: readonly Citation[];
}

/** A description of the problem, or false if there is none. */
export type Problem = string | false;

export function judged(subject: string, problem: Problem, ...cited: Citation[]): Case {
	return problem === false
		? { outcome: "passed", subject, cited }
		: { outcome: "failed", subject, reason: problem, cited };
}

export function unknown(subject: string, reason: string, ...cited: Citation[]): Case {
	return { outcome: "no_evidence", subject, reason, cited };
}

/** A subject with a user-chosen name, such as `dataset “heart”`. */
export function named(kind: string, name: string): string {
	return `${kind} ${quoted(name)}`;
}

/** Returns a problem that lists the items found, or false if there are none. */
export function anyOf(found: readonly string[], predicate: (list: string) => string): Problem {
	return found.length > 0 && predicate(series(found.map(quoted), MAX_NAMED_CASES));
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
	if (type.startsWith("observed.") && isStale(log, latest)) {
		const stale = `last observed this on ${minuteText(latest.time)}, too long ago to count as evidence`;
		return [unknown("the node", stale, latest)];
	}
	const problem = problemOf(latest);
	if (problem !== false) return [judged("the node", problem, latest)];
	const earlier = log.inPeriod(type).findLast((entry) => problemOf(entry) !== false);
	if (earlier === undefined) return [judged("the node", false, latest)];
	const remark = `This was not yet so on ${minuteText(earlier.time)}.`;
	return [{ ...judged("the node", false, earlier, latest), remark }];
}

export function isStale(log: Evidence, observation: { readonly time: string }): boolean {
	return log.daysSince(observation.time) > OBSERVATION_VALID_DAYS;
}
