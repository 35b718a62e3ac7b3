/** Measures how much the rows of one person agree, so that bands and the test do not treat them as independent. */

import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { NoisedSum, Steps } from "../contract/analysis.ts";
import type { StudyTable } from "../contract/table.ts";
import { designEffect, noisySum, rowsPerUnit, type Summing, weightedRows } from "../noisyCounts/rowSums.ts";
import { type GroupCounts, numbersAtRisk } from "../survival/curves.ts";
import { clearCells } from "./noisyCurves.ts";

/** A row's cell, and how much of the interval that ends there it was followed for. */
export interface Placed {
	readonly group: number;
	readonly cell: number;
	readonly isEvent: boolean;
	readonly followed: number;
}

/** Returns each cell's hazard and the cumulative hazard before it, as long as that stays below 1. */
function earlyHazards(counts: GroupCounts, noise: number) {
	const risks = numbersAtRisk(counts);
	const [hazards, before] = [[] as number[], [0]];
	let variance = 0;
	for (const [cell, risk] of risks.subarray(0, clearCells(risks, noise)).entries()) {
		const hazard = counts.events[cell]! / risk;
		if (before[cell]! + hazard > 1) break;
		hazards.push(hazard);
		before.push(before[cell]! + hazard);
		variance += counts.events[cell]! * (1 - hazard);
	}
	return { hazards, before, variance };
}

/**
 * Returns the design effect of each group's curve and of the log-rank test: the scatter of persons' martingale
 * residuals, relative to that of independent rows. It is taken to be the same at all times.
 */
export function* designEffects(
	summing: Summing,
	{ groups, noise, share }: { groups: readonly GroupCounts[]; noise: number; share: number },
	place: (table: StudyTable) => (row: number) => Placed,
): Steps<NoisedSum, { curves: number[]; test: number }> {
	const limit = rowsPerUnit(summing);
	const early = groups.map((counts) => earlyHazards(counts, noise));
	const sizes = groups.map((counts) => Math.max(1, numbersAtRisk(counts)[0]!));
	const shares = sizes.map((size) => size / sumOf(sizes));
	/** A person's part of the log-rank score, squared and halved, from their residual in each group. */
	const squaredScore = (residuals: Float64Array) => {
		const total = sumOf(residuals);
		return sumOf(residuals.map((own, g) => (own - shares[g]! * total) ** 2)) / 2;
	};
	const local = (table: StudyTable) => {
		const placed = place(table);
		const addUnit = weightedRows(summing, table, (row, weight, residuals) => {
			const { group, cell, isEvent, followed } = placed(row);
			const { hazards, before } = early[group]!;
			const residual =
				cell < hazards.length ? Number(isEvent) - before[cell]! - followed * hazards[cell]! : -before.at(-1)!;
			residuals[group]! += weight * clamp(residual, -1, 1);
		});
		const residuals = new Float64Array(groups.length);
		return (start: number, end: number, vector: Float64Array) => {
			addUnit(start, end, residuals.fill(0));
			vector.set([...residuals.map((own) => own ** 2), squaredScore(residuals)]);
		};
	};
	// A person's residuals add up to at most `limit` in absolute value.
	const sum = { name: "persons", length: groups.length + 1, bound: Math.SQRT2 * limit ** 2, local };
	const measured = yield* noisySum(sum, summing.mu, share);
	const alone = (g: number) => squaredScore(Float64Array.from(groups, (_, h) => Number(g === h)));
	const expected = [
		...early.map(({ variance }) => variance),
		sumOf(early.map(({ variance }, g) => variance * alone(g))),
	];
	const effects = expected.map((one, slot) =>
		designEffect(measured.totals[slot]!, measured.noise, one, limit),
	);
	return { curves: effects.slice(0, -1), test: effects.at(-1)! };
}
