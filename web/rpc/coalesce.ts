/** Coalesces bursts of refresh requests into a few runs. */

const MIN_PAUSE_MS = 300;
const LONGEST_PAUSE_MS = 5_000;
/** Limits each query to a fifth of the node's time, up to the longest pause. */
const PAUSE_PER_RUN_TIME = 4;

/**
 * Runs the first request immediately, and all that arrive meanwhile in one more run after a pause. Runs never
 * overlap, and the last one starts after the last request.
 * @param work must not reject
 * @returns a function that requests a run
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
