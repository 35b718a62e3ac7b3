/** Quasi-random sampling of the unit cube with scrambled Halton sequences. */
import { shuffledRows } from "../simulation/partition.ts";

const BASES = [2, 3, 5, 7, 11, 13];
/** The smallest place value for which digits are generated. */
const RESOLUTION = 2 ** -24;

/**
 * The Halton sequence with its digits permuted at random, place by place (Owen 2017, "A randomized Halton algorithm in
 * R"). Each point is uniform, and a longer sequence of the same seed begins with the shorter one.
 * @param dimensions at most 6
 * @returns [count, dimensions], in [0, 1)
 */
export function haltonPoints(count: number, dimensions: number, seed: number): number[][] {
	if (dimensions > BASES.length)
		throw new RangeError(`At most ${BASES.length} dimensions, not ${dimensions}.`);
	const points = Array.from({ length: count }, () => new Array<number>(dimensions).fill(0));
	let permutations = 0;
	for (const [axis, base] of BASES.slice(0, dimensions).entries())
		for (let power = 1; 1 / power > RESOLUTION; power *= base) {
			const digits = shuffledRows(base, 256 * seed + permutations++);
			for (const [i, point] of points.entries())
				point[axis]! += digits[Math.floor(i / power) % base]! / (power * base);
		}
	return points;
}
