/** Guesses which columns of two sketched tables are the same. A wrong guess costs time only: no rows will match. */
import { scramble } from "#src/data/hashing/scramble.ts";
import { derivedOnce } from "./derived.ts";
import { type ColumnProfile, DIGEST_RANGE, type Sketch } from "./sketch.ts";

/** Indices of a column in the earlier table and in the added one. */
export type Pair = readonly [earlier: number, added: number];

/** A column whose values hardly occur in the other one was rescaled or replaced. */
const MIN_COMMON_VALUES = 0.1;
/**
 * Paired columns are split into this many groups. Each group is left out in turn, in case its columns were
 * edited.
 */
const GROUPS = 8;
/** How many of the most changed columns to leave out together. */
const MAX_CHANGED = [1, 2, 3, 4];

/** Sets of column pairs to compare rows on, the most likely first, each in the earlier table's column order. */
export function columnPairings(earlier: Sketch, added: Sketch): (readonly Pair[])[] {
	const byName = pairedBy(earlier, added, "name");
	const byPlace = pairedBy(earlier, added, "place");
	const [first, second] = [earlier.detail?.profiles, added.detail?.profiles];
	if (first === undefined || second === undefined) {
		const whole = [byName, byPlace].filter(({ length }) => length === earlier.columns.length);
		return distinct([...whole, ...subsetPairings(earlier, second, [byName, byPlace])]);
	}
	const likeness = ([a, b]: Pair) => compared(first[a]!, second[b]!);
	const isPlausible = (pair: Pair) => likeness(pair).common >= MIN_COMMON_VALUES;
	const named = byName.filter(isPlausible);
	const placed = byPlace.filter(isPlausible);
	const similar = similarPairs(earlier, added, likeness);
	const completed = withMore(named, similar);
	const guesses = [completed, named, placed, withMore([], similar), pairedByContext(earlier, added)];
	const profilesOf = ([a, b]: Pair) => [first[a]!, second[b]!];
	const withoutCounters = (pairs: readonly Pair[]) =>
		pairs.filter((pair) => !profilesOf(pair).some(({ isCounter }) => isCounter));
	const partial = [completed, placed]
		.map(withoutCounters)
		.flatMap((pairs) => [
			...leastChanged(pairs, likeness),
			pairs.filter((pair) => profilesOf(pair).every(({ shares }) => shares.length > 16)),
			...Array.from({ length: Math.min(GROUPS, pairs.length) }, (_, group) =>
				pairs.filter((_pair, i) => i % GROUPS !== group),
			),
		]);
	const needed = countNeeded(informative(first), informative(second));
	return distinct([...guesses.flatMap((pairs) => [pairs, withoutCounters(pairs)]), ...partial]).filter(
		(pairs) => informative(withoutCounters(pairs).map(([a]) => first[a]!)) >= needed,
	);
}

/** Tables that share only an id, or only a few of their informative columns, hold different records about the same people. */
function countNeeded(first: number, second: number): number {
	return Math.max(1, Math.min(3, Math.ceil(Math.min(first, second) / 2)));
}

/** Narrows pairings to each subset of the earlier table's columns for which its remnant has digests. */
function subsetPairings(
	{ remnant }: Sketch,
	added: readonly ColumnProfile[] | undefined,
	pairings: readonly Pair[][],
): Pair[][] {
	if (remnant === undefined || added === undefined) return [];
	const needed = countNeeded(remnant.columns.filter((one) => one.isInformative).length, informative(added));
	return remnant.subsets.flatMap(({ columns }) => {
		const kept = new Set(columns);
		return pairings
			.map((pairs) => pairs.filter(([a]) => kept.has(a)))
			.filter(
				(pairs) => pairs.length === kept.size && informative(pairs.map(([, b]) => added[b]!)) >= needed,
			);
	});
}

/**
 * Rounding, binning and recoding change a column's distribution. These sets leave out the columns that differ most:
 * first all beyond the largest gap between distances, then a few. Each keeps at least half of the columns.
 */
function leastChanged(pairs: readonly Pair[], likeness: (pair: Pair) => Likeness): Pair[][] {
	const ranked = pairs
		.map((pair) => ({ pair, distance: likeness(pair).distance }))
		.sort((x, y) => y.distance - x.distance);
	const counts = Array.from({ length: Math.floor(pairs.length / 2) }, (_, i) => i + 1);
	const gap = (count: number) => ranked[count - 1]!.distance - ranked[count]!.distance;
	const widest = counts.toSorted((x, y) => gap(y) - gap(x)).slice(0, 1);
	return [...widest, ...MAX_CHANGED.filter((count) => count <= counts.length)].map((count) =>
		withMore(
			[],
			ranked.slice(count).map(({ pair }) => pair),
		),
	);
}

/** Number of columns that are neither constant nor counters. */
export function informative(profiles: readonly ColumnProfile[]): number {
	return profiles.filter(({ shares, isCounter }) => shares.length > 1 && !isCounter).length;
}

export function pairedBy(earlier: Sketch, added: Sketch, trait: "name" | "place"): Pair[] {
	const indices = new Map(added.columns.map((column, index) => [column[trait], index]));
	return earlier.columns.flatMap((column, a) => {
		const b = indices.get(column[trait]);
		return b === undefined ? [] : [[a, b] as const];
	});
}

interface Likeness {
	/** The larger of the two fractions of one column's cells whose value occurs in the other column. */
	readonly common: number;
	/** Total variation distance between the two distributions, from 0 to 1. */
	readonly distance: number;
}

/** Estimates both quantities from the values below both thresholds, by merging the sorted samples. */
function compared(first: ColumnProfile, second: ColumnProfile): Likeness {
	const threshold = Math.min(first.threshold, second.threshold);
	let [i, j, massA, massB, commonA, commonB, difference] = [0, 0, 0, 0, 0, 0, 0];
	for (;;) {
		const hashA = first.shares[i]?.[0] ?? threshold;
		const hashB = second.shares[j]?.[0] ?? threshold;
		if (hashA >= threshold && hashB >= threshold) break;
		const a = hashA <= hashB ? first.shares[i++]![1] : 0;
		const b = hashB <= hashA ? second.shares[j++]![1] : 0;
		massA += a;
		massB += b;
		difference += Math.abs(a - b);
		if (hashA !== hashB) continue;
		commonA += a;
		commonB += b;
	}
	// A small subset may have no value below the large table's threshold.
	if (massA === 0 || massB === 0) return { common: 1, distance: 1 };
	return { common: Math.max(commonA / massA, commonB / massB), distance: difference / (massA + massB) };
}

/** All plausible pairs, the closest distributions first. Ties go to equal names, then to near positions. */
function similarPairs(earlier: Sketch, added: Sketch, likeness: (pair: Pair) => Likeness): Pair[] {
	const found: { pair: Pair; distance: number; apart: number }[] = [];
	for (const [a, one] of earlier.columns.entries()) {
		const candidates = added.columns.flatMap((other, b) => {
			const { common, distance } = likeness([a, b]);
			const apart = one.name === other.name ? -1 : Math.abs(one.place - other.place);
			return common >= MIN_COMMON_VALUES && distance < 1 ? [{ pair: [a, b] as const, distance, apart }] : [];
		});
		found.push(...candidates.sort(closestFirst).slice(0, 64));
	}
	return found.sort(closestFirst).map(({ pair }) => pair);
}

const CONTEXT_BITS = 32;

/**
 * Distinguishes columns with equal distributions, such as yes/no columns that were renamed and reordered, by
 * the rows in which their values occur. Requires all distinct rows of two tables of equal width.
 */
function pairedByContext(earlier: Sketch, added: Sketch): Pair[] {
	const isComplete = earlier.threshold === DIGEST_RANGE && added.threshold === DIGEST_RANGE;
	if (!isComplete || earlier.columns.length !== added.columns.length) return [];
	const [first, second] = [contextsOf(earlier), derivedOnce(added, contextsOf)];
	const nearest = first.map((one, a): Pair => {
		const distances = second.map((other) => one.reduce((sum, x, bit) => sum + Math.abs(x - other[bit]!), 0));
		return [a, distances.indexOf(Math.min(...distances))];
	});
	return withMore([], nearest);
}

/** For each column, the means of the bits of a hash of its cell and of the row's cells in any order. */
function contextsOf({ columns, counts, detail }: Sketch): Float64Array[] {
	const contexts = columns.map(() => new Float64Array(CONTEXT_BITS));
	const rows = counts.reduce((sum, count) => sum + count, 0);
	for (const [row, count] of counts.entries()) {
		const tokens = detail!.tokens.subarray(row * columns.length, (row + 1) * columns.length);
		const unordered = scramble(tokens.reduce((sum, token) => (sum + token) | 0, 0));
		for (const [column, context] of contexts.entries()) {
			const bits = scramble(unordered ^ tokens[column]!);
			for (let bit = 0; bit < CONTEXT_BITS; bit++) context[bit]! += (((bits >>> bit) & 1) * count) / rows;
		}
	}
	return contexts;
}

function closestFirst(x: { distance: number; apart: number }, y: typeof x): number {
	return x.distance - y.distance || x.apart - y.apart;
}

/** Greedily adds candidates whose columns are both still free. */
function withMore(pairs: readonly Pair[], candidates: readonly Pair[]): Pair[] {
	const all: Pair[] = [];
	const [first, second] = [new Set<number>(), new Set<number>()];
	for (const pair of [...pairs, ...candidates]) {
		if (first.has(pair[0]) || second.has(pair[1])) continue;
		all.push(pair);
		first.add(pair[0]);
		second.add(pair[1]);
	}
	return all.sort((x, y) => x[0] - y[0]);
}

function distinct(pairings: readonly (readonly Pair[])[]): (readonly Pair[])[] {
	return [...new Map(pairings.map((pairs) => [pairs.join(";"), pairs])).values()];
}
