/**
 * Secret-shared ranking by enumeration sort (Muller and Preparata 1975). All pairs are compared in parallel,
 * so a hundred numbers take as many rounds as two, whereas a sorting network pays a comparison's rounds for
 * each layer. The number of comparisons is quadratic, which limits groups to a few hundred numbers.
 */
import { type Bits, isAtLeast, isLess } from "./comparison.ts";
import { Numbers } from "./numbers.ts";

/**
 * Returns each number's zero-based rank within its group; ties keep their order. Rounds: one comparison.
 * Openings: n (n - 1) / 2 comparisons per group.
 * @param n size of each group of adjacent numbers
 */
export function ranks(x: Numbers, n: number): Numbers {
	const { circuit, length } = x;
	const pairs = Array.from({ length: n }, (_, i) => i).flatMap((i) =>
		Array.from({ length: i }, (_, j) => [j, i] as const),
	);
	if (pairs.length === 0) return Numbers.constant(circuit, [0]).repeated(length);
	const starts = Array.from({ length: length / n }, (_, group) => group * n);
	const side = (which: 0 | 1) => x.at(starts.flatMap((start) => pairs.map((pair) => start + pair[which])));
	/** Whether the later number of each pair sorts first. */
	const swapped = isLess(side(1), side(0));
	// A rank is the index, minus the swapped pairs with earlier numbers, plus those with later ones.
	const places = Array.from({ length: n }, (_, i) => i);
	const effect = places.flatMap((i) => pairs.map(([j, k]) => (i === j ? 1 : i === k ? -1 : 0)));
	const changes = pairwise(swapped, effect, n, pairs.length);
	const before = Numbers.constant(
		circuit,
		starts.flatMap(() => places),
	);
	const { vector } = before.plus(changes);
	return new Numbers(circuit, vector, 0, { least: 0n, largest: BigInt(n - 1) });
}

/** Multiplies a public matrix by each group's vector. */
function pairwise(x: Numbers, matrix: readonly number[], rows: number, inner: number): Numbers {
	const columns = x.length / inner;
	const transposed = x.at(
		Array.from({ length: x.length }, (_, place) => (place % columns) * inner + Math.floor(place / columns)),
	);
	const product = Numbers.constant(x.circuit, matrix).matrixTimes(transposed, { rows, inner, columns });
	return product.at(
		Array.from({ length: rows * columns }, (_, place) => (place % rows) * columns + Math.floor(place / rows)),
	);
}

/**
 * Returns the one-hot encoding of each integer, with n bits. Rounds: one comparison of numbers up to n.
 * Openings: a few per position, and none extra for n up to 16.
 * @param x in [0, n)
 */
export function marked(x: Numbers, n: number): Bits {
	const { circuit, length } = x;
	if (n === 1) return Numbers.constant(circuit, [1]).repeated(length);
	const passed = isAtLeast(
		x,
		Array.from({ length: n - 1 }, (_, i) => BigInt(i + 1)),
	);
	const one = Numbers.constant(circuit, [1]);
	const zero = Numbers.constant(circuit, [0]);
	const padded = Numbers.join([passed, one, zero]);
	const passedAt = (offset: number) =>
		padded.at(
			Array.from({ length: length * n }, (_, place) => {
				const threshold = (place % n) + offset;
				if (threshold === 0) return passed.length;
				return threshold === n ? passed.length + 1 : Math.floor(place / n) * (n - 1) + threshold - 1;
			}),
		);
	return passedAt(0).minus(passedAt(1)).within(0, 1);
}
