/** Why a site is excluded. It tells the others with two numbers: a cause, and the term at fault. */
import { AlthingError } from "../../../../crypto/error.ts";
import type { AnswerWarning } from "../../../jobs/results/answerWarnings.ts";
import type { ExcludedSite } from "../contract/answer.ts";
import type { Design } from "../formula/types.ts";
import { factorPartitions } from "../regression/smallCounts.ts";

/** By the code of the site's error. The first is that of a site without rows, and the last that of any other refusal. */
const CAUSES = [
	["study.disclosive", "It has too few records, persons or events for this model."],
	["study.empty_level", "It lacks the reference level of a factor, or has only one level."],
	["study.collinear", "A term is constant there, or follows from others."],
	["study.separation", "It has no finite estimate, because a term predicts the outcome perfectly."],
	["study.not_converged", "Its fit did not converge."],
	["study.outcome", "Its outcome is constant, or has values that the model cannot have."],
	["study.too_many_times", "It streams its records, and has too many distinct event times."],
	["study.failed", "Its records have values that the fit cannot use, such as extreme ones."],
] as const;

/** The verdict of a site that takes part. */
export const INCLUDED = [-1, 0] as const;
export const VERDICT_VALUES = INCLUDED.length;

/** For the disclosure statement: the cohort flow counts the rows of every site. */
export const EXCLUDED_RECORDS =
	"the numbers of complete and dropped records of all excluded organizations together, however small, which may be one organization's";

export function isRefusal(error: unknown): error is AlthingError {
	return error instanceof AlthingError && error.code.startsWith("study.");
}

/** @throws the error, unless it refuses an analysis */
export function verdictOf(error: unknown, design: Design): number[] {
	if (!isRefusal(error)) throw error;
	const cause = CAUSES.findIndex(([code]) => code === error.code);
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
): ExcludedSite["excluded"] | undefined {
	if (cause === INCLUDED[0]) return undefined;
	const [code, reason] = CAUSES[cause] ?? CAUSES.at(-1)!;
	const subject = subjectsOf(design)[place - 1];
	if (subject === undefined) return { code, reason };
	if (code !== "study.disclosive") return { code, reason: `${reason} See "${subject}".` };
	return {
		code,
		reason: `A level or value of "${subject}" has fewer than ${smallestCell} records or persons there.`,
	};
}

/** @param advice is absent before revision 4 */
export function exclusionWarnings(
	sites: readonly object[],
	advice = "Merge rare levels or remove terms to include more.",
): AnswerWarning[] {
	const count = sites.filter((site) => "excluded" in site).length;
	if (count === 0) return [];
	const results = sites.some((site) => "excluded" in site && "performance" in site) ? "fits" : "results";
	const message = `${count} of ${sites.length} sites ${count === 1 ? "is" : "are"} excluded, so the ${results} describe only the others. The table of sites says why. ${advice}`;
	return [{ code: "study.sites_excluded", message }];
}

function subjectsOf(design: Design): string[] {
	const { terms, response, offset, weights } = design;
	return [
		...factorPartitions(design).map(({ subject }) => subject),
		...[...terms, response, offset, weights].flatMap((one) => one?.name ?? []),
	];
}
