/** Survival or incidence curves with bands and censor marks, above a table of the numbers at risk. */

import { scaleLinear } from "d3-scale";
import { MUTED, SERIES } from "./colors.ts";
import {
	AXIS_PX,
	band,
	CENTERED,
	drawLabel,
	FIGURE_WIDTH_PX,
	FLUSH_RIGHT,
	horizontalAxis,
	LABEL,
	layOutRows,
	type Point,
	pagesOf,
	segment,
	sumHeightsPx,
	verticalAxis,
} from "./figure.ts";
import { numberTicks, type Scale, type Tick } from "./scales.ts";
import { element, line, svgDocument, text, textWidthPx } from "./svg.ts";

interface CurvePoint {
	readonly time: number;
	readonly estimate: number | null;
	readonly lower: number | null;
	readonly upper: number | null;
	readonly censored: number;
}

interface Curve {
	readonly label: string;
	/** In ascending order of time. */
	readonly points: readonly CurvePoint[];
	/** One for each tick. */
	readonly atRisk: readonly string[];
}

export interface SurvivalChart {
	readonly timeTitle: string;
	readonly lastTime: number;
	readonly ticks: readonly Tick[];
	readonly curves: readonly Curve[];
	/** Otherwise the curves are known only at their points, which straight lines join, and have no censor marks. */
	readonly hasSteps: boolean;
	/** Whether the curves rise from 0, as cumulative incidences. */
	readonly isIncidence?: boolean | undefined;
	/** Such as the result of a test. */
	readonly note?: string | undefined;
}

/** More curves hide each other. The last two colors are from the Okabe-Ito palette too, or neutral. */
const COLORS = [...SERIES, "#e69f00", MUTED];
const ROW_PX = 18;
const PLOT_HEIGHT_PX = 300;
/** Finer steps cannot be seen, even in print. */
const RESOLUTION_PX = 0.5;

/** Returns one SVG document for every six curves, all with the same axes. */
export function survivalPlots(chart: SurvivalChart): string[] {
	const labelPx = Math.min(
		170,
		Math.max(...chart.curves.map(({ label }) => textWidthPx(label, LABEL.sizePx))),
	);
	const range = chart.isIncidence
		? ([0, topOf(chart.curves)] as const)
		: ([findAxisFloor(chart.curves), 1] as const);
	return pagesOf(chart.curves, COLORS.length).map((curves) => pageOf({ ...chart, curves }, labelPx, range));
}

/** Returns a round proportion above all bands. */
function topOf(curves: readonly Curve[]): number {
	const highest = curves
		.flatMap(({ points }) => points)
		.reduce((most, { upper }) => Math.max(most, upper ?? 1), 0);
	return [0.01, 0.025, 0.05, 0.1, 0.25, 0.5].find((top) => top >= highest) ?? 1;
}

/** Returns the survival at which the vertical axis begins. It is above 0 only if all bands stay within the top quarter. */
export function findAxisFloor(curves: readonly Pick<Curve, "points">[]): number {
	const lowest = curves
		.flatMap(({ points }) => points)
		.reduce((least, { lower, estimate }) => Math.min(least, lower ?? estimate ?? 1), 1);
	return [0.99, 0.975, 0.95, 0.9, 0.75].find((floor) => floor <= lowest) ?? 0;
}

function pageOf(
	{ timeTitle, lastTime, ticks, curves, hasSteps, isIncidence, note }: SurvivalChart,
	labelPx: number,
	[floor, top]: readonly [number, number],
): string {
	const left = Math.max(80, labelPx + 50);
	const plot = { x: left, y: 12, width: FIGURE_WIDTH_PX - left - 24, height: PLOT_HEIGHT_PX };
	const bottom = plot.y + plot.height;
	const x = scaleLinear([0, lastTime || 1], [plot.x, plot.x + plot.width]);
	const y = scaleLinear([floor, top], [bottom, plot.y]);
	const shapes = curves.map((curve) => shapesOf(curve, x, y, hasSteps, isIncidence ? 0 : 1));
	const tableTop = bottom + AXIS_PX + 8;
	const layout = layOutRows(
		curves.map(({ label }) => label),
		labelPx + 1,
		ROW_PX,
	);
	const riskRows = curves.flatMap(({ atRisk }, at) => {
		const row = layout[at]!;
		const baseline = tableTop + row.topPx + (row.heightPx + ROW_PX) / 2;
		return [
			segment([2, baseline - 4], [18, baseline - 4], COLORS[at], 3),
			...drawLabel(23, baseline - 4, row),
			...ticks.map(({ value }, column) =>
				text(x(value), baseline, atRisk[column]!, { ...CENTERED, sizePx: 11 }),
			),
		];
	});
	// Curves that stay high leave the lower left corner free, and any others the upper right one.
	const isHigh = curves.every(
		({ points }) => (points.findLast(({ time }) => time <= lastTime / 3)?.estimate ?? 1) > 0.3,
	);
	const noted = (words: string) =>
		isHigh || isIncidence
			? text(plot.x + 12, isIncidence ? plot.y + 12 : bottom - 12, words, LABEL)
			: text(plot.x + plot.width, plot.y + 12, words, FLUSH_RIGHT);
	const quantity = isIncidence ? "Cumulative incidence" : "Survival";
	const title = `${quantity} curves of ${curves.map(({ label }) => label).join(", ")}`;
	return svgDocument(title, FIGURE_WIDTH_PX, tableTop + sumHeightsPx(layout) + 8, [
		...shapes.flatMap(({ upper, lower }, at) => band(upper, lower, COLORS[at]!)),
		...shapes.flatMap(({ estimate, censored }, at) => [
			line(estimate, COLORS[at]!, 1.7),
			...censorMarks(censored, COLORS[at]!),
		]),
		...verticalAxis(
			plot,
			(percent) => y(percent / 100),
			numberTicks([100 * floor, 100 * top], 5),
			`${quantity} (%)`,
		),
		...horizontalAxis(plot, x, ticks, timeTitle),
		...(note === undefined ? [] : [noted(note)]),
		text(2, tableTop, "Number at risk", { ...LABEL, isBold: true }),
		...riskRows,
	]);
}

/** Keeps the last point within each step of the resolution, so that the size does not grow with the records. */
function shapesOf({ points }: Curve, x: Scale, y: Scale, hasSteps: boolean, initial: number) {
	const start: CurvePoint = { time: 0, estimate: initial, lower: initial, upper: initial, censored: 0 };
	const slot = (point: CurvePoint | undefined) => point && Math.round(x(point.time) / RESOLUTION_PX);
	const kept = [start, ...points.filter((point, at) => slot(point) !== slot(points[at + 1]))];
	const trace = (key: "estimate" | "lower" | "upper") =>
		kept.flatMap((point, at): Point[] => {
			const levels = [hasSteps ? kept[at - 1]?.[key] : null, point[key]];
			return [...new Set(levels)].flatMap((level) =>
				typeof level === "number" ? [[x(point.time), y(level)] as const] : [],
			);
		});
	const marked = hasSteps ? points.filter(({ censored }) => censored > 0) : [];
	const byPixel = new Map(
		marked.map(({ time, estimate }) => [Math.round(x(time) / 2), [x(time), y(estimate ?? 0)] as const]),
	);
	return {
		estimate: trace("estimate"),
		lower: trace("lower"),
		upper: trace("upper"),
		censored: [...byPixel.values()],
	};
}

function censorMarks(points: readonly Point[], stroke: string): string[] {
	const d = points.map(([x, y]) => `M${x.toFixed(1)} ${(y - 3.5).toFixed(1)}v7`).join("");
	return d === "" ? [] : [element("path", { d, fill: "none", stroke, "stroke-width": 0.8 })];
}
