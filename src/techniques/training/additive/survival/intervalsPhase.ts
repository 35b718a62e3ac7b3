/**
 * Measures a life table of all records. It gives the baseline with which the descent starts, and the end of the follow-up.
 * Its intervals follow from the noised quantiles of the times and from the job's horizons.
 */
import { isEvent } from "#src/data/survivalLabel.ts";
import { clamp } from "#src/statistics/clamp.ts";
import { log1p } from "#src/statistics/elementary.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { COUNT_UNIT, STATISTICS_NORM } from "../../automatic/measuring.ts";
import { KNOTS } from "../../job/additiveChoice.ts";
import { type AdditiveState, NO_VALUES, type PhaseRules, pooledNoise } from "../additiveState.ts";
import { findInterval } from "../hazards.ts";
import type { Terms } from "../terms.ts";

/** The edges, as multiples of the highest quantile of the times. */
const GRID = [1 / 64, 1 / 16, 1 / 8, 1 / 4, 3 / 8, 1 / 2, 2 / 3, 5 / 6, 8 / 7, 3 / 2];
/**
 * Many records are often censored at one time, such as the end of a study, and the upper quantiles find it closely but not
 * exactly. Edges just below them prove that follow-up, which is then extended by the same small margin.
 */
const MARGIN = 0.005;
const PROBED_QUANTILES = [KNOTS - 1, KNOTS - 2, KNOTS - 4];
/** An edge gives way to a more important one that is closer than this, relative to itself. */
const MIN_GAP = { horizon: 1e-6, quantile: 2 * MARGIN, grid: 0.12 };
/** An event adds to its interval and to the total, which then has less noise: 0.72² + 0.62² < 0.95². */
const EVENT_UNITS = { interval: 0.72, total: 0.62 };
/** The records beyond an edge must stand out from the noise by this many standard deviations, and be this share of all. */
const FOLLOWED = { sigmas: 3, share: 0.002 };
/** An interval's events are believed to differ from those of a constant hazard by about their own number. */
const OUTLYING_SIGMAS = 2;
const MIN_SHARE_OF_EXPECTED = 0.1;
const MAX_INTERVAL_RISK = 0.9;

export function countMaxIntervals({ horizons }: Terms): number {
	return horizons.length + PROBED_QUANTILES.length + GRID.length;
}

function listEdges({ horizons, label }: Terms, { quantiles }: AdditiveState): number[] {
	const maxTime = label!.largest;
	const own = quantiles.subarray(-KNOTS);
	const top = Math.max(own[KNOTS - 1]!, 2 ** -24 * maxTime);
	// Times are often whole numbers, and the baseline is exact only at its edges.
	const toWhole = (time: number, reach: number) =>
		Math.abs(Math.round(time) - time) <= reach * time ? Math.round(time) : time;
	const groups = [
		[horizons, MIN_GAP.horizon],
		[PROBED_QUANTILES.map((k) => toWhole((1 - MARGIN) * own[k]!, 2 * MARGIN)), MIN_GAP.quantile],
		[GRID.map((share) => toWhole(share * top, 1 / 3)), MIN_GAP.grid],
	] as const;

	const edges: number[] = [];
	for (const [times, gap] of groups)
		for (const time of times.map((one) => Math.min(one, maxTime)))
			if (Math.fround(time) > 0 && edges.every((edge) => Math.abs(edge - time) > gap * time))
				edges.push(time);
	return edges.sort((a, b) => a - b);
}

/** A row's vector holds the count and the events, and then the events and the censored of each interval and of later times. */
export const intervalsPhase: PhaseRules = {
	counts: true,
	length: (terms) => 2 + 2 * (countMaxIntervals(terms) + 1),

	writer({ terms, state }) {
		const edges = Float32Array.from(listEdges(terms, state));
		return ({ label }, into) => {
			const [interval, hasEvent] = [findInterval(edges, label), isEvent(label)];
			into[0] = COUNT_UNIT;
			into[1] = hasEvent ? EVENT_UNITS.total : 0;
			into[2 + 2 * interval + Number(!hasEvent)] = hasEvent ? EVENT_UNITS.interval : STATISTICS_NORM;
		};
	},

	end(terms, state) {
		const edges = listEdges(terms, state);
		const noise = pooledNoise(state);
		const table = readLifeTable(state.pooled, edges.length);

		const eventNoise = noise / EVENT_UNITS.interval;
		const atRisk = edges.map((_, k) => {
			const entering = table.beyond[k]! + table.events[k]! + table.censored[k]! / 2;
			return Math.max(entering, 2 * eventNoise);
		});
		const exposures = edges.map((edge, k) => (edge - (edges[k - 1] ?? 0)) * atRisk[k]!);
		const eventShares = smoothEvents(table.events.slice(0, -1), exposures, eventNoise);
		const hazards = eventShares.map((share, k) => -log1p(-Math.min(MAX_INTERVAL_RISK, share / atRisk[k]!)));

		// The table's total is known, so the noise of a partial sum is small at both ends.
		const exitVariance = eventNoise * eventNoise + (noise * noise) / (STATISTICS_NORM * STATISTICS_NORM);
		const firstUnproven = edges.findIndex((_, k) => {
			const deviation = Math.sqrt((exitVariance * (k + 1) * (edges.length - k)) / (edges.length + 1));
			return table.beyond[k]! < Math.max(FOLLOWED.share, FOLLOWED.sigmas * deviation);
		});
		const proven = firstUnproven < 0 ? edges.at(-1)! : (edges[firstUnproven - 1] ?? 0);
		return {
			survival: {
				edges: Float64Array.from(edges),
				hazards: Float64Array.from(hazards),
				followUp: Math.min(terms.label!.largest, (1 + 2 * MARGIN) * (proven || edges[0]!)),
				eventShares: Float64Array.from(eventShares),
				doubts: NO_VALUES,
				curvatures: NO_VALUES,
			},
		};
	},
};

/** Returns the shares of all records that end in each interval or after the last, and of those that outlive each. */
function readLifeTable(pooled: Float64Array, intervals: number) {
	const read = (offset: number, unit: number) =>
		Array.from({ length: intervals + 1 }, (_, k) => (pooled[offset + 2 * k] ?? 0) / unit);
	const withTotal = (shares: number[], total: number) => {
		const excess = (sumOf(shares) - total) / shares.length;
		return shares.map((share) => share - excess);
	};
	const eventShare = clamp((pooled[1] ?? 0) / EVENT_UNITS.total, 0, 1);
	const events = withTotal(read(2, EVENT_UNITS.interval), eventShare);
	const censored = withTotal(read(3, STATISTICS_NORM), 1 - eventShare);
	const beyond = events.map((_, k) => sumOf(events.slice(k + 1)) + sumOf(censored.slice(k + 1)));
	return { events, censored, beyond };
}

/** Shrinks each interval's events toward those of a constant hazard, as far as their noise demands. All are positive. */
function smoothEvents(events: readonly number[], exposures: readonly number[], noise: number): number[] {
	const total = Math.max(sumOf(events), noise);
	const shrunk = events.map((measured, k) => {
		const expected = (total * exposures[k]!) / sumOf(exposures);
		const excess = measured - expected;
		const outlying = Math.max(0, excess * excess - OUTLYING_SIGMAS * OUTLYING_SIGMAS * noise * noise);
		const variance = expected * expected + outlying;
		return Math.max(
			MIN_SHARE_OF_EXPECTED * expected,
			expected + (excess * variance) / (variance + noise * noise),
		);
	});
	return shrunk.map((share) => (share * total) / sumOf(shrunk));
}
