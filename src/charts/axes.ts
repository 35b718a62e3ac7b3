/** Grid lines, axis labels and legends. */
import { GRID, MUTED, SHADE } from "./colors.ts";
import type { Scale, Tick } from "./scales.ts";
import { type Box, rectangle, text, textWidthPx } from "./svg.ts";

/** The style of axis labels and other small text. */
export const SMALL_PRINT = { sizePx: 10, color: MUTED } as const;

/** Draws vertical grid lines with labels below. Skips a tick whose label would overlap the previous one. */
export function bottomAxis({ y, height }: Box, scale: Scale, ticks: readonly Tick[]): string[] {
	let takenPx = Number.NEGATIVE_INFINITY;
	return ticks.flatMap(({ value, label }) => {
		const x = scale(value);
		const halfPx = textWidthPx(label, SMALL_PRINT.sizePx) / 2 + 3;
		if (x - halfPx < takenPx) return [];
		takenPx = x + halfPx;
		return [
			rectangle({ x: x - 0.5, y, width: 1, height }, value === 0 ? SHADE : GRID),
			text(x, y + height + 13, label, { ...SMALL_PRINT, anchor: "middle" }),
		];
	});
}

/** Draws horizontal grid lines with labels on the left. The zero line is darker. */
export function leftAxis({ x, width }: Box, scale: Scale, ticks: readonly Tick[]): string[] {
	return ticks.flatMap(({ value, label }) => [
		rectangle({ x, y: scale(value) - 0.5, width, height: 1 }, value === 0 ? SHADE : GRID),
		text(x - 6, scale(value) + 3.5, label, { ...SMALL_PRINT, anchor: "end" }),
	]);
}

/** Draws a one-row legend with its baseline at `y`. */
export function legend(
	{ x, y, width }: Omit<Box, "height">,
	entries: readonly { readonly label: string; readonly color: string }[],
): string[] {
	const eachPx = width / entries.length;
	return entries.flatMap(({ label, color }, i) => [
		rectangle({ x: x + i * eachPx, y: y - 8, width: 9, height: 9 }, color),
		text(x + i * eachPx + 13, y, label, { ...SMALL_PRINT, widthPx: eachPx - 17 }),
	]);
}
