import { addTerms } from "#src/statistics/exactSummation.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import { cachedView } from "../contract/composition.ts";
import type { StratumHazard } from "../contract/fits.ts";
import type { Tally } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import type { Frame } from "../formula/types.ts";
import type { Guarded } from "../regression/guards.ts";
import type { Point } from "../regression/newton.ts";
import { preciseSum } from "../regression/preciseSum.ts";
import { isSmall, unitsByPart } from "../regression/smallCounts.ts";
import type { Baselines, LocalRisks } from "./baselines.ts";
import { type CellTotals, efronBaseline } from "./efron.ts";
import { groupSums, predictorsOf, risksOf } from "./partialLikelihood.ts";
import { type RiskSets, riskSetsOf } from "./riskSets.ts";
import { roundedTimes, type TimeGrid } from "./timeGrid.ts";

/** The span of a group's sum of risks, per record. */
const RISK_SPAN = 256;
/** Keeps the sums finite while Newton's method overshoots. */
const MAX_LOG_RISK = 25;
/** A final fit whose mean risk in a group exceeds this may have met that cap. */
const MAX_MEAN_RISK = 1e4;
/** The largest rounding error of a final sum of risks, as a share of it. */
const MAX_ROUNDING = 1e-6;

/** Returns the words of the longest sum of {@link commonBaseline}, for the cells of all strata. */
export function commonLength(cells: number, terms: number): number {
	return 4 * cells * (terms + 1);
}

/**
 * Guards the grid, and returns a baseline that adds each occupied cell's risks at every point.
 * @throws AlthingError `study.disclosive` if a cell has only a few events or censorings
 */
export function* commonBaseline(pool: Guarded, grid: TimeGrid): Steps<ExactSum, Baselines> {
	const { design, frameOf, terms, offset, organizations } = pool;
	const strata = Math.max(1, design.strata.length);
	const cellOf = (frame: Frame, row: number) =>
		frame.stratum[row]! * grid.cells + grid.cellOf(frame.time[row]!);
	const { rows, rounded } = yield* guardCells(pool, grid, strata * grid.cells, cellOf);

	const occupied = Array.from({ length: strata * grid.cells }, (_, cell) => cell).filter(
		(cell) => rows[2 * cell]! + rows[2 * cell + 1]! > 0,
	);
	const indexOf = new Map(occupied.map((cell, index) => [cell, index]));
	const stratumOf = (index: number) => Math.floor((occupied[index] ?? Number.NaN) / grid.cells);
	const carry = Float64Array.from(occupied, (_, index) => Number(stratumOf(index) === stratumOf(index + 1)));
	const strataStarts = [0, ...occupied.flatMap((_, index) => (carry[index] === 0 ? [index + 1] : []))];
	const center = Float64Array.from([...terms, offset], ({ mean }) => mean);
	const setsOf = cachedView((table) => {
		const frame = frameOf(table);
		const cellOfRow = frame.stratum.map((_, row) => indexOf.get(cellOf(frame, row))!);
		return riskSetsOf(frame, { strataStarts, cellOfRow }, center);
	});

	const sizes = Float64Array.from(occupied.flatMap((cell) => [rows[2 * cell]!, rows[2 * cell + 1]!]));
	const events = sizes.filter((_, group) => group % 2 === 0);
	const eventWeight = pool.weight.spread > 0 ? yield* eventWeights(pool, setsOf, events) : events;
	const cells: CommonCells = {
		sizes,
		events: events.reduce((sum, count) => sum + count),
		organizations,
		setsOf,
		totals: { events, eventWeight, carry },
		layout: { isDivisor: (group) => group % 2 === 0, pack: (sums) => sums, unpack: (sums) => sums },
	};
	return {
		warnings: roundedTimes(rounded, grid),
		at: (point, isFinal) => commonRisks(cells, point, isFinal),
		readHazards({ totals }) {
			const { hazard } = efronBaseline(totals!, eventWeight, terms.length);
			return Array.from({ length: strata }, (_, stratum) =>
				listGridHazard(
					occupied.flatMap((cell, index) =>
						stratumOf(index) === stratum ? { cell: cell % grid.cells, reached: hazard[2 * index + 1]! } : [],
					),
					grid,
				),
			);
		},
	};
}

/** A cell's events occurred since the time of the cell before it, so the hazard rises over that step. */
function listGridHazard(
	occupied: readonly { readonly cell: number; readonly reached: number }[],
	{ timeOf }: TimeGrid,
): StratumHazard {
	const [times, cumulative]: [number[], number[]] = [[], []];
	for (const { cell, reached } of occupied) {
		if (timeOf(cell - 1) > (times.at(-1) ?? 0)) {
			times.push(timeOf(cell - 1));
			cumulative.push(cumulative.at(-1) ?? 0);
		}
		times.push(timeOf(cell));
		cumulative.push(reached);
	}
	return { times, cumulative };
}

/** Returns the weight of each cell's events, of which it has about `sizes` at most. */
export function* eventWeights(
	{ organizations }: Guarded,
	setsOf: CommonCells["setsOf"],
	sizes: Float64Array,
): Steps<ExactSum, Float64Array> {
	const span = sizes.map((count) => RISK_SPAN * count);
	const local = (table: StudyTable) => setsOf(table).eventWeight;
	return (yield* preciseSum({ name: "event weights", length: span.length, span, local }, organizations))
		.total;
}

/** Returns the number of rows in each group, and the number of rounded times. */
function* guardCells(
	{ frameOf, smallestCell }: Guarded,
	grid: TimeGrid,
	cells: number,
	cellOf: (frame: Frame, row: number) => number,
): Steps<ExactSum, { rows: Float64Array; rounded: number }> {
	const parts = 2 * cells;
	const partOf = (frame: Frame, row: number) => 2 * cellOf(frame, row) + 1 - frame.y[row]!;
	const local = (table: StudyTable) => {
		const frame = frameOf(table);
		const counts = new Float64Array(2 * parts + 1);
		counts.set(unitsByPart(frame, { parts, partOf }));
		for (let row = 0; row < frame.rows; row++) counts[parts + partOf(frame, row)]! += 1;
		counts[2 * parts] = frame.time.filter(grid.isRounded).length;
		return counts;
	};
	const total = yield { name: "cells", length: 2 * parts + 1, span: "counts", local };
	const small = total.subarray(0, parts).findIndex((units) => isSmall(units, smallestCell));
	if (small < 0) return { rows: total.subarray(parts, 2 * parts), rounded: total[2 * parts]! };
	const ends = small % 2 === 0 ? "events" : "censorings";
	const time = grid.timeOf((small >> 1) % grid.cells);
	throw createRefusal("study.disclosive/grid_interval", { ends, time, smallestCell });
}

interface CommonCells {
	/** The number of rows in each set whose risks are added. */
	readonly sizes: Float64Array;
	readonly events: number;
	/** How those sets relate to the groups of {@link CellTotals.sums}. */
	readonly layout: {
		/** Whether the likelihood may divide by this set's risk, which must then be precise. */
		isDivisor(set: number): boolean;
		pack(groups: Float64Array): Float64Array;
		unpack(sets: Float64Array): Float64Array;
	};
	readonly organizations: number;
	readonly totals: Omit<CellTotals, "sums">;
	setsOf(table: StudyTable): RiskSets;
}

/** @throws AlthingError `study.overflow` if the final risks are not precise */
export function* commonRisks(
	cells: CommonCells,
	{ beta, basis }: Point,
	isFinal: boolean,
): Steps<ExactSum, LocalRisks> {
	const { sizes, setsOf, layout } = cells;
	const width = beta.length + 1;
	const risksAt = (table: StudyTable) => {
		const logRisk = predictorsOf(setsOf(table), beta).map((value) => Math.min(value, MAX_LOG_RISK));
		return risksOf(setsOf(table), logRisk, basis);
	};
	// Whitened columns are about as large as 1 / sqrt(events).
	const size = 1 / Math.sqrt(cells.events);
	const span = new Float64Array(sizes.length * width).map(
		(_, at) => RISK_SPAN * sizes[Math.floor(at / width)]! * (at % width === 0 ? 1 : size),
	);
	const local = (table: StudyTable) => layout.pack(groupSums(risksAt(table)));
	const sum = { name: "risk sets", length: span.length, span, local };
	const { total, rounding } = yield* preciseSum(sum, cells.organizations);
	const sums = total.slice();
	for (const [group, rows] of sizes.entries()) {
		const [risk, error] = [sums[group * width]!, rounding * span[group * width]!];
		const isVague = layout.isDivisor(group) && error > MAX_ROUNDING * risk;
		if (isFinal && (isVague || risk > MAX_MEAN_RISK * rows)) throw createRefusal("study.overflow/hazards");
		sums[group * width] = Math.max(risk, error);
	}
	const totals = { ...cells.totals, sums: layout.unpack(sums) };
	const add = (block: StudyTable, tally: Tally) => addTerms(tally.sums, setsOf(block).eventWeight);
	return {
		totals,
		inMemory: (table) => [risksAt(table), totals],
		*streamed() {
			const own = yield { lasting: "event weights", sums: totals.events.length, add };
			return { p: beta.length, totals, ownWeight: own.sums, risksIn: risksAt };
		},
	};
}
