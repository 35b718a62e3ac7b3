/**
 * Quartiles as R's default (type 7), by a search for the order statistics that define them. Each round finds one more
 * decimal digit from the numbers of values up to at most nine thresholds, for all samples at once.
 */
import { log10 } from "#src/statistics/elementary.ts";
import type { ExactSum, Steps } from "../../contract/analysis.ts";
import type { StudyTable } from "../../contract/table.ts";
import type { Sample } from "../../regression/moments.ts";
import type { Moments } from "./moments.ts";

export const MAX_SEARCH_SUMS = 10;
const MAX_THRESHOLDS = 9;
/** A sample has up to six brackets, each with its thresholds and its upper end. */
export const MAX_SEARCH_SLOTS = 6 * (MAX_THRESHOLDS + 1);
const SHARES = [0.25, 0.5, 0.75];

/** A threshold, and the number of values up to it if that was asked. */
interface End {
	readonly value: number;
	readonly count?: number;
}

/** An order statistic lies above `low`, and at or below `high`. It is found when they are equal. */
interface Bracket {
	readonly rank: number;
	low: End;
	high: End;
}

interface Search {
	readonly sample: Sample;
	readonly moments: Moments;
	readonly brackets: readonly Bracket[];
}

/** What one round asks about a sample, and how the totals narrow its brackets. */
interface Probe {
	readonly length: number;
	local(values: Float64Array): Iterable<number>;
	narrow(totals: Float64Array): void;
}

/** The decimal as a file would give it: 3 × 0.1 is not 0.3. */
export function decimal(digits: number, exponent: number): number {
	return Number(`${digits}e${exponent}`);
}

/** Returns the multiples strictly between two values, of the smallest power of ten that has at most nine there. */
export function thresholdsBetween(low: number, high: number): number[] {
	for (let exponent = Math.floor(log10(high - low)) - 1; ; exponent++) {
		const first = Math.floor(low / decimal(1, exponent));
		const inside = Array.from({ length: MAX_THRESHOLDS + 3 }, (_, step) =>
			decimal(first + step, exponent),
		).filter((value) => value > low && value < high);
		if (inside.length <= MAX_THRESHOLDS) return inside;
	}
}

/** Counts the values up to each threshold, and, if `top` is given, those below it. */
function countProbe(brackets: readonly Bracket[], thresholds: readonly number[], top?: End): Probe {
	const length = thresholds.length + Number(top !== undefined);
	return {
		length,
		local(values) {
			const counts = new Float64Array(thresholds.length + 1);
			const end = top?.value ?? Infinity;
			for (const value of values) {
				if (value >= end) continue;
				let slot = 0;
				while (slot < thresholds.length && value > thresholds[slot]!) slot++;
				counts[slot]! += 1;
			}
			for (let slot = 1; slot < length; slot++) counts[slot]! += counts[slot - 1]!;
			return counts.subarray(0, length);
		},
		narrow(totals) {
			for (const bracket of brackets) {
				for (const [slot, value] of thresholds.entries()) {
					const end = { value, count: totals[slot]! };
					if (end.count < bracket.rank && value >= bracket.low.value) bracket.low = end;
					if (end.count >= bracket.rank && value <= bracket.high.value) bracket.high = end;
				}
				if (top !== undefined && totals.at(-1)! < bracket.rank) bracket.low = top;
			}
		},
	};
}

/** The only value in a bracket is the order statistic, so its position shows nothing else. It fills one word. */
function offsetProbe(bracket: Bracket, participants: number): Probe {
	const [low, high] = [bracket.low.value, bracket.high.value];
	const step = Math.max(((high - low) * participants) / 4e9, 1e-15 * Math.max(-low, high));
	const exponent = Math.ceil(log10(step));
	const unit = decimal(1, exponent);
	const origin = Math.floor(low / unit);
	return {
		length: 1,
		local(values) {
			const value = values.find((one) => one > low && one <= high);
			return [value === undefined ? 0 : Math.round(value / unit) - origin];
		},
		narrow([offset]) {
			bracket.high = { value: decimal(origin + offset!, exponent) };
			bracket.low = bracket.high;
		},
	};
}

function isOpen({ low, high }: Bracket, { variance, count }: Moments): boolean {
	// In standard deviations: below 1e-5 standard errors, and below the last digit of ordinary decimals.
	const tolerance = Math.min(2e-8, 5e-6 / Math.sqrt(count));
	return high.value - low.value > Math.max(tolerance * Math.sqrt(variance), 1e-13 * Math.abs(high.value));
}

function probesOf({ brackets, moments }: Search, isFirst: boolean, participants: number): Probe[] {
	const open = brackets.filter((bracket) => isOpen(bracket, moments));
	const deviation = Math.sqrt(moments.variance);
	if (open.length === 0) return [];
	if (isFirst)
		return [countProbe(open, thresholdsBetween(moments.mean - deviation, moments.mean + deviation))];
	const alike = Map.groupBy(open, ({ low, high }) => `${low.value} ${high.value}`);
	return [...alike.values()].map((same) => {
		const { low, high } = same[0]!;
		if (high.count === undefined) return countProbe(same, thresholdsBetween(low.value, high.value));
		if (low.count === high.count - 1 && same.length === 1) return offsetProbe(same[0]!, participants);
		return countProbe(same, thresholdsBetween(low.value, high.value), high);
	});
}

/** Returns the ranks, from 1, between which a quantile lies, and the weight of the second. */
function ranksOf(count: number, share: number): [number, number, number] {
	const position = 1 + (count - 1) * share;
	return [Math.floor(position), Math.ceil(position), position % 1];
}

/** Brackets each order statistic by Cantelli's inequality. The margin covers the moments' rounding errors. */
function searchOf(sample: Sample, moments: Moments): Search {
	const { count, mean, variance } = moments;
	const ranks = new Set(SHARES.flatMap((share) => ranksOf(count, share).slice(0, 2)));
	const reach = (odds: number) => 1.001 * Math.sqrt(variance * odds);
	const brackets = [...ranks].map((rank) => ({
		rank,
		low: { value: mean - reach((count - rank) / rank) },
		high: { value: mean + reach((rank - 1) / (count - rank + 1)) },
	}));
	return { sample, moments, brackets };
}

function quartilesIn({ brackets, moments }: Search): number[] {
	const valueAt = (rank: number) => brackets.find((bracket) => bracket.rank === rank)!.high.value;
	return SHARES.map((share) => {
		const [first, second, weight] = ranksOf(moments.count, share);
		const [low, high] = [valueAt(first), valueAt(second)];
		return low === high ? low : Number(((1 - weight) * low + weight * high).toPrecision(15));
	});
}

/** Returns each sample's lower quartile, median and upper quartile. */
export function* quartilesOf(
	samples: readonly Sample[],
	moments: readonly Moments[],
	participants: number,
): Steps<ExactSum, number[][]> {
	const searches = samples.map((sample, index) => searchOf(sample, moments[index]!));
	for (let round = 0; round < MAX_SEARCH_SUMS; round++) {
		const probes = searches.map((search) => probesOf(search, round === 0, participants));
		const length = probes.flat().reduce((sum, probe) => sum + probe.length, 0);
		if (length === 0) break;
		const local = (table: StudyTable) =>
			Float64Array.from(
				probes.flatMap((own, index) => {
					const values = own.length > 0 ? samples[index]!.values(table) : new Float64Array();
					return own.flatMap((probe) => [...probe.local(values)]);
				}),
			);
		let totals = yield { name: `quartiles ${round}`, length, span: "counts", local };
		for (const probe of probes.flat()) {
			probe.narrow(totals.subarray(0, probe.length));
			totals = totals.subarray(probe.length);
		}
	}
	return searches.map(quartilesIn);
}
