/** Turns the cases of a check into its outcome, its finding and the entries that it cites. */

import type { CheckResult, EntryRange } from "../assessment.ts";
import { counted, sentence, series } from "../sentences.ts";
import { type Case, type Check, type Citation, type Examined, MAX_NAMED_CASES } from "./check.ts";

const MAX_CITED_RANGES = 8;

/**
 * Why a check has its outcome. `will_fail` and `unused` are a failure and a pass on a node without records or
 * without use of them. Controls apply to processing, so settings alone are not evidence.
 */
export type Ground = "none" | "unknown" | "failed" | "will_fail" | "passed" | "unused";

interface Verdict extends Pick<CheckResult, "outcome" | "finding" | "entries"> {
	readonly ground: Ground;
}

/** The worst outcome among a check's cases, with the cases that have it. */
export function verdictOf(check: Check, examined: Examined): Verdict {
	const { failed, no_evidence, passed } = Object.groupBy(check.cases(examined), ({ outcome }) => outcome);
	const cases = failed ?? no_evidence ?? passed;
	if (cases === undefined)
		return { ground: "none", outcome: "no_evidence", finding: check.none, entries: [] };
	const ground = groundOf(cases[0]!.outcome, examined);
	return {
		ground,
		outcome: ground === "failed" || ground === "passed" ? ground : "no_evidence",
		finding: findingOf(check, cases, ground),
		entries: rangesOf(cases.flatMap(({ cited }) => cited)),
	};
}

function groundOf(outcome: Case["outcome"], { log, activities }: Examined): Ground {
	if (outcome === "no_evidence") return "unknown";
	if (outcome === "passed") return activities.length === 0 ? "unused" : "passed";
	return log.activities.size + log.all("data.added").length === 0 ? "will_fail" : "failed";
}

function findingOf(check: Check, cases: readonly Case[], ground: Ground): string {
	// A member that took part in several jobs, for example, has several equal cases.
	const distinct = [...new Map(cases.map((one) => [`${one.subject}: ${one.reason}`, one])).values()];
	if (ground === "passed" || ground === "unused") {
		const subjects = distinct.map(({ subject }) => subject);
		return [
			check.holds(series(subjects, MAX_NAMED_CASES)),
			...firstSentences(distinct.flatMap(({ remark }) => remark ?? [])),
			...(ground === "unused" ? ["This is not evidence yet, because no records were used in scope."] : []),
		].join(" ");
	}
	const problems = distinct.map(({ subject, reason }) => sentence(`${subject} ${reason}`));
	return [
		...firstSentences(problems),
		...(ground === "will_fail" ? ["This check will fail once the node has records."] : []),
	].join(" ");
}

function firstSentences(sentences: readonly string[]): string[] {
	const more = sentences.length - MAX_NAMED_CASES;
	const rest = more > 0 ? [`The log has ${counted(more, "more such case")}.`] : [];
	return [...sentences.slice(0, MAX_NAMED_CASES), ...rest];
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
