/**
 * Correlations among columns over the records of all organizations. Means, variances and covariances stay secret-shared.
 * Only their ratios are opened, to four decimals.
 */
import { z } from "zod";
import { warningsField } from "#src/jobs/results/answerWarnings.ts";
import { isLess, nearest, not } from "../../arithmetic/comparison.ts";
import { overRoots } from "../../arithmetic/division.ts";
import { upperIndex } from "../../arithmetic/semidefinite.ts";
import type { Opened, Program } from "../../program.ts";
import { columnList, ROUNDING_TRACE, thresholdBit } from "../../revealed.ts";
import type { StageCircuit } from "../../stageCircuit.ts";
import { localInputs, measures } from "../common/localMoments.ts";
import { withSpread } from "../common/noiseSpread.ts";
import { groupKeys } from "../common/recordGroups.ts";
import { COARSE_VALUES, constantColumns, tooMuchNoise, wideBounds } from "../common/resultWarnings.ts";
import { diagonalOf } from "../common/validatedMoments.ts";
import { MIN_RESOLVED, pairsOf, sumColumns } from "./columnSums.ts";
import { gapsWarning, unfitColumns } from "./joinedColumns.ts";
import { noisedMoment, openNoised, revealedMoments } from "./noisedMoments.ts";

const schema = z.strictObject({
	name: z.literal("correlation"),
	columns: measures
		.min(2)
		.describe(
			"columns to correlate, with public bounds. Joined columns are rounded to 1/131,072 of their bounds, and differentially private ones to 1/2048",
		),
	...groupKeys,
});
type Choice = z.infer<typeof schema>;

const WORKING_BITS = 24;
const OPENED_BITS = 14;
/** A sum of squares that is this many times its error gives a correlation to three decimals. */
const MIN_PRECISE = 2048;
/** The delta method holds only if a variance is at least this many standard deviations of its noise. */
const MIN_DEVIATIONS = 5;

export const correlation: Program<Choice> = {
	name: "correlation",
	summary: "correlations among columns over all organizations' records",
	schema,
	field: "p127",
	write: (circuit, choice) => {
		if (circuit.isPrivate) openNoised(circuit, choice.columns.length);
		else openCorrelations(circuit, choice);
	},
	inputs: (choice, records, inputs) => localInputs(choice.columns, choice, records, inputs),
	revealed: ({ columns, minimumRecords }, isPrivate) =>
		isPrivate
			? [revealedMoments(columns)]
			: [
					{ id: "result", what: `the correlations among ${columnList(columns)}`, minimumRecords },
					{
						id: "column_variation",
						what: "for each column, whether it is constant, and whether its variance is too small for the precision of the computation",
						minimumRecords,
					},
					thresholdBit("there are", minimumRecords),
					ROUNDING_TRACE,
				],
	result(choice, opened) {
		const { enough } = opened.outputs;
		const unfit = unfitColumns(opened, choice.columns);
		if (unfit !== undefined) return { correlations: null, ...unfit };
		if (enough?.[0] === 0n) return { correlations: null, fewerRecordsThan: choice.minimumRecords };
		return enough === undefined ? noisedResult(choice, opened) : exactResult(choice, opened);
	},
};

/** Rounds: two sequential comparisons, plus about 25. */
function openCorrelations(circuit: StageCircuit, choice: Choice): void {
	const count = choice.columns.length;
	const { scatter, error, enough } = sumColumns(circuit, count, choice);
	const pairs = pairsOf(count);
	const squares = scatter.at(diagonalOf(count)).within(0, Number(scatter.range.largest));
	const exceeds = (times: number) =>
		not(isLess(squares, error.scaled(BigInt(times)).shortened(squares.fraction))).times(enough);
	const varies = exceeds(MIN_RESOLVED);
	const sides = [0, 1].map((side) => pairs.map((pair) => pair[side]!));
	const products = scatter.at(pairs.map(([i, j]) => upperIndex(count, i, j)));
	const isDefined = varies.at(sides[0]!).times(varies.at(sides[1]!));
	const correlations = overRoots(products, squares, sides, WORKING_BITS).times(isDefined);
	circuit.output("enough", enough.vector);
	circuit.output("variation", varies.plus(exceeds(MIN_PRECISE)).vector);
	circuit.output("correlations", nearest(correlations, OPENED_BITS).vector);
}

function exactResult(choice: Choice, opened: Opened): object {
	// Results of earlier versions have no `variation`.
	const { correlations, variation } = opened.outputs;
	const withVariation = (level: bigint) =>
		choice.columns.filter((_, index) => variation?.[index] === level).map(({ column }) => column);
	return {
		correlations: byPair(choice, (i, j, pair) =>
			variation?.[i] === 0n || variation?.[j] === 0n ? null : Number(correlations![pair]) / 2 ** OPENED_BITS,
		),
		...warningsField([
			constantColumns(withVariation(0n)),
			wideBounds(withVariation(1n)),
			gapsWarning(opened, choice.columns),
			variation === undefined && COARSE_VALUES,
		]),
	};
}

function noisedResult(choice: Choice, opened: Opened): object {
	const { moment, deviation } = noisedMoment(opened, choice.columns.length);
	const correlations = byPair(choice, (i, j) => {
		const moments = [moment(), moment(i), moment(j), moment(i, i), moment(j, j), moment(i, j)];
		const { value, standardError } = withSpread(moments, deviation, ([n, x, y, xx, yy, xy]) => [
			(n! * xy! - x! * y!) / Math.sqrt((n! * xx! - x! * x!) * (n! * yy! - y! * y!)),
		])[0]!;
		return { value: value && Math.max(-1, Math.min(1, value)), standardError };
	});
	const isDrowned = (i: number) => {
		const mean = moment(i) / moment();
		const noise = deviation * Math.sqrt(1 + 4 * mean ** 2 + mean ** 4);
		return !(moment(i, i) - mean * moment(i) > MIN_DEVIATIONS * noise);
	};
	const isUnreliable = choice.columns.some((_, i) => isDrowned(i));
	return { correlations, ...warningsField([isUnreliable && tooMuchNoise("the correlations")]) };
}

function byPair(
	{ columns }: Choice,
	correlationOf: (i: number, j: number, pair: number) => unknown,
): object[] {
	return pairsOf(columns.length).map(([i, j], pair) => ({
		columns: [columns[i]!.column, columns[j]!.column],
		correlation: correlationOf(i, j, pair),
	}));
}
