/** Restricted means and risk differences of Kaplan-Meier curves. They follow from the curves' sums, and take no others. */
import { AlthingError } from "#crypto/error.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { Curve } from "../contract/answer.ts";
import type { GroupComparison, GroupContrast } from "../contract/contrasts.ts";
import { compareGroups, type Measured } from "../regression/contrasts.ts";
import { isSmall } from "../regression/smallCounts.ts";
import type { GroupExits } from "./exitCounts.ts";
import { computeRoundingVariance, findKnownCells } from "./groupedCurves.ts";
import { totalsAtRisk } from "./jackknife.ts";
import { isBeyond, type TimeGrid } from "./timeGrid.ts";

/** @throws AlthingError `job.invalid` if the curves end before the restricted mean does */
export function checkRestriction(end: number, lastTime: number): void {
	if (!isBeyond(end, lastTime)) return;
	throw new AlthingError(
		"job.invalid",
		`\`restrictedMean\` is ${end}, but follow-up is censored at ${lastTime}. Give it in the unit of the time column, or raise the horizon or the column's upper bound.`,
	);
}

/** Compares the areas under the curves from 0 to `end` (Uno and others, 2014). */
export function compareRestrictedMeans(
	groups: readonly GroupExits[],
	grid: TimeGrid,
	end: number,
	smallestCell: number,
): GroupComparison {
	const measured = groups.map((exits) =>
		measureCurve(exits, grid, end, (survival) => {
			// A time is never negative, but a grid starts below 0 if the bounds do.
			const clip = (cell: number) => Math.max(0, Math.min(end, grid.timeOf(cell)));
			const areas = new Float64Array(survival.length + 1);
			for (let cell = survival.length - 1; cell >= 0; cell--) {
				const next = cell === survival.length - 1 ? end : clip(cell + 1);
				areas[cell] = areas[cell + 1]! + survival[cell]! * (next - clip(cell));
			}
			// The area would give the time of a few events.
			const events = Math.round(sumOf(exits.counts[0]!.subarray(0, survival.length)));
			const isHidden = exits.grouped && isSmall(events, smallestCell);
			return { value: isHidden ? Number.NaN : areas[0]! + clip(0), affected: areas };
		}),
	);
	return compareGroups(measured, { time: end, range: [0, end], hasRatios: true });
}

/** Compares one minus the survival at each time. */
export function compareRisks(
	groups: readonly GroupExits[],
	grid: TimeGrid,
	times: readonly number[],
	curves: readonly Curve[],
	smallestCell: number,
): GroupContrast[] {
	return times.flatMap((time, at) => {
		const measured = groups.map((exits, g) =>
			measureCurve(exits, grid, time, (survival) => {
				const left = survival.at(-1) ?? 1;
				if (!exits.grouped) return { value: 1 - left, affected: survival.map(() => left) };
				// The variance keeps its effective sample size, and so does not undo the rounding of the reported estimate.
				const shown = curves[g]!.atTimes![at]!.estimate ?? Number.NaN;
				const scale = Math.sqrt((shown * (1 - shown)) / (left * (1 - left) || 1));
				return { value: 1 - shown, affected: survival.map(() => left * scale) };
			}),
		);
		const rounded = measured.map((one, g) => {
			const added = groups[g]!.grouped ? computeRoundingVariance(curves[g]!, time, smallestCell) : 0;
			return { ...one, variance: one.variance + added };
		});
		return compareGroups(rounded, { time, hasRatios: true }).contrasts;
	});
}

/**
 * Measures a linear function of a curve up to `end`. The variance is the infinitesimal jackknife's, which without weights
 * is Greenwood's. As in `estimateAt`, a curve is unknown after its last record, unless it has reached 0.
 * @param read gets the survival after each cell up to `end`. It returns the function's value, and by cell the part of it
 *   that is proportional to the share of survivors in that cell
 */
function measureCurve(
	exits: GroupExits,
	{ timeOf, cells }: TimeGrid,
	end: number,
	read: (survival: Float64Array) => { value: number; affected: Float64Array },
): Measured {
	const { group, weights, squaredWeights, grouped } = exits;
	const [atRisk, squaresAtRisk] = [totalsAtRisk(weights), totalsAtRisk(squaredWeights)];
	const countSurvivors = (cell: number) => atRisk[cell + 1]! + weights[1]![cell]!;
	const curve: number[] = [];
	for (let cell = 0, left = 1; cell < cells && !isBeyond(timeOf(cell), end); cell++) {
		if (weights[0]![cell]! > 0) left *= countSurvivors(cell) / atRisk[cell]!;
		curve.push(left);
	}
	const lastTime = timeOf(
		grouped ? findKnownCells(exits).last : atRisk.findLastIndex((weight) => weight > 0),
	);
	if (isBeyond(end, lastTime) && curve.at(-1) !== 0)
		return { group, value: Number.NaN, variance: Number.NaN };

	const { value, affected } = read(Float64Array.from(curve));
	// `staying` is the derivative of the value by the weight of a record that is still at risk.
	let [variance, staying] = [0, 0];
	for (const cell of curve.keys()) {
		const jump = countSurvivors(cell) > 0 ? affected[cell]! / countSurvivors(cell) : 0;
		if (jump > 0) staying += (jump * weights[0]![cell]!) / atRisk[cell]!;
		variance += squaredWeights[0]![cell]! * (staying - jump) * (staying - jump);
		variance += squaredWeights[1]![cell]! * staying * staying;
	}
	return { group, value, variance: variance + squaresAtRisk[curve.length]! * staying * staying };
}
