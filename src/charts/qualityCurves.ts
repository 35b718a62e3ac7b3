/** A classifier's ROC curve and calibration curve, side by side. */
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
import { type Interval, linearScale, numberTicks, type Tick } from "./scales.ts";
import { type Box, element, line, svgDocument, text } from "./svg.ts";

export interface QualityCurves {
	/** False-positive and true-positive rates, from (0, 0) to (1, 1). */
	readonly roc?: { readonly points: readonly Point[]; readonly note: string } | undefined;
	readonly calibration?:
		| {
				readonly points: readonly {
					readonly predicted: number;
					readonly observed: number;
					readonly interval: Interval;
				}[];
				readonly predictedTitle: string;
				readonly observedTitle: string;
		  }
		| undefined;
}

const SIDE_PX = 268;
const TOP_PX = 34;

/** @param curves at least one of the two */
export function qualityCurves({ roc, calibration }: QualityCurves): string {
	const plotAt = (place: number) => ({
		x: 68 + (place * FIGURE_WIDTH_PX) / 2,
		y: TOP_PX,
		width: SIDE_PX,
		height: SIDE_PX,
	});
	return svgDocument("ROC and calibration curves", FIGURE_WIDTH_PX, TOP_PX + SIDE_PX + AXIS_PX + 4, [
		...(roc ? rocPlot(plotAt(0), roc) : []),
		...(calibration ? calibrationPlot(plotAt(roc ? 1 : 0), calibration) : []),
	]);
}

function rocPlot(plot: Box, { points, note }: NonNullable<QualityCurves["roc"]>): string[] {
	const { place, frame } = square(plot, 1, ["ROC curve", "False-positive rate", "True-positive rate"]);
	return [
		polygon([...points, [1, 0] as const].map(place), { fill: SERIES[0], "fill-opacity": 0.1 }),
		...frame,
		line(points.map(place), SERIES[0], 2),
		text(...place([0.97, 0.05]), note, { ...FLUSH_RIGHT, widthPx: plot.width - 16 }),
	];
}

function calibrationPlot(plot: Box, curve: NonNullable<QualityCurves["calibration"]>): string[] {
	const { points, predictedTitle, observedTitle } = curve;
	const largest = Math.max(1e-3, ...points.flatMap(({ predicted, interval }) => [predicted, interval[1]]));
	const { place, frame } = square(plot, Math.min(1, 1.1 * largest), [
		"Calibration",
		predictedTitle,
		observedTitle,
	]);
	const centres = points.map(({ predicted, observed }) => place([predicted, observed]));
	return [
		...frame,
		...points.map(({ predicted, interval: [low, high] }) =>
			segment(place([predicted, low]), place([predicted, high]), SERIES[0]),
		),
		line(centres, SERIES[0], 2),
		...centres.map(([cx, cy]) => element("circle", { cx, cy, r: 3.5, fill: SERIES[0] })),
	];
}

/** Returns the axes and the diagonal of a plot whose shares both run from 0 to `largest`. */
function square(plot: Box, largest: number, [title, across, upward]: readonly [string, string, string]) {
	const x = linearScale([0, largest], [plot.x, plot.x + plot.width]);
	const y = linearScale([0, largest], [plot.y + plot.height, plot.y]);
	const place = ([a, b]: Point): Point => [x(a), y(b)];
	const ticks = numberTicks([0, 100 * largest], 5).map(
		({ value, label }): Tick => ({ value: value / 100, label: `${label}%` }),
	);
	const frame = [
		text(plot.x, plot.y - 14, title, { sizePx: 13, isBold: true }),
		dashed(place([0, 0]), place([largest, largest]), MUTED),
		...horizontalAxis(plot, x, ticks, across),
		...verticalAxis(plot, y, ticks, upward),
	];
	return { place, frame };
}
