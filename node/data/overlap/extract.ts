/** Finds a small extract of a large table, whose sample holds too few of its rows, by the digests of all rows. */
import type { WordsHash } from "#src/data/hashing/wordsHash.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { type Pair, pairedBy } from "./columnPairs.ts";
import { containment } from "./evidence.ts";
import { Projection } from "./projection.ts";
import { distinctRows, rateOf, type Sketch } from "./sketch.ts";

/** If this many rows of an extract are expected in a sample, it has the 12 that prove it, except once in ten million. */
const MIN_SAMPLED_ROWS = 42;
/** A table is an extract if this share of its rows are in the large one, and new records would match as well less often than this. */
const [MIN_FOUND, MAX_CHANCE] = [0.8, 0.01];
/** Any smaller share counts from this chance, which is lower because every pair of tables is tried. */
const MAX_CHANCE_OF_ANY = 1e-4;

/** Whether a table is so small that, if it is an extract of the large one, too few of its rows are in that one's sample. */
export function mayEvadeSample(large: Sketch, added: Sketch): boolean {
	const rows = distinctRows(added);
	return rateOf(large) < 1 && rows < distinctRows(large) && rows * rateOf(large) < MIN_SAMPLED_ROWS;
}

/** Returns the pairings under which digests can be compared, which need every column of the large table. */
export function listWholePairings(large: Sketch, added: Sketch, guesses: readonly (readonly Pair[])[] = []) {
	if (large.allDigests === undefined) return [];
	const pairings = [pairedBy(large, added, "name"), pairedBy(large, added, "place"), ...guesses];
	const whole = pairings.filter(({ length }) => length === large.columns.length);
	return [...new Map(whole.map((pairs) => [pairs.join(), pairs])).values()];
}

/** Estimates the fraction of a small table's rows that are records of the large one. It is 0 if the sample suffices. */
export function estimateExtracted(
	hash: WordsHash,
	large: Sketch,
	added: Sketch,
	guesses: readonly (readonly Pair[])[],
): number {
	if (!mayEvadeSample(large, added)) return 0;
	const chance = estimateChance(large);

	const fractions = listWholePairings(large, added, guesses).map((pairs) => {
		const columns = pairs.map(([, column]) => column);
		const rows = new Projection(added, hash, columns);
		const probe = rows.probe(true);
		const found = new Map([...rows.keys, ...probe.decoys].map((key) => [key, 0]));
		for (const digest of large.allDigests!) if (found.has(digest)) found.set(digest, found.get(digest)! + 1);

		const { size } = rows.tally;
		const known = [...rows.tally.keys()].filter((key) => found.get(key)! > 0).length;
		if (known >= MIN_FOUND * size && boundChance(known, size, chance) < MAX_CHANCE) return known / size;
		// A few rows understate their columns' entropy. They are distinctive if less than one of them would match by chance.
		const entropyBits = chance * size < 1 ? Number.POSITIVE_INFINITY : 0;
		return containment({ ...probe, entropyBits }, found, 1);
	});
	return Math.max(0, ...fractions);
}

/**
 * Estimates how many rows of the smaller table are in the larger one, whatever their share. It is 0 if chance explains them.
 * Only rows that occur once count, because a frequent one, such as a row without measurements, is in any such table.
 * @param hasIds whether a column identifies records. One equal row then counts, unless a table repeats rows itself
 */
export function countCommonRows(one: Sketch, other: Sketch, hasIds: boolean): number {
	const [small, large] = distinctRows(one) < distinctRows(other) ? [one, other] : [other, one];
	const [own, all] = [small.allDigests ?? small.digests, large.allDigests ?? new Float64Array()];
	const listed = new Set(own);
	if (!all.some((digest) => listed.has(digest))) return 0;

	const [ofSmall, ofLarge] = [countTwins(own), countTwins(all)];
	const known = ofSmall.singles.intersection(ofLarge.singles).size;
	// A new record equals a row that occurs once about as often as a row has exactly one twin (Good 1953). An event that
	// never occurs in n trials may still have a probability of 3 / n. The small table may vary far less, as one ward does.
	const chance = Math.max(
		(2 * (ofLarge.twins + 3)) / all.length,
		(2 * ofSmall.twins * all.length) / own.length ** 2,
	);
	const isCertain = hasIds && ofSmall.twins + ofLarge.twins === 0;
	if (!isCertain && boundChance(known, own.length, chance) >= MAX_CHANCE_OF_ANY) return 0;
	return Math.round(small.allDigests ? known : known / rateOf(small));
}

/** Returns the digests that occur once, and how many occur twice. */
function countTwins(digests: Float64Array): { singles: Set<number>; twins: number } {
	const counts = new Map<number, number>();
	for (const digest of digests) counts.set(digest, (counts.get(digest) ?? 0) + 1);
	const listWith = (count: number) => [...counts.keys().filter((digest) => counts.get(digest) === count)];
	return { singles: new Set(listWith(1)), twins: listWith(2).length };
}

/** A new record equals an earlier one about as often as the earlier ones equal each other (Good 1953). */
function estimateChance({ counts }: Sketch): number {
	return 1 - counts.filter((count) => count === 1).length / sumOf([...counts]);
}

/** Bounds the probability that at least `known` of `size` new records match, by the sum over all choices of that many. */
function boundChance(known: number, size: number, chance: number): number {
	let logarithm = 0;
	for (let row = 0; row < known; row++) logarithm += Math.log((chance * (size - row)) / (row + 1));
	return Math.exp(logarithm);
}
