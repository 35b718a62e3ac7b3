/** The effect of a number as a curve with its band, and marks at the knots of its spline. */

import { scaleLinear } from "d3-scale";
import { MUTED, SERIES } from "./colors.ts";
import {
	AXIS_PX,
	band,
	dashed,
	FIGURE_WIDTH_PX,
	horizontalAxis,
	LABEL,
	type Point,
	verticalAxis,
} from "./figure.ts";
import { ratioTicks } from "./forestPlot.ts";
import { dateTicks, type Interval, numberTicks } from "./scales.ts";
import { element, line, svgDocument, text } from "./svg.ts";

type Level = "estimate" | "lower" | "upper";

export interface SplineChart {
	readonly variable: string;
	/** Whether the values are days since 1970-01-01. */
	readonly isDate: boolean;
	readonly effect: string;
	/** Whether the effects are logarithms of ratios. */
	readonly isRatio: boolean;
	/** In ascending order of value, with a point at every knot. */
	readonly points: readonly ({ readonly value: number } & Readonly<Record<Level, number | null>>)[];
	readonly knots: readonly number[];
	/** Such as the results of tests. */
	readonly note: string;
}

/** Beyond this, ratios have no ticks. */
const MAX_LOG_RATIO = Math.log(1e4);

export function splinePlot({ variable, isDate, effect, isRatio, points, knots, note }: SplineChart): string {
	const plot = { x: 80, y: 30, width: FIGURE_WIDTH_PX - 104, height: 290 };
	const bottom = plot.y + plot.height;
	const values: Interval = [points[0]!.value, points.at(-1)!.value];
	const effects = rangeOf(points, isRatio ? MAX_LOG_RATIO : Number.POSITIVE_INFINITY);
	const x = scaleLinear(values, [plot.x, plot.x + plot.width]);
	const y = scaleLinear(effects, [bottom, plot.y]);

	const trace = (level: Level, shown = points) =>
		shown.flatMap(({ value, [level]: height }): Point[] =>
			height === null ? [] : [[x(value), Math.min(bottom, Math.max(plot.y, y(height)))]],
		);
	const atKnots = points.filter(({ value }) => knots.includes(value));
	return svgDocument(`${effect} by ${variable}`, FIGURE_WIDTH_PX, bottom + AXIS_PX, [
		...band(trace("upper"), trace("lower"), SERIES[0]),
		dashed([plot.x, y(0)], [plot.x + plot.width, y(0)], MUTED),
		line(trace("estimate"), SERIES[0], 1.7),
		...trace("estimate", atKnots).map(([cx, cy]) => element("circle", { cx, cy, r: 3, fill: SERIES[0] })),
		...verticalAxis(plot, y, isRatio ? ratioTicks(effects) : numberTicks(effects), effect),
		...horizontalAxis(plot, x, isDate ? dateTicks(values) : numberTicks(values, 8), variable),
		text(plot.x, 16, note, LABEL),
	]);
}

function rangeOf(points: SplineChart["points"], limit: number): Interval {
	const heights = points.flatMap(({ estimate, lower, upper }) => [estimate ?? 0, lower ?? 0, upper ?? 0]);
	const [low, high] = [Math.max(-limit, Math.min(...heights)), Math.min(limit, Math.max(...heights))];
	const room = 0.04 * (high - low) || 1;
	return [low - room, high + room];
}
