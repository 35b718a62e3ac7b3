/** One baseline hazard for all organizations, on intervals that the study chooses. README.md has the method. */
import type { ExactSum, Steps } from "../contract/analysis.ts";
import { cachedView } from "../contract/composition.ts";
import type { Finding } from "../contract/finding.ts";
import type { StudyTable } from "../contract/table.ts";
import { createFinding } from "../findings/shared.ts";
import type { Frame } from "../formula/types.ts";
import type { Guarded } from "../regression/guards.ts";
import type { Baselines } from "./baselines.ts";
import { commonRisks, eventWeights } from "./commonBaseline.ts";
import { keepCompetingAtRisk } from "./fineGray.ts";
import {
	chooseIntervals,
	type IntervalKeys,
	type Intervals,
	intervalsLength,
	MAX_INTERVALS,
	type Place,
} from "./intervals.ts";
import { riskSetsOf } from "./riskSets.ts";

/** With fewer to a stratum, real tables gave deviations from `coxph` of up to 0.9 standard errors. */
const FEW_INTERVALS = 5;

/** Returns the words of the longest sum of {@link adaptiveBaseline}. */
export function adaptiveLength(strata: number, terms: number): number {
	return Math.max(intervalsLength(strata), 2 * (MAX_INTERVALS + strata) * (terms + 1));
}

/**
 * Returns a baseline that adds each interval's risk set at every point. Its events are not added apart.
 * @param end the latest possible time
 * @throws AlthingError as {@link chooseIntervals}
 */
export function* adaptiveBaseline(
	pool: Guarded,
	end: number,
	events: number,
	keys: IntervalKeys,
): Steps<ExactSum, Baselines> {
	const intervals = yield* chooseIntervals(pool, end, events, keys);
	const { strataStarts, sizes, staying } = intervals;
	const center = Float64Array.from([...pool.terms, pool.offset], ({ mean }) => mean);
	// The cells of the competing events follow those of the intervals, as efron.ts expects.
	const cellStarts = staying ? [...strataStarts, 2 * sizes.length] : strataStarts;
	const setsOf = cachedView((table: StudyTable) => {
		const isCompeting = keys.markCompeting?.(table);
		const { pieces, cellOfRow } = piecesOf(pool.frameOf(table), intervals, pool.terms.length, isCompeting);
		const sets = riskSetsOf(pieces, { strataStarts: cellStarts, cellOfRow }, center);
		return { ...sets, eventWeight: sets.eventWeight.subarray(0, sizes.length) };
	});

	const carry = sizes.map((_, interval) => Number(!strataStarts.includes(interval + 1)));
	const eventWeight = yield* eventWeights(pool, setsOf, sizes);
	// As one event with all of their weight, an interval's events see the same risk set.
	const totals = {
		events: sizes.map(() => 1),
		eventWeight,
		carry,
		...(staying && { uncensored: staying.uncensored }),
	};
	const layout = riskSetLayout(carry, pool.terms.length + 1, staying?.uncensored);
	const cells = { sizes, organizations: pool.organizations, setsOf, totals, layout, events };
	return {
		warnings: coarseWarnings(strataStarts),
		intervals: sizes.length,
		at: (point, isFinal) => commonRisks(cells, point, isFinal),
	};
}

function coarseWarnings(strataStarts: readonly number[]): Finding[] {
	const [intervals, strata] = [strataStarts.at(-1)!, new Set(strataStarts).size - 1];
	if (intervals >= FEW_INTERVALS * strata) return [];
	return [createFinding("study.coarse_baseline", { intervals, strata })];
}

/** Converts between the sums of efron.ts's groups and those of whole risk sets, each of `width` values. */
function riskSetLayout(carry: Float64Array, width: number, uncensored: Float64Array | undefined) {
	const later = (sets: Float64Array, at: number) => (carry[Math.floor(at / width)] ? sets[at + width]! : 0);
	const dying = (at: number) => at + width * Math.floor(at / width);
	return {
		isDivisor: () => true,
		pack(all: Float64Array) {
			const groups = uncensored ? keepCompetingAtRisk(all, uncensored, width) : all;
			const sets = new Float64Array(groups.length / 2);
			for (let at = sets.length - 1; at >= 0; at--)
				sets[at] = groups[dying(at)]! + groups[dying(at) + width]! + later(sets, at);
			return sets;
		},
		unpack(sets: Float64Array) {
			const groups = new Float64Array(2 * sets.length);
			for (const [at, value] of sets.entries()) groups[dying(at) + width] = value - later(sets, at);
			return groups;
		},
	};
}

/**
 * Divides each row into pieces that are at risk for whole intervals. A row that leaves within an interval is divided
 * between its two ends. An event keeps its full weight, and an entry is an exit with a negative weight. A competing
 * event has a further piece, which stays at risk in the later intervals.
 */
function piecesOf(
	frame: Frame,
	{ strataStarts, sizes, placesOf, staying }: Intervals,
	p: number,
	isCompeting: Float64Array | undefined,
) {
	const [rows, cells, shares, y]: [number[], number[], number[], number[]] = [[], [], [], []];
	const add = (row: number, cell: number, share: number, event = 0) => {
		if (share === 0 || cell < strataStarts[frame.stratum[row]!]!) return;
		rows.push(row);
		cells.push(cell);
		shares.push(share);
		y.push(event);
	};
	const divide = (row: number, { interval, share }: Place, sign: number, event: number) => {
		add(row, interval, event, 1);
		add(row, interval, sign * share - event);
		add(row, interval - 1, sign * (1 - share));
	};
	const firstPiece = new Uint32Array(frame.rows + 1);
	for (let row = 0; row < frame.rows; row++) {
		const { entry, exit } = placesOf(frame, row) ?? {};
		const stay = isCompeting?.[row] ? staying!.weigh(frame, row) : undefined;
		if (exit && stay) {
			divide(row, { ...exit, share: stay.share }, 1, 0);
			add(row, exit.interval, -stay.passed);
			add(row, sizes.length + exit.interval, stay.passed);
		} else if (exit) divide(row, exit, 1, frame.y[row]!);
		if (entry) divide(row, entry, -1, 0);
		firstPiece[row + 1] = rows.length;
	}

	const x = new Float64Array(rows.length * p);
	for (const [piece, row] of rows.entries()) x.set(frame.x.subarray(row * p, (row + 1) * p), piece * p);
	const pieces = {
		rows: rows.length,
		x,
		y: Float64Array.from(y),
		offset: Float64Array.from(rows, (row) => frame.offset[row]!),
		weight: Float64Array.from(rows, (row, piece) => frame.weight[row]! * shares[piece]!),
		errorClusters: frame.errorClusters && Float64Array.from(rows, (row) => frame.errorClusters![row]!),
		unitStarts: frame.unitStarts.map((row) => firstPiece[row]!),
	};
	return { pieces, cellOfRow: Uint32Array.from(cells) };
}
