/** The cuts that are wanted if the caller names none. They follow from the predictions alone. */
import { sumOf } from "#src/statistics/sumOf.ts";
import { CURVE_GROUPS, MIN_NEGATIVE_SHARE, USUAL_THRESHOLDS } from "../localPlan.ts";
import type { Edges } from "../plan.ts";
import type { Range } from "./survey.ts";

/** The most default thresholds of a score that is not a probability. */
export const MAX_SCORE_THRESHOLDS = 20;
const ROUND_DIGITS = 12;

function measureShareBelow(ranges: readonly Range[], cut: number): number {
	const weigh = (some: readonly Range[]) => sumOf(some.map(({ weight }) => weight));
	return weigh(ranges.filter(({ low }) => low < cut)) / weigh(ranges);
}

/** Follows `chooseThresholds` of ../localPlan.ts. @param outputs the ranges of each, which straddle no usual threshold */
export function chooseUsualThresholds(outputs: readonly (readonly Range[])[]): number[] {
	const chosen = USUAL_THRESHOLDS.filter((threshold) =>
		outputs.some((ranges) => {
			const share = measureShareBelow(ranges, threshold);
			return share >= MIN_NEGATIVE_SHARE && share < 1;
		}),
	);
	return chosen.length > 0 ? chosen : [0.5];
}

/** Returns every round edge if there are few, as for points, and otherwise the first after each tenth of the scores. */
export function chooseScoreThresholds(edges: Edges, ranges: readonly Range[]): number[] {
	const round = [...edges].filter((edge) => Number(edge.toPrecision(ROUND_DIGITS)) === edge);
	if (round.length <= MAX_SCORE_THRESHOLDS) return round;
	return [...new Set(listTenths(ranges).flatMap((tenth) => round.find((edge) => edge >= tenth) ?? []))];
}

/** Returns the start of the range in which each tenth of the values ends. */
export function listTenths(ranges: readonly Range[]): number[] {
	const total = sumOf(ranges.map(({ weight }) => weight));
	const tenths: number[] = [];
	let below = 0;
	for (const { low, weight } of ranges) {
		below += weight;
		while (tenths.length < CURVE_GROUPS - 1 && below > ((tenths.length + 1) * total) / CURVE_GROUPS)
			tenths.push(low);
	}
	return tenths;
}
