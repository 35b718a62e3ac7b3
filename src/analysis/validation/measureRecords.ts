/** Measures scored records, overall and in each subgroup. The figures are exact, and must stay at this organization. */
import { getBinFinder } from "../../learning/performance/binFinder.ts";
import {
	compareRows,
	measureOther,
	measureRows,
	type OtherPredictions,
} from "../../learning/performance/localMeasures.ts";
import { chooseThresholds, type Question } from "../../learning/performance/localPlan.ts";
import {
	type ScoredRows,
	selectRows,
	selectValues,
	weighUnitsEqually,
} from "../../learning/performance/localRows.ts";
import type {
	ClassPerformance,
	CountedPerformance,
	PairedPerformance,
	Performance,
} from "../../learning/performance/report.ts";
import type { PredictionTask } from "./scorer.ts";
import type { Subgroups } from "./subgroups.ts";

export interface RecordsToMeasure {
	/** Their `units` identify persons, whose rows need not be consecutive. */
	readonly rows: ScoredRows;
	/** Each row's subgroup, or -1. */
	readonly groups?: Float64Array | undefined;
	readonly other?: OtherPredictions | undefined;
}

export interface NamedPerformance extends Omit<Performance, "classes"> {
	readonly records: number;
	readonly persons?: number;
	readonly classes?: (ClassPerformance & { readonly name: string })[];
}

export interface MeasuredComparison extends PairedPerformance {
	/** The rows, or their persons if they name any. */
	readonly records: number;
	readonly decisionCurve?: Record<"threshold" | "model" | "other" | "treatAll", number>[];
	readonly other: NamedPerformance;
}

/** What counts equally. With `persons`, each of a person's k rows has the weight 1 / k. */
export type Weights = "persons" | "rows";

interface Measuring {
	readonly predicts: PredictionTask;
	/** Whether the rows are start-stop intervals. They keep the weight 1, because only one of a person's is at risk at a time. */
	readonly hasIntervals?: boolean;
	/** The default is `persons`. With either, the standard errors are clustered by person. */
	readonly weights?: Weights | undefined;
}

export interface MeasuredRecords extends NamedPerformance {
	/** Present if the rows name their person, and are not start-stop intervals. */
	readonly weights?: Weights;
	readonly groups?: (NamedPerformance & { readonly name: string; readonly comparison?: PairedPerformance })[];
	/** The number of evaluated rows that are in no subgroup. */
	readonly ungrouped?: number;
	readonly comparison?: MeasuredComparison;
}

/** @param thresholds ascending; by default, round probabilities within the range of the predictions */
export function measureRecords(
	scored: RecordsToMeasure,
	{ predicts, hasIntervals = false, weights = "persons" }: Measuring,
	subgroups: Pick<Subgroups, "list"> | undefined,
	thresholds?: readonly number[],
): MeasuredRecords {
	const all = groupByPerson(scored, weights === "persons" && !hasIntervals);
	const { rows, other } = all;
	const question: Question =
		predicts.task === "classification"
			? { task: predicts.task, thresholds: thresholds ?? chooseThresholds(rows.predictions) }
			: predicts;
	const classNames = predicts.task === "classification" ? predicts.classes : [];

	function addNames({ records, units, classes, ...rest }: CountedPerformance): NamedPerformance {
		return {
			records,
			...(rows.units && { persons: units }),
			...rest,
			...(classes && { classes: classes.map((one, i) => ({ name: classNames[i]!, ...one })) }),
		};
	}
	const own = addNames(measureRows(rows, question));
	const comparison =
		other &&
		joinComparison(own, addNames(measureOther(rows, other, question)), compareRows(rows, other, question));
	const overall = {
		...own,
		...(rows.units && !hasIntervals && { weights }),
		...(comparison && { comparison }),
	};
	if (subgroups === undefined) return overall;

	const members = listMembers(all.groups!);
	const each = subgroups.list().map(({ group, name }) => {
		const some = selectRecords(all, Uint32Array.from(members.get(group) ?? []));
		return {
			name,
			...addNames(measureRows(some.rows, question)),
			...(some.other && { comparison: compareRows(some.rows, some.other, question) }),
		};
	});
	return { ...overall, groups: each, ungrouped: members.get(-1)?.length ?? 0 };
}

/** Returns a copy of the records with these indices, in that order. */
export function selectRecords(
	{ rows, groups, other }: RecordsToMeasure,
	indices: Uint32Array,
): RecordsToMeasure {
	return {
		rows: selectRows(rows, indices),
		groups: groups && selectValues(groups, indices),
		other: other && {
			...other,
			predictions: other.predictions.map((values) => selectValues(values, indices)),
			scores: other.scores && selectValues(other.scores, indices),
		},
	};
}

function listMembers(groups: Float64Array): Map<number, number[]> {
	const members = new Map<number, number[]>();
	for (let row = 0; row < groups.length; row++) {
		const group = groups[row]! | 0;
		members.getOrInsert(group, []).push(row);
	}
	return members;
}

function joinComparison(
	own: NamedPerformance,
	other: NamedPerformance,
	paired: PairedPerformance,
): MeasuredComparison {
	const decisionCurve = other.decisionCurve?.map(({ threshold, netBenefit, treatAll }, i) => ({
		threshold,
		model: own.decisionCurve![i]!.netBenefit.value,
		other: netBenefit.value,
		treatAll,
	}));
	return { records: own.persons ?? own.records, ...paired, ...(decisionCurve && { decisionCurve }), other };
}

/** Puts each person's rows together, and gives each person the weight 1 if asked to. */
function groupByPerson(scored: RecordsToMeasure, weighsPersons: boolean): RecordsToMeasure {
	const { units } = scored.rows;
	if (units === undefined) return orderByPrediction(scored);

	const order = Uint32Array.from(units.keys()).sort((one, other) => units[one]! - units[other]!);
	const sorted = selectRecords(scored, order);
	if (!weighsPersons) return sorted;
	return { ...sorted, rows: { ...sorted.rows, weights: weighUnitsEqually(sorted.rows.units!) } };
}

const ORDER_BINS = 1024;

/** Sorts the rows roughly by their first output. The passes then read their large tables in order, which is faster. */
function orderByPrediction(scored: RecordsToMeasure): RecordsToMeasure {
	const values = scored.rows.scores ?? scored.rows.predictions[0]!;
	const stride = Math.floor(values.length / ORDER_BINS);
	if (stride < 2) return scored;

	const findBin = getBinFinder(
		Float64Array.from({ length: ORDER_BINS }, (_, i) => values[i * stride]!).sort(),
	);
	const bins = new Uint16Array(values.length);
	const starts = new Uint32Array(ORDER_BINS + 2);
	for (let row = 0; row < values.length; row++) {
		bins[row] = findBin(values[row]!);
		starts[bins[row]! + 1]!++;
	}
	for (let bin = 0; bin <= ORDER_BINS; bin++) starts[bin + 1]! += starts[bin]!;
	const order = new Uint32Array(values.length);
	for (let row = 0; row < values.length; row++) order[starts[bins[row]!]!++] = row;
	return selectRecords(scored, order);
}
