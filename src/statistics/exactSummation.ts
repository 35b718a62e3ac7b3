/** Sums of doubles without rounding error, which therefore do not depend on the order of their terms. */

/**
 * A vector of sums as plain data. Each coordinate is the exact sum of its entries in all layers, and a layer collects
 * the rounding errors of the one before it. A term that is not finite makes its coordinate not finite.
 */
export type Layers = Float64Array[];

export function emptyLayers(length: number): Layers {
	return [new Float64Array(length)];
}

/** Adds a term to one coordinate. */
export function addTerm(layers: Layers, coordinate: number, term: number): void {
	for (let depth = 0, rest = term; rest !== 0; depth++) {
		if (depth === layers.length) layers.push(new Float64Array(layers[0]!.length));
		const layer = layers[depth]!;
		const before = layer[coordinate]!;
		layer[coordinate] = before + rest;
		rest = Number.isFinite(before + rest) ? errorOfSum(before, rest) : 0;
	}
}

/** Adds a vector to the coordinates from `start`. */
export function addTerms(layers: Layers, terms: ArrayLike<number>, start = 0): void {
	for (let i = 0; i < terms.length; i++) addTerm(layers, start + i, terms[i]!);
}

/** Returns the double nearest to each sum, with ties to even. */
export function roundedSums(layers: Layers): Float64Array {
	return layers[0]!.map((first, i) => {
		if (layers.length <= 2 || !Number.isFinite(first)) return first + (layers[1]?.[i] ?? 0);
		return roundedSum(layers.map((layer) => layer[i]!));
	});
}

/** Knuth's TwoSum: what rounding takes from a + b. */
function errorOfSum(a: number, b: number): number {
	const sum = a + b;
	const taken = sum - a;
	return a - (sum - taken) + (b - taken);
}

/** Shewchuk's (1997) nonoverlapping expansion, rounded once, as by Python's `math.fsum`. */
function roundedSum(terms: readonly number[]): number {
	let parts: number[] = [];
	for (let carried of terms) {
		const errors = parts.map((part) => {
			const error = errorOfSum(carried, part);
			carried += part;
			return error;
		});
		parts = [...errors, carried].filter((part) => part !== 0);
	}
	let [sum, error] = [0, 0];
	while (parts.length > 0 && error === 0) {
		const part = parts.pop()!;
		[sum, error] = [sum + part, errorOfSum(sum, part)];
	}
	// The smaller parts break what looked like a tie.
	const isTie = sum + 2 * error - sum === 2 * error;
	return isTie && Math.sign(parts.at(-1) ?? 0) === Math.sign(error) ? sum + 2 * error : sum;
}
