/** Measures scored records, overall and in each subgroup. The figures are exact, and must stay at this organization. */
import { measurePerformance } from "../../learning/performance/index.ts";
import { chooseThresholds, planFromRows, type Question } from "../../learning/performance/localPlan.ts";
import {
	runOnRows,
	type ScoredRows,
	selectRows,
	weighUnitsEqually,
} from "../../learning/performance/localRows.ts";
import type { ClassPerformance, Performance } from "../../learning/performance/report.ts";
import type { ScoredRecords } from "./scoreRecords.ts";
import type { Scorer } from "./scorer.ts";
import type { Subgroups } from "./subgroups.ts";

export interface NamedPerformance extends Omit<Performance, "classes"> {
	readonly records: number;
	readonly persons?: number;
	readonly classes?: (ClassPerformance & { readonly name: string })[];
}

export interface MeasuredRecords extends NamedPerformance {
	readonly groups?: (NamedPerformance & { readonly name: string })[];
	/** The evaluated rows that are in no subgroup. */
	readonly ungrouped?: number;
}

/** @param thresholds ascending; by default, round probabilities within the range of the predictions */
export function measureRecords(
	scored: ScoredRecords,
	{ predicts, hasIntervals }: Scorer,
	subgroups: Subgroups | undefined,
	thresholds?: readonly number[],
): MeasuredRecords {
	const { rows, groups } = groupByPerson(scored, hasIntervals);
	const question: Question =
		predicts.task === "classification"
			? { task: predicts.task, thresholds: thresholds ?? chooseThresholds(rows.predictions) }
			: predicts;
	const classNames = predicts.task === "classification" ? predicts.classes : [];

	function measure(some: ScoredRows): NamedPerformance {
		const { records, units, classes, ...rest } = runOnRows(
			some,
			measurePerformance(planFromRows(some, question)),
		);
		return {
			records,
			...(some.units && { persons: units }),
			...rest,
			...(classes && { classes: classes.map((one, i) => ({ name: classNames[i]!, ...one })) }),
		};
	}
	const overall = measure(rows);
	if (subgroups === undefined) return overall;

	const members = Map.groupBy(groups.keys(), (row) => groups[row]!);
	const each = subgroups.list().map(({ group, name }) => ({
		name,
		...measure(selectRows(rows, Uint32Array.from(members.get(group) ?? []))),
	}));
	return { ...overall, groups: each, ungrouped: members.get(-1)?.length ?? 0 };
}

/** Puts each person's rows together, and gives each person the weight 1. */
function groupByPerson(
	{ rows, groups }: ScoredRecords,
	hasIntervals: boolean,
): Pick<ScoredRecords, "rows" | "groups"> {
	const { units } = rows;
	if (units === undefined) return { rows, groups };

	const order = Uint32Array.from(units.keys()).sort((one, other) => units[one]! - units[other]!);
	const sorted = selectRows(rows, order);
	return {
		// Only one of a person's intervals is at risk at a time.
		rows: hasIntervals ? sorted : { ...sorted, weights: weighUnitsEqually(sorted.units!) },
		groups: groups.length === 0 ? groups : Array.from(order, (row) => groups[row]!),
	};
}
