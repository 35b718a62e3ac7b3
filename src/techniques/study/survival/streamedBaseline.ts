import { countWhile } from "#src/statistics/countWhile.ts";
import { exp } from "#src/statistics/elementary.ts";
import { addTerm } from "#src/statistics/exactSummation.ts";
import { addToSet, raiseMaximum, type Scans, type Tally } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import type { StudyRefusal } from "../findings/table.ts";
import type { Guarded } from "../regression/guards.ts";
import type { Point } from "../regression/newton.ts";
import { predictorsOf, risksOf, type StreamedRisks } from "./partialLikelihood.ts";
import { type RiskRows, unitsOfRows, withEntries, withOwnStrata } from "./riskSets.ts";

/** The limit on event times × strata × (terms + 2), which bounds a reader's memory. */
export const MAX_STREAMED_CELL_VALUES = 2 ** 19;
/** Risks with a logarithm up to this size, and their inverses, are added without a scale for each cell. */
const MAX_UNSCALED_LOG_RISK = 200;

interface Layout {
	/** The distinct times of events. Each stratum has one cell from each of them on, and one before the first. */
	readonly times: Float64Array;
	readonly cells: number;
	/** If strata have cells only at their own events: each cell's index among all those above, ascending. */
	readonly kept?: Float64Array;
	/** Shape [strata, terms]. A term that is constant in a stratum's risk sets becomes exactly 0 there. */
	readonly centers: Float64Array;
	/** Bounds the size of each centered term, and last that of the centered offset. */
	readonly reach: Float64Array;
}

/** @throws AlthingError `study.too_many_times` */
export function* streamedOwnRisks(shared: Guarded, { beta, basis }: Point): Scans<StreamedRisks> {
	const pool = yield* withOwnStrata(shared);
	const layout = yield* layoutOf(pool, pool.strata);
	const { cells } = layout;
	const { scales, carry } = yield* scalesOf(pool, layout, beta);
	const risksIn = (block: StudyTable) => {
		const rows = rowsOf(pool, layout, block);
		const logRisk = predictorsOf(rows, beta).map((value, row) => value - scales[rows.group[row]! >> 1]!);
		return risksOf(rows, logRisk, basis);
	};
	const p = beta.length;
	const add = (block: StudyTable, { sums }: Tally) => {
		const { sets, z, logRisk } = risksIn(block);
		for (let row = 0; row < logRisk.length; row++) {
			const [group, weight] = [sets.group[row]!, sets.weight[row]!];
			const [risk, at] = [weight * exp(logRisk[row]!), 2 * cells + group * (p + 1)];
			addTerm(sums, at, risk);
			for (let j = 0; j < p; j++) addTerm(sums, at + 1 + j, risk * z[row * p + j]!);
			if (group % 2 === 1) continue;
			addTerm(sums, group / 2, 1);
			addTerm(sums, cells + group / 2, weight);
		}
	};
	const { sums } = yield { sums: 2 * cells * (p + 2), add };
	const [events, eventWeight] = [sums.subarray(0, cells), sums.subarray(cells, 2 * cells)];
	const times = events.map((_, cell) => layout.times[timesUpTo(layout, cell) - 1] ?? 0);
	return {
		p,
		risksIn,
		ownWeight: eventWeight,
		totals: { sums: sums.subarray(2 * cells), events, eventWeight, carry, times },
	};
}

/** Returns the number of event times up to a cell's own, which is 0 for the first cell of a stratum. */
function timesUpTo({ times, kept }: Layout, cell: number): number {
	return (kept?.[cell] ?? cell) % (times.length + 1);
}

function* layoutOf(pool: Guarded, strata: number): Scans<Layout> {
	const { design, frameOf, terms, offset } = pool;
	const p = terms.length;
	const isSparse = design.grouping !== undefined;
	const maxTimes = Math.floor(MAX_STREAMED_CELL_VALUES / ((isSparse ? 1 : strata) * (p + 2)));
	if (isSparse && strata > maxTimes) throw tooManyCells(maxTimes);

	// The distances from the means come first, and then each term's range among each stratum's events.
	const rangeAt = (center: number) => p + 1 + 2 * center;
	const add = (block: StudyTable, tally: Tally) => {
		const frame = frameOf(block);
		addToSet(
			tally,
			0,
			frame.time.filter((_, row) => frame.y[row] === 1),
		);
		for (let row = 0; row < frame.rows; row++) {
			raiseMaximum(tally, p, Math.abs(frame.offset[row]! - offset.mean));
			for (let j = 0; j < p; j++) {
				const value = frame.x[row * p + j]!;
				raiseMaximum(tally, j, Math.abs(value - terms[j]!.mean));
				if (frame.y[row] === 0) continue;
				raiseMaximum(tally, rangeAt(frame.stratum[row]! * p + j), -value);
				raiseMaximum(tally, rangeAt(frame.stratum[row]! * p + j) + 1, value);
			}
		}
	};
	const { maxima, sets } = yield {
		lasting: "event times",
		maxima: rangeAt(strata * p),
		sets: [maxTimes + 1],
		add,
	};
	const times = sets[0]!;
	if (isSparse && times.length > maxTimes) throw tooManyCells(maxTimes);
	if (times.length > maxTimes) throw createRefusal("study.too_many_times/events", { limit: maxTimes });
	const centers = new Float64Array(strata * p).map((_, at) => {
		const [least, largest, { mean }] = [-maxima[rangeAt(at)]!, maxima[rangeAt(at) + 1]!, terms[at % p]!];
		return least > largest ? mean : Math.max(least, Math.min(largest, mean));
	});
	const reach = maxima.slice(0, p + 1).map((distance) => 2 * Math.max(0, distance));
	if (!isSparse) return { times, cells: strata * (times.length + 1), centers, reach };

	const kept = yield* findEventCells(pool, times, strata, maxTimes);
	return { times, cells: kept.length, kept, centers, reach };
}

/** Clusters are many, and each has events at few of the times. Returns {@link Layout.kept}. */
function* findEventCells(
	{ frameOf }: Guarded,
	times: Float64Array,
	strata: number,
	limit: number,
): Scans<Float64Array> {
	const add = (block: StudyTable, tally: Tally) => {
		const { time, stratum, y } = frameOf(block);
		const cells = time.map((own, row) => stratum[row]! * (times.length + 1) + countUpTo(times, own));
		addToSet(
			tally,
			0,
			cells.filter((_, row) => y[row] === 1),
		);
	};
	const { sets } = yield { lasting: "event cells", sets: [limit + 1], add };
	if (sets[0]!.length > limit) throw tooManyCells(limit);

	const firsts = Array.from({ length: strata }, (_, stratum) => stratum * (times.length + 1));
	return Float64Array.from([...firsts, ...sets[0]!]).sort();
}

function tooManyCells(limit: number): StudyRefusal {
	return createRefusal("study.too_many_times/strata", { limit });
}

/** Returns the log risk against which each cell measures its risks. Only extreme coefficients take a scan. */
function* scalesOf(
	pool: Guarded,
	layout: Layout,
	beta: Float64Array,
): Scans<{ scales: Float64Array; carry: Float64Array }> {
	const { cells, reach } = layout;
	const add = (block: StudyTable, tally: Tally) => {
		const rows = rowsOf(pool, layout, block);
		for (const [row, value] of predictorsOf(rows, beta).entries())
			raiseMaximum(tally, rows.group[row]! >> 1, value);
	};
	const largest = reach.reduce((sum, size, j) => sum + size * Math.abs(beta[j] ?? 1), 0);
	const scales =
		largest <= MAX_UNSCALED_LOG_RISK
			? new Float64Array(cells)
			: (yield { maxima: cells, add }).maxima.slice();
	const carry = new Float64Array(cells);
	for (let cell = cells - 2; cell >= 0; cell--) {
		const later = scales[cell + 1]!;
		if (timesUpTo(layout, cell + 1) === 0 || later === Number.NEGATIVE_INFINITY) continue;
		scales[cell] = Math.max(scales[cell]!, later);
		carry[cell] = exp(later - scales[cell]!);
	}
	return { scales, carry };
}

function rowsOf(
	{ frameOf, terms, offset }: Guarded,
	{ times, kept, centers }: Layout,
	block: StudyTable,
): RiskRows {
	const frame = withEntries(frameOf(block));
	const { stratum, time, y } = frame;
	const p = terms.length;
	const x = frame.x.slice();
	for (let row = 0; row < frame.rows; row++)
		for (let j = 0; j < p; j++) x[row * p + j]! -= centers[stratum[row]! * p + j]!;
	return {
		p,
		x,
		offset: frame.offset.map((value) => value - offset.mean),
		weight: frame.weight,
		group: stratum.map((own, row) => {
			const cell = own * (times.length + 1) + countUpTo(times, time[row]!);
			return 2 * (kept ? countUpTo(kept, cell) - 1 : cell) + 1 - y[row]!;
		}),
		errorClusters: frame.errorClusters,
		unit: unitsOfRows(frame),
		units: frame.unitStarts.length - 1,
	};
}

export function countUpTo(ascending: Float64Array, value: number): number {
	return countWhile(ascending.length, (at) => ascending[at]! <= value);
}
