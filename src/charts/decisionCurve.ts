/** A decision curve (Vickers and Elkin 2006): the net benefit of a model beside that of treating everyone or nobody. */

import { scaleLinear } from "d3-scale";
import { MUTED, SERIES } from "./colors.ts";
import {
	AXIS_PX,
	band,
	FIGURE_WIDTH_PX,
	horizontalAxis,
	LABEL,
	type Point,
	segment,
	verticalAxis,
} from "./figure.ts";
import { type Interval, numberTicks } from "./scales.ts";
import { element, line, svgDocument, text } from "./svg.ts";

export interface NetBenefit {
	readonly threshold: number;
	readonly model: number;
	readonly interval: Interval;
	readonly treatAll: number;
	/** The net benefit of a model that it is compared with. */
	readonly other?: number | undefined;
}

const PLOT = { x: 68, y: 14, width: 480, height: 220 } as const;
/** The axis reaches this share of the largest benefit below 0. */
const DEPTH = 0.15;
const MAX_DOTS = 40;

/** @param points at least two, at ascending thresholds */
export function drawDecisionCurve(points: readonly NetBenefit[]): string {
	const top =
		1.05 *
		Math.max(1e-4, ...points.flatMap(({ interval, treatAll, other = 0 }) => [interval[1], treatAll, other]));
	const bottom = -DEPTH * top;
	const last = points.at(-1)!.threshold;
	const x = scaleLinear([0, last], [PLOT.x, PLOT.x + PLOT.width]);
	const y = scaleLinear([bottom, top], [PLOT.y + PLOT.height, PLOT.y]);
	const place = ([threshold, benefit]: Point): Point => [x(threshold), y(Math.max(bottom, benefit))];
	const trace = (pick: (point: NetBenefit) => number) =>
		points.map((point): Point => [point.threshold, pick(point)]);
	const drawLine = (through: readonly Point[], color: string, widthPx: number) =>
		clipBelow(through, bottom).map((part) => line(part.map(place), color, widthPx));

	const percents = numberTicks([0, 100 * last]).map(({ value, label }) => ({
		value: value / 100,
		label: `${label}%`,
	}));
	const others = points.flatMap(({ threshold, other }): Point[] =>
		other === undefined ? [] : [[threshold, other]],
	);
	const entries = [
		["Model", SERIES[0]],
		...(others.length > 0 ? ([["Other model", SERIES[2]]] as const) : []),
		["Treat all", SERIES[1]],
		["Treat none", MUTED],
	] as const;
	const legendPx = PLOT.x + PLOT.width + 24;
	return svgDocument("Decision curve", FIGURE_WIDTH_PX, PLOT.y + PLOT.height + AXIS_PX + 4, [
		...band(
			trace(({ interval }) => interval[1]).map(place),
			trace(({ interval }) => interval[0]).map(place),
			SERIES[0],
		),
		segment(place([0, 0]), place([last, 0]), MUTED, 1.5),
		...drawLine(
			trace(({ treatAll }) => treatAll),
			SERIES[1],
			1.5,
		),
		...drawLine(others, SERIES[2], 2),
		...drawLine(
			trace(({ model }) => model),
			SERIES[0],
			2,
		),
		// With few points, the dots show that the line between them is interpolated.
		...trace(({ model }) => model)
			.filter(([, benefit]) => points.length <= MAX_DOTS && benefit >= bottom)
			.map(place)
			.map(([cx, cy]) => element("circle", { cx, cy, r: 2.5, fill: SERIES[0] })),
		...horizontalAxis(PLOT, x, percents, "Threshold probability"),
		...verticalAxis(PLOT, y, numberTicks([bottom, top]), "Net benefit"),
		...entries.flatMap(([label, color], at) => [
			segment([legendPx, 26 + 20 * at], [legendPx + 22, 26 + 20 * at], color, 2),
			text(legendPx + 28, 30 + 20 * at, label, LABEL),
		]),
	]);
}

/** Returns the parts of a line that lie at or above `floor`. */
function clipBelow(points: readonly Point[], floor: number): Point[][] {
	const parts: Point[][] = [[]];
	for (const [at, point] of points.entries()) {
		const previous = points[at - 1];
		if (previous && previous[1] >= floor !== point[1] >= floor) {
			const share = (floor - previous[1]) / (point[1] - previous[1]);
			parts.at(-1)!.push([previous[0] + share * (point[0] - previous[0]), floor]);
			if (point[1] < floor) parts.push([]);
		}
		if (point[1] >= floor) parts.at(-1)!.push(point);
	}
	return parts.filter((part) => part.length > 1);
}
