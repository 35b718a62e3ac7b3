/**
 * Hides how long the work on a cohort takes. A submitter who chooses the cohort and the model could otherwise tell from a
 * round's duration whether one patient meets a condition. The work is timed on blank records of the whole dataset's size,
 * and ends at a whole multiple of that time (predictive mitigation: Askarov, Zhang, Myers 2010).
 */
import { setTimeout } from "node:timers/promises";
import { runRehearsal } from "../mechanisms/recording.ts";

/** Real work is rarely this much slower than its rehearsal. */
const MARGIN = 1.5;
/** Covers a timer's resolution and a minor garbage collection. */
const MIN_SLOT_MS = 5;
/** Compiling matters little in a rehearsal that takes longer, so it is not repeated. */
const WARM_MS = 2000;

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
	clockMs: () => number = () => performance.now(),
): Promise<Result> {
	const startedMs = clockMs();
	try {
		return await work();
	} finally {
		await setTimeout(remainingMs(rehearsedMs, clockMs() - startedMs));
	}
}

async function timed(work: () => Promise<unknown>): Promise<number> {
	const startedMs = performance.now();
	await runRehearsal(work);
	return performance.now() - startedMs;
}
