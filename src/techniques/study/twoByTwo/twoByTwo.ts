/** An outcome with two values by exposure, crude and within strata: a regression's guards, and then one sum of counts. */

import { sumOf } from "#src/statistics/sumOf.ts";
import {
	countGroups,
	countUnitsByGroup,
	describeCohort,
	type EventGroup,
	type GroupedEvents,
	hasSmallGroup,
} from "../cells/counts.ts";
import { cellFindings } from "../cells/findings.ts";
import type { ExactAnalysis, ExactSum, Steps } from "../contract/analysis.ts";
import type { Estimate, HypothesisTest } from "../contract/answer.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { isRefusal } from "../findings/table.ts";
import { countCombinations } from "../formula/frame.ts";
import type { Design } from "../formula/types.ts";
import { type Guarded, guard, guardLength, MAX_GUARD_SUMS } from "../regression/guards.ts";
import { testOfCounts } from "../tableOne/exact/tests.ts";
import { type Fourfold, measureCrude, poolStrata } from "./measures.ts";

/** Each group but the first is compared with the first. An infinite or undefined value is null. */
export interface ExposureGroup extends EventGroup {
	/** Absent if either group's events are hidden. The test is Pearson's, with Yates's correction. */
	readonly crude?: Record<"riskDifference" | "riskRatio" | "oddsRatio", Estimate> & {
		readonly test?: HypothesisTest;
	};
	/** Present with strata. It has no estimate and no tests if either group's events are hidden. */
	readonly mantelHaenszel?: {
		readonly oddsRatio: Estimate;
		/** The number of strata that have both groups. */
		readonly strata: number;
		/** These are absent if too few strata have both outcomes. */
		readonly test?: HypothesisTest;
		readonly homogeneity?: HypothesisTest;
	};
}

export interface TwoByTwo extends GroupedEvents<ExposureGroup> {
	readonly kind: "two_by_two";
	readonly by: string;
}

/** The records with the event, and those without it. */
type Cell = readonly [number, number];

/** @param design its first factor is the exposure, and any others form the strata */
export function tabulate(formula: string, design: Design, setting: StudySetting): ExactAnalysis<TwoByTwo> {
	return {
		maxSums: MAX_GUARD_SUMS + 1,
		maxLength: Math.max(guardLength(design), 2 * (countCombinations(design.factors) + countGroups(design))),
		*steps() {
			const guarded = yield* guardCells(design, setting);
			const { cells, units } = yield* countOutcomes(guarded);
			const { names, ...cohort } = describeCohort(guarded, formula, setting);
			const isShown = !hasSmallGroup(units, true, setting);
			const totals = cells.map((own): Cell => [sumOf(own.map(([a]) => a)), sumOf(own.map(([, b]) => b))]);

			const groups = names.map((group, g): ExposureGroup => {
				const test = testOfCounts([totals[g]!, totals[0]!])?.test;
				const crude = { ...measureCrude([...totals[g]!, ...totals[0]!]), ...(test && { test }) };
				const strata = cells[g]!.map((cell, s): Fourfold => [...cell, ...cells[0]![s]!]).filter(
					([a, b, c, d]) => a + b > 0 && c + d > 0,
				);
				// Unless the strata confound it, this is about the crude odds ratio, which would give the hidden events.
				const pooled = poolStrata(isShown ? strata : []);
				return {
					group,
					records: sumOf(totals[g]!),
					events: isShown ? totals[g]![0] : null,
					...(g > 0 && isShown && { crude }),
					...(g > 0 && design.factors.length > 1 && { mantelHaenszel: { ...pooled, strata: strata.length } }),
				};
			});
			const events = sumOf(totals.map(([a]) => a));
			return { kind: "two_by_two", ...cohort, by: cohort.by!, events, groups };
		},
	};
}

/** The usual refusals of a small cell advise removing terms that the user has not written. */
function* guardCells(design: Design, setting: StudySetting): Steps<ExactSum, Guarded> {
	try {
		return yield* guard({ design, setting });
	} catch (error) {
		if (!isRefusal(error)) throw error;
		const [{ variant }, { smallestCell }] = [error.facts, setting];
		if (variant !== "rare_combination" && variant !== "site_term") throw error;
		throw cellFindings.refuse("study.disclosive/small_stratum", {
			smallestCell,
			isAtSite: variant === "site_term",
		});
	}
}

/** Returns the cells by group and stratum, and the units of each group. */
function* countOutcomes({
	design,
	frameOf,
}: Guarded): Steps<ExactSum, { cells: Cell[][]; units: Float64Array }> {
	const [groups, size] = [countGroups(design), countCombinations(design.factors)];
	const local = (table: StudyTable) => {
		const frame = frameOf(table);
		const counts = new Float64Array(2 * (size + groups));
		for (let row = 0; row < frame.rows; row++) {
			const cell = design.factors.reduce(
				(at, { levels }, f) => at * levels.length + frame.levels[f]![row]!,
				0,
			);
			counts[2 * cell + Number(frame.y[row] === 0)]! += 1;
		}
		counts.set(countUnitsByGroup(frame, groups), 2 * size);
		return counts;
	};
	const totals = yield {
		name: "cells",
		length: 2 * (size + groups),
		span: "counts",
		local,
		isPastGuards: true,
	};

	const all = Array.from({ length: size }, (_, at): Cell => [totals[2 * at]!, totals[2 * at + 1]!]);
	const strata = size / groups;
	const cells = Array.from({ length: groups }, (_, g) => all.slice(g * strata, (g + 1) * strata));
	return { cells, units: totals.subarray(2 * size) };
}
