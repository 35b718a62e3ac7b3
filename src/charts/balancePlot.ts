/** Love plots: the absolute standardized mean difference of each covariate, before and after weighting. */

import { scaleLinear } from "d3-scale";
import { GRID, MUTED, SERIES } from "./colors.ts";
import {
	AXIS_PX,
	dashed,
	drawLabel,
	FIGURE_WIDTH_PX,
	FLUSH_RIGHT,
	horizontalAxis,
	LABEL,
	layOutRows,
	pagesOf,
	segment,
	sumHeightsPx,
} from "./figure.ts";
import { numberTicks } from "./scales.ts";
import { element, svgDocument, text } from "./svg.ts";

export interface BalanceRow {
	readonly label: string;
	readonly before: number;
	readonly after: number;
}

/** The conventional limit of a negligible difference. */
export const BALANCE_THRESHOLD = 0.1;
const ROWS_PER_PAGE = 40;
const ROW_PX = 21;
const [LEFT_PX, RIGHT_PX] = [210, 690];

/** Returns one SVG document for each page, with the least balanced covariates first. */
export function balancePlots(rows: readonly BalanceRow[]): string[] {
	const sorted = rows
		.map(({ label, before, after }) => ({ label, before: Math.abs(before), after: Math.abs(after) }))
		.sort((a, b) => b.before - a.before);
	const largest =
		1.05 * Math.max(2 * BALANCE_THRESHOLD, ...sorted.flatMap(({ before, after }) => [before, after]));
	const x = scaleLinear([0, largest], [LEFT_PX, RIGHT_PX]);
	return pagesOf(sorted, ROWS_PER_PAGE).map((page) => {
		const layout = layOutRows(
			page.map(({ label }) => label),
			LEFT_PX - 14,
			ROW_PX,
		);
		const plot = { x: LEFT_PX, y: 30, width: RIGHT_PX - LEFT_PX, height: sumHeightsPx(layout) + 4 };
		const bottom = plot.y + plot.height;
		return svgDocument("Covariate balance before and after weighting", FIGURE_WIDTH_PX, bottom + AXIS_PX, [
			unweighted(LEFT_PX + 4, 12),
			text(LEFT_PX + 14, 16, "Before weighting", LABEL),
			weighted(LEFT_PX + 144, 12),
			text(LEFT_PX + 154, 16, "After weighting", LABEL),
			segment([LEFT_PX, plot.y], [LEFT_PX, bottom]),
			dashed([x(BALANCE_THRESHOLD), plot.y], [x(BALANCE_THRESHOLD), bottom], MUTED),
			...page.flatMap(({ before, after }, at) => {
				const row = layout[at]!;
				const y = plot.y + row.topPx + row.heightPx / 2;
				return [
					segment([LEFT_PX + 1, y], [RIGHT_PX, y], GRID),
					...drawLabel(LEFT_PX - 10, y, row, FLUSH_RIGHT),
					unweighted(x(before), y),
					weighted(x(after), y),
				];
			}),
			...horizontalAxis(plot, x, numberTicks([0, largest], 8), "Absolute standardized mean difference"),
		]);
	});
}

function unweighted(cx: number, cy: number): string {
	return element("circle", { cx, cy, r: 4, fill: "none", stroke: SERIES[1], "stroke-width": 1.5 });
}

function weighted(cx: number, cy: number): string {
	return element("circle", { cx, cy, r: 4, fill: SERIES[0] });
}
