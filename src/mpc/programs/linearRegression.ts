/**
 * Least squares over the records of all sites. The equations are solved on shares, in terms of correlations, and what a
 * regression's table has is opened: mean and standard deviation of each column, coefficients, standard errors, R squared.
 */
import { z } from "zod";
import { rangeOf } from "../../queries/siteVector.ts";
import { nearest } from "../arithmetic/comparison.ts";
import { inverse } from "../arithmetic/inverse.ts";
import { Numbers } from "../arithmetic/numbers.ts";
import type { Opened, Program } from "../program.ts";
import { columnList, ROUNDING_TRACE, thresholdBit } from "../revealed.ts";
import type { StageCircuit } from "../stageCircuit.ts";
import {
	correlationsOf,
	type Measure,
	measure,
	measures,
	noisedMoment,
	openNoised,
	pairsOf,
	revealedMoments,
	siteInputs,
	sumColumns,
	unfitColumns,
} from "./columnSums.ts";
import { withSpread } from "./noiseSpread.ts";
import { groupKeys } from "./recordGroups.ts";
import { diagonalOf, VALUE_BITS } from "./validatedMoments.ts";

const schema = z
	.strictObject({
		name: z.literal("linear_regression"),
		target: measure.describe("column that is explained, with public bounds"),
		features: measures.min(1).describe("columns that explain it"),
		ridge: z
			.number()
			.min(1e-4)
			.max(1)
			.default(1e-3)
			.describe(
				"added to each column's correlation with itself, so that columns that tell the same have an answer",
			),
		...groupKeys,
		maximumRecordsPerSite: groupKeys.maximumRecordsPerSite.default(50_000),
	})
	.refine(
		({ target, features }) => features.every(({ column }) => column !== target.column),
		"the target cannot explain itself",
	);
type Choice = z.infer<typeof schema>;

/** So that an inverse of 1 / ridge has room. */
const WORKING_BITS = 24;
const OPENED_BITS = 18;

export const linearRegression: Program<Choice> = {
	name: "linear_regression",
	summary: "how one column follows from others: coefficients, standard errors and R squared",
	schema,
	field: "p127",
	stages: (choice) => [
		(circuit) => {
			if (circuit.isPrivate) openNoised(circuit, choice.features.length + 1);
			else openSolution(circuit, choice);
		},
	],
	inputs: (choice, records, inputs) => siteInputs(columnsOf(choice), choice, records, inputs),
	revealed(choice, isPrivate) {
		if (isPrivate) return [revealedMoments(columnsOf(choice))];
		const { target, features, minimumRecords } = choice;
		return [
			{
				id: "result",
				what: `the coefficients, standard errors and R squared of the regression of ${target.column} on ${columnList(features)}; with few features, the correlations among the columns follow from these`,
				minimumRecords,
			},
			{
				id: "column_statistics",
				what: "the number of records, and the sum, mean and variance of each column",
				minimumRecords,
			},
			thresholdBit("there are", minimumRecords),
			ROUNDING_TRACE,
		];
	},
	result(choice, opened) {
		const unfit = unfitColumns(opened, columnsOf(choice));
		if (unfit !== undefined) return { coefficients: null, ...unfit };
		if (opened.outputs.enough?.[0] === 0n)
			return { coefficients: null, fewerRecordsThan: choice.minimumRecords };
		return opened.outputs.enough === undefined ? noisedTable(choice, opened) : exactTable(choice, opened);
	},
};

/** The target comes last. */
function columnsOf({ features, target }: Choice): readonly Measure[] {
	return [...features, target];
}

/** Rounds: two comparisons, one after the other, and some 50. */
function openSolution(circuit: StageCircuit, choice: Choice): void {
	const { ridge, features } = choice;
	const count = features.length;
	const sums = sumColumns(circuit, count + 1, choice);
	const pairs = pairsOf(count + 1);
	const correlations = Numbers.join([
		correlationsOf(sums, pairs),
		Numbers.constant(circuit, [1 + ridge], WORKING_BITS),
	]);
	const place = (i: number, j: number) =>
		i === j
			? pairs.length
			: pairs.findIndex((pair) => pair[0] === Math.min(i, j) && pair[1] === Math.max(i, j));
	const each = Array.from({ length: count }, (_, i) => i);
	const amongFeatures = correlations.at(each.flatMap((i) => each.map((j) => place(i, j))));
	const withTarget = correlations.at(each.map((i) => place(i, count))).within(-1.25, 1.25);

	// Correlation matrices have no eigenvalue below 0, and the sum of all is the number of columns.
	const inverted = inverse(amongFeatures, count, { least: ridge * 0.9, largest: count + 2 * ridge });
	const shape = { rows: count, inner: count, columns: 1 };
	const slopes = inverted.matrixTimes(withTarget, shape, WORKING_BITS, 1 / Math.sqrt(ridge));
	const explained = slopes.matrixTimes(withTarget, { rows: 1, inner: count, columns: 1 }, WORKING_BITS, 2);

	circuit.output("enough", sums.enough.vector);
	const open = (name: string, numbers: Numbers) =>
		circuit.output(name, nearest(numbers.times(sums.enough), OPENED_BITS).vector);
	open("slopes", slopes);
	open("spreads", inverted.at(each.map((i) => i * (count + 1))));
	open("explained", explained);
	circuit.output("records", sums.records.times(sums.enough).vector);
	circuit.output("sums", sums.sums.times(sums.enough).vector);
	const variances = sums.covariances.at(diagonalOf(count + 1));
	circuit.output("variances", variances.times(sums.enough).vector);
}

function exactTable(choice: Choice, { outputs }: Opened): object {
	const { features, target, ridge } = choice;
	const numbers = (name: string, bits: number) => outputs[name]!.map((value) => Number(value) / 2 ** bits);
	const records = Number(outputs.records![0]);
	const slopes = numbers("slopes", OPENED_BITS);
	const spreads = numbers("spreads", OPENED_BITS);
	const variances = numbers("variances", 2 * VALUE_BITS);
	const columns = columnsOf(choice).map((column, i) => {
		const { centre, halfWidth } = rangeOf(column);
		const mean = centre + (halfWidth * numbers("sums", VALUE_BITS)[i]!) / records;
		return { mean, standardDeviation: (halfWidth * Math.sqrt(Math.max(0, variances[i]!))) / records };
	});
	const [of] = columns.slice(-1);
	// What the ridge takes away from the slopes is left unexplained.
	const unexplained =
		1 - numbers("explained", OPENED_BITS)[0]! - ridge * slopes.reduce((sum, slope) => sum + slope ** 2, 0);
	const freedom = Math.max(1, records - features.length - 1);
	const coefficients = features.map(({ column }, i) => {
		const { mean, standardDeviation } = columns[i]!;
		const unit = standardDeviation === 0 ? 0 : of!.standardDeviation / standardDeviation;
		return {
			column,
			coefficient: unit * slopes[i]!,
			standardError: unit * Math.sqrt((Math.max(0, unexplained) * spreads[i]!) / freedom),
			mean,
			standardDeviation,
		};
	});
	return {
		coefficients,
		intercept: coefficients.reduce((left, { coefficient, mean }) => left - coefficient * mean, of!.mean),
		rSquared: 1 - unexplained,
		target: { column: target.column, ...of },
		records,
	};
}

/** Solved in the clear, as everybody may: standard errors are of the noise, which outweighs the sample's here. */
function noisedTable(choice: Choice, opened: Opened): object {
	const { features, target, ridge } = choice;
	const count = features.length;
	const { moment, deviation } = noisedMoment(opened, count + 1);
	const pairs = Array.from({ length: count + 1 }, (_, i) =>
		Array.from({ length: i + 1 }, (_, j) => [i, j] as const),
	).flat();
	const means = pairs.length;
	const moments = [
		...pairs.map(([i, j]) => moment(i, j)),
		...columnsOf(choice).map((_, i) => moment(i)),
		moment(),
	];
	const ranges = columnsOf(choice).map(rangeOf);
	const [slopes, [intercept]] = [0, 1].map((part) =>
		withSpread(moments, deviation, (values) => {
			const records = values.at(-1)!;
			const mean = (i: number) => values[means + i]! / records;
			const covariance = (i: number, j: number) => {
				const pair = (Math.max(i, j) * (Math.max(i, j) + 1)) / 2 + Math.min(i, j);
				return values[pair]! / records - mean(i) * mean(j);
			};
			const each = features.map((_, i) => i);
			const solved = solution(
				each.map((i) => [
					...each.map((j) => covariance(i, j) * (i === j ? 1 + ridge : 1)),
					covariance(i, count),
				]),
			);
			const unit = (i: number) => ranges[count]!.halfWidth / ranges[i]!.halfWidth;
			const inUnits = solved.map((slope, i) => slope * unit(i));
			const at = (i: number) => ranges[i]!.centre + ranges[i]!.halfWidth * mean(i);
			return part === 0 ? inUnits : [inUnits.reduce((left, slope, i) => left - slope * at(i), at(count))];
		}),
	) as [ReturnType<typeof withSpread>, ReturnType<typeof withSpread>];
	return {
		coefficients: features.map(({ column }, i) => ({
			column,
			coefficient: slopes[i]!.value,
			standardError: slopes[i]!.standardError,
		})),
		intercept,
		target: { column: target.column },
	};
}

/** Gauss and Jordan's elimination of equations with their right side at the end of each row; not finite without an answer. */
function solution(equations: readonly (readonly number[])[]): number[] {
	const rows = equations.map((row) => [...row]);
	for (const column of rows.keys()) {
		const largest = rows.findLastIndex(
			(row, i) =>
				i >= column &&
				rows.every((other, j) => j < column || Math.abs(other[column]!) <= Math.abs(row[column]!)),
		);
		if (largest < 0) return rows.map(() => Number.NaN);
		[rows[column], rows[largest]] = [rows[largest]!, rows[column]!];
		const pivot = rows[column]!;
		const scale = pivot[column]!;
		for (const place of pivot.keys()) pivot[place]! /= scale;
		for (const [i, row] of rows.entries()) {
			const factor = row[column]!;
			if (i !== column) for (const place of row.keys()) row[place]! -= factor * pivot[place]!;
		}
	}
	return rows.map((row) => row.at(-1)!);
}
