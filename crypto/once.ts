/** Returns a function that creates a value on its first call, and then returns that value. Each thread has its own. */
export function once<Value>(create: () => Value): () => Value {
	let value: Value | undefined;
	return () => (value ??= create());
}
