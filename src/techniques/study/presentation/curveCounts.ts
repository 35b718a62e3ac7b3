/** Hides the counts of a curve's points with those of the curve. */
import type { Curve, CurveAnalysis } from "../contract/answer.ts";
import { roundTo } from "../rounding.ts";
import { roundPart } from "./sizes.ts";
import { isFew, type Rules } from "./smallCells.ts";

/**
 * Returns the curve with these events. The points lose their exits if those add up to a hidden total, or lead to a number
 * at risk that is small.
 * @param events null if they are hidden
 */
export function hideCurveCounts(
	curve: Curve,
	whole: CurveAnalysis,
	events: number | null,
	rules: Rules,
): object {
	const hidesTotal = events === null || rules.size !== undefined;
	const risks = listAtRisk(curve, whole, rules);
	const points = curve.points.map((point, at) => {
		const isSmall = isFew(risks[at]!, rules);
		const hidesExits = hidesTotal || isSmall || isFew(risks[at + 1] ?? 0, rules);
		return {
			...point,
			atRisk: isSmall ? null : risks[at],
			...(hidesExits && { events: null, censored: null }),
		};
	});
	return { ...curve, events, points };
}

/** A number at risk ends in the same digit as its curve's size, so it is counted down from the rounded size. */
function listAtRisk({ group, records, points }: Curve, whole: CurveAnalysis, rules: Rules): number[] {
	if (rules.size === undefined) return points.map(({ atRisk }) => atRisk);
	const { smallestCell } = rules.setting;
	const isWhole = records === whole.records;
	const size = isWhole
		? roundTo(rules.shownRecords!, smallestCell)
		: roundPart(records, rules, [whole.by, group]);
	return points.map(({ atRisk }) => Math.max(1, size - roundTo(records - atRisk, smallestCell)));
}
