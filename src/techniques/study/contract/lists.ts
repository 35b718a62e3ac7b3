/** Small operations on lists that several analyses need. */

/** Keeps the first item of each key. */
export function distinctBy<Item>(items: readonly Item[], findKey: (item: Item) => unknown): Item[] {
	return [...Map.groupBy(items, findKey).values()].map(([first]) => first!);
}

/** Returns copies of the consecutive pieces that have these lengths. */
export function splitByLengths(values: Float64Array, lengths: readonly number[]): Float64Array[] {
	let end = 0;
	return lengths.map((length) => {
		end += length;
		return values.slice(end - length, end);
	});
}
