/** A curve's values at the times of the key `times`. */
import { refuseJob } from "../contract/addedKeys.ts";
import type { Curve, TimedEstimate } from "../contract/answer.ts";
import type { CurveKeys } from "./survivalKeys.ts";
import { isBeyond, isMultiple } from "./timeGrid.ts";

/** @throws AlthingError `job.invalid` if the curves say nothing about one of the times */
export function checkTimes(
	{ times = [], step, horizon }: CurveKeys,
	[, upper]: readonly [number, number],
): void {
	const end = Math.min(upper, horizon ?? upper);
	for (const time of times) {
		if (isBeyond(time, end))
			throw refuseJob(
				`\`times\` lists ${time}, but follow-up is censored at ${end}. Give it in the unit of the time column, or raise the ${end === upper ? "column's upper bound" : "horizon"}.`,
			);
		if (step !== undefined && time !== horizon && !isMultiple(time, step))
			throw refuseJob(
				`\`times\` lists ${time}, but the curves are known only at multiples of the step, ${step}. Change one of them.`,
			);
	}
}

/**
 * Returns a curve's value at a time. After the group's last record it has none, unless nobody can have an event any more.
 * @param initial the value before the first event: 1 for survival, and 0 for an incidence
 */
export function estimateAt({ points }: Pick<Curve, "points">, time: number, initial: 0 | 1): TimedEstimate {
	const last = points.at(-1);
	const isSettled = initial === 1 ? last?.estimate === 0 : last?.censored === 0;
	if (last === undefined || (isBeyond(time, last.time) && !isSettled))
		return { time, estimate: null, lower: null, upper: null };
	const start = { estimate: initial, lower: initial, upper: initial };
	const { estimate, lower, upper } = points.findLast((point) => !isBeyond(point.time, time)) ?? start;
	return { time, estimate, lower, upper };
}

export function withTimes<Own extends Curve>(curve: Own, { times }: CurveKeys, initial: 0 | 1): Own {
	return times ? { ...curve, atTimes: times.map((time) => estimateAt(curve, time, initial)) } : curve;
}
