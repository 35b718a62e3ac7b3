/**
 * A stored schedule and its yearly budget. The budget adds up the jobs' signed guarantees (basic composition: Dwork and
 * Roth, 2014, Theorem 3.16), so it holds for every participant, whichever rounds it joins.
 */
import { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";
import { PERIODS, type Period } from "../api/jobs/schedulePeriods.ts";
import { beginningOf, PERIODS_PER_YEAR, periodAt } from "./calendar.ts";

const costSchema = z.strictObject({ epsilon: z.number(), delta: z.number() });

export const scheduleSchema = z.strictObject({
	name: z.string(),
	specJson: z.string(),
	every: z.enum(PERIODS),
	startMs: z.int(),
	/** The period in which the schedule was added, if it starts in the past. */
	firstPeriod: z.int(),
	yearlyLimit: costSchema,
	owner: z.strictObject({ tokenName: z.string(), person: z.string().optional() }),
	runs: z.array(costSchema.extend({ period: z.int(), submittedMs: z.int(), job: z.string().optional() })),
	/** The runs before those in `runs`, added up by the schedule's year. */
	earlier: z.array(costSchema.extend({ year: z.int(), runs: z.int() })).optional(),
});

export type Cost = z.infer<typeof costSchema>;
export type Schedule = z.infer<typeof scheduleSchema>;

/** A schedule is stored whole with each run, so it holds only the latest. */
const LISTED_RUNS = 60;

const PARAMETERS = ["epsilon", "delta"] as const;

/** Drops the error of binary fractions, so that twelve times 0.1 fits in 1.2. */
const decimal = (value: number) => Number(value.toPrecision(12));

/** Returns the first period that can still get a job. */
export function nextPeriod({ runs, firstPeriod, every, startMs }: Schedule, nowMs: number): number {
	return Math.max(firstPeriod, (runs.at(-1)?.period ?? -1) + 1, periodAt(nowMs, every, startMs));
}

export function dueMs(schedule: Schedule, nowMs: number): number {
	return beginningOf(nextPeriod(schedule, nowMs), schedule.every, schedule.startMs);
}

/** Returns the runs that {@link withRun} moves out of a schedule. */
export function displacedRuns({ runs }: Schedule): Schedule["runs"] {
	return runs.slice(0, 1 - LISTED_RUNS);
}

/** Returns a schedule with one more run. */
export function withRun(schedule: Schedule, run: Schedule["runs"][number]): Schedule {
	const runs = [...schedule.runs, run];
	if (runs.length <= LISTED_RUNS) return { ...schedule, runs };

	const byYear = new Map(schedule.earlier?.map((sum) => [sum.year, sum]));
	for (const { submittedMs, epsilon, delta } of runs.slice(0, -LISTED_RUNS)) {
		const year = periodAt(submittedMs, "year", schedule.startMs);
		const sum = byYear.get(year) ?? { runs: 0, epsilon: 0, delta: 0 };
		byYear.set(year, { year, runs: sum.runs + 1, epsilon: sum.epsilon + epsilon, delta: sum.delta + delta });
	}
	return { ...schedule, runs: runs.slice(-LISTED_RUNS), earlier: [...byYear.values()] };
}

/** Returns the end of the schedule's current year, and the cost of the jobs submitted since it began. */
export function yearOf(
	{ runs, earlier = [], startMs }: Schedule,
	nowMs: number,
): { endMs: number; committed: Cost } {
	const year = Math.max(0, periodAt(nowMs, "year", startMs));
	const counted = [
		...earlier.filter((sum) => sum.year >= year),
		...runs.filter(({ submittedMs }) => submittedMs >= beginningOf(year, "year", startMs)),
	];
	const sum = (key: keyof Cost) => decimal(counted.reduce((total, run) => total + run[key], 0));
	return {
		endMs: beginningOf(year + 1, "year", startMs),
		committed: { epsilon: sum("epsilon"), delta: sum("delta") },
	};
}

/**
 * Returns the yearly limit of a new schedule.
 * @throws AlthingError `budget.exceeded` unless a whole year of jobs fits
 */
export function yearlyLimitOf(job: Cost, every: Period, epsilon: number, delta: number | undefined): Cost {
	const jobs = PERIODS_PER_YEAR[every];
	const limit = { epsilon, delta: delta ?? decimal(jobs * job.delta) };
	for (const key of PARAMETERS) {
		const needed = decimal(jobs * job[key]);
		if (needed <= decimal(limit[key])) continue;
		throw new AlthingError(
			"budget.exceeded",
			`A year has up to ${jobs} jobs, which need ${key} ${needed} together, but the yearly limit is ${limit[key]}. Lower the job's ${key} to ${roundedDown(limit[key] / jobs)}, run it less often, or raise the limit.`,
		);
	}
	return limit;
}

/** @throws AlthingError `budget.exceeded` unless the current year has room for the job */
export function requireRoom(schedule: Schedule, job: Cost, nowMs: number): void {
	const { committed, endMs } = yearOf(schedule, nowMs);
	for (const key of PARAMETERS) {
		if (committed[key] + job[key] <= schedule.yearlyLimit[key] * (1 + 1e-10)) continue;
		throw new AlthingError(
			"budget.exceeded",
			`This year's jobs have used ${key} ${committed[key]} of ${schedule.yearlyLimit[key]}, and the next needs ${job[key]}. The next year begins at ${new Date(endMs).toISOString()}.`,
		);
	}
}

/** Keeps three significant digits. */
function roundedDown(value: number): number {
	return Number(value.toExponential(12).replace(/(\.\d\d)\d+/, "$1"));
}
