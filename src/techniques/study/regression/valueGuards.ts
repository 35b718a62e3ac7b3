/** The disclosure rules that need a variable's mean: numbers with only two values, and concentrated weights. */

import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { StudyTable } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import type { Frame } from "../formula/types.ts";
import { isBeyondBounds } from "./farValues.ts";
import { type Moments, momentsOf } from "./moments.ts";
import type { NearPair } from "./nearCopies.ts";
import { preciseSum } from "./preciseSum.ts";
import { isSmall, unitsByPart, type Variable } from "./smallCounts.ts";

/** A term such as `exp(x)` can have bounds that are far wider than its values. */
const MAX_MOMENT_SUMS = 8;
export const MAX_VALUE_GUARD_SUMS = MAX_MOMENT_SUMS + 3;

/** The complete rows of all participants. */
export interface Pool {
	readonly records: number;
	readonly organizations: number;
	readonly smallestCell: number;
	frameOf(table: StudyTable): Frame;
}

type Measured = Variable & Moments;

/** @throws AlthingError `study.underflow` */
export function* measure(variables: readonly Variable[], pool: Pool): Steps<ExactSum, Measured[]> {
	const samples = variables.map(({ bounds, at }) => ({
		count: pool.records,
		bounds,
		values(table: StudyTable) {
			const frame = pool.frameOf(table);
			return frame.y.map((_, row) => at(frame, row));
		},
	}));
	const moments = yield* momentsOf(samples, pool.organizations, MAX_MOMENT_SUMS);
	return moments.map(({ mean, spread, isFinal }, j) => {
		if (isFinal) return { ...variables[j]!, mean, spread };
		throw createRefusal("study.underflow/values", { column: variables[j]!.name });
	});
}

/**
 * Refuses a number that has two values, of which one is rare. It counts the units on each side of the mean. If one side
 * is small, a second sum shows whether all of the variance lies between the sides. A few values far outside the
 * bounds have the same effect, and have a finding of their own.
 * @param pairs the difference of two indicators is such a number too, and the first sum counts its rare value
 */
export function* refuseRareValues(
	variables: readonly Measured[],
	pairs: readonly NearPair[],
	pool: Pool,
): Steps<ExactSum, void> {
	const numbers = variables.filter(({ isIndicator, spread }) => !isIndicator && spread > 0);
	if (numbers.length + pairs.length === 0) return;
	const sidesOf = (frame: Frame, { at, mean }: Measured) => [
		...unitsByPart(frame, { parts: 2, partOf: (_, row) => Number(at(frame, row) > mean) }),
	];
	const sides = yield {
		name: "sides",
		length: 2 * numbers.length + pairs.length,
		span: "counts",
		local(table) {
			const frame = pool.frameOf(table);
			const differing = pairs.map((pair) => pair.countDiffering(frame));
			return Float64Array.from([...numbers.flatMap((one) => sidesOf(frame, one)), ...differing]);
		},
	};
	const copy = pairs.find((_, at) => isSmall(sides[2 * numbers.length + at]!, pool.smallestCell));
	if (copy) {
		const [subject, other] = copy.names;
		throw createRefusal("study.disclosive/near_copy", { subject, other, smallestCell: pool.smallestCell });
	}

	const lopsided = numbers.filter((_, j) =>
		sides.subarray(2 * j, 2 * j + 2).some((side) => isSmall(side, pool.smallestCell)),
	);
	const [rare] = yield* findTwoValued(lopsided, pool);
	if (rare === undefined) return;

	const facts = { subject: rare.name, smallestCell: pool.smallestCell };
	if (rare.sideMeans.some((value) => isBeyondBounds(value, rare.bounds, 1)))
		throw createRefusal("study.disclosive/far_values", facts);
	throw createRefusal("study.disclosive/rare_value", facts);
}

/** Returns the numbers whose variance lies almost wholly between the two sides of their mean. It takes at most one sum. */
export function* findTwoValued(
	numbers: readonly Measured[],
	pool: Pool,
): Steps<ExactSum, (Measured & { readonly sideMeans: readonly number[] })[]> {
	if (numbers.length === 0) return [];
	const local = (table: StudyTable) =>
		Float64Array.from(numbers.flatMap((one) => upperSide(pool.frameOf(table), one)));
	const sum = { name: "upper sides", length: 2 * numbers.length, span: pool.records, local };
	const { total } = yield* preciseSum(sum, pool.organizations);

	return numbers.flatMap((one, j) => {
		const { mean, spread } = one;
		const above = Math.round(total[2 * j]!);
		const shareBetween = total[2 * j + 1]! ** 2 / (above * (pool.records - above));
		if (!(shareBetween > 1 - 1e-4)) return [];
		const sideMeans = [above, above - pool.records].map((rows) => mean + (spread * total[2 * j + 1]!) / rows);
		return [{ ...one, sideMeans }];
	});
}

/** Returns the number of rows above the mean, and the sum of their standardized values. */
function upperSide(frame: Frame, { at, mean, spread }: Measured): [number, number] {
	let count = 0;
	let sum = 0;
	for (let row = 0; row < frame.rows; row++) {
		if (at(frame, row) <= mean) continue;
		count++;
		sum += (at(frame, row) - mean) / spread;
	}
	return [count, sum];
}

/** Refuses weights under which Kish's effective number of units is below the smallest cell. */
export function* refuseConcentratedWeights({ name, mean }: Measured, pool: Pool): Steps<ExactSum, void> {
	const local = (table: StudyTable) => {
		const { unitStarts, weight } = pool.frameOf(table);
		let squares = 0;
		for (let unit = 0; unit + 1 < unitStarts.length; unit++) {
			let own = 0;
			for (let row = unitStarts[unit]!; row < unitStarts[unit + 1]!; row++) own += weight[row]!;
			squares += (own / (mean * pool.records)) ** 2;
		}
		return Float64Array.of(squares);
	};
	const { total } = yield* preciseSum({ name: "weights", length: 1, span: 2, local }, pool.organizations);
	if (total[0]! * pool.smallestCell <= 1 + 1e-9) return;
	throw createRefusal("study.disclosive/weights", { subject: name, smallestCell: pool.smallestCell });
}
