/** The progress of a job that cannot know its number of rounds in advance. */

/** What follows from the job's global state. */
export interface PlannedProgress {
	/** What the job is doing, in lower case, such as "adding trees". */
	readonly phase: string;
	/** An estimate. */
	readonly roundsLeft: number;
}

/** What clients are shown. */
export interface ShownProgress {
	readonly phase: string;
	/** An estimate. Absent until a few rounds were timed, and while the job waits. */
	readonly secondsLeft?: number | undefined;
}

const TIMED_ROUNDS = 15;
const MIN_TIMED_ROUNDS = 3;

/** Estimates the time left from the median duration of the latest rounds, which one long wait does not distort. */
export class ProgressEstimator {
	#planned: PlannedProgress = { phase: "starting", roundsLeft: 0 };
	#lastMs: number | undefined;
	#durationsMs: number[] = [];

	/** Call it at the end of each round. */
	noteRound(planned: PlannedProgress, nowMs: number): void {
		if (this.#lastMs !== undefined)
			this.#durationsMs = [...this.#durationsMs, nowMs - this.#lastMs].slice(-TIMED_ROUNDS);
		this.#lastMs = nowMs;
		this.#planned = planned;
	}

	get shown(): ShownProgress {
		const { phase, roundsLeft } = this.#planned;
		const sorted = this.#durationsMs.toSorted((a, b) => a - b);
		if (sorted.length < MIN_TIMED_ROUNDS) return { phase };
		return { phase, secondsLeft: Math.ceil((roundsLeft * sorted[sorted.length >> 1]!) / 1000) };
	}
}

/** Returns a phrase such as "adding trees, about 2 min left". */
export function describeProgress({ phase, secondsLeft }: ShownProgress): string {
	return secondsLeft === undefined ? phase : `${phase}, ${describeTime(secondsLeft)} left`;
}

function describeTime(seconds: number): string {
	if (seconds < 10) return "a few seconds";
	if (seconds < 90) return `about ${10 * Math.round(seconds / 10)} s`;
	if (seconds < 90 * 60) return `about ${Math.round(seconds / 60)} min`;
	return `about ${Math.round(seconds / 3600)} h`;
}
