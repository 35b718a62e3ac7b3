/** Moments of vertically partitioned data, where organizations hold different columns of the same records. */
import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import { addVectors, boundedInputs, heldToZeros } from "../../arithmetic/bounds.ts";
import { type Bits, isAtLeast, isEqual, not } from "../../arithmetic/comparison.ts";
import { overRoots } from "../../arithmetic/division.ts";
import { sumsOfSquares, transposed } from "../../arithmetic/matrices.ts";
import { Numbers } from "../../arithmetic/numbers.ts";
import { upperPairs } from "../../arithmetic/semidefinite.ts";
import type { Opened } from "../../program.ts";
import { columnList, type Revealed } from "../../revealed.ts";
import type { StageCircuit } from "../../stageCircuit.ts";
import { JOINED_BITS, type Measure } from "../common/localMoments.ts";
import type { ValidatedMoments } from "../common/validatedMoments.ts";

/** Fourth powers of weights have four times as many bits, and must fit a comparison. */
const WEIGHT_BITS = 14;

/**
 * The moments of the joined table, and whether every column is fit for a result. Each organization shares a table of all
 * columns, in which those of others are 0; that is checked, as is the range of every value.
 */
export function joinedMoments(
	circuit: StageCircuit,
	columns: number,
	count: number,
	minimumRecords: number,
): ValidatedMoments & { readonly enough: Bits } {
	const unit = 2n ** BigInt(JOINED_BITS);
	const bits = (name: string) => boundedInputs(circuit, name, columns, { least: 0n, largest: 1n });
	const has = bits("has");
	const tables = boundedInputs(
		circuit,
		"table",
		count * columns,
		{ least: -unit, largest: unit },
		JOINED_BITS,
	);
	const byColumns = addVectors(
		tables.map((table, site) => heldToColumns(transposed(table, columns), has[site]!, site)),
	);
	const owners = addVectors(has);
	const sums = byColumns.sum(count);
	const fit = isEqual(owners, 1).times(areSpread(byColumns, sums, minimumRecords));
	const enough = isEqual(fit.sum(), columns);
	circuit.output("owners", owners.vector);
	circuit.output("fit", fit.vector);
	circuit.output("hasGaps", addVectors(bits("hasGaps")).times(enough).vector);
	const shape = { rows: columns, inner: count, columns };
	const products = byColumns.matrixTimes(transposed(byColumns, count), shape, 2 * JOINED_BITS);
	// The values of a column that several organizations claim may fall outside [-1, 1]. In that case all
	// moments are 0.
	const ifFit = (moments: Numbers) => moments.times(enough).within(-count, count);
	return {
		records: enough.scaled(BigInt(count)),
		sums: ifFit(sums),
		products: ifFit(products.at(upperPairs(columns).map(([i, j]) => i * columns + j))),
		tolerance: 0,
		enough,
	};
}

/**
 * Releases an organization's column-major table only if its unclaimed columns are zero. Otherwise it could
 * add values to another organization's column, and learn from the result. Rounds: 2.
 */
function heldToColumns(table: Numbers, has: Bits, site: number): Numbers {
	if (!table.circuit.checksInputs) return table;
	const strange = not(has).times(sumsOfSquares(table, has.length));
	return heldToZeros([table], strange.vector, site)[0]!;
}

/**
 * Returns whether each column's variance is spread over enough records. A correlation with a column that
 * marks one record would reveal that record's value in the other column. Let w be the deviations from the
 * mean, normalized to unit length. If k records are marked equally, the sum of w^4 is 1 / k, and under that
 * bound one record accounts for at most 1 / sqrt(k) of the variance. Rounds: 11, plus three comparisons.
 * @param byColumns column-major
 */
function areSpread(byColumns: Numbers, sums: Numbers, minimumRecords: number): Bits {
	const { circuit, length } = byColumns;
	const columns = sums.length;
	const count = length / columns;
	const bits = JOINED_BITS + Math.ceil(Math.log2(count)) + 2;
	const means = sums.timesPublic(1 / count, bits).shortened(JOINED_BITS);
	const deviations = byColumns.minus(means.repeated(count));
	// Values deviate less from their mean than from 0; the factor leaves room for the mean's rounding.
	const most = BigInt(2 * count) * byColumns.range.largest ** 2n;
	const squares = sumsOfSquares(deviations, columns);
	const ofColumn = Array.from({ length }, (_, i) => Math.floor(i / count));
	const weights = overRoots(
		deviations,
		new Numbers(circuit, squares.vector, squares.fraction, { least: 0n, largest: most }),
		[ofColumn],
		WEIGHT_BITS,
	).within(-1, 1);
	const fourths = sumsOfSquares(weights.times(weights, 2 * WEIGHT_BITS), columns);
	// The effect on the sum of the weights' rounding errors.
	const error = 2 ** (5 - WEIGHT_BITS) / Math.sqrt(minimumRecords);
	const threshold = BigInt(Math.floor(2 ** (4 * WEIGHT_BITS) * (1 / minimumRecords + error)));
	return not(isAtLeast(fourths.within(0, 2), [threshold]));
}

/** Describes the outputs that {@link joinedMoments} adds. */
export const JOINED_COLUMN_CHECKS: Revealed = {
	id: "column_checks",
	what: "for each column, how many organizations hold it, whether it has missing values, and whether a few records account for its variance",
};

/** The joined columns that prevent a result. */
export interface UnfitColumns {
	readonly columnsOfNobody: readonly string[];
	readonly columnsOfSeveral: readonly string[];
	/** Columns whose variance comes from only a few records. */
	readonly columnsOfFewRecords: readonly string[];
}

/** Returns the unusable columns to report instead of a result, or undefined if all are usable. */
export function unfitColumns({ outputs }: Opened, columns: readonly Measure[]): UnfitColumns | undefined {
	const { owners, fit } = outputs;
	if (owners === undefined || fit === undefined || fit.every((one) => one === 1n)) return undefined;
	const those = (areMeant: (place: number) => boolean) =>
		columns.filter((_, place) => areMeant(place)).map(({ column }) => column);
	return {
		columnsOfNobody: those((place) => owners[place]! < 1n),
		columnsOfSeveral: those((place) => owners[place]! > 1n),
		columnsOfFewRecords: those((place) => owners[place] === 1n && fit[place] !== 1n),
	};
}

/** Names the joined columns in which missing values were replaced. */
export function gapsWarning({ outputs }: Opened, columns: readonly Measure[]): AnswerWarning | false {
	const gappy = columns.filter((_, index) => (outputs.hasGaps?.[index] ?? 0n) > 0n);
	return (
		gappy.length > 0 && {
			code: "mpc.missing_values",
			message: `Missing values in ${columnList(gappy)} were replaced by the middle of the bounds, which biases the result. Register only complete records.`,
		}
	);
}
