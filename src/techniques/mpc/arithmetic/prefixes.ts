/** Prefix sums and products in log2 n steps (Hillis and Steele 1986). */
import { Numbers } from "./numbers.ts";

/**
 * Returns inclusive prefix sums, without interaction.
 * @param x consecutive rows of length n
 */
export function prefixSums(x: Numbers, n: number): Numbers {
	const { circuit, vector, fraction } = prefixes(x, n, (later, earlier) => later.plus(earlier));
	const [count, { least, largest }] = [BigInt(n), x.range];
	return new Numbers(circuit, vector, fraction, {
		least: least < 0n ? least * count : least,
		largest: largest * count,
	});
}

/**
 * Returns inclusive prefix products. Rounds: ceil(log2 n). Openings: at most n log2 n per row.
 * @param x values in [0, 1], in consecutive rows of length n
 */
export function prefixProducts(x: Numbers, n: number): Numbers {
	return prefixes(x, n, (later, earlier) => later.times(earlier, x.fraction, 1).within(-1, 1));
}

function prefixes(x: Numbers, n: number, combine: (later: Numbers, earlier: Numbers) => Numbers): Numbers {
	const places = Array.from({ length: x.length }, (_, place) => place);
	let results = x;
	for (let span = 1; span < n; span *= 2) {
		const later = places.filter((place) => place % n >= span);
		const grown = combine(results.at(later), results.at(later.map((place) => place - span)));
		const order = places.map((place) => {
			const index = Math.floor(place / n) * (n - span) + (place % n) - span;
			return place % n < span ? place : x.length + index;
		});
		results = Numbers.join([results, grown]).at(order);
	}
	return results;
}
