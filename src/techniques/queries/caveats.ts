/** The warnings on a query's answer. They depend only on the query, the schema and the noisy answer. */

import { type Bounds, columnsOf, dayOf, isDated } from "../../data/features/featureColumns.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { type ContributionBounds, contributionBoundsOf } from "../../jobs/keys/contributionBounds.ts";
import { recordCap } from "../../jobs/keys/recordCap.ts";
import { type AnswerWarning, warningsField, warningsIn } from "../../jobs/results/answerWarnings.ts";
import { boundedRowsText } from "../../jobs/results/personText.ts";
import type { Caveats, QueryAnswer } from "./answer.ts";
import type { Estimate } from "./estimate.ts";
import type { QueryRelease, ReleasedAnswer } from "./release.ts";
import type { QueryOf, QuerySpec } from "./spec.ts";
import { sumScale } from "./values.ts";

/** An answer with the bounds on its values and on each person's contribution, and warnings where they can bias it. */
export function withCaveats(answer: QueryAnswer, query: QuerySpec, schema: DatasetSchema): QueryAnswer {
	const person = contributionBoundsOf(query.privacy);
	return {
		...answer,
		...("bounds" in query && { clampedTo: query.bounds }),
		...(person && { person }),
		...warningsField([
			...warningsIn(answer),
			"bounds" in query && narrowBounds(query, schema),
			"bounds" in query && wideBounds(answer, query),
			person && boundedPersons(query, person),
		]),
	};
}

/** Twice the six standard deviations that hold nearly all of a normal column. */
export const WIDE_DEVIATIONS = 12;

/** Warns if a variance shows that its bounds are far too wide, and its noise exceeds a normal sample's error. */
function wideBounds(
	answer: QueryAnswer,
	{ column, bounds: [low, high] }: { readonly column: string; readonly bounds: Bounds },
): AnswerWarning | false {
	if (answer.kind !== "variance" || answer.estimate === null) return false;
	const { value, standardError, interval } = answer.estimate;
	return (
		high - low > WIDE_DEVIATIONS * Math.sqrt(interval[1]) &&
		standardError > value * Math.sqrt(2 / answer.records.value) && {
			code: "query.wide_bounds",
			message: `Noise dominates the error of this variance, because the bounds ${low} to ${high} are far wider than the spread of ${column}. Ask with the range that you expect as the bounds: half the width leaves about a quarter of the noise.`,
		}
	);
}

/** The warning that an answer describes the bounded contributions. Whether a bound took effect is not revealed. */
export function boundedPersons(
	query:
		| Pick<QueryOf<"sum">, "kind" | "column" | "bounds">
		| { readonly kind: Exclude<QuerySpec["kind"] | QueryRelease["queries"][number]["kind"], "sum"> },
	bounds: ContributionBounds,
): AnswerWarning | false {
	if (query.kind === "persons" || query.kind === "rowsPerPerson") return false;
	const message =
		query.kind === "sum"
			? `Each person's total of ${query.column} counts as at most ${bounds.rowsPerPerson * sumScale(query)} in absolute value. If there are larger totals, the sum is biased and its interval does not show it.`
			: `The answer describes ${boundedRowsText(bounds)}, drawn at random. If some persons have more rows, it differs from the answer on all rows, and the intervals show neither that bias nor the variation between draws.`;
	return { code: "query.bounded_rows", message };
}

/** A count that was truncated at the cap ends up above it or within this many standard errors of it. */
const CAP_MARGIN_ERRORS = 5;

/**
 * Adds a warning to an answer whose totals reach the cap, if it comes from a version that truncated each
 * organization's sums there.
 */
export function withTruncationWarning(answer: QueryAnswer, query: QuerySpec): QueryAnswer {
	const cap = recordCap(query.maximumRecordsPerSite, {});
	const total = largestTotal(answer);
	const perRecord = query.kind === "sum" ? sumScale(query) : 1;
	if (
		total === undefined ||
		Math.abs(total.value) + CAP_MARGIN_ERRORS * total.standardError < cap * perRecord
	)
		return answer;
	const message = `An earlier version computed this answer, and cut each organization's counts and sums at ${cap} records. If an organization had more, the answer is wrong and its interval does not show it. Submit the query again.`;
	return { ...answer, warnings: [{ code: "query.truncated", message }] };
}

/** The total that reaches the cap first. */
function largestTotal(answer: QueryAnswer): Omit<Estimate, "interval"> | undefined {
	switch (answer.kind) {
		case "count":
			return answer.count;
		case "sum":
			return answer.sum;
		case "persons":
		case "rowsPerPerson":
			return answer.persons;
		case "histogram":
		case "contingencyTable":
			return { ...answer, value: answer.counts.reduce((a, b) => Math.max(a, b)) };
		case "columns":
			return undefined;
		case "topK":
			return answer.top[0]?.count;
		default:
			return answer.records;
	}
}

/** The warnings for the answers of a release, and its bounds on each person's contribution. */
export function releaseCaveats(
	answers: readonly ReleasedAnswer[],
	{ queries, privacy = {} }: QueryRelease,
	schema: DatasetSchema,
): Caveats {
	const person = contributionBoundsOf(privacy);
	const bounded = queries.flatMap((query) => (person && boundedPersons(query, person)) || []);
	return {
		...(person && { person }),
		...warningsField([
			...queries.flatMap((query, index) => [
				"bounds" in query && narrowBounds(query, schema),
				"answers" in query && atEndOfAnswers(query, answers[index]!, index),
			]),
			...new Map(bounded.map((warning) => [warning.message, warning])).values(),
		]),
	};
}

/** The warning for bounds that are narrower than the column's bounds in the schema. */
export function narrowBounds(
	{ column, bounds: [low, high] }: { readonly column: string; readonly bounds: Bounds },
	schema: DatasetSchema,
): AnswerWarning | false {
	const [least, largest] = schemaBounds(schema, column) ?? [low, high];
	return (
		(low > least || high < largest) && {
			code: "query.clamped",
			message: `Values of ${column} outside ${low} to ${high} count as the nearest bound, but the schema allows ${least} to ${largest}. If there are such values, the answer is biased and its interval does not show it.`,
		}
	);
}

function schemaBounds({ label, features }: DatasetSchema, name: string): Bounds | undefined {
	if (label.kind === "number" && label.column === name) return label.bounds;
	const column = columnsOf(features).find((one) => one.name === name);
	// A schema that only counts its columns has no names, so the column can be any of them.
	if (column === undefined && "count" in features) {
		const ends = features.bounds.flat();
		return [ends.reduce((a, b) => Math.min(a, b)), ends.reduce((a, b) => Math.max(a, b))];
	}
	if (isDated(column)) return [dayOf(column.bounds[0]), dayOf(column.bounds[1])];
	return column?.kind === "number" ? column.bounds : undefined;
}

/** The exponential mechanism returns an end of the candidates for any true value beyond it. */
function atEndOfAnswers(
	query: Extract<QueryRelease["queries"][number], { readonly answers: object }>,
	{ answer, error95 }: ReleasedAnswer,
	index: number,
): AnswerWarning | false {
	const { least, largest, step } = query.answers;
	// Twice the 95 % error, so that a true value beyond the end is flagged almost always.
	const isNear = (end: number) => Math.abs(Number(answer) - end) <= step + 2 * error95;
	const canBeLower = least > 0 || (query.kind === "sum" && query.bounds[0] < 0);
	return (
		(isNear(largest) || (canBeLower && isNear(least))) && {
			code: "query.outside_answers",
			message: `The answer to query ${index + 1} is near an end of its candidate answers (${least} to ${largest}), so the true value may be far beyond that end. Widen \`answers\`.`,
		}
	);
}
