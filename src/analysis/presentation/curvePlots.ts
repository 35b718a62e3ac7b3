/** Plots score against epsilon, for one job's Pareto frontier or for several jobs. */

import { scaleLinear, scaleLog } from "d3-scale";
import { bottomAxis, leftAxis } from "../../charts/axes.ts";
import { INK, MUTED, SERIES, SHADE } from "../../charts/colors.ts";
import { numberTicks, type Scale } from "../../charts/scales.ts";
import { type Box, element, line, text } from "../../charts/svg.ts";
import type { Curve } from "../sweeps/curve.ts";
import type { Pareto } from "../sweeps/pareto.ts";
import type { Estimate } from "../sweeps/sweep.ts";
import { dashed, dot, figure, key, MARGIN_PX, type Position, scoreRange, WIDTH_PX } from "./marks.ts";
import type { Conditions } from "./report.ts";
import { NAMES, sourceText, valueText } from "./wording.ts";

const HEIGHT_PX = 460;
const KEY_Y = 73;
const PLOT: Box = { x: 66, y: 90, width: WIDTH_PX - 66 - MARGIN_PX, height: 320 };
const [RIGHT, BOTTOM] = [PLOT.x + PLOT.width, PLOT.y + PLOT.height];

interface Frame {
	readonly x: Scale;
	readonly y: Scale;
	readonly axes: readonly string[];
}

export function paretoPlot(conditions: Conditions, pareto: Pareto): string {
	const { best, asWritten, withoutPrivacy, tried, frontier, knee } = pareto;
	const [blue, orange] = SERIES;
	const frame = frameFor(conditions, best, [withoutPrivacy, ...asWritten]);
	const isOnFrontier = ({ setting }: Estimate) => frontier.includes(setting.epsilon!);
	const dominated = best.filter((estimate) => !isOnFrontier(estimate));
	const triedDot = (at: Position) => dot(at, 2.2, { fill: SHADE });
	const hollowDot = (at: Position) => dot(at, 3.5, { fill: "#fff", stroke: blue, "stroke-width": 1.5 });
	const title = `${conditions.jobs[0]!.name}: the best ${NAMES[conditions.score]} at each epsilon`;
	return figure(title, subtitleOf(conditions, withoutPrivacy), HEIGHT_PX, [
		...key(KEY_Y, [
			["frontier", stroke(blue)],
			...(dominated.length > 0 ? [["dominated", hollowDot] as const] : []),
			["the job as written", stroke(orange)],
			[`without privacy: ${withoutPrivacy.score.mean.toFixed(3)}`, (at) => dashed(stroke(INK, 1.2)(at))],
			["settings in the search", triedDot],
		]),
		...frame.axes,
		...tried
			.map(({ epsilon, score }): Position => [frame.x(epsilon!), frame.y(score)])
			.filter(([x, y]) => x >= PLOT.x && x <= RIGHT && y >= PLOT.y && y <= BOTTOM)
			.map(triedDot),
		level(frame, withoutPrivacy, INK),
		...series(frame, asWritten, orange, 1.2),
		...series(frame, best.filter(isOnFrontier), blue, 2.4),
		...dominated.map((estimate) => hollowDot(positionOf(frame, estimate))),
		...best.filter(({ setting }) => setting.epsilon === knee?.epsilon).flatMap((at) => kneeMark(frame, at)),
	]);
}

/** @param curves one per entry of `conditions.jobs`, at most as many as there are colors */
export function benchmarkPlot(conditions: Conditions, curves: readonly Curve[]): string {
	const references = curves.map(({ withoutPrivacy }) => withoutPrivacy);
	const frame = frameFor(
		conditions,
		curves.flatMap(({ best }) => best),
		references,
	);
	return figure(
		`Each job's ${NAMES[conditions.score]} by epsilon`,
		subtitleOf(conditions, references[0]!),
		HEIGHT_PX,
		[
			...key(KEY_Y, [
				...conditions.jobs.map(({ name }, i) => [name, stroke(SERIES[i]!)] as const),
				["without privacy", (at) => dashed(stroke(INK, 1.2)(at))],
			]),
			...frame.axes,
			...references.map((reference, i) => level(frame, reference, SERIES[i]!)),
			...curves.flatMap(({ best }, i) => series(frame, best, SERIES[i]!, 2)),
		],
	);
}

function subtitleOf(conditions: Conditions, { score }: Estimate): string {
	return `Trained on ${sourceText(conditions)}. Means of ${score.seeds} fresh seeds, with 95 % bands.`;
}

/** Returns a frame that fits the bands of `main` and the means of `others`. */
function frameFor({ score }: Conditions, main: readonly Estimate[], others: readonly Estimate[]): Frame {
	const epsilons = [...new Set(main.map(({ setting }) => setting.epsilon!))].sort((a, b) => a - b);
	const scores = scoreRange([...main.flatMap(bandOf), ...others.map((other) => other.score.mean)]);
	const x = scaleLog([epsilons[0]! / 1.15, epsilons.at(-1)! * 1.15], [PLOT.x, RIGHT]);
	const y = scaleLinear(scores, [BOTTOM, PLOT.y]);
	const caption = { anchor: "middle", color: MUTED } as const;
	const axes = [
		...leftAxis(
			PLOT,
			y,
			numberTicks(scores, 9).filter(({ value }) => value <= 1),
		),
		...bottomAxis(
			PLOT,
			x,
			epsilons.map((value) => ({ value, label: valueText(value) })),
		),
		text(PLOT.x + PLOT.width / 2, BOTTOM + 34, "epsilon (smaller is more private)", caption),
		text(MARGIN_PX + 6, PLOT.y + PLOT.height / 2, NAMES[score], { ...caption, turnDegrees: 90 }),
	];
	return { x, y, axes };
}

/** Clamps the interval, which can exceed the range of the score when there are few seeds. */
function bandOf({ score: { mean, interval = [mean, mean] } }: Estimate): [low: number, high: number] {
	return [Math.max(mean < 0 ? -1 : 0, interval[0]), Math.min(1, interval[1])];
}

function positionOf({ x, y }: Frame, { setting, score }: Estimate): Position {
	return [x(setting.epsilon!), y(score.mean)];
}

function series(frame: Frame, estimates: readonly Estimate[], color: string, widthPx: number): string[] {
	const positions = estimates.map((estimate) => positionOf(frame, estimate));
	const edge = (side: 0 | 1) =>
		estimates.map((estimate, i) => {
			const y = Math.min(BOTTOM, Math.max(PLOT.y, frame.y(bandOf(estimate)[side])));
			return `${positions[i]![0].toFixed(1)},${y.toFixed(1)}`;
		});
	const points = [...edge(0), ...edge(1).reverse()].join(" ");
	// The band of a single level has no area.
	const outline = estimates.length === 1 ? { stroke: color, "stroke-width": 12 } : {};
	return [
		element("polygon", { points, fill: color, opacity: "0.13", ...outline }),
		line(positions, color, widthPx),
		...positions.map((at) => dot(at, widthPx + 1.4, { fill: color })),
	];
}

function level({ y }: Frame, { score }: Estimate, color: string): string {
	return dashed(
		line(
			[PLOT.x, RIGHT].map((x) => [x, y(score.mean)]),
			color,
			1.2,
		),
	);
}

function kneeMark(frame: Frame, knee: Estimate): string[] {
	const [x, y] = positionOf(frame, knee);
	const label = `knee: ${knee.score.mean.toFixed(3)} at epsilon ${valueText(knee.setting.epsilon)}`;
	const hasRoom = x < RIGHT - 190;
	return [
		line(
			[y + 9, BOTTOM].map((end) => [x, end]),
			INK,
			0.8,
		),
		dot([x, y], 9, { fill: "none", stroke: INK, "stroke-width": 1.5 }),
		text(x + (hasRoom ? 8 : -8), BOTTOM - 10, label, {
			sizePx: 12,
			isBold: true,
			anchor: hasRoom ? "start" : "end",
		}),
	];
}

function stroke(color: string, widthPx = 2): (at: Position) => string {
	return ([x, y]) =>
		line(
			[x - 10, x + 10].map((end) => [end, y]),
			color,
			widthPx,
		);
}
