/**
 * Derives a survival model's quality from a tally, with 95 % intervals for the noise and the sampling error. The figures are
 * certified, so only + - × / and square roots are used.
 */
import { sumOf } from "../../statistics/sumOf.ts";
import { type Estimated, estimated, withinUnit, Z_95 } from "../measures/shares.ts";
import type { ReleasedSums, SurvivalGrid, SurvivalTally } from "./survivalTally.ts";

/** A figure is absent if the test set has too few events for it, or too few beside the noise. */
export interface SurvivalQuality {
	readonly records: number;
	readonly concordance: Estimated | undefined;
	/** The mean predicted risk by the grid's horizon, and the risk that was observed. */
	readonly predictedRisk: Estimated | undefined;
	readonly observedRisk: Estimated | undefined;
}

/** @param noiseVariance the variance of the noise in each released sum, in records squared */
export function estimateSurvivalQuality(
	tally: SurvivalTally,
	grid: SurvivalGrid,
	noiseVariance: number,
): SurvivalQuality {
	const risks = tally.read("risks", noiseVariance);
	const [yes = 0, no = 0, between = 0] = risks.sums;
	const lifeTable = tally.read("lifeTable", noiseVariance);
	const hasHorizon = grid.horizon > 0;
	return {
		records: sumOf(lifeTable.sums),
		concordance: estimateConcordance(
			tally.read("pairs", noiseVariance),
			tally.read("ties", noiseVariance),
			grid,
		),
		predictedRisk: hasHorizon
			? estimated({ yes, no, between, noiseVariance: risks.noiseVariance })
			: undefined,
		observedRisk: hasHorizon ? estimateRisk(lifeTable) : undefined,
	};
}

/** Rows of score bins, which alternate between censored records and events. */
type Table = readonly (readonly number[])[];

/**
 * Estimates Harrell's concordance. Bins hide the order within them, which biases it in proportion to their squared width, so
 * it is extrapolated from two widths (Richardson 1911). The interval is Fieller's, from the infinitesimal jackknife.
 */
function estimateConcordance(
	{ sums, noiseVariance }: ReleasedSums,
	ties: ReleasedSums,
	{ timeBins, scoreBins }: SurvivalGrid,
): Estimated | undefined {
	const table = Array.from({ length: 2 * timeBins + 1 }, (_, row) =>
		sums.slice(row * scoreBins, (row + 1) * scoreBins),
	);
	// The sketch's squares also count each event's pair with itself. The noise adds to all squares.
	const tiedPairs = (sumOf(ties.sums.map((sum) => sum * sum)) - ties.sums.length * ties.noiseVariance) / 2;
	const excess = tiedPairs + (timeBins * scoreBins * noiseVariance) / 2;
	const [fine, coarse] = [countPairs(table), countPairs(mergeBins(table))];
	const [pairs, coarsePairs] = [fine.comparable - excess, coarse.comparable - excess];
	const events = sumOf(table.flatMap((row, at) => (at % 2 === 1 ? row : [])));
	if (!(pairs > 0 && coarsePairs > 0 && events > 0)) return undefined;

	// Somers' D is twice the concordance, less 1.
	const binned = fine.lead / pairs;
	const somers = binned + (binned - coarse.lead / coarsePairs) / 3;

	// One more event with the largest influence keeps a few events that agree by chance from giving a narrow interval.
	let [ofLead, crossed, ofPairs] = [1 / (events * events), 0, 0];
	for (const { count, lead, comparable } of fine.cells) {
		const residual = (lead - binned * comparable) / pairs;
		ofLead += (count + noiseVariance) * residual * residual;
		crossed += (noiseVariance * residual * comparable) / pairs;
		ofPairs += (noiseVariance * comparable * comparable) / (pairs * pairs);
	}
	// The shifts x from the estimate with x² ≤ z² (ofLead - 2 x crossed + x² ofPairs).
	const squaredZ = Z_95 * Z_95;
	const [a, b] = [1 - squaredZ * ofPairs, squaredZ * crossed];
	if (!(a > 0 && ofLead > 0)) return undefined;
	const reach = Math.sqrt(b * b + a * squaredZ * ofLead);
	const toConcordance = (shift: number) => (1 + somers + shift) / 2;
	return withinUnit(toConcordance(0), toConcordance((-b - reach) / a), toConcordance((reach - b) / a));
}

interface Pairs {
	/** The concordant pairs less the discordant ones. */
	readonly lead: number;
	readonly comparable: number;
}

/** Counts the pairs of a table, and for each cell those that one more record in it would add. */
function countPairs(table: Table): Pairs & { readonly cells: readonly (Pairs & { count: number })[] } {
	const earlierEvents = table[0]!.map(() => 0);
	const later = earlierEvents.map((_, bin) => sumOf(table.map((row) => row[bin]!)));
	const cells = table.flatMap((row, at) => {
		const hasEvents = at % 2 === 1;
		for (const [bin, count] of row.entries()) later[bin]! -= count;

		const [ofLater, ofEarlier] = [listLeads(later), listLeads(earlierEvents)];
		// The events of one bin are comparable too, but their order is unknown.
		const comparable = sumOf(earlierEvents) + (hasEvents ? sumOf(later) + sumOf(row) : 0);
		if (hasEvents) for (const [bin, count] of row.entries()) earlierEvents[bin]! += count;
		return row.map((count, bin) => ({
			count,
			comparable,
			lead: (hasEvents ? ofLater[bin]! : 0) - ofEarlier[bin]!,
		}));
	});
	const total = (name: keyof Pairs) => sumOf(cells.map((cell) => cell.count * cell[name])) / 2;
	return { lead: total("lead"), comparable: total("comparable"), cells };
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

/** Joins each two neighboring bins of time and of score. */
function mergeBins(table: Table): Table {
	const cell = (row: number, bin: number) => (table[row]?.[2 * bin] ?? 0) + (table[row]?.[2 * bin + 1] ?? 0);
	return Array.from({ length: (table.length + 1) / 2 }, (_, row) =>
		Array.from({ length: table[0]!.length / 2 }, (_, bin) =>
			row % 2 === 1
				? cell(2 * row - 1, bin) + cell(2 * row + 1, bin)
				: cell(2 * row, bin) + (cell(2 * row - 2, bin) + cell(2 * row + 2, bin)) / 2,
		),
	);
}

/** Estimates the risk by the end of a life table, with the actuarial method and Greenwood's variance. */
function estimateRisk({ sums, noiseVariance }: ReleasedSums): Estimated | undefined {
	const survivors = sums.at(-1)!;
	if (!(survivors > Z_95 * Math.sqrt(noiseVariance))) return undefined;

	let atRisk = sumOf(sums);
	// `influence` is what one more record that outlives the intervals so far adds to the logarithm of the survival.
	let [survival, influence, sampling, noise] = [1, 0, 0, 0];
	for (let row = 1; row < sums.length; row += 2) {
		const events = sums[row]!;
		atRisk -= sums[row - 1]!;
		const left = atRisk - events;
		if (!(left > 0 && atRisk > 0)) return undefined;

		const ofEvent = influence - 1 / atRisk;
		survival *= left / atRisk;
		influence += 1 / left - 1 / atRisk;
		sampling += events / (atRisk * left);
		noise += noiseVariance * (ofEvent * ofEvent + influence * influence);
		atRisk = left;
	}
	// As in Wilson's interval, the centre moves inward, so that a test set with few events does not look certain.
	const pull = (Z_95 * Z_95) / (2 * (sumOf(sums) + Z_95 * Z_95));
	const risk = 1 - survival;
	const centre = risk + pull * (1 - 2 * risk);
	const reach = Math.sqrt(Z_95 * Z_95 * survival * survival * (Math.max(0, sampling) + noise) + pull * pull);
	return withinUnit(risk, centre - reach, centre + reach);
}
