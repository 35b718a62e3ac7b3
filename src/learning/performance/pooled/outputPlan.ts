/** Chooses the bins and the cuts of one prediction, for all rows and for each subgroup. */

import { getBinFinder } from "../binFinder.ts";
import type { ScoredRows } from "../localRows.ts";
import { splitColumns } from "../localRows.ts";
import type { Edges, Refinement } from "../plan.ts";
import { type Census, locateParts } from "./census.ts";
import { type Classes, countUnits, ONE_CLASS } from "./counts.ts";
import { type ChosenCuts, chooseBins, chooseCuts, type WantedCuts } from "./cuts.ts";
import { createRanker } from "./ranks.ts";
import { type PooledSteps, sumTogether } from "./sums.ts";
import {
	boundSurveyLength,
	listRanges,
	MAX_SURVEY_SUMS,
	type Range,
	type Resolution,
	surveyValues,
} from "./survey.ts";

/** The survey, the outcomes in each bin, and the same for the subgroups. */
export const MAX_PLAN_SUMS = MAX_SURVEY_SUMS + 2;

/** The most passes that make the calibration intercept and slope independent of the bins. */
export const REFINEMENTS = 8;

/** A number that each row has. */
export interface Axis {
	readonly name: string;
	readonly isProbability: boolean;
	/** The numbers of bins that are wanted for all rows, and for a subgroup. */
	readonly bins: number;
	readonly partBins: number;
	read(rows: ScoredRows): Float64Array;
}

export interface OutputBins extends ChosenCuts {
	readonly fine: Edges;
	readonly refinement: Refinement;
}

export interface OutputPlan {
	readonly all: OutputBins;
	/** They share their cuts, so that no subgroup's follow by subtraction from those of all rows. */
	readonly parts: readonly OutputBins[];
}

export function boundPlanLength(bins: number, cuts: number, classes: number, parts: number): number {
	return Math.max(boundSurveyLength(bins, cuts), (bins + cuts) * (classes + 1) * Math.max(1, parts));
}

/** Returns the ranges of a number. @param limits the cuts that may be wanted */
export function surveyAxis(census: Census, axis: Axis, limits: readonly number[] = []): PooledSteps<Range[]> {
	return surveyValues({
		...resolve(census, axis.bins),
		isProbability: axis.isProbability,
		limits,
		*weigh(edges, step) {
			return (yield* countInBins(census, { ...axis, name: `${axis.name} ${step}` }, edges, ONE_CLASS))[0]!;
		},
	});
}

/** Returns bins that are empty or hold the smallest number of units. */
export function chooseAxisBins(
	census: Census,
	axis: Axis,
	ranges: readonly Range[],
	preferred?: readonly number[],
): Edges {
	return chooseBins(ranges, resolve(census, axis.bins), preferred);
}

/** Joins the bins of all rows for each part, in one sum. */
export function* choosePartBins(
	census: Census,
	axis: Axis,
	edges: Edges,
): PooledSteps<(preferred?: Edges) => Edges[]> {
	const series = yield* countInBins(census, axis, edges, ONE_CLASS, "parts");
	const resolution = resolve(census, axis.partBins);
	return (preferred) =>
		series.map((units) => chooseBins(listRanges(edges, units), resolution, [...(preferred ?? [])]));
}

/**
 * Takes up to two sums.
 * @param survey the ranges and the bins of all rows. Outcomes are never summed over less than a bin.
 * @param outcomes the classes of which no cell may have a few units
 */
export function* planOutput(
	census: Census,
	axis: Axis,
	survey: { readonly ranges: readonly Range[]; readonly fine: Edges },
	outcomes: Classes,
	wanted: WantedCuts,
): PooledSteps<OutputPlan> {
	const { smallestCell, parts } = census;
	const { ranges, fine } = survey;
	const refine = (edges: Edges) => ({ maxSteps: REFINEMENTS, rank: createRanker(ranges, edges) });
	const cells = { ...axis, name: `${axis.name} by outcome` };
	const all = {
		fine,
		refinement: refine(fine),
		...chooseCuts(fine, yield* countInBins(census, cells, fine, outcomes), wanted, smallestCell),
	};
	if (parts.length === 0) return { all, parts: [] };

	const [series, listPartBins] = yield* sumTogether([
		countInBins(census, cells, all.allowed, outcomes, "parts"),
		choosePartBins(census, axis, fine),
	]);
	const shared = chooseCuts(all.allowed, series, wanted, smallestCell);
	return {
		all,
		parts: listPartBins(shared.allowed).map((own) => ({ fine: own, refinement: refine(own), ...shared })),
	};
}

function resolve({ smallestBin }: Census, bins: number): Resolution {
	return { bins, minWeight: smallestBin, stretchesTails: true };
}

/** Returns the units in each bin, for each class of all rows or of each part. */
function* countInBins(
	{ all, parts }: Census,
	axis: Axis,
	edges: Edges,
	classes: Classes,
	over: "all" | "parts" = "all",
): PooledSteps<Float64Array[]> {
	const sets = over === "all" ? 1 : parts.length;
	const findBin = getBinFinder(edges);
	const table = yield* countUnits(
		{
			name: `${axis.name} of ${over}`,
			lines: (edges.length + 1) * sets,
			classes,
			locate(rows) {
				const values = axis.read(rows);
				const findPart = over === "all" ? () => 0 : locateParts(parts, rows);
				return (row) => findBin(values[row]!) * sets + findPart(row);
			},
		},
		all.records,
	);
	return splitColumns(table, sets * classes.count);
}
