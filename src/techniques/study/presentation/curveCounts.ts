/** Hides the counts of a curve's points with those of the curve. */
import type { Curve } from "../contract/answer.ts";
import { isFew, type Rules } from "./smallCells.ts";

/**
 * Returns the curve with these events. The points lose their exits if those add up to a hidden total, or lead to a number
 * at risk that is small.
 * @param events null if they are hidden
 */
export function hideCurveCounts(curve: Curve, events: number | null, rules: Rules): object {
	const hidesTotal = events === null || rules.size !== undefined;
	const points = curve.points.map((point, at) => {
		const isSmall = isFew(point.atRisk, rules);
		const hidesExits = hidesTotal || isSmall || isFew(curve.points[at + 1]?.atRisk ?? 0, rules);
		return {
			...point,
			...(isSmall && { atRisk: null }),
			...(hidesExits && { events: null, censored: null }),
		};
	});
	return { ...curve, events, points };
}
