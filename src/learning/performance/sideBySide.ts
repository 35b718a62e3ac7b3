/** What the three kinds of generator in this folder share, when several of them run side by side in one sum. */

/** The result of each generator in a tuple. */
export type Results<All> = {
	-readonly [Index in keyof All]: All[Index] extends Generator<unknown, infer Result, never> ? Result : never;
};

/** Places the vectors of the generators that have not ended one after another. `index` is a generator's own. */
export function layOutPasses<Pass extends { readonly length: number }>(
	steps: readonly IteratorResult<Pass, unknown>[],
) {
	let length = 0;
	const parts = steps.flatMap((step, index) => {
		if (step.done) return [];
		const start = length;
		length += step.value.length;
		return [{ index, pass: step.value, start, end: length }];
	});
	return { parts, length };
}
