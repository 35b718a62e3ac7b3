/** The interface between a pass over a folder and whatever runs its tasks: this machine's threads, or a cluster. */
import type { MapTask, StreamedSet, StreamResult } from "./streamTasks.ts";

export interface MapExecutor {
	/** A pass is cut into about this many tasks if it has enough files, and into more if they would be too large. */
	readonly minTasks: number;
	/**
	 * Runs each task with `runMapTask`, at least once and in any order.
	 * @param onAnswer takes the task's index and result, any number of times. It never throws.
	 * @throws the error of a task, or any error once the signal has aborted
	 */
	map(
		tasks: readonly MapTask[],
		onAnswer: (index: number, result: StreamResult) => void,
		signal: AbortSignal,
	): Promise<void>;
	/** Rejects if no task on these datasets could run now. It reads no record. */
	probe?(sets: readonly StreamedSet[], signal: AbortSignal): Promise<void>;
}
