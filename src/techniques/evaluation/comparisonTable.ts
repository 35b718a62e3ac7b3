/** Two models side by side, for the CLI and the dashboard. */

import {
	chooseColumnDecimals,
	formatEstimateParts,
	MEASURE_LABELS,
} from "../../jobs/results/performance/shown.ts";
import type { ResultTable } from "../../jobs/results/presentation.ts";
import { COMPARED_MEASURES } from "../../learning/performance/report.ts";
import {
	chooseDecimals,
	formatFixed,
	roundedInterval,
	roundedValue,
} from "../../statistics/presentation/digits.ts";

export const TESTED_FIT_NOTE =
	"The final model was trained on all records, including the test set, so it cannot be tested on that set. These metrics describe a second model, which was trained in the same way without the test set.";

const OTHERS = { own: "your own", column: "existing scores", model: "other model" } as const;

interface Figures {
	readonly model: number;
	readonly other: number;
	readonly gain?: { readonly value: number; readonly interval: readonly number[] } | undefined;
}

type Measures = { readonly [Name in (typeof COMPARED_MEASURES)[number]]?: Figures | undefined };

interface Paired {
	readonly measures: Measures;
	readonly horizons?: readonly { readonly time: number; readonly measures: Measures }[] | undefined;
}

export interface SideBySide extends Paired {
	readonly against?: keyof typeof OTHERS;
	readonly decisionCurve?:
		| readonly Record<"threshold" | "model" | "other" | "treatAll", number>[]
		| undefined;
	/** The net benefit is listed at its thresholds. */
	readonly other?: { readonly thresholds?: readonly { readonly threshold: number }[] | undefined };
	readonly summary: string;
	readonly notes?: readonly string[];
}

type Group = { readonly name: string; readonly comparison?: Paired | undefined };

/** Returns the tables that have rows. A positive gain favors the model, also for a loss. */
export function sideBySideTable(
	comparison: SideBySide,
	groups: readonly Group[] = [],
	buildRow = formatRow,
): ResultTable[] {
	const { against = "model", decisionCurve = [], other } = comparison;
	const both = ["this model", OTHERS[against]];
	const figures = [...both, "gain", "95 % interval"];
	const listed = new Set(other?.thresholds?.map(({ threshold }) => threshold));
	const points = decisionCurve.filter(({ threshold }) => listed.has(threshold));
	const largest = Math.max(0, ...points.flatMap((one) => [one.model, one.other]));
	const netDecimals = chooseDecimals([[largest, largest]]);
	const leading = groups.flatMap(({ name, comparison: paired }) =>
		listMeasures(paired ?? { measures: {} })
			.slice(0, 1)
			.map((row) => ({ ...row, name })),
	);
	const tables: ResultTable[] = [
		{
			title: "Comparison on the same records",
			columns: ["measure", ...figures],
			rows: listMeasures(comparison).map((row) => buildRow(row, [row])),
		},
		{
			title: "Net benefit of both models",
			columns: ["threshold", ...both, "treating all"],
			rows: points.map((one) => [
				one.threshold,
				...[one.model, one.other, one.treatAll].map((value) => formatFixed(value, netDecimals)),
			]),
		},
		{
			title: "Comparison in subgroups",
			columns: ["group", "measure", ...figures],
			rows: leading.map((row) => [row.name, ...buildRow(row, leading)]),
		},
	];
	return tables.filter(({ rows }) => rows.length > 0);
}

interface LabeledFigures extends Figures {
	readonly label: string;
}

function listMeasures({ measures, horizons = [] }: Paired): LabeledFigures[] {
	const sets = [
		{ suffix: "", measures },
		...horizons.map((one) => ({ ...one, suffix: ` at time ${one.time}` })),
	];
	return sets.flatMap(({ suffix, measures }) =>
		COMPARED_MEASURES.flatMap((name) => {
			const figures = measures[name];
			return figures === undefined ? [] : [{ ...figures, label: `${MEASURE_LABELS[name]}${suffix}` }];
		}),
	);
}

/** Both models get the decimals of the gain, so that a reader can subtract them. All rows of `alike` get the same. */
function formatRow(
	{ label, model, other, gain }: LabeledFigures,
	alike: readonly Figures[],
): ResultTable["rows"][number] {
	const gains = alike.flatMap((one) =>
		one.gain && one.gain.interval[0] !== one.gain.interval[1] ? [one.gain] : [],
	);
	const decimals =
		gains.length > 0
			? chooseColumnDecimals(gains)
			: chooseDecimals(alike.map((one) => [one.model, one.model] as const));
	const ofGain = gain === undefined ? [null, null] : formatEstimateParts(gain, decimals);
	return [label, formatFixed(model, decimals), formatFixed(other, decimals), ...ofGain];
}

/** Gives numbers instead of text, because programs read the cells of an evaluation job's tables. */
export function roundRow({ label, model, other, gain }: LabeledFigures): ResultTable["rows"][number] {
	const values = [model, other].map((value) => Number(value.toFixed(3)));
	if (gain === undefined) return [label, ...values, null, null];
	const interval = [gain.interval[0]!, gain.interval[1]!] as const;
	return [
		label,
		...values,
		roundedValue({ value: gain.value, interval }),
		{ interval: roundedInterval(interval) },
	];
}
