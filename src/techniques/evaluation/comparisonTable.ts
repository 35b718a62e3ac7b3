/** Two models side by side, for the CLI and the dashboard. */

import type { ResultTable } from "../../jobs/results/presentation.ts";
import { roundedInterval, roundedValue } from "../../statistics/presentation/digits.ts";

export const TESTED_FIT_NOTE =
	"A model of boosted splines is fitted to all records, including the test set. So a second fit is evaluated in its place, which was made in the same way without the test set.";

const MEASURES = { auc: "AUC", logLoss: "log loss", r2: "R squared" } as const;
const OTHERS = { own: "your own", column: "your scores", model: "other model" } as const;
const DECIMALS = 3;

interface Figures {
	readonly model: number;
	readonly other: number;
	readonly gain?: { readonly value: number; readonly interval: readonly number[] } | undefined;
}

export interface SideBySide {
	readonly against?: keyof typeof OTHERS;
	readonly measures: { readonly [Name in keyof typeof MEASURES]?: Figures | undefined };
	readonly summary: string;
	readonly notes?: readonly string[];
}

/** Returns the table, or none if no measure is known. A positive gain favors the model, also for the loss. */
export function sideBySideTable({ against = "model", measures }: SideBySide): ResultTable[] {
	const rows = (Object.keys(MEASURES) as (keyof typeof MEASURES)[]).flatMap((name) => {
		const figures = measures[name];
		if (figures === undefined) return [];
		const values = [figures.model, figures.other].map((value) => Number(value.toFixed(DECIMALS)) + 0);
		return [[MEASURES[name], ...values, ...gainCells(figures)]];
	});
	return rows.length === 0
		? []
		: [{ columns: ["measure", "this model", OTHERS[against], "gain", "95 % interval"], rows }];
}

function gainCells({ gain }: Figures): ResultTable["rows"][number] {
	if (gain === undefined) return [null, null];
	const interval = [gain.interval[0]!, gain.interval[1]!] as const;
	return [roundedValue({ value: gain.value, interval }), { interval: roundedInterval(interval) }];
}
