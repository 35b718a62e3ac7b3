/** Propagates the noise of differential privacy to derived values, by the delta method. */
export interface Spread {
	/** Null if the noisy inputs give no defined value. */
	readonly value: number | null;
	/** Standard deviation of the noise's part, to first order (delta method). */
	readonly standardError: number | null;
}

/**
 * @param values values with independent noise
 * @param deviation the standard deviation of each value's noise, above 0
 * @param compute must be smooth within a few deviations of the values, and non-finite where it has no answer
 */
export function withSpread(
	values: readonly number[],
	deviation: number,
	compute: (values: readonly number[]) => readonly number[],
): Spread[] {
	const results = compute(values);
	const variances = results.map(() => 0);
	for (const i of values.keys()) {
		const moved = (by: number) => compute(values.map((one, place) => (place === i ? one + by : one)));
		const [above, below] = [moved(deviation), moved(-deviation)];
		for (const place of variances.keys()) variances[place]! += ((above[place]! - below[place]!) / 2) ** 2;
	}
	return results.map((value, place) => {
		const standardError = Math.sqrt(variances[place]!);
		const isTold = Number.isFinite(value) && Number.isFinite(standardError);
		return { value: isTold ? value : null, standardError: isTold ? standardError : null };
	});
}
