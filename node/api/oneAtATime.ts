/**
 * Returns a queue: a function that starts each task once the earlier ones have settled, and returns its result.
 * A task's failure reaches only its own caller. To wait for the tasks so far, queue an empty one.
 */
export function oneAtATime(): <T>(task: () => T | Promise<T>) => Promise<T> {
	let last: Promise<unknown> = Promise.resolve();
	return (task) => {
		const result = last.then(task);
		// The queue must not keep a result alive, which may be a whole report.
		last = result.then(ignore, ignore);
		return result;
	};
}

function ignore(): void {}
