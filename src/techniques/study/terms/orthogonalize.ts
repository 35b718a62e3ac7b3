/** Finds the columns of R's `poly()`. They follow from the Cholesky factor of the powers' sums of products. */
import { log2, pow } from "#src/statistics/elementary.ts";
import { cholesky, invertLower } from "#src/statistics/matrices.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { PolynomialTerm } from "../contract/modelTerms.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import { powerBounds } from "../formula/intervals.ts";
import type { Polynomial } from "../formula/polynomials.ts";
import { momentsOf, type Sample } from "../regression/moments.ts";
import { roundFactor, roundTo } from "../rounding.ts";
import { countSum } from "./knots.ts";

/** Two series of moments and a count take no more sums than the knots of a spline. */
const MAX_MOMENT_SUMS = 8;
/** Kish's effective number of units in the sum of the highest power. With fewer, that sum gives the most extreme value. */
const MIN_EFFECTIVE_UNITS = 3;

/**
 * Like R, it uses every value, even of an incomplete row. Exact moments would give the counts of rare values, and by
 * subtraction the values of dropped rows, so they are rounded in steps of what a smallest cell contributes.
 * @throws AlthingError `study.disclosive`
 */
export function* orthogonalize(
	{ x, described }: Polynomial,
	{ smallestCell, organizations }: StudySetting,
): Steps<ExactSum, PolynomialTerm> {
	const refusal = createRefusal("study.disclosive/polynomial", { spline: described.term });
	const finite = (table: StudyTable) =>
		x.values(table).map((one) => (Number.isFinite(one) ? one : Number.NaN));
	const [count = 0, units = 0] = yield countSum(finite);
	if (units < smallestCell) throw refusal;

	const values = (table: StudyTable) => x.values(table).filter(Number.isFinite);
	const measure = (samples: Sample[]) => momentsOf(samples, organizations.length, MAX_MOMENT_SUMS);
	const [first] = yield* measure([{ count, bounds: x.bounds, values }]);
	if (first!.spread === 0) throw refusal;
	const unit = pow(2, Math.round(log2(first!.spread)));
	const center = roundTo(first!.mean, unit);

	const size = described.columns.length + 1;
	const powers = Array.from({ length: 2 * size - 1 }, (_, power) => ({
		count,
		bounds: powerBounds([-unit, unit], [power, power]),
		values: (table: StudyTable) => values(table).map((value) => pow(value - center, power)),
	}));
	const moments = yield* measure(powers);
	const products = new Float64Array(size * size).map(
		(_, at) => count * moments[Math.floor(at / size) + (at % size)]!.mean,
	);
	const lower = cholesky(products, 1e-7);
	const { mean, spread } = moments.at(-1)!;
	if (lower === undefined || units < MIN_EFFECTIVE_UNITS * (1 + (spread / mean) ** 2)) throw refusal;

	const inverse = invertLower(roundFactor(lower, () => pow(2, Math.ceil(log2(smallestCell / units)))));
	const columns = described.columns.map((row, at) =>
		row.map((_, power) => inverse[(at + 1) * size + power]!),
	);
	return { ...described, center, columns };
}
