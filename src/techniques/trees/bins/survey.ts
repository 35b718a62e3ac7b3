/**
 * The first rounds of a tree job, which estimate the distribution of each column and of a regression label.
 * Each round counts the records between a few probes placed at the current quantile estimates, so the
 * estimates converge even within wide bounds.
 */

import { sumOf } from "#src/statistics/sumOf.ts";
import { nameLabel, refuseConstant } from "../../training/evaluation/constantLabel.ts";
import { type Column, edgesWithin, type OrderedColumn, type Table } from "../job/table.ts";
import { type ColumnBins, edgesUpTo } from "../model/treeModel.ts";
import { type Step, type StepSize, startsOf, weighted } from "../state/step.ts";
import type { Probe, Surveyed, TreeState } from "../state/treeState.ts";
import { leastAlike } from "./binnedRecords.ts";
import { categoryShares, orderedShares } from "./constantColumn.ts";
import { evenEdges, fitDistribution, quantileOf, sharesBetween, sharesOf, spreadOf } from "./distribution.ts";

const FEWEST_PROBES = 3;
/** The survey's fraction of the rounds of a job with noise, and therefore of its budget. */
const SURVEY_SHARE = 0.1;
const MAX_ROUNDS = 30;
const ROUNDS_WITHOUT_NOISE = 3;
/** Multiples of this ratio spread most evenly over [0, 1), so no two rounds probe the same quantiles. */
const GOLDEN_RATIO = 0.6180339887;
/** The possible error of a measured tail, in standard deviations of one bin's noise. */
const TAIL_DOUBT = 8;
/** The same for scaling a label that surely varies. Ignoring a true tail would clip every residual in it. */
const SCALE_DOUBT = 4;
const MIN_SPREAD = 1e-6;
/** Equal labels lie between two probes, whose distance gives them a smaller spread than this. */
const MIN_UNDIVIDED_SPREAD = 1e-4;

function surveyRounds({ spec, hasNoise }: Table): number {
	const { rounds } = spec.training;
	return Math.min(Math.ceil(SURVEY_SHARE * rounds), hasNoise ? MAX_ROUNDS : ROUNDS_WITHOUT_NOISE);
}

export function surveySize(table: Table): StepSize {
	const columns = surveyedColumns(table);
	return { length: sumOf(columns.map(({ bins }) => bins)), touched: columns.length };
}

/**
 * Returns the features, followed by the label of a regression, on the scale that participants store it in.
 */
function surveyedColumns({ columns, task, encoder }: Table): readonly Column[] {
	if (task !== "regression") return columns;
	const bounds = [encoder.scale === "unit" ? 0 : -1, 1] as const;
	return [...columns, { kind: "ordered", bins: 33, bounds, mayBeMissing: false, edges: "quantiles" }];
}

/** Returns the state before the first round, when only the bounds are known. */
export function unsurveyed(table: Table): Pick<TreeState, "survey" | "bins" | "output"> {
	const survey = surveyedColumns(table).map((column) => ({
		probes: [],
		counts: new Array<number>(column.kind === "category" ? column.bins : 2).fill(0),
	}));
	return { survey, ...findings(table, survey) };
}

export function surveyStep(table: Table, state: TreeState): Step {
	const columns = surveyedColumns(table);
	const features = table.columns.length;
	const weight = 1 / Math.sqrt(columns.length);
	// Use more probes as long as each bin still holds far more records than noise.
	const count = table.hasNoise
		? Math.max(FEWEST_PROBES, Math.floor((state.signalToNoise * weight) / 8))
		: Infinity;
	const edges = columns.map((column, i) =>
		column.kind === "category" ? [] : probesOf(column, state.survey[i]!.probes, count, state.steps),
	);
	const starts = startsOf(
		columns.map(({ kind, bins }, i) => (kind === "category" ? bins : edges[i]!.length + 2)),
	);
	return {
		edges: edges.slice(0, features),
		histogramLength: starts.at(-1)!,
		add(histograms, example) {
			const { bins, offset, label } = example;
			const share = weighted(example, 1);
			for (let column = 0; column < features; column++)
				histograms[starts[column]! + bins[offset + column]!]! += share;
			if (columns.length > features)
				histograms[starts[features]! + edgesUpTo(edges[features]!, label)]! += share;
		},
		vector: (histograms) => histograms.map((records) => records * weight),
		next(sum, deviation) {
			const histograms = columns.map((column, i) => {
				const unused = column.kind === "ordered" && !column.mayBeMissing ? 1 : 0;
				return Array.from(sum.subarray(starts[i], starts[i + 1]! - unused), (value) =>
					Math.round(value / weight),
				);
			});
			const records = Math.max(1, 2 * deviation, recordsIn(histograms));
			const survey = histograms.map((counts, i) => {
				const excess = (sumOf(counts) - records) / counts.length;
				const consistent = counts.map((count) => count - excess);
				return measured(columns[i]!, state.survey[i]!, edges[i]!, consistent);
			});
			const signalToNoise = deviation > 0 ? records / deviation : 0;
			if (state.steps + 1 < surveyRounds(table)) return { ...state, signalToNoise, survey };
			return {
				...state,
				signalToNoise,
				survey: [],
				...findings(table, survey, deviation / weight / records),
			};
		},
	};
}

function probesOf(
	column: OrderedColumn,
	known: readonly Probe[],
	wanted: number,
	step: number,
): readonly number[] {
	const { bounds, bins } = column;
	const publicEdges = publicEdgesOf(column);
	const count = Math.min(wanted, publicEdges?.length ?? bins - 2);
	if (count === publicEdges?.length) return publicEdges;
	const distribution = fitDistribution(bounds, known);
	const phase = (0.5 + step * GOLDEN_RATIO) % 1;
	const quantiles = Array.from({ length: count }, (_, i) => quantileOf(distribution, (i + phase) / count));
	const nextEdge = (code: number) => publicEdges?.find((edge) => edge >= code) ?? publicEdges?.at(-1) ?? code;
	return edgesWithin(bounds, quantiles.map(nextEdge));
}

function publicEdgesOf({ edges, bounds, bins }: OrderedColumn): readonly number[] | undefined {
	if (edges === "quantiles") return undefined;
	if (edges !== "bounds") return edges;
	const [least, largest] = bounds;
	return edgesWithin(
		bounds,
		Array.from({ length: bins - 2 }, (_, i) => least + ((largest - least) * (i + 1)) / (bins - 1)),
	);
}

/**
 * Estimates the number of records. Every histogram counts them, and those with fewer bins have less noise.
 */
function recordsIn(histograms: readonly (readonly number[])[]): number {
	const weights = histograms.map(({ length }) => 1 / length);
	return Math.round(sumOf(histograms.map((counts, i) => sumOf(counts) * weights[i]!)) / sumOf(weights));
}

function measured(
	column: Column,
	known: Surveyed,
	edges: readonly number[],
	counts: readonly number[],
): Surveyed {
	const added = (more: readonly number[]) => known.counts.map((count, i) => count + more[i]!);
	if (column.kind === "category") return { probes: [], counts: added(counts) };
	const below = startsOf(counts);
	const present = below[edges.length + 1]!;
	const probes = edges.map((edge, i): Probe => [edge, Math.max(-1, Math.min(2, below[i + 1]! / present))]);
	return {
		probes: present > 0 ? [...known.probes, ...probes] : known.probes,
		counts: added([present, counts[edges.length + 1] ?? 0]),
	};
}

/** @param binNoise standard deviation of a measured share */
function findings(
	table: Table,
	survey: readonly Surveyed[],
	binNoise = 0,
): Pick<TreeState, "bins" | "output"> {
	const bins = table.columns.map((column, i) => binsOf(table, column, survey[i]!, binNoise));
	const label = surveyedColumns(table)[bins.length];
	if (label?.kind !== "ordered") return { bins, output: { centre: 0, spread: 1 } };
	const distribution = fitDistribution(label.bounds, survey[bins.length]!.probes);
	const doubt = TAIL_DOUBT * binNoise;
	const isDivided = distribution.shares.some((share) => Math.min(share, 1 - share) > doubt);
	if (spreadOf(distribution, doubt) < (isDivided ? MIN_SPREAD : MIN_UNDIVIDED_SPREAD))
		throw refuseConstant(nameLabel(table.spec.data.description));
	const spread = spreadOf(distribution, SCALE_DOUBT * binNoise);
	return { bins, output: { centre: quantileOf(distribution, 0.5), spread } };
}

function binsOf(table: Table, column: Column, { probes, counts }: Surveyed, binNoise: number): ColumnBins {
	const shares = categoryShares(sharesOf(counts), counts, binNoise / Math.sqrt(surveyRounds(table)));
	if (column.kind === "category") return { kind: "category", edges: [], shares };
	const { encoder } = table;
	const { bounds, bins } = column;
	const publicEdges = publicEdgesOf(column);
	// Probes converge on a frequent value, and may end just above it, by a margin too small for participants to
	// resolve.
	const exact = publicEdges
		? probes
		: probes.map(([code, share]): Probe => [leastAlike(code, bounds, encoder.scale), share]);
	const distribution = fitDistribution(bounds, exact);
	const probed = edgesWithin(
		bounds,
		exact.map(([code]) => code),
	);
	const edges =
		publicEdges ?? evenEdges(sharesBetween(distribution, probed), bins - 1).map((place) => probed[place]!);
	const [present, missing] = shares as [number, number];
	const ofPresent = orderedShares(sharesBetween(distribution, edges), edges, exact, binNoise);
	return { kind: "ordered", edges, shares: [...ofPresent.map((share) => share * present), missing] };
}
