/** Forest plots: one row for each estimate, with its interval drawn and written out. */

import { scaleLinear } from "d3-scale";
import { GRID, INK, MUTED, SERIES } from "./colors.ts";
import {
	AXIS_PX,
	dashed,
	drawLabel,
	FIGURE_WIDTH_PX,
	FLUSH_RIGHT,
	horizontalAxis,
	LABEL,
	type LabeledRow,
	layOutRows,
	type Point,
	pagesOf,
	polygon,
	segment,
	shrinkToFit,
	sumHeightsPx,
} from "./figure.ts";
import { type Interval, numberText, numberTicks, type Scale, type Tick } from "./scales.ts";
import { element, rectangle, svgDocument, text } from "./svg.ts";

export interface ForestRow {
	readonly label: string;
	/** A heading has only a label, and the rows under it are indented. A pooled row is a diamond, and a range a bar. */
	readonly role: "heading" | "reference" | "level" | "single" | "pooled" | "range";
	/** For ratios, the logarithms, which cannot overflow. */
	readonly estimate?: number | undefined;
	readonly interval?: Interval | undefined;
	/** For the column of counts, if the plot has one. */
	readonly countText?: string;
	readonly effectText?: string;
	/** For the last column. */
	readonly pText?: string;
	/** From 0 to 1. It sets the area of the square. */
	readonly weight?: number;
}

export interface Forest {
	/** Such as `Odds ratio`. */
	readonly effect: string;
	readonly isRatio: boolean;
	readonly rows: readonly ForestRow[];
	/** The titles of the first and last columns. The defaults are `Variable` and `p`. */
	readonly titles?: readonly [string, string];
	/** Adds a column of counts after the labels. */
	readonly countTitle?: string;
	/** The place of the dashed line. The default is 0. */
	readonly neutral?: number;
}

const ROWS_PER_PAGE = 40;
const ROW_PX = 21;
/** Where the labels end and the plot starts, without and with a column of counts between them. */
const [PLAIN, COUNTED] = [
	{ labelsPx: 200, leftPx: 200 },
	{ labelsPx: 170, leftPx: 286 },
];
const [INDENT_PX, RIGHT_PX] = [14, 480];
const [EDGE_PX, EFFECT_PX, HEAD_PX, LAST_TITLE_PX] = [6, 496, 28, 78];
const MAX_LOG_RATIO = Math.log(1e4);
const COLOR = SERIES[0];

/** Returns one SVG document for each page of rows. All pages have the same axis. */
export function forestPlots({
	effect,
	isRatio,
	rows,
	titles = ["Variable", "p"],
	countTitle,
	neutral = 0,
}: Forest): string[] {
	const { labelsPx, leftPx } = countTitle === undefined ? PLAIN : COUNTED;
	const range = rangeOf(rows, isRatio, neutral);
	const x = scaleLinear(range, [leftPx, RIGHT_PX]);
	const ticks = isRatio ? ratioTicks(range) : numberTicks(range);
	const bold = { ...LABEL, isBold: true };
	const [lastTitle] = layOutRows([titles[1]], LAST_TITLE_PX, HEAD_PX);
	const headPx = lastTitle!.heightPx;
	const titlesY = headPx - 9;
	return pagesOf(rows, ROWS_PER_PAGE).map((page) => {
		const layout = layOutRows(
			page.map(({ label }) => label),
			labelsPx - EDGE_PX - INDENT_PX - 4,
			ROW_PX,
		);
		const plot = { x: leftPx, y: headPx, width: RIGHT_PX - leftPx, height: sumHeightsPx(layout) + 6 };
		const bottom = plot.y + plot.height;
		const findMiddlePx = (at: number) => plot.y + 3 + layout[at]!.topPx + layout[at]!.heightPx / 2;
		const stripe = (at: number) => ({
			x: 0,
			y: plot.y + 3 + layout[at]!.topPx,
			width: FIGURE_WIDTH_PX,
			height: layout[at]!.heightPx,
		});
		return svgDocument(`Forest plot: ${effect} with 95% interval`, FIGURE_WIDTH_PX, bottom + AXIS_PX, [
			...page.flatMap((_, at) =>
				at % 2 ? [element("rect", { ...stripe(at), fill: GRID, "fill-opacity": 0.5 })] : [],
			),
			text(EDGE_PX, titlesY, titles[0], bold),
			...(countTitle === undefined
				? []
				: [text(leftPx - 12, titlesY, countTitle, { ...bold, anchor: "end" })]),
			text(EFFECT_PX, titlesY, `${effect} (95% CI)`, bold),
			...drawLabel(FIGURE_WIDTH_PX - EDGE_PX, headPx / 2 + 1, lastTitle!, { ...bold, anchor: "end" }),
			segment([0, headPx], [FIGURE_WIDTH_PX, headPx]),
			dashed([x(neutral), plot.y], [x(neutral), bottom], MUTED),
			...page.flatMap((row, at) => [
				...rowTexts(row, layout[at]!, leftPx, findMiddlePx(at)),
				...rowMarks(row, x, leftPx, findMiddlePx(at)),
			]),
			...horizontalAxis(plot, x, ticks, isRatio ? `${effect} (log scale)` : effect),
		]);
	});
}

/** Covers no effect and every estimate that has an interval. One huge interval does not squeeze the others. */
function rangeOf(rows: readonly ForestRow[], isRatio: boolean, neutral: number): Interval {
	const intervals = rows.flatMap(({ interval }) => (interval ? [interval] : []));
	const trusted = intervals.length === 0 ? rows : rows.filter(({ interval }) => interval);
	const estimates = [neutral, ...trusted.map(({ estimate = neutral }) => estimate)];
	const [least, largest] = [Math.min(...estimates), Math.max(...estimates)];
	const widths = intervals.map(([low, high]) => high - low).sort((a, b) => a - b);
	const reach = Math.max(largest - least, 2 * (widths[(widths.length - 1) >> 1] ?? 0), isRatio ? 1 : 0);
	const low = Math.max(least - reach, Math.min(least, ...intervals.map(([end]) => end)));
	const high = Math.min(largest + reach, Math.max(largest, ...intervals.map(([, end]) => end)));
	const room = 0.07 * (high - low) || 1;
	const limit = isRatio ? MAX_LOG_RATIO : Number.POSITIVE_INFINITY;
	const margin = Math.min(room, 0.1 * limit);
	return [Math.max(-limit, low - margin), Math.min(limit, high + margin)];
}

/** @param range and the ticks' values are logarithms */
export function ratioTicks(range: Interval): Tick[] {
	const [low, high] = [Math.exp(range[0]), Math.exp(range[1])];
	const factors = high / low > 200 ? [1] : [1, 2, 5];
	const powers = Array.from({ length: 9 }, (_, at) => 10 ** (at - 4));
	const every = high / low > 1e5 ? 2 : 1;
	const round = powers
		.filter((_, at) => at % every === 0)
		.flatMap((power) => factors.map((factor) => factor * power));
	// The usual ticks can all lie above 1.
	const usual = numberTicks([low, high]);
	const plain = low < 0.9 && usual.every(({ value }) => value >= 1) ? numberTicks([low, high], 8) : usual;
	const ratios = high / low < 5 ? plain.map(({ value }) => value) : round;
	return ratios
		.filter((ratio) => ratio >= low && ratio <= high)
		.map((ratio) => ({ value: Math.log(ratio), label: numberText(ratio, 12) }));
}

function rowTexts(
	{ role, countText, effectText, pText }: ForestRow,
	layout: LabeledRow,
	leftPx: number,
	middle: number,
): string[] {
	const indent = EDGE_PX + (role === "level" || role === "reference" ? INDENT_PX : 0);
	const color = role === "reference" ? MUTED : INK;
	const y = middle + 4;
	return [
		...drawLabel(indent, middle, layout, { ...LABEL, isBold: role === "pooled" }),
		...(countText
			? [text(leftPx - 12, y, countText, shrinkToFit(countText, leftPx - 12 - COUNTED.labelsPx, FLUSH_RIGHT))]
			: []),
		...(effectText
			? [text(EFFECT_PX, y, effectText, shrinkToFit(effectText, 184, { ...LABEL, color }))]
			: []),
		...(pText ? [text(FIGURE_WIDTH_PX - EDGE_PX, y, pText, FLUSH_RIGHT)] : []),
	];
}

function rowMarks(
	{ role, estimate, interval, weight }: ForestRow,
	x: Scale,
	leftPx: number,
	y: number,
): string[] {
	if (role === "reference") return [element("circle", { cx: x(0), cy: y, r: 2.5, fill: MUTED })];
	if (estimate === undefined) return [];
	const [from, to] = (interval ?? [estimate, estimate]).map(x) as [number, number];
	const inside = (at: number) => Math.min(RIGHT_PX, Math.max(leftPx, at));
	const arrow = (tip: number, back: number) =>
		polygon(
			[
				[tip, y],
				[tip + back, y - 3.5],
				[tip + back, y + 3.5],
			],
			{ fill: COLOR },
		);
	const arrows = [
		...(from < leftPx ? [arrow(leftPx - 1, 8)] : []),
		...(to > RIGHT_PX ? [arrow(RIGHT_PX + 1, -8)] : []),
	];
	if (role === "range") return [segment([inside(from), y], [inside(to), y], SERIES[1], 3), ...arrows];
	if (role === "pooled" && interval) {
		const middle = inside(x(estimate));
		const corners: Point[] = [
			[inside(from), y],
			[middle, y - 6],
			[inside(to), y],
			[middle, y + 6],
		];
		return [polygon(corners, { fill: INK }), ...arrows];
	}

	const side = weight === undefined ? 7 : Math.max(3, 18 * Math.sqrt(weight));
	const square = { x: x(estimate) - side / 2, y: y - side / 2, width: side, height: side };
	const mark = interval
		? rectangle(square, COLOR)
		: element("rect", { ...square, fill: "none", stroke: COLOR });
	return [
		segment([inside(from), y], [inside(to), y], COLOR, 1.5),
		...arrows,
		...(inside(x(estimate)) === x(estimate) ? [mark] : []),
	];
}
