/**
 * Fine and Gray's (1999) model of a subdistribution hazard, stratified by organization (Zhou and others, 2011). A row
 * with a competing event stays in the later risk sets, weighted by the chance that it would not have been censored since.
 * Each participant estimates that chance from its own records, so the model takes the same sums as a Cox model.
 * pooledCensoring.ts has the weights for a common baseline.
 */

import { cachedView } from "../contract/composition.ts";
import { type Scans, scanTable } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Guarded } from "../regression/guards.ts";
import type { Point } from "../regression/newton.ts";
import type { Baselines } from "./baselines.ts";
import type { CompetingEvents } from "./competingEvents.ts";
import { findOwnCells, type OwnCells, readRisks, sumGroups } from "./ownCells.ts";
import type { StreamedRisks } from "./partialLikelihood.ts";

export function buildSubdistributionBaselines(pool: Guarded, competing: CompetingEvents): Baselines {
	const findCells = cachedView((table) => scanTable(findOwnCells(pool, false), table));
	const at = (point: Point) => ({
		inMemory(table: StudyTable) {
			const { totals, ownWeight, risksIn } = scanTable(sumRisks(findCells(table), competing, point), table);
			const risks = risksIn(table);
			return [{ ...risks, sets: { ...risks.sets, eventWeight: ownWeight } }, totals] as const;
		},
		*streamed() {
			return yield* sumRisks(yield* findOwnCells(pool, true), competing, point);
		},
	});
	return { warnings: [], at };
}

/** A row with a competing event is in the group that `CellTotals.uncensored` describes. */
function* sumRisks(own: OwnCells, competing: CompetingEvents, point: Point): Scans<StreamedRisks> {
	const [p, cells] = [point.beta.length, own.times.length];
	const risksIn = cachedView((block) => {
		const [frame, isCompeting] = [own.frameOf(block), competing.values(block)];
		const risks = readRisks(own, frame, point);
		for (const [row, source] of frame.sourceRows.entries())
			if (isCompeting[source] === 1) risks.sets.group[row]! += 2 * cells;
		return risks;
	});
	const { rows, ...totals } = yield* sumGroups(own, { p, groups: 4 * cells }, risksIn);

	const uncensored = estimateUncensored(rows, totals.carry);
	const sums = keepCompetingAtRisk(totals.sums, uncensored, p + 1);
	return { p, risksIn, ownWeight: totals.eventWeight, totals: { ...totals, sums, uncensored } };
}

/**
 * Returns the factors of Kaplan and Meier's estimate of the time to censoring. As in R's `finegray`, it ignores the
 * weights, and at a tie the events of all causes leave first.
 * @param rows by group
 */
function estimateUncensored(rows: Float64Array, carry: Float64Array): Float64Array {
	const cells = carry.length;
	const uncensored = new Float64Array(cells);
	for (let cell = cells - 1, later = 0; cell >= 0; cell--) {
		later *= carry[cell]!;
		const censored = rows[2 * cell + 1]!;
		if (later > 0) uncensored[cell] = later / (later + censored);
		later += rows[2 * cell]! + censored + rows[2 * (cells + cell) + 1]!;
	}
	return uncensored;
}

/** Moves the risks of the competing events into the censored groups. They leave in parts, as other rows are censored. */
export function keepCompetingAtRisk(
	sums: Float64Array,
	uncensored: Float64Array,
	width: number,
): Float64Array {
	const kept = sums.slice(0, 2 * uncensored.length * width);
	const staying = new Float64Array(width);
	for (const [cell, share] of uncensored.entries())
		for (let j = 0; j < width; j++) {
			const at = (2 * cell + 1) * width + j;
			const present = staying[j]! + sums[kept.length + at]!;
			kept[at]! += present * (1 - share);
			staying[j] = present * share;
		}
	return kept;
}
