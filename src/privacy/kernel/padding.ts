/**
 * Hides how long the work on a cohort, or a draw of noise, takes. A submitter who chooses the cohort and the model could
 * otherwise tell from a round's duration whether one patient meets a condition, and the exact samplers take longer for
 * larger noise. The work is timed on blank records of the whole dataset's size, or estimated from public sizes, and ends at
 * a whole multiple of that time (predictive mitigation: Askarov, Zhang, Myers 2010).
 */
import { setTimeout } from "node:timers/promises";
import { runRehearsal } from "../mechanisms/recording.ts";

/** Real work is rarely this much slower than its rehearsal. */
const MARGIN = 1.5;
/** Covers a timer's resolution and a minor garbage collection. */
const MIN_SLOT_MS = 5;
/** Compiling matters little in a rehearsal that takes longer, so it is not repeated. */
const WARM_MS = 2000;
/** A timer counts whole milliseconds from the end of the work, so the last part of a slot is spent reading the clock. */
const SPIN_MS = 2;
/** A clock that shows the same time this often is a simulated one, which no spin can advance. */
const MAX_EQUAL_READINGS = 1000;
/** An estimate can be far too high for a large folder on many cores. Longer work takes several slots instead. */
const MAX_ESTIMATE_MS = 2000;

/** The rehearsed times of one job on one thread. */
export class Padding {
	readonly #tookMs = new Map<string, number>();

	/**
	 * Returns how long a kind of work takes. Only the first call for a kind runs it.
	 * @param rehearse must read no cohort
	 */
	async rehearsedMs(kind: string, rehearse: () => Promise<unknown>): Promise<number> {
		const known = this.#tookMs.get(kind);
		if (known !== undefined) return known;

		const coldMs = await timed(rehearse);
		const tookMs = coldMs > WARM_MS ? coldMs : await timed(rehearse);
		this.#tookMs.set(kind, tookMs);
		return tookMs;
	}
}

/** Returns how much longer to wait after work that took `spentMs`. An overrun costs whole slots. */
export function remainingMs(rehearsedMs: number, spentMs: number): number {
	const slotMs = MIN_SLOT_MS + MARGIN * rehearsedMs;
	return slotMs - (spentMs % slotMs);
}

/**
 * Runs `work`, and settles as it does once its slot has ended.
 * @param clockMs counts the time that is padded; the wall clock by default
 */
export async function padded<Result>(
	rehearsedMs: number,
	work: () => Promise<Result>,
	clockMs?: () => number,
): Promise<Result> {
	const startedMs = clockMs?.() ?? performance.now();
	try {
		return await work();
	} finally {
		// With the wall clock, one reading serves both purposes, so that the deadline depends only on the start.
		const nowMs = performance.now();
		await waitUntil(nowMs + remainingMs(rehearsedMs, (clockMs?.() ?? nowMs) - startedMs));
	}
}

/**
 * Like {@link padded}, for work that cannot be rehearsed.
 * @param estimatedMs must follow from public sizes alone
 */
export function paddedToEstimate<Result>(estimatedMs: number, work: () => Promise<Result>): Promise<Result> {
	return padded(Math.min(estimatedMs, MAX_ESTIMATE_MS), work);
}

async function waitUntil(deadlineMs: number): Promise<void> {
	const sleepMs = deadlineMs - SPIN_MS - performance.now();
	if (sleepMs > 0) await setTimeout(sleepMs);

	let lastMs = performance.now();
	for (let equal = 0; lastMs < deadlineMs && equal < MAX_EQUAL_READINGS;) {
		const nowMs = performance.now();
		equal = nowMs === lastMs ? equal + 1 : 0;
		lastMs = nowMs;
	}
}

async function timed(work: () => Promise<unknown>): Promise<number> {
	const startedMs = performance.now();
	await runRehearsal(work);
	return performance.now() - startedMs;
}
