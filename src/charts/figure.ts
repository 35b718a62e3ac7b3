/** A chart with its caption, and the parts that the charts of a report share. Lengths are in pixels. */
import { INK } from "./colors.ts";
import type { Scale, Tick } from "./scales.ts";
import {
	type Attributes,
	type Box,
	element,
	line,
	svgDocument,
	type TextStyle,
	text,
	textWidthPx,
	wrapText,
} from "./svg.ts";

export interface Figure {
	readonly title: string;
	/** Sentences on how to read it. */
	readonly caption: string;
	/** A document from svg.ts. */
	readonly svg: string;
	/** The index of the result's section that it belongs to. */
	readonly section?: number | undefined;
}

export type Point = readonly [x: number, y: number];

/** At the width of an A4 page's text, {@link LABEL} is about 8 points. */
export const FIGURE_WIDTH_PX = 720;
export const LABEL = { sizePx: 12 } as const;
export const FLUSH_RIGHT = { ...LABEL, anchor: "end" } as const;
export const CENTERED = { ...LABEL, anchor: "middle" } as const;
/** The height of {@link horizontalAxis}. */
export const AXIS_PX = 44;

/** Draws the lower edge of a plot with ticks, their labels and a title. */
export function horizontalAxis(plot: Box, scale: Scale, ticks: readonly Tick[], title: string): string[] {
	const y = plot.y + plot.height;
	return [
		segment([plot.x, y], [plot.x + plot.width, y]),
		...ticks.flatMap(({ value, label }) => [
			segment([scale(value), y], [scale(value), y + 4]),
			text(scale(value), y + 17, label, { ...CENTERED, sizePx: 11 }),
		]),
		text(plot.x + plot.width / 2, y + 36, title, shrinkToFit(title, plot.width, CENTERED)),
	];
}

/** Draws the left edge of a plot with ticks, their labels and a title. */
export function verticalAxis(plot: Box, scale: Scale, ticks: readonly Tick[], title: string): string[] {
	const { x, y, height } = plot;
	return [
		segment([x, y], [x, y + height]),
		...ticks.flatMap(({ value, label }) => [
			segment([x - 4, scale(value)], [x, scale(value)]),
			text(x - 7, scale(value) + 4, label, { ...FLUSH_RIGHT, sizePx: 11 }),
		]),
		text(x - 48, y + height / 2, title, shrinkToFit(title, height, { ...CENTERED, turnDegrees: 90 })),
	];
}

/** Returns the style with a size at which the whole text fits on one line. */
export function shrinkToFit(
	content: string,
	widthPx: number,
	style: TextStyle & { readonly sizePx: number },
): TextStyle {
	return { ...style, sizePx: Math.min(style.sizePx, widthPx / textWidthPx(content, 1)) };
}

/** A row of a chart that is as tall as its label needs. */
export interface LabeledRow {
	readonly lines: readonly string[];
	/** From the top of the first row. */
	readonly topPx: number;
	readonly heightPx: number;
}

const LINE_PX = 14;

/** @param rowPx the height of a row whose label has one line */
export function layOutRows(labels: readonly string[], widthPx: number, rowPx: number): LabeledRow[] {
	let bottomPx = 0;
	return labels.map((label) => {
		const lines = wrapText(label, widthPx, LABEL.sizePx);
		const heightPx = rowPx + (lines.length - 1) * LINE_PX;
		bottomPx += heightPx;
		return { lines, topPx: bottomPx - heightPx, heightPx };
	});
}

export function sumHeightsPx(rows: readonly LabeledRow[]): number {
	return rows.reduce((sum, { heightPx }) => sum + heightPx, 0);
}

/** Writes a row's label, centered on the height `y`. */
export function drawLabel(x: number, y: number, { lines }: LabeledRow, style: TextStyle = LABEL): string[] {
	return lines.map((line, at) => text(x, y + 4 + (at - (lines.length - 1) / 2) * LINE_PX, line, style));
}

export function segment(from: Point, to: Point, color: string = INK, widthPx = 1): string {
	return line([from, to], color, widthPx);
}

export function dashed(from: Point, to: Point, stroke: string): string {
	const points = pointsText([from, to]);
	return element("polyline", { points, fill: "none", stroke, "stroke-width": 1, "stroke-dasharray": "4 3" });
}

export function polygon(points: readonly Point[], attributes: Attributes): string {
	return element("polygon", { points: pointsText(points), ...attributes });
}

/** Shades the area between two lines, both from left to right. */
export function band(upper: readonly Point[], lower: readonly Point[], fill: string): string[] {
	return upper.length < 2 ? [] : [polygon([...upper, ...lower.toReversed()], { fill, "fill-opacity": 0.15 })];
}

/** Splits items into pages of at most `most`, as even as possible. */
export function pagesOf<Item>(items: readonly Item[], most: number): Item[][] {
	const length = Math.ceil(items.length / most);
	const size = Math.ceil(items.length / length);
	return Array.from({ length }, (_, page) => items.slice(page * size, (page + 1) * size));
}

/** Returns one figure for each page, numbered in the title if there are several. */
export function pagedFigures(title: string, caption: string, pages: readonly string[]): Figure[] {
	return pages.map((svg, at) => ({
		title: pages.length === 1 ? title : `${title}, part ${at + 1} of ${pages.length}`,
		caption,
		svg,
	}));
}

/** Returns one SVG document with the figures below one another, each under its title. */
export function stackFigures(figures: readonly Figure[]): string {
	if (figures.length === 1) return figures[0]!.svg;
	const titlePx = 30;
	let y = 0;
	const parts = figures.flatMap(({ title, svg }) => {
		const [, heightPx, content = ""] = /^<svg [^>]*? height="([\d.]+)"[^>]*>(.*)<\/svg>\s*$/s.exec(svg)!;
		const heading = text(
			6,
			y + 22,
			title,
			shrinkToFit(title, FIGURE_WIDTH_PX - 60, { sizePx: 14, isBold: true }),
		);
		const placed = element("g", { transform: `translate(0 ${y + titlePx})` }, [content]);
		y += titlePx + Number(heightPx);
		return [heading, placed];
	});
	return svgDocument(figures.map(({ title }) => title).join("; "), FIGURE_WIDTH_PX, y, parts);
}

function pointsText(points: readonly Point[]): string {
	return points.map((point) => point.map((lengthPx) => Number(lengthPx.toFixed(1))).join()).join(" ");
}
