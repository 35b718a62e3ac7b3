/** The forest plot and the spline curves of a regression. */

import { type Figure, pagedFigures } from "#src/charts/figure.ts";
import { type ForestRow, forestPlots } from "#src/charts/forestPlot.ts";
import type { Coefficient, Fit } from "../contract/answer.ts";
import type { Context } from "./context.ts";
import {
	cautionNotes,
	createEffectFormat,
	effectName,
	INTERCEPT,
	noInterceptNote,
	referenceText,
} from "./fitSection.ts";
import { pText } from "./numbers.ts";
import { isOfSpline, splineFigures } from "./splineFigures.ts";
import { type TermRow, termRows } from "./termRows.ts";

export function forestFigures(fit: Fit, context: Context): Figure[] {
	const shown = termRows(fit, context).filter(
		(row) => row.kind !== "term" || (row.label !== INTERCEPT && !isOfSpline(row.coefficient.term, fit)),
	);
	const format = createEffectFormat(fit.coefficients);
	const rows = shown.map((row) => forestRow(row, fit, format));
	const effect = effectName(fit);
	const hasHollow = rows.some(({ estimate, interval }) => estimate !== undefined && interval === undefined);
	const caption = `Squares are estimates and lines are 95% intervals; an arrow marks one that runs off the axis. The dashed line marks no effect. Effects of numeric terms are per unit increase.${noInterceptNote(fit)}${hasHollow ? " A hollow square has no interval, and may be far off." : ""}`;
	const pages = forestPlots({ effect, isRatio: fit.ratio !== undefined, rows });
	return [
		...pagedFigures(`${effect}s`, [caption, ...cautionNotes(fit)].join(" "), pages),
		...splineFigures(fit, context),
	];
}

function forestRow(row: TermRow, fit: Fit, format: (one: Coefficient) => string): ForestRow {
	const { label } = row;
	if (!("coefficient" in row))
		return row.kind === "factor"
			? { label, role: "heading" }
			: { label, role: "reference", effectText: referenceText(fit) };
	const { estimate, lower, upper, pValue } = row.coefficient;
	return {
		label,
		role: row.kind === "level" ? "level" : "single",
		estimate: estimate ?? undefined,
		interval: lower === null || upper === null ? undefined : [lower, upper],
		effectText: format(row.coefficient),
		pText: pText(pValue),
	};
}
