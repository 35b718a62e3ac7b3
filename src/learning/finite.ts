/** True when no value is NaN or infinite. Those alone give NaN when multiplied by zero, which takes no branch. */
export function allFinite(values: Float32Array | Float64Array): boolean {
	const { length } = values;
	let zero = 0;
	let i = 0;
	for (; i + 3 < length; i += 4)
		zero += values[i]! * 0 + values[i + 1]! * 0 + values[i + 2]! * 0 + values[i + 3]! * 0;
	for (; i < length; i++) zero += values[i]! * 0;
	return zero === 0;
}
