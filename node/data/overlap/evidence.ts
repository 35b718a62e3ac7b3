/**
 * Statistical tests that distinguish shared records from rows that two independent tables have in common by
 * chance.
 */

/**
 * - `lostIds`, `gainedIds`: only one table has ids, and without them enough rows are equal for an overlap, by chance or not.
 * - `contains`: the added table has all rows of the earlier one, but they are so few or so common that it may be by chance.
 */
export type Relation = "overlaps" | "lostIds" | "gainedIds" | "contains" | "distinct";

/** The number of rows with each key. A key is the digest of some columns of a row. */
export type Tally = ReadonlyMap<number, number>;

/** Rows of one table, prepared for lookup in another. */
export interface Probe {
	/** Keys of the rows that are rarest in their own table: normally those that occur once. */
	readonly keys: readonly number[];
	/** The same rows with their counters, or else their most varied column, taken from other rows. These match by chance alone. */
	readonly decoys: readonly number[];
	/** Number of keys that occur more often than the rarest. */
	readonly repeated: number;
	/** Sum of the columns' collision entropies: an upper estimate of how distinctive a row is. */
	readonly entropyBits: number;
}

/** With fewer matching rows, {@link containment} is 0. */
export const MIN_MATCHES = 8;
/** With this much entropy, even a few matches among non-repeating rows are not coincidental. */
const DISTINCTIVE_BITS = 32;
/** Margins are set on square roots of counts, whose standard deviation is 1/2. */
const MARGIN = 2;
const MAX_CHANCE = 1e-7;

/**
 * Estimates the fraction of a probe's rows that are records of the other table; 0 if chance can explain the matches.
 *
 * If the tables are independent, the number of matches of a row is a mixture of Poisson laws, so the numbers of rows
 * with zero, one and two matches satisfy f1^2 <= 2 f0 f2 (Chao, "Estimating the population size for
 * capture-recapture data with unequal catchability", 1987). Shared records add to f1 alone. Ids and full
 * factorial designs break the Poisson assumption, since each occurs once in unrelated tables too: the decoys measure that.
 * @param rate fraction of the other table's rows that `other` counts, sampled independently of the probe
 */
export function containment(probe: Probe, other: Tally, rate: number): number {
	const matched = (keys: readonly number[], times: number) =>
		keys.reduce((sum, key) => sum + Number((other.get(key) ?? 0) === times), 0);
	const [f0, f1, f2] = [matched(probe.keys, 0), matched(probe.keys, 1), matched(probe.keys, 2)];
	const decoys = matched(probe.decoys, 1);
	if (f1 < MIN_MATCHES) return 0;
	if (decoys > 0 && Math.sqrt(f1) - Math.sqrt(decoys) < 1.75 * MARGIN) return 0;
	const repeats = probe.repeated + probe.keys.length - f0 - f1;
	const isDistinctive = probe.entropyBits >= DISTINCTIVE_BITS && f1 >= MIN_MATCHES + 4 * repeats;
	const upper = (count: number) => (Math.sqrt(count) + MARGIN) ** 2;
	if (!isDistinctive && (Math.sqrt(f1) - MARGIN) ** 2 <= Math.sqrt(2 * upper(f0) * upper(f2))) return 0;
	const chance = Math.max(decoys, isDistinctive ? f2 : Math.sqrt(2 * f0 * f2));
	return Math.min(1, (f1 - chance) / Math.max(1, probe.keys.length * rate - decoys));
}

/**
 * For tables with few distinct rows: whether their counts agree far better than those of two independent samples
 * could. Uses the lower tail of Pearson's chi-squared test of homogeneity, bounded by Chernoff's inequality.
 * @param fitted degrees of freedom that were used up by pairing the columns
 */
export function countsAgree(first: Tally, second: Tally, fitted: number): boolean {
	const total = (tally: Tally) => [...tally.values()].reduce((sum, count) => sum + count, 0);
	const share = total(first) / (total(first) + total(second));
	if (!(share > 0.4 && share < 0.6)) return false;
	let chiSquared = 0;
	let freedom = -1 - fitted;
	for (const key of new Set([...first.keys(), ...second.keys()])) {
		const count = first.get(key) ?? 0;
		const both = count + (second.get(key) ?? 0);
		// Rarer rows are left to `containment`, which allows for ids.
		if (both < 8) continue;
		// Counts are whole numbers, so exact agreement is weaker evidence than a statistic of 0 suggests.
		chiSquared += ((count - both * share) ** 2 + 0.25) / (both * share * (1 - share));
		freedom++;
	}
	const ratio = chiSquared / freedom;
	return freedom > 0 && ratio < 0.25 && (freedom / 2) * (Math.log(ratio) + 1 - ratio) < Math.log(MAX_CHANCE);
}
