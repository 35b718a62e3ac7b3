/** Runs one part of a trial, and prints how long it took. */
export async function step<Result>(name: string, act: () => Promise<Result>): Promise<Result> {
	const startedMs = performance.now();
	const result = await act();
	console.log(`${name}: passed after ${Math.round((performance.now() - startedMs) / 1000)} s`);
	return result;
}
