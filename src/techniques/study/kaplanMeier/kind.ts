/** The analysis `kaplan_meier`. */

import { levelIn, valueIn, weightIn } from "../cohort/needs.ts";
import { refuseExactKey } from "../contract/addedKeys.ts";
import type { KaplanMeier } from "../contract/answer.ts";
import type { AnalysisKind, Need, SumsItem } from "../contract/kind.ts";
import type { StudySetting } from "../contract/table.ts";
import { foreseeKaplanMeier, privateKaplanMeier } from "../privateSurvival/privateKaplanMeier.ts";
import { listCurveSets } from "../summedSets.ts";
import { curveFindings } from "../survival/findings.ts";
import { exactKaplanMeier } from "../survival/kaplanMeier.ts";
import { type CurveKeys, type KaplanMeierSpec, kaplanMeierKeys } from "../survival/survivalKeys.ts";
import { type SurvivalRecords, survivalRecordsOf } from "../survival/survivalRecords.ts";
import { kaplanMeierCells, kaplanMeierPresentation } from "./section.ts";

declare module "../contract/answer.ts" {
	interface ResultsByKind {
		kaplan_meier: KaplanMeier;
	}
}

const EXACT_KEYS = ["restrictedMean", "strata", "intervalScale", "revealTimes"] as const;

export const CURVE_SUMS: SumsItem = {
	id: "kaplan_meier_sums",
	describe(members, { smallestCell }) {
		const single = members.filter(({ spec }) => "revealTimes" in spec && spec.revealTimes);
		if (single.length === 0)
			return `for the survival curves, each group's events and censorings in intervals of time that hold at least ${smallestCell} records or persons, and its records in shorter ones, with counts however small`;
		return `for the survival curves with \`revealTimes\`, every record's time on the grid, event status and group${single.some(({ spec }) => spec.weights !== undefined) ? ", and usually its weight" : ""}`;
	},
};

export const kaplanMeierKind: AnalysisKind<KaplanMeierSpec, KaplanMeier> = {
	keys: kaplanMeierKeys,
	budgetWeight: 1,
	columns: (spec, setting) => survivalRecordsOf(spec, setting).columns,
	needs: (spec, setting) => curveNeeds(survivalRecordsOf(spec, setting)),
	exact: exactKaplanMeier,
	private(spec, setting, bounds) {
		const key = EXACT_KEYS.find((one) => spec[one] !== undefined);
		if (key === undefined) return privateKaplanMeier(spec, setting, bounds);
		throw refuseExactKey(key);
	},
	findings: curveFindings,
	foresee: foreseeKaplanMeier,
	reveals: (spec, setting) =>
		curvesReveal(spec, setting, `whether it ended in ${spec.event} or was censored`),
	disclosedAs: CURVE_SUMS,
	summed: (spec, setting) => listCurveSets(spec, setting, survivalRecordsOf),
	smallCells: kaplanMeierCells,
	presentation: kaplanMeierPresentation,
	loadReport: async () => (await import("./report.ts")).kaplanMeierReport,
};

export function curveNeeds({
	columns: [time],
	faults,
	status,
	by,
	strata,
	weights,
}: SurvivalRecords): Need[] {
	return [
		...faults.needs,
		valueIn(time!),
		{ ...levelIn(status), isGrouping: false },
		...(by ? [by, ...strata] : []).map((one) => levelIn(one)),
		...(weights ? [weightIn(weights.name, weights.values)] : []),
	];
}

/**
 * The sums of survival/exits.ts.
 * @param status what they reveal about how a record ended
 */
export function curvesReveal(
	{ time, by: column, strata = [], step, horizon, weights, revealTimes }: CurveKeys,
	{ smallestCell }: StudySetting,
	status: string,
): string[] {
	const by = column && [column, strata].flat().join(" by ");
	const group = by === undefined ? "" : ` and its group of ${by}`;
	const until = horizon === undefined ? "" : ` up to ${horizon}`;
	const resolution =
		step === undefined
			? "on a grid so fine that it is usually the exact value"
			: `rounded up to a multiple of ${step}`;
	const cell = `${smallestCell} records or persons`;
	const ofSingleTimes = [
		`for every single record, its ${time}${until}, ${resolution}, ${status}${group} (anyone who knows a person's ${time} may learn the rest)`,
	];
	const ofGroupedTimes = [
		`to choose the intervals, each group's numbers of records and persons in ranges of ${time}${until}, without their status. A range is cut in two only if it holds at least ${cell}, and no part is shorter than a fiftieth of its time. A part is a single time only if the range holds at least ${4 * smallestCell} (these counts can be 1)`,
		`for each group, in intervals that hold at least ${cell}, how many there are with each status, that is, ${status} (these counts can be 1)`,
		"by subtraction, the few records between an end of these ranges and one of another analysis, even if they are a day apart (the answer is rounded, but the sums are not)",
		...(by === undefined ? [] : ["for the test, each group's observed minus expected events"]),
	];
	const ofWeights = revealTimes
		? "the sum of the weights, and of their squares, over the records with the same time, status and group. Where these are one or two, as is usual, that is each one's weight, and a propensity weight can give away the values that it was computed from"
		: `the sum of the weights, and of their squares, over at least ${cell} with the same status and group, or over all of them if they are fewer`;
	return [
		`the number of records or persons${by === undefined ? "" : ` in each group of ${by}`}, even if it is so small that the curves are refused`,
		...(revealTimes ? ofSingleTimes : ofGroupedTimes),
		...(weights === undefined
			? []
			: [
					"the mean and the variance of each group's weights, even if they are so uneven that the curves are refused",
					ofWeights,
				]),
		"the numbers of persons, of incomplete records, of times off the grid or not whole, of negative times and of values outside each column's bounds",
	];
}
