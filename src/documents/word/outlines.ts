/** Turns the shapes and texts of a chart into polygons to fill. Lengths are in the chart's pixels. */
import type { PathCommand } from "fontkit";
import type { Point } from "../../charts/figure.ts";
import { anchorShare, numbersIn, type SvgNode } from "../../charts/svgTree.ts";
import type { Glyphs } from "../textRuns.ts";

/** The straight pieces of a circle, of a line's round corner, and of one curve in a glyph. */
const [CIRCLE_PIECES, CORNER_PIECES, CURVE_PIECES] = [32, 8, 5];

/**
 * A shape of a chart is either filled or stroked.
 * @throws Error for a path that charts do not draw
 */
export function shapeOutlines(shape: SvgNode): Point[][] {
	const { stroke, "stroke-width": width = "1", "stroke-dasharray": dashes } = shape.attributes;
	const lines = linesIn(shape);
	if (stroke === undefined) return lines;

	const isOpen = shape.name === "polyline" || shape.name === "path";
	return lines
		.map((line) => (isOpen ? line : [...line, ...line.slice(0, 2)]))
		.flatMap((line) => (dashes === undefined ? [line] : splitIntoDashes(line, numbersIn(dashes))))
		.flatMap((line) => widened(line, Number(width) / 2));
}

function linesIn({ name, attributes }: SvgNode): Point[][] {
	const at = (key: string) => Number(attributes[key] ?? 0);
	if (name === "circle") return [circle([at("cx"), at("cy")], at("r"), CIRCLE_PIECES)];
	if (name === "path") return (attributes.d ?? "").split(/(?=M)/).map(verticalMark);
	if (name !== "rect") return [paired(numbersIn(attributes.points ?? ""))];

	const [left, top, right, bottom] = [at("x"), at("y"), at("x") + at("width"), at("y") + at("height")];
	return [paired([left, top, right, top, right, bottom, left, bottom])];
}

function verticalMark(path: string): Point[] {
	if (!/^M[-\d. ]+v[-\d.]+$/.test(path)) throw new Error("A chart's path can only have vertical marks.");
	const [x = 0, y = 0, length = 0] = numbersIn(path);
	return paired([x, y, x, y + length]);
}

/** Each piece of the line starts with a dash. */
function splitIntoDashes(line: readonly Point[], [dashPx = 1, gapPx = dashPx]: readonly number[]): Point[][] {
	return piecesOf(line).flatMap(({ from, to, lengthPx }) =>
		Array.from({ length: Math.ceil(lengthPx / (dashPx + gapPx)) }, (_, dash) =>
			[0, dashPx].map((offsetPx) =>
				between(from, to, Math.min(1, (dash * (dashPx + gapPx) + offsetPx) / lengthPx)),
			),
		),
	);
}

/** Returns a rectangle for each piece and a disk for each corner. All turn the same way, so that overlaps stay filled. */
function widened(line: readonly Point[], radiusPx: number): Point[][] {
	const sides = piecesOf(line).map(({ from: [x0, y0], to: [x1, y1], lengthPx }) => {
		const [dx, dy] = [(radiusPx * (y1 - y0)) / lengthPx, (radiusPx * (x0 - x1)) / lengthPx];
		return paired([x0 + dx, y0 + dy, x1 + dx, y1 + dy, x1 - dx, y1 - dy, x0 - dx, y0 - dy]);
	});
	return [...sides, ...line.slice(1, -1).map((corner) => circle(corner, radiusPx, CORNER_PIECES))];
}

function piecesOf(line: readonly Point[]) {
	return line.slice(1).flatMap((to, at) => {
		const from = line[at]!;
		const lengthPx = Math.hypot(to[0] - from[0], to[1] - from[1]);
		return lengthPx > 0 ? [{ from, to, lengthPx }] : [];
	});
}

function circle([x, y]: Point, radiusPx: number, length: number): Point[] {
	return Array.from({ length }, (_, at) => {
		const angle = (2 * Math.PI * at) / length;
		return [x + radiusPx * Math.cos(angle), y + radiusPx * Math.sin(angle)];
	});
}

/** Draws U+FFFD for each character that the fonts lack. */
export function textOutlines({ attributes, children }: SvgNode, glyphs: Glyphs): Point[][] {
	const text = children.join("").replace(/[^ -~]/gu, (letter) => (glyphs.has(letter) ? letter : "\uFFFD"));
	const outlines: Point[][] = [];
	let widthPx = 0;
	for (const run of glyphs.runsOf(text)) {
		const font = glyphs.fontFor(run, attributes["font-weight"] === "bold");
		const unitPx = Number(attributes["font-size"]) / font.unitsPerEm;
		const shaped = font.layout(run.text);
		for (const [at, { xOffset, yOffset, xAdvance }] of shaped.positions.entries()) {
			for (const contour of flattened(shaped.glyphs[at]!.path.commands))
				outlines.push(contour.map(([x, y]) => [widthPx + (x + xOffset) * unitPx, -(y + yOffset) * unitPx]));
			widthPx += xAdvance * unitPx;
		}
	}

	const [left, baseline] = [Number(attributes.x) - anchorShare(attributes) * widthPx, Number(attributes.y)];
	return outlines.map((outline) => outline.map(([x, y]) => [left + x, baseline + y]));
}

function flattened(commands: readonly PathCommand[]): Point[][] {
	const contours: Point[][] = [];
	for (const { command, args } of commands) {
		if (command === "moveTo") contours.push([]);
		const [contour = [], points] = [contours.at(-1), paired(args)];
		const controls = [...contour.slice(-1), ...points];
		if (points.length < 2) contour.push(...points);
		else
			for (let piece = 1; piece <= CURVE_PIECES; piece++)
				contour.push(onCurve(controls, piece / CURVE_PIECES));
	}
	return contours;
}

/** De Casteljau's algorithm, for a Bézier curve of any degree. */
function onCurve(controls: readonly Point[], share: number): Point {
	const fewer = controls.slice(1).map((to, at) => between(controls[at]!, to, share));
	return fewer.length === 1 ? fewer[0]! : onCurve(fewer, share);
}

function between([x0, y0]: Point, [x1, y1]: Point, share: number): Point {
	return [x0 + share * (x1 - x0), y0 + share * (y1 - y0)];
}

function paired(numbers: readonly number[]): Point[] {
	return Array.from({ length: numbers.length / 2 }, (_, at) => [numbers[2 * at]!, numbers[2 * at + 1]!]);
}
