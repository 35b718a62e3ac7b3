/** A survival model's exact concordance on this organization's test set, overall and by group. */
import { decodeTime, isEvent } from "../../data/survivalLabel.ts";
import { type Estimated, gapAmong, withinUnit, Z_95 } from "../../learning/measures/shares.ts";
import type { TestMetrics } from "../../learning/measures/testMetrics.ts";
import { sumOf } from "../../statistics/sumOf.ts";
import { RankedWeights } from "../study/survival/concordance.ts";

/** A block of test rows that holds all rows of its persons. */
export interface ScoredBlock {
	/** One score or prediction for each row. */
	readonly outputs: ArrayLike<number>;
	/** Those of a second model. */
	readonly reference?: ArrayLike<number> | undefined;
	/** For survival, signed times (data/survivalLabel.ts). */
	readonly labels: ArrayLike<number>;
	/** Each row's group, or -1 for none. */
	readonly groups?: Int32Array | undefined;
	/** Each person's first row, followed by the number of rows. */
	readonly personStarts?: Uint32Array | undefined;
}

interface ScoredRow {
	readonly score: number;
	readonly label: number;
	readonly group: number;
	/** The index of its person, or its own. The weights of a person's rows add up to 1. */
	readonly unit: number;
	readonly weight: number;
}

/** @param groupNames empty unless the blocks have groups */
export function measureConcordances(
	blocks: readonly ScoredBlock[],
	groupNames: readonly string[],
): TestMetrics {
	const rows = listRows(blocks);
	const measure = (some: readonly ScoredRow[]) => ({
		records: Math.round(sumOf(some.map(({ weight }) => weight))),
		measures: { concordance: estimateConcordance(some) },
	});
	if (groupNames.length === 0) return measure(rows);

	const byGroup = Map.groupBy(rows, ({ group }) => group);
	const each = groupNames.map((name, group) => ({ name, ...measure(byGroup.get(group) ?? []) }));
	const gap = gapAmong(each.map(({ measures }) => measures.concordance));
	const gaps = { concordance: gap && withinUnit(gap.value, ...gap.interval) };
	return { ...measure(rows), groups: { each, gaps } };
}

function listRows(blocks: readonly ScoredBlock[]): ScoredRow[] {
	const rows: ScoredRow[] = [];
	let unit = 0;
	for (const { outputs, labels, groups, personStarts } of blocks) {
		const starts = personStarts ?? Array.from({ length: labels.length + 1 }, (_, row) => row);
		for (let next = 1; next < starts.length; next++, unit++) {
			const [start, end] = [starts[next - 1]!, starts[next]!];
			const weight = 1 / (end - start);
			for (let row = start; row < end; row++)
				rows.push({ score: outputs[row]!, label: labels[row]!, group: groups?.[row] ?? -1, unit, weight });
		}
	}
	return rows;
}

/**
 * Returns Harrell's concordance in O(n log n), with the pairs and the infinitesimal jackknife of R's `concordance`. A
 * censored record outlives the events at its time, and tied scores count half. Undefined if no pair is comparable.
 */
function estimateConcordance(given: readonly ScoredRow[]): Estimated | undefined {
	const rows = given.toSorted((a, b) => decodeTime(a.label) - decodeTime(b.label) || b.label - a.label);
	const scores = Float64Array.from(rows, ({ score }) => score).sort();
	const ranks = new Map(Array.from(scores, (score, rank) => [score, rank]));
	const ties = [...Map.groupBy(rows.keys(), (row) => rows[row]!.label).values()];

	// Each row's concordant and comparable pairs: first with the records that outlive it, then with the events before it.
	const [concordant, comparable] = [new Float64Array(rows.length), new Float64Array(rows.length)];
	for (const isForward of [false, true]) {
		const passed = new RankedWeights(rows.length);
		for (const tied of isForward ? ties : ties.toReversed()) {
			const hasEvent = isEvent(rows[tied[0]!]!.label);
			const all = passed.below(rows.length);
			for (const row of isForward || hasEvent ? tied : []) {
				const { score, weight } = rows[row]!;
				const below = (passed.below(ranks.get(score)!) + passed.below(ranks.get(score)! + 1)) / 2;
				concordant[row]! += weight * (isForward ? all - below : below);
				comparable[row]! += weight * all;
			}
			for (const row of !isForward || hasEvent ? tied : [])
				passed.add(ranks.get(rows[row]!.score)!, rows[row]!.weight);
		}
	}
	const pairs = sumOf(comparable) / 2;
	if (pairs === 0) return undefined;

	const value = sumOf(concordant) / (2 * pairs);
	const influences = new Map<number, number>();
	for (const [row, { unit }] of rows.entries())
		influences.set(unit, (influences.get(unit) ?? 0) + (concordant[row]! - value * comparable[row]!) / pairs);
	// One more event with the largest influence keeps a few events that agree by chance from giving a narrow interval.
	const events = new Set(rows.filter(({ label }) => isEvent(label)).map(({ unit }) => unit)).size;
	const squares = sumOf(Float64Array.from(influences.values(), (influence) => influence * influence));
	const reach = Z_95 * Math.sqrt(squares + 1 / (4 * events * events));
	return withinUnit(value, value - reach, value + reach);
}
