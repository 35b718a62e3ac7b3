/** Coalesces bursts of refresh requests into a few runs. */

const MIN_PAUSE_MS = 300;
const LONGEST_PAUSE_MS = 5_000;
/** An open page keeps the node busy with one query for a fifth of the time at most. */
const PAUSE_PER_RUN_TIME = 4;

/**
 * Makes few runs of many requests: the first at once, and one more, after a pause, for all that came meanwhile.
 * So runs never overlap, and the last one begins after the last request.
 * @param work must not reject
 * @returns what requests a run
 */
export function coalesce(work: () => Promise<void>, stop: AbortSignal): () => void {
	let isBusy = false;
	let isWanted = false;
	async function drain(): Promise<void> {
		isBusy = true;
		while (isWanted && !stop.aborted) {
			isWanted = false;
			const startedMs = performance.now();
			await work();
			const pauseMs = Math.max(MIN_PAUSE_MS, PAUSE_PER_RUN_TIME * (performance.now() - startedMs));
			await new Promise((resolve) => setTimeout(resolve, Math.min(pauseMs, LONGEST_PAUSE_MS)));
		}
		isBusy = false;
	}
	return () => {
		isWanted = true;
		if (!isBusy) void drain();
	};
}
