/** Draws the shapes of a chart on a canvas. Lengths are in the chart's pixels. */
import type { Context } from "pureimage";
import type { Point } from "../../charts/figure.ts";
import { numbersIn, type SvgNode } from "../../charts/svgTree.ts";

const CIRCLE_PIECES = 32;

export function fillShape(canvas: Context, shape: SvgNode): void {
	canvas.fillStyle = shape.attributes.fill!;
	trace(canvas, listLines(shape).flat());
	canvas.fill();
}

/**
 * Strokes each straight piece separately, because the library has no dashes, and leaves holes where a line overlaps itself.
 * @param scale the bitmap's pixels for each pixel of the chart
 * @throws Error for a path that charts do not draw
 */
export function strokeShape(canvas: Context, shape: SvgNode, scale: number): void {
	const { stroke, "stroke-width": width = "1", "stroke-dasharray": dashes } = shape.attributes;
	canvas.strokeStyle = stroke!;
	canvas.fillStyle = stroke!;
	canvas.lineWidth = scale * Number(width);
	for (const line of listLines(shape))
		for (const [at, to] of line.slice(1).entries()) {
			const from = line[at]!;
			for (const piece of splitIntoDashes(from, to, numbersIn(dashes ?? ""))) {
				trace(canvas, piece);
				canvas.stroke();
			}
			if (at === 0) continue;
			trace(canvas, circle(from, Number(width) / 2));
			canvas.fill();
		}
}

function trace(canvas: Context, points: readonly Point[]): void {
	canvas.beginPath();
	for (const [at, [x, y]] of points.entries()) canvas[at === 0 ? "moveTo" : "lineTo"](x, y);
}

function listLines({ name, attributes }: SvgNode): Point[][] {
	const at = (key: string) => Number(attributes[key] ?? 0);
	if (name === "circle") return [circle([at("cx"), at("cy")], at("r"))];
	if (name === "path") return (attributes.d ?? "").split(/(?=M)/).map(readVerticalMark);
	if (name !== "rect") return [pair(numbersIn(attributes.points ?? ""))];

	const [left, top, right, bottom] = [at("x"), at("y"), at("x") + at("width"), at("y") + at("height")];
	return [pair([left, top, right, top, right, bottom, left, bottom, left, top, right, top])];
}

function readVerticalMark(path: string): Point[] {
	if (!/^M[-\d. ]+v[-\d.]+$/.test(path)) throw new Error("A chart's path can only have vertical marks.");
	const [x = 0, y = 0, length = 0] = numbersIn(path);
	return pair([x, y, x, y + length]);
}

/** Returns the whole piece if there is no pattern, and nothing if it has no length. */
function splitIntoDashes([x0, y0]: Point, [x1, y1]: Point, pattern: readonly number[]): Point[][] {
	const lengthPx = Math.hypot(x1 - x0, y1 - y0);
	const [dashPx = lengthPx, gapPx = dashPx] = pattern;
	const locate = (px: number): Point => [x0 + ((x1 - x0) * px) / lengthPx, y0 + ((y1 - y0) * px) / lengthPx];
	const dashes: Point[][] = [];
	for (let px = 0; px < lengthPx - 1e-6; px += dashPx + gapPx)
		dashes.push([locate(px), locate(Math.min(lengthPx, px + dashPx))]);
	return dashes;
}

function circle([x, y]: Point, radiusPx: number): Point[] {
	return Array.from({ length: CIRCLE_PIECES + 1 }, (_, at) => {
		const angle = (2 * Math.PI * at) / CIRCLE_PIECES;
		return [x + radiusPx * Math.cos(angle), y + radiusPx * Math.sin(angle)];
	});
}

function pair(numbers: readonly number[]): Point[] {
	return Array.from({ length: numbers.length / 2 }, (_, at) => [numbers[2 * at]!, numbers[2 * at + 1]!]);
}
