/** What a fit learns of the label before it starts: its scale, the shares of its classes, or a crude baseline hazard. */

import { log } from "#src/statistics/elementary.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { refuseConstant } from "#src/techniques/training/evaluation/constantLabel.ts";
import type { FitSetting } from "../contract.ts";
import { findInterval, readTime, sumExposures } from "../hazard.ts";
import type { SiteRows } from "../siteRows.ts";
import { createShortageError, limitSize, snapWeight } from "../stage.ts";
import type { Loss, Range, Target } from "../state.ts";
import { findTop, groupRanges } from "./quantiles.ts";
import { findHigh, findLow, sumWeights } from "./ranges.ts";

export const MAX_INTERVALS = 24;
/** A label that is never negative also gets a log link, if its standard deviation is at least this share of its mean. */
const SKEWED_SPREAD = 0.5;
/** Frequent events at time 0 get an interval of their own, which is this share of the next one. */
const INSTANT = 2 ** -14;
/** The rounding of the sums gives equal labels a smaller variance than this, in units of their range. */
const MIN_VARIANCE = 1e-11;
const UNBOUNDED = [-3e38, 3e38] as const;
const NO_TARGET: Target = { center: 0, scale: 1, ceiling: 0, classShares: [], times: [], logHazards: [] };

/**
 * Returns what the ranges tell of the label. A number's `scale` then bounds its distance from the center.
 * @throws AlthingError `training.too_few_records`
 */
export function outlineTarget({ task, smallestCell }: FitSetting, ranges: readonly Range[][]): Target {
	if (task === "regression") return outlineNumber(ranges.at(-1)!, smallestCell);
	if (task !== "survival") return NO_TARGET;

	const [times, events] = [ranges.at(-2)!, ranges.at(-1)!];
	const end = findTop(times, smallestCell) ?? 0;
	if (sumWeights(events) < smallestCell) throw createShortageError(smallestCell, "events");
	if (!(end > 0)) throw createShortageError(smallestCell, "records with a time above 0");
	const ends = groupRanges(events, MAX_INTERVALS, smallestCell).map((bin) => findHigh(bin.at(-1)!));
	const inner = ends.slice(0, -1).filter((time) => time > 0 && time < end);
	const instant = ends[0] === 0 ? [Math.fround(INSTANT * (inner[0] ?? end))] : [];
	return { ...NO_TARGET, times: [...instant, ...new Set(inner), end] };
}

function outlineNumber(ranges: readonly Range[], smallestCell: number): Target {
	const top = findTop(ranges, smallestCell);
	if (top === undefined) throw createShortageError(smallestCell, "records with a label");
	const center = findTop(ranges, sumWeights(ranges) / 2) ?? top;
	const [low, high] = [findLow(ranges[0]!), findHigh(ranges.at(-1)!)];
	const scale = Math.max(center - low, high - center) + 1e-6 * Math.abs(center) + 1e-30;
	return { ...NO_TARGET, center, scale, ceiling: low >= 0 ? 2 * top : 0 };
}

export function countTargetSums({ task, outputs }: FitSetting, { times }: Pick<Target, "times">): number {
	if (task === "regression") return 5;
	return task === "survival" ? 2 * times.length : Math.max(2, outputs);
}

/**
 * Returns a number's moments and the weight beyond each of its bounds, the weight of each class, or the events and the
 * exposure of each interval.
 */
export function sumTarget(site: SiteRows, target: Target): Float64Array {
	const { setting, weights, records } = site;
	const sums = new Float64Array(countTargetSums(setting, target));
	const rows = site.listTraining();
	const [low, high] = setting.labelBounds ?? UNBOUNDED;
	for (const row of rows) {
		const label = records.labels[row]!;
		if (setting.task === "regression") {
			const scaled = (label - target.center) / target.scale;
			sums[0]!++;
			sums[1]! += scaled;
			sums[2]! += scaled * scaled;
			if (label < low || label > high) sums[label < low ? 3 : 4]! += weights[row]!;
		} else if (setting.task !== "survival") sums[label]! += weights[row]!;
		else if (records.events![row]) sums[findInterval(target, readTime(site, target, row))]! += weights[row]!;
	}
	if (setting.task === "survival") {
		const exposures = sumExposures(site, target, rows, (row) => weights[row]! / target.times.at(-1)!);
		sums.set(exposures, target.times.length);
	}
	return sums;
}

/** @throws AlthingError `training.too_few_records`, `training.constant_label` */
export function settleTarget(
	{ task, smallestCell, labelName, labelBounds = UNBOUNDED }: FitSetting,
	target: Target,
	totals: Float64Array,
): Target {
	if (task === "survival") return settleIntervals(target, totals, smallestCell);
	if (task === "regression") {
		const rows = Math.max(1, totals[0]!);
		const mean = limitSize(totals[1]! / rows, 1);
		const variance = Math.min(1, totals[2]! / rows - mean * mean);
		if (!(variance > MIN_VARIANCE)) throw refuseConstant(labelName);
		// Estimated bounds, or another organization's, can be too narrow. The model then follows the labels.
		const settleBound = (side: 0 | 1) =>
			snapWeight(totals[3 + side]!) < smallestCell ? labelBounds[side] : UNBOUNDED[side];
		return {
			...target,
			bounds: [settleBound(0), settleBound(1)],
			center: target.center + mean * target.scale,
			scale: Math.sqrt(variance) * target.scale,
		};
	}
	const weights = [...totals].map(snapWeight);
	if (weights.filter((weight) => weight >= smallestCell).length < 2)
		throw createShortageError(smallestCell, "records in each of two classes");
	const total = sumOf(weights);
	return { ...target, classShares: weights.map((weight) => Math.max(weight, 0.5) / total) };
}

/** Joins intervals until each has the smallest cell in events. */
function settleIntervals(target: Target, totals: Float64Array, smallestCell: number): Target {
	const count = target.times.length;
	const events = [...totals.subarray(0, count)].map(snapWeight);
	const [times, logHazards]: [number[], number[]] = [[], []];
	let [inside, exposure, later] = [0, 0, sumOf(events)];
	for (const [i, time] of target.times.entries()) {
		inside += events[i]!;
		later -= events[i]!;
		exposure += totals[count + i]!;
		if (i < count - 1 && Math.min(inside, later) < smallestCell) continue;
		times.push(time);
		logHazards.push(log(Math.max(inside, 0.5) / (Math.max(exposure, 1e-9) * target.times.at(-1)!)));
		[inside, exposure] = [0, 0];
	}
	return { ...target, times, logHazards };
}

/** Returns the losses that the smooth model is fitted with. Validation chooses among them. */
export function listLosses({ task }: FitSetting, target: Target): Loss[] {
	if (task === "binary") return ["logistic"];
	if (task === "multiclass") return ["softmax"];
	if (task === "survival") return ["hazard"];
	return isSkewed(target) ? ["squared", "poisson"] : ["squared"];
}

export function isSkewed({ center, scale, ceiling }: Target): boolean {
	return center > 0 && ceiling > center && scale >= SKEWED_SPREAD * center;
}
