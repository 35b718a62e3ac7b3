/** Chooses the time grid of private Kaplan-Meier curves, from a noised histogram of the follow-up times. */

import { clamp } from "#src/statistics/clamp.ts";
import { log2, log10, pow } from "#src/statistics/elementary.ts";
import type { NoisedSum, Steps } from "../contract/analysis.ts";
import { occupiedHistogram } from "../noisyCounts/estimates.ts";
import { type Summing, sumOfRows } from "../noisyCounts/rowSums.ts";
import type { KaplanMeierSpec } from "../survival/survivalKeys.ts";
import type { SurvivalRecords } from "../survival/survivalRecords.ts";
import { type TimeGrid, timeGridOf } from "../survival/timeGrid.ts";

/** Every interval adds noise to the numbers at risk before it. */
export const MAX_INTERVALS = 200;
/** Each cell is √2 times as long as the one before, so follow-up may fill a 10,000th of the bounds. */
export const FOLLOW_UP_CELLS = 40;

/** The latest time that the curves can reach. */
export function endOf({ bounds }: SurvivalRecords, { horizon }: KaplanMeierSpec): number {
	return Math.min(bounds[1], horizon ?? Infinity);
}

/** @throws AlthingError `job.invalid` for more than {@link MAX_INTERVALS} intervals */
export function gridUpTo(horizon: number, step: number): TimeGrid {
	return timeGridOf([0, horizon], { step, horizon }, MAX_INTERVALS + 1);
}

/** Returns the nearest of 1, 2 and 5 times a power of ten. */
function roundStep(step: number): number {
	const exponent = Math.floor(log10(step));
	const lead = step / pow(10, exponent);
	return Number(`${lead < 1.5 ? 1 : lead < 3.2 ? 2 : lead < 7 ? 5 : 10}e${exponent}`);
}

/** Takes one sum. A `step` or `horizon` of the job is kept. */
export function* chooseGrid(
	summing: Summing,
	records: SurvivalRecords,
	spec: KaplanMeierSpec,
	share: number,
): Steps<NoisedSum, TimeGrid> {
	const end = endOf(records, spec);
	const edges = Array.from(
		{ length: FOLLOW_UP_CELLS + 1 },
		(_, edge) => end * pow(2, (edge - FOLLOW_UP_CELLS) / 2),
	);
	const { totals, noise } = yield* sumOfRows(summing, {
		name: "follow-up",
		share,
		length: FOLLOW_UP_CELLS,
		rowBound: 1,
		local(table) {
			const { time } = records.read(table);
			return (row, weight, vector) => {
				const halvings = log2(end / Math.max(0, time[row]!));
				vector[clamp(FOLLOW_UP_CELLS - 1 - Math.floor(2 * halvings), 0, FOLLOW_UP_CELLS - 1)]! += weight;
			};
		},
	});
	const histogram = occupiedHistogram(edges, totals, noise);
	const total = Math.max(0, histogram?.total ?? 0);
	const last =
		spec.horizon === undefined ? (histogram?.valueAt(total - Math.min(noise, total / 10)) ?? end) : end;
	const intervals = clamp(2.5 * Math.sqrt(total / records.groups.length / noise), 5, 50);
	// With a long tail, equal intervals up to the last time would leave the median in the first of them.
	const resolving = Math.max((histogram?.valueAt(total / 2) ?? end) / 4, last / intervals / 3);
	const step = spec.step ?? roundStep(Math.min(last / intervals, Math.max(resolving, last / 120)));
	const covering = Number((step * Math.min(MAX_INTERVALS, Math.ceil(last / step))).toPrecision(15));
	return gridUpTo(Math.min(end, covering), step);
}
