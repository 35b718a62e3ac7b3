/** Restricted means and risk differences of Kaplan-Meier curves. They follow from the curves' sums, and take no others. */
import { AlthingError } from "#crypto/error.ts";
import { clamp } from "#src/statistics/clamp.ts";
import { log } from "#src/statistics/elementary.ts";
import { normalQuantile } from "#src/statistics/normal.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { Curve, Estimate } from "../contract/answer.ts";
import type { GroupComparison, GroupContrast } from "../contract/contrasts.ts";
import { compareGroups, type Measured } from "../regression/contrasts.ts";
import { isSmall } from "../regression/smallCounts.ts";
import type { GroupExits } from "./exitCounts.ts";
import { findGrain } from "./grain.ts";
import { findKnownCells } from "./groupedCurves.ts";
import { totalsAtRisk } from "./jackknife.ts";
import { isBeyond, type TimeGrid } from "./timeGrid.ts";

/** Sums of rounded risks are off by less. */
const TOLERANCE = 1e-9;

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
		const exact = groups.map((exits) =>
			measureCurve(exits, grid, time, (survival) => {
				const left = survival.at(-1) ?? 1;
				return { value: 1 - left, affected: survival.map(() => left) };
			}),
		);
		const compare = (measured: Measured[]) => compareGroups(measured, { time, hasRatios: true }).contrasts;
		if (!groups[0]!.grouped) return compare(exact);

		// Rounding did the most harm if it moved the first group one way, and the others the other way.
		const [shown, ...extremes] = [0, -1, 1].map((side) =>
			compare(exact.map((one, g) => shiftRisk(one, curves[g]!, at, g === 0 ? -side : side, smallestCell))),
		);
		return shown!.map((one, row) => coverContrasts(one, [one, ...extremes.map((own) => own[row]!)]));
	});
}

/** Returns a curve's reported risk, or with a `side` of -1 or 1 the least or largest risk that is rounded to it. */
function shiftRisk(exact: Measured, curve: Curve, at: number, side: number, smallestCell: number): Measured {
	const { time, estimate } = curve.atTimes![at]!;
	const shown = Number.isNaN(exact.value) ? Number.NaN : 1 - (estimate ?? Number.NaN);
	const value = clamp(shown + (side * findGrain(smallestCell / curve.records)) / 2, 0, 1);
	// The variance keeps its effective sample size, and so does not undo the rounding. At 0 or 1, that size would tell a
	// single record from none.
	const size =
		shown > 0 && shown < 1
			? (exact.value * (1 - exact.value)) / exact.variance
			: (curve.points.findLast((point) => !isBeyond(point.time, time))?.atRisk ?? curve.records);
	return { ...exact, value, variance: (value * (1 - value)) / size };
}

/** Gives a contrast the interval that covers all `possible` ones, their largest p-value, and a standard error to match. */
function coverContrasts(shown: GroupContrast, possible: readonly GroupContrast[]): GroupContrast {
	const list = (key: keyof Estimate | "pValue") => possible.map((one) => one[key] ?? Number.NaN);
	const [lower, upper] = [Math.min(...list("lower")), Math.max(...list("upper"))];
	const [width, none] = shown.measure === "ratio" ? [log(upper / lower), 1] : [upper - lower, 0];
	if (Number.isNaN(width)) return { ...shown, lower: null, upper: null, standardError: null, pValue: null };

	const [least, largest] = [Math.min(...list("estimate")), Math.max(...list("estimate"))];
	const pValue = least <= none && none <= largest ? 1 : Math.max(...list("pValue"));
	// A small group's risk is rounded more coarsely than a large one's, which can reverse their order.
	const mayBeReversed = least < none - TOLERANCE && none + TOLERANCE < largest;
	const estimate = mayBeReversed && Math.abs(shown.estimate! - none) > TOLERANCE ? null : shown.estimate;
	return { ...shown, estimate, lower, upper, standardError: width / (2 * normalQuantile(0.975)), pValue };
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
