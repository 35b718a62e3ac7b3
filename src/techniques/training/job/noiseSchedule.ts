/**
 * Noise schedules that are fixed in the signed plan. A schedule has a few levels, each for an equal share of
 * the rounds, so the accountant composes only a few distinct events.
 */

const MAX_LEVELS = 8;

export interface NoiseSchedule {
	readonly kind: "constant" | "linear" | "geometric";
	/** The noise of the last level divided by that of the first, > 0. */
	readonly ratio: number;
}

/** One level of a schedule: its noise relative to the first level, and its rounds. */
export interface ScheduledLevel {
	readonly weight: number;
	readonly rounds: readonly number[];
}

/**
 * Divides a job's rounds into noise levels.
 * @param rounds an integer >= 1
 * @param most the maximum number of levels
 */
export function scheduledLevels(
	{ kind, ratio }: NoiseSchedule,
	rounds: number,
	most = MAX_LEVELS,
): ScheduledLevel[] {
	const count = kind === "constant" ? 1 : Math.min(most, rounds);
	const weightAt = (part: number): number =>
		kind === "linear" ? 1 + (ratio - 1) * part : kind === "geometric" ? ratio ** part : 1;
	const all = Array.from({ length: rounds }, (_, round) => round);
	return Array.from({ length: count }, (_, level) => ({
		// Round to nine digits, because every node derives the plan independently and powers may differ in the
		// last bit.
		weight: Number(weightAt(count === 1 ? 0 : level / (count - 1)).toPrecision(9)),
		rounds: all.filter((round) => levelOf(round, rounds, count) === level),
	}));
}

/** Which of `count` levels a round belongs to. */
export function levelOf(round: number, rounds: number, count: number): number {
	return Math.min(count - 1, Math.floor((round * count) / rounds));
}
