/**
 * Secret-shared ranking by enumeration sort (Muller and Preparata 1975). All pairs are compared in parallel,
 * so a hundred numbers take as many rounds as two, whereas a sorting network pays a comparison's rounds for
 * each layer. The number of comparisons is quadratic, which limits groups to a few hundred numbers.
 */
import { type Bits, isAtLeast, isLess } from "./comparison.ts";
import { Numbers } from "./numbers.ts";

/**
 * Of each number its place in the order of its group, from 0; equal ones in the order that they stand in.
 * Rounds: of a comparison. Openings: n (n - 1) / 2 comparisons.
 * @param n numbers in a group, which stand side by side
 */
export function ranks(x: Numbers, n: number): Numbers {
	const { circuit, length } = x;
	const pairs = Array.from({ length: n }, (_, i) => i).flatMap((i) =>
		Array.from({ length: i }, (_, j) => [j, i] as const),
	);
	if (pairs.length === 0) return Numbers.constant(circuit, [0]).repeated(length);
	const starts = Array.from({ length: length / n }, (_, group) => group * n);
	const side = (which: 0 | 1) => x.at(starts.flatMap((start) => pairs.map((pair) => start + pair[which])));
	/** Of each pair, whether the later number comes first. */
	const swapped = isLess(side(1), side(0));
	// A number comes after each that precedes it, unless swapped, and after each that follows it and is swapped.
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

/** By group, each row of a public matrix times the group's vector. */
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
 * Of each whole number the bits that are 1 at its own place alone, from 0 to n - 1.
 * Rounds: of a comparison of numbers up to n. Openings: few for each place, none for up to 16.
 * @param x at least 0 and below n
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

/**
 * The numbers of each group at certain places of its order: the least, the median, all in order.
 * Rounds: of two comparisons, and 1. Openings: of {@link ranks} and {@link marked}, and 1 a result.
 * @param places in the order, from 0 to n - 1
 */
export function atRanks(x: Numbers, n: number, places: readonly number[]): Numbers {
	const marks = marked(ranks(x, n), n);
	const each = Array.from({ length: n }, (_, i) => i);
	const shape = { rows: places.length, inner: n, columns: 1 };
	return Numbers.join(
		Array.from({ length: x.length / n }, (_, group) => {
			const chosen = marks.at(places.flatMap((place) => each.map((i) => (group * n + i) * n + place)));
			const { circuit, vector, fraction } = chosen.matrixTimes(x.slice(group * n, (group + 1) * n), shape);
			// One mark of each place is 1, so that each result is one of the numbers.
			return new Numbers(circuit, vector, fraction, x.range);
		}),
	);
}
