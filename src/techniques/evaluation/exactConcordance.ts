/** A survival model's concordance on this organization's test set, overall and by group. */
import { decodeTime, isEvent } from "../../data/survivalLabel.ts";
import { gapAmong, withinUnit } from "../../learning/measures/shares.ts";
import type { TestMetrics } from "../../learning/measures/testMetrics.ts";
import { estimateConcordance } from "../../learning/performance/concordance.ts";
import { chooseConcordanceBins } from "../../learning/performance/localPlan.ts";
import {
	runOnRows,
	type ScoredRows,
	selectRows,
	weighUnitsEqually,
} from "../../learning/performance/localRows.ts";
import { sumOf } from "../../statistics/sumOf.ts";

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

/** Each person counts once. @param groupNames empty unless the blocks have groups */
export function measureConcordances(
	blocks: readonly ScoredBlock[],
	groupNames: readonly string[],
): TestMetrics {
	const rows = listRows(blocks);
	if (groupNames.length === 0) return measureRows(rows);

	const groups = blocks.flatMap((block) => Array.from(block.groups!));
	const members = Map.groupBy(groups.keys(), (row) => groups[row]!);
	const each = groupNames.map((name, group) => ({
		name,
		...measureRows(selectRows(rows, Uint32Array.from(members.get(group) ?? []))),
	}));
	const gap = gapAmong(each.map(({ measures }) => measures.concordance));
	const gaps = { concordance: gap && withinUnit(gap.value, ...gap.interval) };
	return { ...measureRows(rows), groups: { each, gaps } };
}

function measureRows(rows: ScoredRows) {
	const found = runOnRows(rows, estimateConcordance(chooseConcordanceBins(rows)));
	const concordance = found && { value: found.value, interval: found.interval };
	return { records: Math.round(sumOf(rows.weights!)), measures: { concordance } };
}

function listRows(blocks: readonly ScoredBlock[]): ScoredRows {
	const labels = Float64Array.from(blocks.flatMap((block) => Array.from(block.labels)));
	const units = Float64Array.from(labels.keys());
	let first = 0;
	for (const { labels: own, personStarts = [] } of blocks) {
		for (let next = 1; next < personStarts.length; next++) {
			const start = first + personStarts[next - 1]!;
			units.fill(start, start, first + personStarts[next]!);
		}
		first += own.length;
	}
	return {
		predictions: [],
		outcomes: labels.map((label) => Number(isEvent(label))),
		times: labels.map(decodeTime),
		scores: Float64Array.from(blocks.flatMap((block) => Array.from(block.outputs))),
		weights: weighUnitsEqually(units),
		units,
	};
}
