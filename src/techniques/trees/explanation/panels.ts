/** Plots one effect: a curve for a number or date, bars for categories, or a heat map for a pair. */

import { scaleLinear } from "d3-scale";
import { bottomAxis, leftAxis, legend, SMALL_PRINT } from "#src/charts/axes.ts";
import { divergingColor, SERIES, SHADE } from "#src/charts/colors.ts";
import { type Interval, numberTicks, type Tick } from "#src/charts/scales.ts";
import { type Box, element, line, rectangle, text } from "#src/charts/svg.ts";
import { type Captions, percentText, type Stretch, signedText } from "./captions.ts";
import { type ColumnAxis, columnAxis, middleOf, type Span } from "./columnAxis.ts";
import type { Cell, Effect, EffectAxis } from "./effects.ts";

export const PANEL = { widthPx: 340, heightPx: 262 };
const DENSITY = { heightPx: 22, bars: 32 };
const CENTRED = { ...SMALL_PRINT, anchor: "middle" } as const;
const FLUSH_RIGHT = { ...SMALL_PRINT, anchor: "end" } as const;
const LEGEND = { x: 0, y: 31, width: 316 };
const FOOT_PX = 234;
const MISSING_LABEL_PX = 12;

interface Series {
	readonly label: string;
	readonly color: string;
	readonly scores: readonly number[];
}

/**
 * Returns a panel's elements, positioned within {@link PANEL} relative to the origin.
 * @param scores the axis range for a single column's effect, which includes zero
 */
export function panelOf(effect: Effect, captions: Captions, scores: Interval): string[] {
	const title = text(0, 14, captions.effect(effect), { sizePx: 13, isBold: true, widthPx: 316 });
	const [axis, second] = effect.axes as [EffectAxis, EffectAxis?];
	if (second !== undefined)
		return [title, ...heatMap(axis, second, seriesOf(effect, captions, 1)[0]!, captions)];
	const series = seriesOf(effect, captions, SERIES.length);
	const draw = captions.bounds(axis.column) === undefined ? bars : steps;
	return [
		title,
		...(series.length > 1 ? legend(LEGEND, series) : []),
		...draw(axis, series, captions, scores),
	];
}

/** Returns the outputs that the effect moves most, in their original order. */
function seriesOf({ scores, importances }: Effect, { outputs }: Captions, most: number): Series[] {
	return [...scores.keys()]
		.sort((a, b) => importances[b]! - importances[a]!)
		.slice(0, most)
		.sort((a, b) => a - b)
		.map((output, i) => ({ label: outputs[output]!, color: SERIES[i]!, scores: scores[output]! }));
}

function steps(axis: EffectAxis, series: readonly Series[], captions: Captions, range: Interval): string[] {
	const top = series.length > 1 ? 42 : 28;
	const bottom = 206;
	const plot = { x: 38, y: top, width: 274, height: bottom - top };
	const y = scaleLinear(range, [
		bottom - (captions.isNetwork ? MISSING_LABEL_PX : DENSITY.heightPx) - 6,
		top,
	]);
	const { spans, missing, ticks, note, density } = columnAxis(axis, captions, [plot.x, plot.x + plot.width]);
	const stretches =
		density ??
		spans.map(({ cell, fromPx, toPx }) => ({ from: fromPx, to: toPx, share: axis.cells[cell]!.share }));
	const corners = ({ scores }: Series) =>
		spans.flatMap((span) => listCorners(span, captions).map((x) => [x, y(scores[span.cell]!)] as const));
	const apart = (span: Span) => [
		...series.map(({ scores, color }) =>
			element("circle", { cx: middleOf(span), cy: y(scores[span.cell]!), r: 3.5, fill: color }),
		),
		...["missing", ...shareText(axis.cells[span.cell]!, captions)].map((label, line, { length }) =>
			text(middleOf(span), bottom - 1 - MISSING_LABEL_PX * (length - 1 - line), label, CENTRED),
		),
	];
	return [
		...bottomAxis(plot, (pixel) => pixel, ticks),
		...leftAxis(plot, y, scoreTicks(range)),
		...(captions.isNetwork ? [] : drawDensity(stretches, [spans[0]!.fromPx, spans.at(-1)!.toPx], bottom)),
		...series.map((one) => line(corners(one), one.color, 1.8)),
		...(missing === undefined ? [] : apart(missing)),
		...footnote(plot, note),
	];
}

/** Returns the horizontal positions at which a curve has a cell's score: one for a smooth curve, and two for a step. */
function listCorners(span: Span, { isNetwork }: Captions): number[] {
	if (span.pointPx !== undefined) return [span.pointPx];
	return isNetwork ? [middleOf(span)] : [span.fromPx, span.toPx];
}

/** Draws the density as equal-width bars. Each stretch's records are spread over the bars that it overlaps. */
function drawDensity(stretchesPx: readonly Stretch[], [left, right]: Interval, bottom: number): string[] {
	const width = (right - left) / DENSITY.bars;
	const shareBelow = (x: number) =>
		stretchesPx.reduce((sum, { from, to, share }) => {
			if (x >= to) return sum + share;
			return x <= from ? sum : sum + (share * (x - from)) / (to - from);
		}, 0);
	const upTo = Array.from({ length: DENSITY.bars }, (_, bar) =>
		shareBelow(right - (DENSITY.bars - 1 - bar) * width),
	);
	const shares = upTo.map((share, bar) => share - (upTo[bar - 1] ?? 0));
	const largest = Math.max(...shares);
	return shares.flatMap((share, bar) => {
		const height = (DENSITY.heightPx * share) / largest;
		const box = { x: left + bar * width, y: bottom - height, width: width - 1, height };
		return height > 0.1 ? [rectangle(box, SHADE)] : [];
	});
}

function bars(axis: EffectAxis, series: readonly Series[], captions: Captions, range: Interval): string[] {
	// A network has no shares to the right of its bars, which leaves room for longer names.
	const plot = {
		...(captions.isNetwork ? { x: 152, width: 160 } : { x: 104, width: 176 }),
		y: 42,
		height: 164,
	};
	const x = scaleLinear(range, [plot.x, plot.x + plot.width]);
	const { spans, ticks, note } = columnAxis(axis, captions, [plot.y, plot.y + plot.height]);
	const height = Math.min(18, (0.75 * plot.height) / spans.length / series.length);
	const rows = spans.flatMap((span, row) => [
		text(plot.x - 6, middleOf(span) + 4, ticks[row]!.label, { anchor: "end", widthPx: plot.x - 6 }),
		...shareText(axis.cells[span.cell]!, captions).map((share) =>
			text(312, middleOf(span) + 4, share, FLUSH_RIGHT),
		),
		...series.map(({ scores, color }, i) => {
			const end = x(scores[span.cell]!);
			const y = middleOf(span) + (i - series.length / 2) * height;
			return rectangle({ x: Math.min(x(0), end), y, width: Math.abs(end - x(0)), height }, color);
		}),
	]);
	return [...bottomAxis(plot, x, scoreTicks(range)), ...rows, ...footnote(plot, note)];
}

function heatMap(
	first: EffectAxis,
	second: EffectAxis,
	{ label, scores }: Series,
	captions: Captions,
): string[] {
	const plot = { x: 108, y: 42, width: 204, height: 148 };
	const bottom = plot.y + plot.height;
	const across = withMissing(columnAxis(first, captions, [plot.x, plot.x + plot.width]));
	const upward = withMissing(columnAxis(second, captions, [bottom, plot.y]));
	const tiles = across.spans.flatMap((a) =>
		upward.spans.map((b) => ({
			// Overlap the next tile slightly to hide the seam.
			box: { x: a.fromPx, y: b.toPx - 0.2, width: a.toPx - a.fromPx + 0.2, height: b.fromPx - b.toPx + 0.2 },
			score: scores[a.cell * second.cells.length + b.cell]!,
		})),
	);
	const largest = tiles.reduce((most, { score }) => Math.max(most, Math.abs(score)), 0) || 1;
	const colored = tiles.map(({ box, score }) => rectangle(box, divergingColor(score / largest)));
	const key = [-1, 0, 1].map((end) => ({ label: signedText(end * largest), color: divergingColor(end) }));
	const named = ({ column }: EffectAxis, { note }: ColumnAxis) =>
		`${captions.column(column)}${note === undefined ? "" : `, ${note}`}`;
	return [
		...(captions.outputs.length > 1
			? [text(0, LEGEND.y, `for ${label}`, { ...SMALL_PRINT, widthPx: 80 })]
			: []),
		...legend({ ...plot, y: LEGEND.y }, key),
		element("g", { "shape-rendering": "crispEdges" }, colored),
		...across.ticks.map((tick) =>
			text(tick.value + 4, bottom + 11, tick.label, { ...FLUSH_RIGHT, widthPx: 60, turnDegrees: 30 }),
		),
		...upward.ticks.map((tick) =>
			text(plot.x - 5, tick.value + 3.5, tick.label, { ...FLUSH_RIGHT, widthPx: 90 }),
		),
		text(plot.x + plot.width / 2, FOOT_PX + 6, named(first, across), { ...CENTRED, widthPx: 240 }),
		text(8, plot.y + plot.height / 2, named(second, upward), { ...CENTRED, widthPx: 156, turnDegrees: 90 }),
	];
}

/**
 * Adds missing values as an extra cell, and drops ticks that are closer together than the height of a label.
 */
function withMissing({ missing, ...axis }: ColumnAxis): ColumnAxis {
	const ticks: Tick[] = [];
	for (const tick of axis.ticks)
		if (ticks.every(({ value }) => Math.abs(value - tick.value) > 14)) ticks.push(tick);
	if (missing === undefined) return { ...axis, ticks };
	return {
		...axis,
		spans: [...axis.spans, missing],
		ticks: [...ticks, { value: middleOf(missing), label: "missing" }],
	};
}

function shareText({ share }: Cell, { isNetwork }: Captions): string[] {
	return isNetwork ? [] : [percentText(share)];
}

function scoreTicks(range: Interval): Tick[] {
	return numberTicks(range).map(({ value }) => ({ value, label: signedText(value) }));
}

function footnote({ x, width }: Box, note: string | undefined): string[] {
	return note === undefined ? [] : [text(x + width / 2, FOOT_PX, note, CENTRED)];
}
