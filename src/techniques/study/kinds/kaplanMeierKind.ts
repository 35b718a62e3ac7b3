/** The analysis `kaplan_meier`. */
import { levelIn, valueIn } from "../cohort/needs.ts";
import type { KaplanMeier } from "../contract/answer.ts";
import type { AnalysisKind } from "../contract/kind.ts";
import { binaryOf, columnOf, groupsBy } from "../formula/columns.ts";
import { foreseeKaplanMeier, privateKaplanMeier } from "../privateSurvival/privateKaplanMeier.ts";
import { exactKaplanMeier } from "../survival/kaplanMeier.ts";
import { type KaplanMeierSpec, kaplanMeierKeys } from "../survival/survivalKeys.ts";
import { survivalRecordsOf } from "../survival/survivalRecords.ts";

export const kaplanMeierKind: AnalysisKind<KaplanMeierSpec, KaplanMeier> = {
	keys: kaplanMeierKeys,
	budgetWeight: 1,
	columns: (spec, setting) => survivalRecordsOf(spec, setting).columns,
	needs: ({ time, event, by }, setting) => [
		valueIn(columnOf(setting, time).name),
		{ ...levelIn(binaryOf(columnOf(setting, event))), isGrouping: false },
		...(by === undefined ? [] : [levelIn(groupsBy(setting, by))]),
	],
	exact: exactKaplanMeier,
	private: privateKaplanMeier,
	foresee: foreseeKaplanMeier,
	reveals,
};

function reveals({ time, event, by, step, horizon }: KaplanMeierSpec): string[] {
	const group = by === undefined ? "" : ` and its group of ${by}`;
	const until = horizon === undefined ? "" : ` up to ${horizon}`;
	const resolution =
		step === undefined
			? "on a grid so fine that it is usually the exact value (a coarser step reveals less)"
			: `rounded up to a multiple of ${step} (a coarser step reveals less)`;
	return [
		`the number of records or persons${by === undefined ? "" : ` in each group of ${by}`}, even if it is so small that the curves are refused`,
		`for every single record, its ${time}${until}, ${resolution}, whether it ended in ${event} or was censored${group} (anyone who knows a person's ${time} may learn the rest)`,
		"the numbers of persons, of incomplete records, of times off the grid and of values outside each column's bounds",
	];
}
