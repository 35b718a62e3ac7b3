/** Releases up to 0.4.0 stored the terms of a training on a file only in the job's description, in these words. */

/** Returns the numbers that a description states, unvalidated, or undefined if `althing train` did not write it. */
export function readDescribedTerms(description: string): Record<string, number | undefined> | undefined {
	const total = /^Trained by althing train for epsilon (\S+)(?: per person)? at delta (\S+) in all;/.exec(
		description,
	);
	if (total === null) return undefined;

	const readEpsilon = (pattern: RegExp) => {
		const text = pattern.exec(description)?.[1];
		return text === undefined ? undefined : Number(text);
	};
	return {
		epsilon: Number(total[1]),
		delta: Number(total[2]),
		sizeEpsilon: readEpsilon(/ Counting the \w+ took epsilon (\S+)\. /),
		medianEpsilon: readEpsilon(/ rows per person took epsilon (\S+)\. /),
	};
}
