/** The analysis `kaplan_meier`. */

import { levelIn, valueIn, weightIn } from "../cohort/needs.ts";
import { refuseExactKey } from "../contract/addedKeys.ts";
import type { KaplanMeier } from "../contract/answer.ts";
import type { AnalysisKind, Need, SumsItem } from "../contract/kind.ts";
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

const EXACT_KEYS = ["restrictedMean", "strata", "intervalScale"] as const;

export const CURVE_SUMS: SumsItem = {
	id: "kaplan_meier_sums",
	describe: (members) =>
		`for the survival curves, every record's time on the grid, event status and group${members.some(({ spec }) => spec.weights !== undefined) ? ", and usually its weight" : ""}`,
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
	reveals: (spec) => curvesReveal(spec, `whether it ended in ${spec.event} or was censored`),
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
	{ time, by: column, strata = [], step, horizon, weights }: CurveKeys,
	status: string,
): string[] {
	const by = column && [column, strata].flat().join(" by ");
	const group = by === undefined ? "" : ` and its group of ${by}`;
	const until = horizon === undefined ? "" : ` up to ${horizon}`;
	const resolution =
		step === undefined
			? "on a grid so fine that it is usually the exact value (a coarser step reveals less)"
			: `rounded up to a multiple of ${step} (a coarser step reveals less)`;
	return [
		`the number of records or persons${by === undefined ? "" : ` in each group of ${by}`}, even if it is so small that the curves are refused`,
		`for every single record, its ${time}${until}, ${resolution}, ${status}${group} (anyone who knows a person's ${time} may learn the rest)`,
		...(weights === undefined
			? []
			: [
					"the mean and the variance of each group's weights, even if they are so uneven that the curves are refused",
					"the sum of the weights, and of their squares, over the records with the same time, status and group. Where these are one or two, as is usual, that is each one's weight, and a propensity weight can give away the values that it was computed from",
				]),
		"the numbers of persons, of incomplete records, of times off the grid, of negative times and of values outside each column's bounds",
	];
}
