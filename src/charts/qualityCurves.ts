/** A classifier's ROC curve and calibration curve, side by side. */

import { scaleLinear } from "d3-scale";
import { MUTED, SERIES } from "./colors.ts";
import {
	AXIS_PX,
	dashed,
	FIGURE_WIDTH_PX,
	FLUSH_RIGHT,
	horizontalAxis,
	type Point,
	polygon,
	segment,
	verticalAxis,
} from "./figure.ts";
import { type Interval, numberTicks, type Tick } from "./scales.ts";
import { type Box, element, line, svgDocument, text } from "./svg.ts";

export interface QualityCurves {
	/** False-positive and true-positive rates, from (0, 0) to (1, 1). */
	readonly roc?: { readonly points: readonly Point[]; readonly note: string } | undefined;
	readonly calibration?:
		| {
				readonly points: readonly {
					readonly predicted: number;
					readonly observed: number;
					readonly interval?: Interval | undefined;
				}[];
				readonly title?: string;
				readonly predictedTitle: string;
				readonly observedTitle: string;
				/** Whether the values are on an outcome's own scale, instead of shares. */
				readonly isOutcome?: boolean;
		  }
		| undefined;
}

const SIDE_PX = 268;
const TOP_PX = 34;
const ROW_PX = TOP_PX + SIDE_PX + AXIS_PX + 4;

export type CalibrationCurve = NonNullable<QualityCurves["calibration"]>;

/** @param place 0 for the left plot, and 1 for the right one */
function plotAt(place: number): Box {
	return { x: 68 + (place * FIGURE_WIDTH_PX) / 2, y: TOP_PX, width: SIDE_PX, height: SIDE_PX };
}

/** @param curves one or two */
export function drawCalibrationCurves(curves: readonly CalibrationCurve[]): string {
	const plots = curves.flatMap((curve, place) => calibrationPlot(plotAt(place), curve));
	return svgDocument("Calibration curves", FIGURE_WIDTH_PX, ROW_PX, plots);
}

/** @param curves at least one of the two */
export function qualityCurves({ roc, calibration }: QualityCurves): string {
	return svgDocument("ROC and calibration curves", FIGURE_WIDTH_PX, ROW_PX, [
		...(roc ? rocPlot(plotAt(0), roc) : []),
		...(calibration ? calibrationPlot(plotAt(roc ? 1 : 0), calibration) : []),
	]);
}

function rocPlot(plot: Box, { points, note }: NonNullable<QualityCurves["roc"]>): string[] {
	const { place, frame } = square(plot, shareAxis(1), [
		"ROC curve",
		"False-positive rate",
		"True-positive rate",
	]);
	return [
		polygon([...points, [1, 0] as const].map(place), { fill: SERIES[0], "fill-opacity": 0.1 }),
		...frame,
		line(points.map(place), SERIES[0], 2),
		text(...place([0.97, 0.05]), note, { ...FLUSH_RIGHT, widthPx: plot.width - 16 }),
	];
}

function calibrationPlot(plot: Box, curve: CalibrationCurve): string[] {
	const { points, title = "Calibration", predictedTitle, observedTitle } = curve;
	const values = points.flatMap(({ predicted, observed, interval = [] }) => [
		predicted,
		observed,
		...interval,
	]);
	const axis = curve.isOutcome
		? outcomeAxis(values)
		: shareAxis(Math.min(1, 1.1 * Math.max(1e-3, ...values)));
	const { place, frame } = square(plot, axis, [title, predictedTitle, observedTitle]);
	const centres = points.map(({ predicted, observed }) => place([predicted, observed]));
	return [
		...frame,
		...points.flatMap(({ predicted, interval }) =>
			interval ? [segment(place([predicted, interval[0]]), place([predicted, interval[1]]), SERIES[0])] : [],
		),
		line(centres, SERIES[0], 2),
		...centres.map(([cx, cy]) => element("circle", { cx, cy, r: 3.5, fill: SERIES[0] })),
	];
}

interface Axis {
	readonly range: Interval;
	readonly ticks: readonly Tick[];
}

function shareAxis(largest: number): Axis {
	const percents = numberTicks([0, 100 * largest], 5);
	return {
		range: [0, largest],
		ticks: percents.map(({ value, label }) => ({ value: value / 100, label: `${label}%` })),
	};
}

function outcomeAxis(values: readonly number[]): Axis {
	const [least, largest] = [Math.min(...values), Math.max(...values)];
	const margin = 0.05 * (largest - least) || 1;
	const range = [least - margin, largest + margin] as const;
	return { range, ticks: numberTicks(range) };
}

/** Returns the axes and the diagonal of a plot whose two axes are alike. */
function square(
	plot: Box,
	{ range, ticks }: Axis,
	[title, across, upward]: readonly [string, string, string],
) {
	const x = scaleLinear(range, [plot.x, plot.x + plot.width]);
	const y = scaleLinear(range, [plot.y + plot.height, plot.y]);
	const place = ([a, b]: Point): Point => [x(a), y(b)];
	const frame = [
		text(plot.x, plot.y - 14, title, { sizePx: 13, isBold: true, widthPx: plot.width }),
		dashed(place([range[0], range[0]]), place([range[1], range[1]]), MUTED),
		...horizontalAxis(plot, x, ticks, across),
		...verticalAxis(plot, y, ticks, upward),
	];
	return { place, frame };
}
