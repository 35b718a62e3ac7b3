/**
 * Harrell's concordance from counts by time and score, with or without noise. The figures are certified, so only + - × / and
 * square roots are used.
 */
import { clamp } from "../../statistics/clamp.ts";
import { sumOf } from "../../statistics/sumOf.ts";
import type { NoisySums } from "../measures/quality/scoreHistogram.ts";
import { type Estimated, withinUnit, Z_95 } from "../measures/shares.ts";
import type { SurvivalGrid } from "./survivalTally.ts";

/** Rows of score bins, which alternate between censored records and events. */
type Table = readonly (readonly number[])[];

/**
 * Bins hide the order within them, which biases the concordance in proportion to their squared width. It is therefore
 * extrapolated from two widths of each kind of bin (Richardson 1911). The interval is Fieller's, from the infinitesimal
 * jackknife and the noise.
 * @returns undefined if the number of comparable pairs does not stand out from the noise
 */
export function estimateConcordance(
	{ sums, noiseVariance }: NoisySums,
	ties: NoisySums,
	{ timeBins, scoreBins }: SurvivalGrid,
): Estimated | undefined {
	const table = Array.from({ length: 2 * timeBins + 1 }, (_, row) =>
		sums.slice(row * scoreBins, (row + 1) * scoreBins),
	);
	// The sketch's squares also count each event's pair with itself. The noise adds to all squares.
	const tiedPairs = (sumOf(ties.sums.map((sum) => sum * sum)) - ties.sums.length * ties.noiseVariance) / 2;
	const excess = tiedPairs + (timeBins * scoreBins * noiseVariance) / 2;
	const [fine, byScore, byTime] = [
		countPairs(table, excess),
		countPairs(mergeScores(table), excess),
		countPairs(mergeTimes(table), excess),
	];
	if (![fine, byScore, byTime].every(({ pairs, events }) => pairs > 0 && events > 0)) return undefined;

	// Merging doubles the pairs of unknown order. Where times are tied, the narrow bins may leave none to correct for.
	const added = byTime.unordered - fine.unordered;
	const timeWeight = added > 0 ? clamp(fine.unordered / added, 0, 1) : 0;
	const extrapolate = (own: number, ofScores: number, ofTimes: number) =>
		own + (own - ofScores) / 3 + (timeWeight * (own - ofTimes)) / 3;
	const somers = extrapolate(fine.somers, byScore.somers, byTime.somers);

	// One more event with the largest influence keeps a few events that agree by chance from giving a narrow interval.
	let [variance, covariance, pairsVariance] = [1 / (fine.events * fine.events), 0, 0];
	for (const [row, counts] of table.entries())
		for (const [bin, count] of counts.entries()) {
			const merged = listMergedRows(row).map((other) => byTime.influences[other]![bin]!);
			const influence = extrapolate(
				fine.influences[row]![bin]!,
				byScore.influences[row]![bin >> 1]!,
				sumOf(merged) / merged.length,
			);
			const share = fine.comparable[row]! / fine.pairs;
			variance += (count + noiseVariance) * influence * influence;
			covariance += noiseVariance * influence * share;
			pairsVariance += noiseVariance * share * share;
		}

	// The interval holds the shifts x from the estimate with x² ≤ z² (variance - 2 x covariance + x² pairsVariance).
	const squaredZ = Z_95 * Z_95;
	const [a, b] = [1 - squaredZ * pairsVariance, squaredZ * covariance];
	if (!(a > 0 && variance > 0)) return undefined;
	const reach = Math.sqrt(b * b + a * squaredZ * variance);
	const toConcordance = (shift: number) => (1 + somers + shift) / 2;
	return withinUnit(toConcordance(0), toConcordance((-b - reach) / a), toConcordance((reach - b) / a));
}

interface Pairs {
	readonly events: number;
	/** The comparable pairs, and those among them that are two events in one time bin. */
	readonly pairs: number;
	readonly unordered: number;
	/** Somers' D, which is twice the concordance less 1. */
	readonly somers: number;
	/** What one more record adds: in each row to the pairs, and in each cell to `somers`. */
	readonly comparable: readonly number[];
	readonly influences: Table;
}

/** @param excess the pairs of events that are counted within the time bins, but are not comparable */
function countPairs(table: Table, excess: number): Pairs {
	const earlierEvents = table[0]!.map(() => 0);
	const later = earlierEvents.map((_, bin) => sumOf(table.map((row) => row[bin]!)));
	const rows = table.map((counts, row) => {
		const hasEvents = row % 2 === 1;
		for (const [bin, count] of counts.entries()) later[bin]! -= count;

		const [ofLater, ofEarlier] = [listLeads(later), listLeads(earlierEvents)];
		const leads = counts.map((_, bin) => (hasEvents ? ofLater[bin]! : 0) - ofEarlier[bin]!);
		const [records, events] = [sumOf(counts), hasEvents ? sumOf(counts) : 0];
		const comparable = sumOf(earlierEvents) + (hasEvents ? sumOf(later) : 0) + events;
		if (hasEvents) for (const [bin, count] of counts.entries()) earlierEvents[bin]! += count;
		return {
			records,
			events,
			comparable,
			leads,
			lead: sumOf(counts.map((count, bin) => count * leads[bin]!)),
		};
	});

	const pairs = sumOf(rows.map(({ records, comparable }) => records * comparable)) / 2 - excess;
	const somers = sumOf(rows.map(({ lead }) => lead)) / (2 * pairs);
	return {
		events: sumOf(earlierEvents),
		pairs,
		unordered: sumOf(rows.map(({ events }) => events * events)) / 2 - excess,
		somers,
		comparable: rows.map(({ comparable }) => comparable),
		influences: rows.map(({ leads, comparable }) =>
			leads.map((lead) => (lead - somers * comparable) / pairs),
		),
	};
}

/** Returns for each score bin the records in lower bins less those in higher ones. */
function listLeads(counts: readonly number[]): number[] {
	const total = sumOf(counts);
	let below = 0;
	return counts.map((count) => {
		below += count;
		return 2 * below - count - total;
	});
}

function mergeScores(table: Table): Table {
	return table.map((row) =>
		Array.from({ length: row.length / 2 }, (_, bin) => row[2 * bin]! + row[2 * bin + 1]!),
	);
}

function mergeTimes(table: Table): Table {
	const merged = Array.from({ length: (table.length + 1) / 2 }, () => table[0]!.map(() => 0));
	for (const [row, counts] of table.entries()) {
		const targets = listMergedRows(row);
		for (const target of targets)
			for (const [bin, count] of counts.entries()) merged[target]![bin]! += count / targets.length;
	}
	return merged;
}

/** Returns the rows among which a row is divided when each two time bins are merged. */
function listMergedRows(row: number): number[] {
	if (row % 2 === 1) return [2 * (row >> 2) + 1];
	return row % 4 === 0 ? [row / 2] : [row / 2 - 1, row / 2 + 1];
}
