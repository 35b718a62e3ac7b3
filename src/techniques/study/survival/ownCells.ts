/**
 * One participant's risk sets, with a cell for each distinct time of each stratum. The same scans serve records in memory
 * and streamed ones. Unlike in riskSets.ts, all cells of a stratum measure their risks on one scale.
 */
import { clamp } from "#src/statistics/clamp.ts";
import { exp } from "#src/statistics/elementary.ts";
import { addTerm } from "#src/statistics/exactSummation.ts";
import { addToSet, type Scans, type Tally } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import type { Frame } from "../formula/types.ts";
import type { Point } from "../regression/newton.ts";
import type { CellTotals } from "./efron.ts";
import { predictorsOf, type Risks, risksOf } from "./partialLikelihood.ts";
import { type FramedRows, unitsOfRows, withOwnStrata } from "./riskSets.ts";
import { countUpTo, MAX_STREAMED_CELL_VALUES } from "./streamedBaseline.ts";

/** Keeps the sums and their inverses finite while Newton's method overshoots. */
const MAX_LOG_RISK = 200;

export interface OwnCells {
	/** Its strata are the formula's, crossed with this participant's clusters. */
	frameOf(table: StudyTable): Frame;
	readonly strata: number;
	/** By cell, in the order of strata and then of times. */
	readonly stratum: Float64Array;
	readonly times: Float64Array;
	/** Shape [strata, terms + 1]: the means of the terms and of the offset. */
	readonly centers: Float64Array;
	findCell(frame: Frame, row: number): number;
}

/** @throws AlthingError `study.too_many_times` if streamed records have more cells than a reader may hold */
export function* findOwnCells(rows: FramedRows, isStreamed: boolean): Scans<OwnCells> {
	const { frameOf, strata } = yield* withOwnStrata(rows);
	const p = rows.design.terms.length;
	const limit = isStreamed ? Math.floor(MAX_STREAMED_CELL_VALUES / (p + 2)) : Number.MAX_SAFE_INTEGER - 1;
	const requireRoom = (count: number) => {
		if (count > limit) throw createRefusal("study.too_many_times/strata", { limit });
	};
	requireRoom(strata);

	const addTimes = (block: StudyTable, tally: Tally) => {
		const frame = frameOf(block);
		addToSet(tally, 0, frame.time);
		for (let row = 0; row < frame.rows; row++) {
			const first = frame.stratum[row]! * (p + 2);
			for (let j = 0; j < p; j++) addTerm(tally.sums, first + j, frame.x[row * p + j]!);
			addTerm(tally.sums, first + p, frame.offset[row]!);
			addTerm(tally.sums, first + p + 1, 1);
		}
	};
	const { sums, sets } = yield {
		lasting: "all times",
		sums: strata * (p + 2),
		sets: [limit + 1],
		add: addTimes,
	};
	const times = sets[0]!;
	requireRoom(times.length);

	const findKey = ({ stratum, time }: Frame, row: number) =>
		stratum[row]! * times.length + countUpTo(times, time[row]!) - 1;
	const addKeys = (block: StudyTable, tally: Tally) => {
		const frame = frameOf(block);
		const keys = frame.time.map((_, row) => findKey(frame, row));
		addToSet(tally, 0, keys);
	};
	const keys = (yield { lasting: "all cells", sets: [limit + 1], add: addKeys }).sets[0]!;
	requireRoom(keys.length);

	return {
		frameOf,
		strata,
		stratum: keys.map((key) => Math.floor(key / times.length)),
		times: keys.map((key) => times[key % times.length]!),
		centers: new Float64Array(strata * (p + 1)).map((_, at) => {
			const first = Math.floor(at / (p + 1)) * (p + 2);
			return sums[first + (at % (p + 1))]! / (sums[first + p + 1] || 1);
		}),
		findCell: (frame, row) => countUpTo(keys, findKey(frame, row)) - 1,
	};
}

/** Returns the risks of a frame's rows, against the centers of their strata. */
export function readRisks({ centers, findCell }: OwnCells, frame: Frame, { beta, basis }: Point): Risks {
	const p = beta.length;
	const x = frame.x.slice();
	for (let row = 0; row < frame.rows; row++)
		for (let j = 0; j < p; j++) x[row * p + j]! -= centers[frame.stratum[row]! * (p + 1) + j]!;
	const rows = {
		p,
		x,
		offset: frame.offset.map((value, row) => value - centers[frame.stratum[row]! * (p + 1) + p]!),
		weight: frame.weight,
		group: frame.stratum.map((_, row) => 2 * findCell(frame, row) + 1 - frame.y[row]!),
		errorClusters: frame.errorClusters,
		unit: unitsOfRows(frame),
		units: frame.unitStarts.length - 1,
	};
	const logRisk = predictorsOf(rows, beta).map((value) => clamp(value, -MAX_LOG_RISK, MAX_LOG_RISK));
	return risksOf(rows, logRisk, basis);
}

/**
 * Adds up each group's risks, and counts its rows.
 * @param groups two for each cell as in efron.ts, and any further ones that `risksIn` uses
 */
export function* sumGroups(
	{ stratum }: OwnCells,
	{ p, groups }: Readonly<Record<"p" | "groups", number>>,
	risksIn: (block: StudyTable) => Risks,
): Scans<CellTotals & { readonly rows: Float64Array }> {
	const cells = stratum.length;
	const add = (block: StudyTable, { sums }: Tally) => {
		const { sets, z, logRisk } = risksIn(block);
		for (let row = 0; row < logRisk.length; row++) {
			const [group, weight] = [sets.group[row]!, sets.weight[row]!];
			const [risk, at] = [weight * exp(logRisk[row]!), cells + groups + group * (p + 1)];
			if (group % 2 === 0) addTerm(sums, group / 2, weight);
			addTerm(sums, cells + group, 1);
			addTerm(sums, at, risk);
			for (let j = 0; j < p; j++) addTerm(sums, at + 1 + j, risk * z[row * p + j]!);
		}
	};
	const { sums } = yield { sums: cells + groups * (p + 2), add };
	const rows = sums.subarray(cells, cells + groups);
	return {
		rows,
		sums: sums.subarray(cells + groups),
		events: stratum.map((_, cell) => rows[2 * cell]!),
		eventWeight: sums.subarray(0, cells),
		carry: stratum.map((own, cell) => Number(own === stratum[cell + 1])),
	};
}
