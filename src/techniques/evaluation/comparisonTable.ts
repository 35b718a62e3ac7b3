/** Two models side by side, for the CLI and the dashboard. */

import { MEASURE_LABELS } from "../../jobs/results/performance/shown.ts";
import type { ResultTable } from "../../jobs/results/presentation.ts";
import { COMPARED_MEASURES } from "../../learning/performance/report.ts";
import { roundedInterval, roundedValue } from "../../statistics/presentation/digits.ts";

export const TESTED_FIT_NOTE =
	"A model of boosted splines is fitted to all records, including the test set. So a second fit is evaluated in its place, which was made in the same way without the test set.";

const OTHERS = { own: "your own", column: "your scores", model: "other model" } as const;
const DECIMALS = 3;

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
export function sideBySideTable(comparison: SideBySide, groups: readonly Group[] = []): ResultTable[] {
	const { against = "model", decisionCurve = [], other } = comparison;
	const both = ["this model", OTHERS[against]];
	const figures = [...both, "gain", "95 % interval"];
	const listed = new Set(other?.thresholds?.map(({ threshold }) => threshold));
	const tables: ResultTable[] = [
		{
			title: "Comparison on the same records",
			columns: ["measure", ...figures],
			rows: listMeasures(comparison),
		},
		{
			title: "Net benefit of both models",
			columns: ["threshold", ...both, "treating all"],
			rows: decisionCurve
				.filter(({ threshold }) => listed.has(threshold))
				.map((one) => [one.threshold, ...[one.model, one.other, one.treatAll].map(roundFigure)]),
		},
		{
			title: "Comparison in subgroups",
			columns: ["group", "measure", ...figures],
			rows: groups.flatMap(({ name, comparison: paired }) =>
				listMeasures(paired ?? { measures: {} })
					.slice(0, 1)
					.map((row) => [name, ...row]),
			),
		},
	];
	return tables.filter(({ rows }) => rows.length > 0);
}

function listMeasures({ measures, horizons = [] }: Paired): ResultTable["rows"] {
	const sets = [
		{ suffix: "", measures },
		...horizons.map((one) => ({ ...one, suffix: ` at time ${one.time}` })),
	];
	return sets.flatMap(({ suffix, measures }) =>
		COMPARED_MEASURES.flatMap((name) => {
			const figures = measures[name];
			if (figures === undefined) return [];
			const values = [figures.model, figures.other].map(roundFigure);
			return [[`${MEASURE_LABELS[name]}${suffix}`, ...values, ...gainCells(figures)]];
		}),
	);
}

/** A small figure, such as the Brier score of a rare outcome, keeps three significant digits. */
function roundFigure(value: number): number {
	const isSmall = Math.abs(value) < 0.1 && Math.abs(value) > 1e-9;
	return Number(isSmall ? value.toPrecision(DECIMALS) : value.toFixed(DECIMALS)) + 0;
}

function gainCells({ gain }: Figures): ResultTable["rows"][number] {
	if (gain === undefined) return [null, null];
	const interval = [gain.interval[0]!, gain.interval[1]!] as const;
	return [roundedValue({ value: gain.value, interval }), { interval: roundedInterval(interval) }];
}
