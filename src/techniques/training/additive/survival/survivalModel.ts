/** What predictions, exports and the final evaluation need of a private survival model beside its network. */
import type { DatasetSchema } from "#src/data/schema.ts";
import { buildSurvivalForm, type SurvivalForm } from "#src/learning/survival/survivalForm.ts";
import { buildSurvivalGrid, SIZES, type SurvivalGrid } from "#src/learning/survival/survivalTally.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { AdditiveState } from "../additiveState.ts";
import { buildBaseline, type Hazards } from "../hazards.ts";
import { termsOf } from "../terms.ts";
import { locateEvents } from "./baselinePhase.ts";

/** Returns the form whose score the network computes, or undefined if the label is not a time to an event. */
export function readSurvivalForm(
	{ label }: DatasetSchema,
	state: AdditiveState | undefined,
): SurvivalForm | undefined {
	return label.kind === "survival" ? buildSurvivalForm(label, buildBaseline(state?.survival)) : undefined;
}

/**
 * Each bin adds noise, so the tally has the first of these grids that suffices: while the events of a round are at most this
 * many times its noise, and at most this share of the records. The order of the events matters more if they are common.
 */
const RESOLUTIONS = [
	{ eventsOverNoise: 25, eventShare: 0.15, timeBins: 2, scoreBins: 6 },
	{ eventsOverNoise: 150, eventShare: 0.5, timeBins: 4, scoreBins: 8 },
	{ eventsOverNoise: 150, eventShare: Number.POSITIVE_INFINITY, timeBins: 8, scoreBins: 8 },
	{ eventsOverNoise: 1000, eventShare: 0.5, timeBins: 8, scoreBins: 12 },
];
const MIN_SPREAD = 0.01;

/** Returns the bins of the final evaluation. They follow from the public state by arithmetic alone. */
export function planSurvivalGrid(schema: DatasetSchema, state: AdditiveState): SurvivalGrid {
	const grid = buildSurvivalGrid(readSurvivalForm(schema, state)!);
	if (state.survival === undefined || state.whitening.length === 0)
		return { ...grid, timeBins: 2, scoreBins: 2 };

	const events = sumOf(state.survival.eventShares);
	const { timeBins, scoreBins } =
		RESOLUTIONS.find(
			({ eventsOverNoise, eventShare }) => events <= Math.min(eventShare, eventsOverNoise * state.noise),
		) ?? SIZES.noised;
	const { pivot, reach } = locateEvents(termsOf(schema), state);
	const { slope, offsets } = state.calibration;
	return {
		...grid,
		times: listEventQuantiles(state.survival, SIZES.noised.timeBins),
		centre: slope * pivot + offsets[0]!,
		spread: Math.max(MIN_SPREAD, slope * reach),
		timeBins,
		scoreBins,
	};
}

/** Returns the times that divide the events into equal parts, and the end of the last interval. */
function listEventQuantiles({ edges, eventShares }: Hazards, parts: number): number[] {
	const total = sumOf(eventShares);
	let [interval, before] = [0, 0];
	return Array.from({ length: parts }, (_, part) => {
		const wanted = (total * (part + 1)) / parts;
		while (interval + 1 < edges.length && before + eventShares[interval]! < wanted)
			before += eventShares[interval++]!;
		const start = edges[interval - 1] ?? 0;
		return start + (edges[interval]! - start) * Math.min(1, (wanted - before) / eventShares[interval]!);
	});
}
