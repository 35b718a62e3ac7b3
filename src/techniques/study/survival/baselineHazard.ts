/** The baseline hazard with which an exact Cox model predicts, pooled over the organizations. README.md has the method. */
import { interpolateHazard } from "#src/learning/survival/survivalForm.ts";
import { exp } from "#src/statistics/elementary.ts";
import { dot } from "#src/statistics/matrices.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { FittedBaseline, StratumHazard } from "../contract/fits.ts";
import { isRefusal } from "../findings/table.ts";
import { combinations } from "../formula/contrasts.ts";
import { listSharedStrata } from "../formula/strata.ts";
import type { Frame } from "../formula/types.ts";
import type { Guarded } from "../regression/guards.ts";
import { preciseSum } from "../regression/preciseSum.ts";
import {
	type BaselinePlan,
	BINS_PER_INTERVAL,
	chooseBaselineIntervals,
	type Interval,
	MAX_INTERVAL_SUMS,
	type StratumIntervals,
} from "./baselineIntervals.ts";
import type { CoxModel } from "./coxModel.ts";
import { MAX_BINS } from "./eventBins.ts";
import { findGrain, roundTo } from "./grain.ts";
import { forTiedEvents } from "./tiedEvents.ts";
import { censored } from "./timeGrid.ts";

export const MAX_BASELINE_SUMS = MAX_INTERVAL_SUMS + 1;
/** The bins of all strata and imputed copies together. It keeps the baselines a small part of a round. */
const MAX_ALL_BINS = 2000;
const MIN_BINS = 16;
/** An interval's events, their weight, the risk of those followed in it, and for tied events their own risk. */
export const INTERVAL_VALUES = 4;
/** The span of a sum, per record. */
const SPAN = 256;
/** The largest rounding error of an interval's risk, as a share of it. */
const MAX_ROUNDING = 1e-4;

/**
 * Returns undefined if the model takes no sums for a baseline: its grid already gives one, it has too many strata, or it
 * has competing events or periods, with which it does not predict.
 * @param copies the number of imputed copies that are fitted side by side, or 1
 */
export function planBaseline({ spec, setting, design }: CoxModel, copies: number): BaselinePlan | undefined {
	if (setting.skipsBaselineHazard || spec.step !== undefined) return undefined;
	if (spec.competing !== undefined || spec.splitAt !== undefined) return undefined;

	const { names, findStratum } = listSharedStrata(design);
	const strata = Math.max(1, names.length);
	const maxBins = Math.min(MAX_BINS, Math.floor(MAX_ALL_BINS / (strata * copies)));
	const maxTime = Math.min(design.time!.bounds[1], spec.horizon ?? Number.POSITIVE_INFINITY);
	if (maxBins < MIN_BINS || !(maxTime > 0 && Number.isFinite(maxTime))) return undefined;
	return { maxTime, maxBins, strata, findStratum };
}

/** Returns a bound on the values that a baseline adds to a sum. */
export function countBaselineWords({ strata, maxBins }: BaselinePlan): number {
	const intervals = Math.ceil(maxBins / BINS_PER_INTERVAL) + strata;
	// The parts of the bins that are cut can be a third more than the bins.
	return 2 * Math.max(strata * maxBins, Math.ceil((4 * maxBins) / 3), INTERVAL_VALUES * intervals);
}

/** Like `chooseBaselineIntervals`, but a failure costs only the baseline, and not the fit. */
export function* tryIntervals(
	pool: Guarded,
	plan: BaselinePlan,
	events: number,
): Steps<ExactSum, StratumIntervals[]> {
	try {
		return yield* chooseBaselineIntervals(pool, plan, events);
	} catch (error) {
		if (isRefusal(error, "study.underflow")) return [];
		throw error;
	}
}

/** Returns the linear predictor, with the offset, of the mean record. */
export function findCenter({ terms, offset }: Guarded, beta: Float64Array): number {
	return sumOf(terms.map(({ mean }, j) => mean * beta[j]!)) + offset.mean;
}

/** @param hazards by stratum, of the mean record */
export function describeBaseline(
	pool: Guarded,
	beta: Float64Array,
	hazards: readonly StratumHazard[],
): FittedBaseline {
	const { names, factors } = listSharedStrata(pool.design);
	const conditions = combinations(factors.map(({ indicators }) => indicators));
	const strata = hazards.map((hazard, at) => ({
		...(names.length > 0 && { stratum: names[at]!, conditions: conditions[at]! }),
		...hazard,
	}));
	return { center: findCenter(pool, beta), strata };
}

export interface SummedStratum extends StratumIntervals {
	/** The {@link INTERVAL_VALUES} of each interval, with the risks relative to that of the mean record. */
	readonly totals: Float64Array;
	readonly smallestCell: number;
}

/** Returns undefined if there are no intervals or no precise sums. */
export function* sumHazards(
	pool: Guarded,
	plan: BaselinePlan,
	strata: readonly StratumIntervals[],
	beta: Float64Array,
): Steps<ExactSum, SummedStratum[] | undefined> {
	const starts = [0];
	for (const { intervals } of strata) starts.push(starts.at(-1)! + INTERVAL_VALUES * intervals.length);
	const length = starts.at(-1)!;
	if (length === 0) return undefined;

	const center = findCenter(pool, beta);
	const end = Math.max(...strata.map((stratum) => stratum.end));
	const local: ExactSum["local"] = (table) => {
		const frame = censored(pool.frameOf(table), end);
		const sums = new Float64Array(length);
		for (let row = 0; row < frame.rows; row++) {
			const x = frame.x.subarray(row * beta.length, (row + 1) * beta.length);
			const risk = frame.weight[row]! * exp(dot(x, beta) + frame.offset[row]! - center);
			const stratum = plan.findStratum(frame.stratum[row]!);
			addRow(sums.subarray(starts[stratum]), strata[stratum]!.intervals, frame, row, risk);
		}
		return sums;
	};
	const span = SPAN * pool.records;
	const sum = { name: "baseline hazard", length, span, local, isDispensable: true };
	const { total, rounding } = yield* preciseSum(sum, pool.organizations);

	const isImprecise = (value: number, at: number) =>
		at % INTERVAL_VALUES === 2 && !(rounding * span <= MAX_ROUNDING * value);
	if (total.some(isImprecise)) return undefined;
	return strata.map((stratum, at) => ({
		...stratum,
		totals: total.subarray(starts[at], starts[at + 1]),
		smallestCell: pool.smallestCell,
	}));
}

/** Adds a row to the {@link INTERVAL_VALUES} of each interval. */
export function addRow(
	sums: Float64Array,
	intervals: readonly Interval[],
	frame: Frame,
	row: number,
	risk: number,
): void {
	const [start, time] = [frame.start?.[row] ?? 0, frame.time[row]!];
	for (let at = 0; at < intervals.length; at++) {
		const { from, to, lastFrom, isTie } = intervals[at]!;
		if (from > 0 && time <= from) return;
		if (start >= to) continue;

		const first = INTERVAL_VALUES * at;
		const hasEvent = frame.y[row] === 1 && time <= to;
		if (hasEvent) {
			sums[first]! += 1;
			sums[first + 1]! += frame.weight[row]!;
			if (isTie) sums[first + 3]! += risk;
		}
		if (!isTie) sums[first + 2]! += (risk * (Math.min(time, to) - Math.max(start, from))) / (to - from);
		else if (hasEvent || (start <= lastFrom && (time > lastFrom || lastFrom === 0))) sums[first + 2]! += risk;
	}
}

/**
 * The hazard is constant within an interval. Tied events make it jump, by Efron's increment. Other fits share the time of
 * a tie, but not the ends of the other intervals, so there it is rounded as a curve is.
 */
export function accumulateHazard({ intervals, end, totals, smallestCell }: SummedStratum): StratumHazard {
	const points: [time: number, cumulative: number][] = [];
	let [reached, shown] = [0, 0];
	for (const [at, { from, to, lastFrom, isTie }] of intervals.entries()) {
		const [count = 0, weight = 0, risk = 0, tiedRisk = 0] = totals.subarray(INTERVAL_VALUES * at);
		const events = Math.round(count);
		// A jump is complete just before its bin, so that a horizon at the tied time includes it.
		const width = to - lastFrom;
		const [begins, ends] = isTie ? [lastFrom - 2 * width, lastFrom - width] : [from, to];
		if (isTie && points.length > 0) points.at(-1)![0] = Math.min(points.at(-1)![0], begins);
		if (begins > (points.at(-1)?.[0] ?? 0)) points.push([begins, shown]);

		forTiedEvents(events, (gone, times) => {
			reached += (times * weight) / events / (risk - (gone / events) * tiedRisk);
		});
		const grain = findGrain((smallestCell * weight) / events / risk);
		shown = Math.max(shown, isTie ? reached : roundTo(reached, grain));
		points.push([Math.max(0, ends), shown]);
	}
	if (points.length > 0 && end > points.at(-1)![0]) points.push([end, shown]);
	return { times: points.map(([time]) => time), cumulative: points.map(([, cumulative]) => cumulative) };
}

/** Averages the baselines of imputed copies, at the first copy's times. Returns undefined if any copy has none. */
export function poolBaselines(copies: readonly (FittedBaseline | undefined)[]): FittedBaseline | undefined {
	if (!copies.every((copy) => copy !== undefined)) return undefined;

	const average = (read: (copy: FittedBaseline) => number) => sumOf(copies.map(read)) / copies.length;
	const strata = copies[0]!.strata.map((first, at) => {
		const times = copies.every(({ strata }) => strata[at]!.times.length > 0) ? first.times : [];
		const cumulative = times.map((time) => average(({ strata }) => interpolateHazard(strata[at]!, time)));
		return { ...first, times, cumulative };
	});
	return { center: average(({ center }) => center), strata };
}
