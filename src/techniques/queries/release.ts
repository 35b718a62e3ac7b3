/**
 * Private query release: the exponential mechanism answers each query of a list from a public set of
 * candidates, and the queries share one pure epsilon. It runs at one organization only, because secure
 * aggregation yields only noisy sums (plan.ts).
 *
 * A candidate's score is minus its distance to the true answer, in integers, so one record moves the score no
 * more than it moves the answer. The score of a most frequent category is its count, and the score of a
 * quantile is minus its distance in ranks. A person moves a score as far as their bounded rows do together.
 */
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { contributedRows, countNorms, matchingRows } from "../../data/persons/contributions.ts";
import { contributionBoundsOf } from "../../jobs/keys/contributionBounds.ts";
import { unitContradiction, unitKeys } from "../../jobs/keys/privacyUnit.ts";
import { composed, type PrivacyEvent } from "../../privacy/accounting/events.ts";
import { VALUE_STEPS } from "../../privacy/kernel/cells.ts";
import { exponentialMechanism } from "../../privacy/mechanisms/exponential.ts";
import { privateQuantile } from "../../privacy/mechanisms/privateQuantile.ts";
import { RandomWords } from "../../privacy/samplers/randomWords.ts";
import { cellOf, numberOf, type QueryRecords, rowFilter } from "./records.ts";
import { largestRowCount, ROW_COUNT_CELLS, rowCountCell } from "./rowCounts.ts";
import { boundsSchema, categoricalSchema, columnName, parsedQuery, whereSchema } from "./spec.ts";
import { sumRecords } from "./streamedSums.ts";
import { sumScale } from "./values.ts";

/**
 * The maximum number of candidate answers across all queries of a release. Each costs one exponential at a
 * few hundred bits of precision.
 */
const MAX_ANSWERS = 262_144;

const answersSchema = z
	.strictObject({ least: z.number(), largest: z.number(), step: z.number().positive() })
	.refine(({ least, largest }) => least < largest, "largest must be above least")
	.refine(({ least, largest, step }) => (largest - least) / step <= 65_535, "at most 65,536 answers")
	.describe("The public candidate answers: `least`, `least` + `step` and so on, up to `largest`.");

const common = {
	where: whereSchema,
	weight: z
		.number()
		.positive()
		.max(1e6)
		.default(1)
		.describe("This query's share of epsilon, relative to the other queries' weights."),
};

const questionSchema = z.discriminatedUnion("kind", [
	z.strictObject({ kind: z.literal("count"), answers: answersSchema, ...common }),
	z.strictObject({
		kind: z.literal("sum"),
		column: columnName,
		bounds: boundsSchema,
		answers: answersSchema,
		...common,
	}),
	z.strictObject({ kind: z.literal("mode"), by: categoricalSchema, ...common }),
	z.strictObject({
		kind: z.literal("quantile"),
		column: columnName,
		bounds: boundsSchema,
		fraction: z.number().gt(0).lt(1),
		...common,
	}),
	z.strictObject({
		kind: z.literal("rowsPerPerson").describe("A quantile of the number of matching rows per person."),
		fraction: z.number().gt(0).lt(1).default(0.5).describe("The quantile, as a fraction."),
		...common,
	}),
]);

type ReleaseQuery = z.infer<typeof questionSchema>;

/** The schema of a set of queries that are answered together. It rejects unknown keys. */
export const queryReleaseSchema = z.strictObject({
	epsilon: z.number().min(1e-3).max(100).describe("The total epsilon of all queries."),
	privacy: z
		.strictObject(unitKeys)
		.optional()
		.describe("The unit of privacy of all queries. `rowsPerPerson` is 1 by default."),
	queries: z
		.array(questionSchema)
		.min(1)
		.max(1000)
		.refine(
			(queries) => queries.reduce((total, query) => total + answerCount(query), 0) <= MAX_ANSWERS,
			`the queries may have at most ${MAX_ANSWERS} candidate answers in total`,
		),
});

export type QueryRelease = z.infer<typeof queryReleaseSchema>;

/**
 * Parses a release from an untrusted object and fills in defaults.
 * @throws AlthingError `query.invalid` naming each invalid key
 */
export function parseQueryRelease(value: unknown): QueryRelease {
	return parsedQuery(value, queryReleaseSchema, ({ privacy = {}, queries }) =>
		privacy.unit !== "person" && queries.some(({ kind }) => kind === "rowsPerPerson")
			? "The kind rowsPerPerson requires privacy.unit person."
			: unitContradiction(privacy),
	);
}

/**
 * Returns the number of public candidate answers of a query. A quantile's number of candidates depends on the
 * records.
 */
function answerCount(query: ReleaseQuery): number {
	if ("answers" in query) return stepsOf(query.answers);
	return "by" in query ? query.by.categories.length : 0;
}

function stepsOf({ least, largest, step }: z.infer<typeof answersSchema>): number {
	return Math.floor((largest - least) / step) + 1;
}

export interface ReleasedAnswer {
	readonly kind: ReleaseQuery["kind"];
	readonly answer: number | string;
	/** The privacy cost of this answer. */
	readonly event: PrivacyEvent;
	/**
	 * With 95% probability, the answer is within this distance of the true value, provided that value is in the
	 * domain. It is in ranks for a quantile, in records for the mode, and otherwise in the answer's unit.
	 */
	readonly error95: number;
}

/** A prepared query, whose privacy cost is known before any record is read. */
interface Selection {
	readonly event: PrivacyEvent;
	readonly error95: number;
	readonly answer: (records: QueryRecords) => number | string;
}

/** Returns the composed privacy event of all queries. Charge it before calling {@link releaseQueries}. */
export function releaseEvent(release: QueryRelease): PrivacyEvent {
	return composed(...selectionsOf(release, new RandomWords()).map(({ event }) => event));
}

/** @throws AlthingError `query.unknown_column`, `query.not_numeric`, `query.not_categorical` */
export function releaseQueries(
	records: QueryRecords,
	release: QueryRelease,
	words: RandomWords = new RandomWords(),
): ReleasedAnswer[] {
	return selectionsOf(release, words).map(({ event, error95, answer }, index) => ({
		kind: release.queries[index]!.kind,
		answer: answer(records),
		event,
		error95,
	}));
}

/** What the selection of one query's answer depends on, besides the query. */
interface Share {
	readonly epsilon: number;
	readonly privacy: QueryRelease["privacy"];
	/** The number of records that one unit of privacy weighs as. */
	readonly records: number;
	readonly words: RandomWords;
}

function selectionsOf({ epsilon, queries, privacy }: QueryRelease, words: RandomWords): Selection[] {
	const total = queries.reduce((sum, { weight }) => sum + weight, 0);
	const { rowsPerPerson = 1, sitesPerPerson = 1 } = privacy ?? {};
	return queries.map((query) =>
		selectionOf(query, {
			// Round each query's share down, so that the total does not exceed epsilon.
			epsilon: ((epsilon * query.weight) / total) * (1 - 2 ** -40),
			privacy,
			records: sitesPerPerson * (query.kind === "rowsPerPerson" ? 1 : rowsPerPerson),
			words,
		}),
	);
}

function selectionOf(query: ReleaseQuery, share: Share): Selection {
	const { epsilon, privacy, words } = share;
	switch (query.kind) {
		case "count":
		case "sum":
			return nearestAnswer(query, share);
		case "mode": {
			const { categories } = query.by;
			const mechanism = exponentialMechanism({ epsilon, sensitivity: share.records, monotone: true }, words);
			return {
				event: mechanism.event,
				error95: (share.records * Math.log(categories.length / 0.05)) / epsilon,
				answer: (records) => {
					const [meets, cell] = [rowFilter(records, query.where), cellOf(records, query.by)];
					const counts = new Float64Array(categories.length);
					for (const row of usedRows(records, privacy, (row) => meets(row) && cell(row) >= 0))
						counts[cell(row)]!++;
					return String(categories[mechanism.select(counts)]!);
				},
			};
		}
		case "quantile": {
			const { fraction, bounds } = query;
			const quantile = privateQuantile({ epsilon, fraction, bounds, valuesPerUnit: share.records }, words);
			return {
				event: quantile.event,
				error95: quantile.rankError95,
				answer: (records) => {
					const meets = rowFilter(records, query.where, [query.column]);
					const value = numberOf(records, query.column);
					return quantile.select(Float64Array.from(usedRows(records, privacy, meets), value));
				},
			};
		}
		case "rowsPerPerson": {
			const grid = { bounds: [0, ROW_COUNT_CELLS], gridCells: ROW_COUNT_CELLS } as const;
			const { fraction } = query;
			const quantile = privateQuantile({ epsilon, fraction, ...grid, valuesPerUnit: share.records }, words);
			return {
				event: quantile.event,
				error95: quantile.rankError95,
				answer: (records) => {
					const persons = matchingRows(records.dataset, rowFilter(records, query.where));
					const cells = Float64Array.from(persons, (rows) => rowCountCell(rows.length));
					return largestRowCount(Math.floor(quantile.select(cells)));
				},
			};
		}
	}
}

/** Returns the matching rows, bounded for each person if that is the unit of privacy. */
function usedRows(
	{ dataset }: QueryRecords,
	privacy: Share["privacy"],
	meets: (row: number) => boolean,
): number[] {
	const bounds = contributionBoundsOf(privacy ?? {});
	if (bounds === undefined) return Array.from({ length: dataset.rows }, (_, row) => row).filter(meets);
	return [...contributedRows(dataset, bounds, (row) => (meets(row) ? 0 : -1))].flat();
}

/** Candidates and true values stay within this many steps, which keeps scores below 2^51. */
const FARTHEST_STEPS = 2 ** 50;

/**
 * Selects an answer near a value that one record moves by `unit`, in steps of unit / VALUE_STEPS. The probability of
 * landing t farther away than the nearest candidate is at most 2 exp(-eta t) / (1 - exp(-eta L / 2)), where L
 * is the width of the domain. The bound divides two geometric tails by the mass of at least half the domain.
 */
function nearestAnswer(
	query: Extract<ReleaseQuery, { kind: "count" | "sum" }>,
	{ epsilon, privacy, records: weight, words }: Share,
): Selection {
	const { answers } = query;
	const unit = query.kind === "sum" ? sumScale(query) : 1;
	const { least, largest, step } = answers;
	const mechanism = exponentialMechanism(
		{ epsilon, sensitivity: weight * VALUE_STEPS, monotone: false },
		words,
	);
	const toSteps = (answer: number) => Math.round((answer / unit) * VALUE_STEPS);
	if (![least, largest].every((end) => Math.abs(toSteps(end)) <= FARTHEST_STEPS)) {
		throw new AlthingError(
			"query.bad_domain",
			`The candidate answers from ${least} to ${largest} are too large compared with one record's contribution (${unit}). Choose a range that can contain the answer.`,
		);
	}
	const rate = epsilon / (2 * weight * unit);
	return {
		event: mechanism.event,
		error95: step / 2 + Math.log(40 / -Math.expm1((-rate * (largest - least)) / 2)) / rate,
		answer: (records) => {
			const norms = countNorms({ rowsPerPerson: privacy?.rowsPerPerson ?? 1 });
			const layout = { kind: "rows", sections: [{ length: 1 }], grain: 1, ...norms } as const;
			const trueSteps = sumRecords(records, { ...query, privacy }, { layout }).totals[0]!;
			// Clamping does not increase the sensitivity, and it keeps every distance small enough to be a score.
			const truth = Math.max(-FARTHEST_STEPS, Math.min(FARTHEST_STEPS, trueSteps));
			const candidates = Float64Array.from({ length: stepsOf(answers) }, (_, index) => least + index * step);
			return candidates[mechanism.select(candidates.map((one) => -Math.abs(toSteps(one) - truth)))]!;
		},
	};
}
