/** A model's metric over the rounds of its training, with a band if the metric is noisy. */

import { scaleLinear } from "d3-scale";
import { SERIES } from "./colors.ts";
import { AXIS_PX, band, FIGURE_WIDTH_PX, horizontalAxis, type Point, verticalAxis } from "./figure.ts";
import { type Interval, numberTicks } from "./scales.ts";
import { element, line, svgDocument } from "./svg.ts";

export interface Measurement {
	/** The number of rounds that the model was trained for. */
	readonly rounds: number;
	readonly value: number;
	readonly interval?: Interval | undefined;
}

const MAX_DOTS = 60;
const PLOT = { x: 70, y: 12, width: FIGURE_WIDTH_PX - 94, height: 220 };

/** @param measurements at least one, in ascending order of rounds */
export function learningCurve(metric: string, measurements: readonly Measurement[]): string {
	const values = measurements.flatMap(({ value, interval = [] }) => [value, ...interval]);
	const [least, largest] = [values.reduce((a, b) => Math.min(a, b)), values.reduce((a, b) => Math.max(a, b))];
	const room = 0.05 * (largest - least || Math.abs(largest) || 1);
	const range: Interval = [least - room, largest + room];
	const rounds: Interval = [0, Math.max(1, measurements.at(-1)!.rounds)];
	const x = scaleLinear(rounds, [PLOT.x, PLOT.x + PLOT.width]);
	const y = scaleLinear(range, [PLOT.y + PLOT.height, PLOT.y]);
	const points = measurements.map((one): Point => [x(one.rounds), y(one.value)]);
	const edge = (side: 0 | 1) =>
		measurements.flatMap((one): Point[] => (one.interval ? [[x(one.rounds), y(one.interval[side])]] : []));
	const dots = points.length > MAX_DOTS ? [] : points;
	const wholeRounds = numberTicks(rounds, 10).filter(({ value }) => Number.isInteger(value));
	return svgDocument(`${metric} by round`, FIGURE_WIDTH_PX, PLOT.y + PLOT.height + AXIS_PX, [
		...band(edge(1), edge(0), SERIES[0]),
		line(points, SERIES[0], 1.7),
		...dots.map(([cx, cy]) => element("circle", { cx, cy, r: 2.5, fill: SERIES[0] })),
		...verticalAxis(PLOT, y, numberTicks(range), metric),
		...horizontalAxis(PLOT, x, wholeRounds, "Rounds of training"),
	]);
}
