/** Returns a function that starts each task once the earlier ones have settled. */
export function oneAtATime(): <T>(task: () => T | Promise<T>) => Promise<T> {
	let last: Promise<unknown> = Promise.resolve();
	return (task) => {
		const result = last.then(task);
		last = result.catch(() => {});
		return result;
	};
}
