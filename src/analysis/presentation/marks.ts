/** SVG elements shared by the sweep plots. Lengths are in pixels. */
import { MUTED } from "../../charts/colors.ts";
import type { Interval } from "../../charts/scales.ts";
import { type Attributes, element, svgDocument, text, textWidthPx } from "../../charts/svg.ts";

export const WIDTH_PX = 760;
export const MARGIN_PX = 20;

export type Position = readonly [x: number, y: number];

/** The title takes the top 56 pixels. */
export function figure(title: string, subtitle: string, heightPx: number, marks: readonly string[]): string {
	const widthPx = WIDTH_PX - 2 * MARGIN_PX;
	return svgDocument(`${title}. ${subtitle}`, WIDTH_PX, heightPx, [
		text(MARGIN_PX, 28, title, { sizePx: 16, isBold: true, widthPx }),
		text(MARGIN_PX, 47, subtitle, { color: MUTED, widthPx }),
		...marks,
	]);
}

export function dot([cx, cy]: Position, radiusPx: number, style: Attributes): string {
	return element("circle", { cx, cy, r: radiusPx, ...style });
}

export function dashed(mark: string): string {
	return element("g", { "stroke-dasharray": "5 4" }, [mark]);
}

/** Returns a padded range, which is not empty even if all values are equal. */
export function scoreRange(scores: readonly number[]): Interval {
	const [least, largest] = [Math.min(...scores), Math.max(...scores)];
	const room = Math.max(0.005, 0.08 * (largest - least));
	return [least - room, largest + room];
}

/** A legend that shows the marks themselves, in one row. @param entries draw their mark around a position */
export function key(
	y: number,
	entries: readonly (readonly [label: string, mark: (at: Position) => string])[],
): string[] {
	const [markPx, gapPx] = [26, 10];
	const roomPx = WIDTH_PX - 2 * MARGIN_PX - entries.length * (markPx + gapPx);
	const shrinking = Math.min(1, roomPx / textWidthPx(entries.map(([label]) => label).join("")));
	let x = MARGIN_PX;
	return entries.flatMap(([label, mark]) => {
		const widthPx = shrinking * textWidthPx(label);
		const marks = [mark([x + 10, y - 4]), text(x + markPx, y, label, { widthPx })];
		x += markPx + widthPx + gapPx;
		return marks;
	});
}
