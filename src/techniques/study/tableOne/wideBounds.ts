/**
 * Tells when a column's bounds, rather than its records, make the means of a private Table 1 imprecise. It reads only the
 * released answer, and is not part of it.
 */
import { quotedName } from "#src/data/expressions/syntax.ts";
import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import { restoreFacts } from "#src/jobs/stored/studyAnswers.ts";
import { WIDE_DEVIATIONS } from "../../queries/caveats.ts";
import type { NumberSummary, TableOne } from "../contract/answer.ts";
import type { Warning } from "../contract/finding.ts";
import { Z_95 } from "../noisyCounts/estimates.ts";
import type { Context } from "../presentation/context.ts";

/** A normal distribution's interquartile range, in standard deviations. */
const QUARTILE_DEVIATIONS = 1.349;

/** @param rowsPerUnit the largest factor by which the rows of one person can increase a sampling variance */
export function wideBounds(
	table: TableOne,
	{ columns }: Context["setting"],
	rowsPerUnit: number,
): AnswerWarning[] {
	return table.rows.flatMap((row) => {
		const column = columns.find(({ name }) => name === row.column);
		if (row.kind === "category" || row.kind === "withheld" || column === undefined || !("bounds" in column))
			return [];
		// The noise of a narrowed column does not depend on its bounds.
		if (isNarrowed(table.warnings, column.name)) return [];

		const spread = spreadOf(row.overall);
		const deviations = (column.bounds[1] - column.bounds[0]) / spread;
		const isNoisy = [row.overall, ...row.groups].some((one) => isMostlyNoise(one, rowsPerUnit * spread ** 2));
		if (spread === 0 || deviations < WIDE_DEVIATIONS || !isNoisy) return [];

		const bounds = row.kind === "date" ? "[FIRST_DAY, LAST_DAY]" : "[MIN, MAX]";
		const derived = `NAME: { expression: ${JSON.stringify(quotedName(column.name))}, bounds: ${bounds} }`;
		return {
			code: "study.wide_bounds",
			message: `Noise dominates the error of the means of "${column.name}", and can hide a real difference, because the column's bounds span about ${Math.round(deviations)} standard deviations. If you expect a narrower range, add \`${derived}\` under data.derive, and analyze NAME instead. Values outside that range are clamped to it.`,
		};
	});
}

/** Returns a standard deviation, or 0 if the noise hides both it and the quartiles. */
function spreadOf({ standardDeviation, lowerQuartile, upperQuartile }: NumberSummary): number {
	if (standardDeviation !== null) return standardDeviation;
	return lowerQuartile === null || upperQuartile === null
		? 0
		: (upperQuartile - lowerQuartile) / QUARTILE_DEVIATIONS;
}

/** Whether sampling explains less than half of the variance in a mean's interval. */
function isMostlyNoise({ meanInterval, count }: NumberSummary, variance: number): boolean {
	if (!meanInterval || !count) return false;
	return ((meanInterval[1] - meanInterval[0]) / (2 * Z_95)) ** 2 > (2 * variance) / count;
}

function isNarrowed(warnings: readonly Warning[], name: string): boolean {
	const warning = warnings.find(({ code }) => code === "study.narrowed_bounds");
	const columns = warning && restoreFacts(warning).facts?.columns;
	return Array.isArray(columns) && columns.some((one) => one?.column === name);
}
