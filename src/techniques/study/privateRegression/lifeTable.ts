/**
 * A noisy life table of all rows. It divides the follow-up into the intervals of a private survival model, and shows how
 * the hazard is spread within each of them. It assumes no shape of the hazard.
 */
import { pow } from "#src/statistics/elementary.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { type FollowUp, intervalsFor, isEvent, MAX_TIME_BINS, quantileOf, timeOf } from "./baseline.ts";
import type { Location } from "./locate.ts";
import { clamp, type Meter, type Noised } from "./meter.ts";
import { overUnits } from "./units.ts";

/** The table has the events and the censorings of each bin, and the rows that are followed beyond the last one. */
export const MAX_TABLE_LENGTH = 2 * MAX_TIME_BINS + 1;
const MIN_TIME_BINS = 4;
/** The first histogram has bins of equal width on the scale time^(1 / BIN_POWER). */
const BIN_POWER = 2;
/** It ends at most this many spreads after the mean follow-up. */
const MAX_SPREADS = 4;
/** Each of its bins counts as at least this share of the mean, so that the table also divides periods without events. */
const MIN_BIN_SHARE = 0.25;
/** Grouped times need fewer intervals than a parametric hazard, so they get as many as this share of mu would give it. */
const INTERVAL_BUDGET = 0.6;
/** The first k of K intervals hold (k / K)^this of the events. Early ones are short, as rows of high risk leave early. */
const SHARE_POWER = 1.5;
/** An interval has at least this share of the events, and this many times a count's noise beyond half of it per bin. */
const [MIN_INTERVAL_SHARE, MIN_INTERVAL_NOISES] = [0.02, 2];
/** The last bins are cut off if a smaller share of the units reaches them, and they have a smaller share of the events. */
const [MIN_SHARE_AT_RISK, MAX_EVENTS_CUT] = [0.12, 0.15];
/** A sum's bound must be positive, even if every interval is a single bin. */
const MIN_TILT_SHARE = 1e-6;

export interface LifeTable {
	/** The edges of the bins, from 0. A bin includes its upper edge. Later times are censored at the last edge. */
	readonly times: Float64Array;
	/** The cumulative hazard at each edge. It increases strictly. */
	readonly hazards: Float64Array;
	/** The indexes of the edges that divide the intervals, including the first edge and the last. */
	readonly cuts: readonly number[];
	/** The change of `hazards` if noise of one standard deviation moves events to later bins within each interval. */
	readonly tilts: Float64Array;
	/** About the largest share of an interval's events that this moves. */
	readonly tiltShare: number;
}

interface Size {
	readonly units: number;
	readonly eventShare: number;
}

export function* measureLifeTable(
	meter: Meter,
	followUp: FollowUp,
	time: Location,
	size: Size,
): Noised<LifeTable> {
	const times = yield* chooseBins(meter, followUp, time, size);
	const bins = times.length - 1;
	const { total, noise } = yield* countExits(meter, "life table", followUp, times);

	// A count that the noise explains is shrunk to almost 0. It would otherwise add hazard where no event occurs.
	const events = total
		.slice(0, bins)
		.map((count) => Math.max(count > noise ? count - noise ** 2 / count : 0, noise / 20));
	const atRisk = new Float64Array(bins + 1).fill(Math.max(total[2 * bins]!, 0));
	for (let bin = bins - 1; bin >= 0; bin--)
		atRisk[bin] = atRisk[bin + 1]! + events[bin]! + Math.max(total[bins + bin]!, 0);

	const isSparse = (bin: number) =>
		atRisk[bin]! < MIN_SHARE_AT_RISK * size.units &&
		sumOf(events.subarray(bin)) < MAX_EVENTS_CUT * sumOf(events);
	let kept = bins;
	while (kept > 1 && isSparse(kept - 1)) kept--;

	const hazards = new Float64Array(kept + 1);
	for (let bin = 0; bin < kept; bin++)
		hazards[bin + 1] = hazards[bin]! + (2 * events[bin]!) / (atRisk[bin]! + atRisk[bin + 1]!);
	const intervals = intervalsFor(
		INTERVAL_BUDGET * meter.mu,
		followUp.design.terms.length,
		size.units,
		size.eventShare,
	);
	const cuts = chooseCuts(events.slice(0, kept), noise, intervals);
	return { times: times.slice(0, kept + 1), hazards, cuts, ...findTilts(events, hazards, cuts, noise) };
}

/** Follows the noise along a linear contrast of each interval's bins, which is the direction that moves a fit most. */
function findTilts(events: Float64Array, hazards: Float64Array, cuts: readonly number[], noise: number) {
	const tilts = new Float64Array(hazards.length);
	let tiltShare = MIN_TILT_SHARE;
	for (let interval = 0; interval < cuts.length - 1; interval++) {
		const [first, end] = [cuts[interval]!, cuts[interval + 1]!];
		const bins = end - first;
		const norm = Math.sqrt((bins * (bins * bins - 1)) / 12) || 1;
		for (let bin = first; bin < end; bin++) {
			const moved = (noise * (bin - (first + end - 1) / 2)) / norm;
			tilts[bin + 1] = tilts[bin]! + (moved / events[bin]!) * (hazards[bin + 1]! - hazards[bin]!);
		}
		tiltShare = Math.max(tiltShare, (noise * Math.sqrt(bins - 1)) / 2 / sumOf(events.subarray(first, end)));
	}
	return { tilts, tiltShare };
}

/** Returns the bin that holds a time, or the number of bins if the time is beyond them. */
export function findBin(times: Float64Array, time: number): number {
	let bin = 0;
	while (bin < times.length - 1 && time > times[bin + 1]!) bin++;
	return bin;
}

/** Returns the edges of bins with about equal numbers of events, which a first histogram locates. */
function* chooseBins(meter: Meter, followUp: FollowUp, time: Location, size: Size): Noised<Float64Array> {
	const events = size.eventShare * size.units;
	const countBins = () => clamp(Math.floor(events / (2 * meter.nextNoise())), MIN_TIME_BINS, MAX_TIME_BINS);
	const end = Math.min(time.window[1], time.center + MAX_SPREADS * time.spread);
	const spaceEdges = (bins: number, place: (share: number) => number) =>
		Float64Array.from({ length: bins + 1 }, (_, edge) => end * pow(place(edge / bins), BIN_POWER));

	const bins = countBins();
	const even = spaceEdges(bins, (share) => share);
	const { total, noise } = yield* countExits(meter, "event times", followUp, even);
	const least = Math.max(noise / 2, (MIN_BIN_SHARE * events) / bins);
	const counts = total.slice(0, bins).map((count) => Math.max(count, least));
	return spaceEdges(countBins(), (share) => (share === 1 ? 1 : quantileOf(counts, share)));
}

/** A row adds to one count, so a unit's mean over its rows has a norm of at most 1. */
function countExits(
	meter: Meter,
	name: "event times" | "life table",
	followUp: FollowUp,
	times: Float64Array,
) {
	const bins = times.length - 1;
	return meter.measure(name, {
		length: 2 * bins + 1,
		bound: 1,
		local: overUnits(followUp, (frame) => (from, to, vector) => {
			for (let row = from; row < to; row++) {
				const bin = findBin(times, timeOf(followUp, frame, row));
				vector[bin < bins && isEvent(followUp, frame, row) ? bin : bins + bin]! += 1 / (to - from);
			}
		}),
	});
}

/** Returns the edges of at most this many intervals. There are fewer if the events fall into few bins. */
function chooseCuts(events: Float64Array, noise: number, intervals: number): number[] {
	const before = Array.from({ length: events.length + 1 }, (_, edge) => sumOf(events.subarray(0, edge)));
	const all = before.at(-1)!;
	const hasEvents = (first: number, end: number) =>
		before[end]! - before[first]! >=
		Math.max(MIN_INTERVAL_SHARE * all, noise * (MIN_INTERVAL_NOISES + (end - first) / 2));
	const cuts = [0];
	for (let interval = 1; interval < intervals; interval++) {
		const target = all * pow(interval / intervals, SHARE_POWER);
		const distances = before.map((count) => Math.abs(count - target));
		const edge = distances.indexOf(Math.min(...distances));
		if (hasEvents(cuts.at(-1)!, edge) && hasEvents(edge, events.length)) cuts.push(edge);
	}
	return [...cuts, events.length];
}
