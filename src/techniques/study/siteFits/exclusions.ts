import type { Finding } from "../contract/finding.ts";
import { createFinding } from "../findings/shared.ts";
import { isRefusal, withAdvice } from "../findings/table.ts";
import type { Design } from "../formula/types.ts";
import { factorPartitions } from "../regression/smallCounts.ts";

/** The codes of a site's error. The first is that of a site without rows, and the last that of any other refusal. */
const CAUSES = [
	"study.disclosive",
	"study.empty_level",
	"study.collinear",
	"study.separation",
	"study.not_converged",
	"study.outcome",
	"study.too_many_times",
	"study.failed",
] as const;

/** The verdict of a site that takes part. */
export const INCLUDED = [-1, 0] as const;
export const VERDICT_VALUES = INCLUDED.length;

/** For the disclosure statement: the cohort flow counts the rows of every site. */
export const EXCLUDED_RECORDS =
	"the numbers of complete and dropped records of all excluded organizations together, however small, which may be one organization's";

/** @throws the error, unless it refuses an analysis */
export function verdictOf(error: unknown, design: Design): number[] {
	if (!isRefusal(error)) throw error;
	const cause = (CAUSES as readonly string[]).indexOf(error.code);
	const { subject, terms } = error.facts as { subject?: string; terms?: string[] };
	return [
		cause < 0 ? CAUSES.length - 1 : cause,
		1 + subjectsOf(design).indexOf(subject ?? terms?.at(-1) ?? ""),
	];
}

/** Reads the verdict at the start of a site's values. Returns undefined if the site takes part. */
export function exclusionOf(
	[cause = 0, place = 0]: Iterable<number>,
	design: Design,
	smallestCell: number,
): Finding | undefined {
	if (cause === INCLUDED[0]) return undefined;
	const code = CAUSES[cause] ?? CAUSES.at(-1)!;
	const term = subjectsOf(design)[place - 1];
	if (code === "study.disclosive") return createFinding("study.disclosive/at_site", { term, smallestCell });
	return createFinding(`${code}/at_site`, { term });
}

export function exclusionWarnings(sites: readonly object[], advice: readonly Finding[]): Finding[] {
	const excluded = sites.filter((site) => "excluded" in site).length;
	if (excluded === 0) return [];
	const hasExternalTests = sites.some((site) => "excluded" in site && "performance" in site);
	return [
		withAdvice(
			createFinding("study.sites_excluded", { excluded, sites: sites.length, hasExternalTests }),
			advice,
		),
	];
}

function subjectsOf(design: Design): string[] {
	const { terms, response, offset, weights } = design;
	return [
		...factorPartitions(design).map(({ subject }) => subject),
		...[...terms, response, offset, weights].flatMap((one) => one?.name ?? []),
	];
}
