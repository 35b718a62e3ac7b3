/** Sums up the scores of many tables, in the terms in which the default model's accuracy is stated. */
import { type Cell, median } from "../bench.ts";
import type { RawTable } from "./rawTables.ts";

export interface Scored extends Pick<RawTable, "isRegression" | "references"> {
	/** AUC or R². A run that failed has that of a constant prediction. */
	readonly score: number;
}

/** Returns the AUC or R² of a constant prediction. */
export function constantScore({ isRegression }: Pick<RawTable, "isRegression">): number {
	return isRegression ? 0 : 0.5;
}

/** Returns the percentage of boosting's gain over a constant prediction that a score keeps. */
export function gainKept(table: Scored): number {
	return (100 * (table.score - constantScore(table))) / (table.references.boosting - constantScore(table));
}

export function summaryOf(tables: readonly Scored[]): Record<string, Cell> {
	const kept = tables.map(gainKept);
	const leads = tables.flatMap(({ score, references: { dpEbm } }) =>
		dpEbm === undefined ? [] : score - dpEbm,
	);
	return {
		tables: tables.length,
		"least lead over DP-EBM": leads.length === 0 ? "" : Math.min(...leads),
		"median % of gain": kept.length === 0 ? "" : median(kept),
		"least % of gain": kept.length === 0 ? "" : Math.min(...kept),
		"better than a fifth": tables.filter(({ score, references }) => score > references.fifth).length,
	};
}
