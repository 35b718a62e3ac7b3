/**
 * Draws a chart as PNG, for word processors that show no SVG. It knows only what src/charts writes. The renderers of
 * whole SVG files need native code, or have a license that the package cannot include.
 */
import type { Path } from "fontkit";
import { PNG } from "pngjs";
import { type Context, make } from "pureimage";
import { anchorShare, numbersIn, type SvgNode } from "../../charts/svgTree.ts";
import type { Glyphs } from "../textRuns.ts";
import { fillShape, strokeShape } from "./shapes.ts";

/** Red, green and blue, each as the difference from the row above (https://www.w3.org/TR/png-3/). */
const ENCODING = { colorType: 2, filterType: 2 } as const;

/** @param scale the bitmap's pixels for each pixel of the chart */
export function pngOf(chart: SvgNode, glyphs: Glyphs, scale: number): Buffer {
	const width = Math.ceil(scale * Number(chart.attributes.width));
	const height = Math.ceil(scale * Number(chart.attributes.height));
	const bitmap = make(width, height);
	bitmap.data.fill(255);
	const canvas = bitmap.getContext("2d");

	function draw(node: SvgNode | string, isSmooth: boolean): void {
		if (typeof node === "string" || node.name === "title") return;
		const { transform = "", fill = "none", stroke, "fill-opacity": opacity = "1" } = node.attributes;
		canvas.save();
		applyTransform(canvas, transform);
		canvas.globalAlpha = Number(opacity);
		// Smooth cells that touch would have seams between them.
		canvas.imageSmoothingEnabled = isSmooth && node.attributes["shape-rendering"] !== "crispEdges";

		if (node.name === "g") {
			const { imageSmoothingEnabled } = canvas;
			for (const child of node.children) draw(child, imageSmoothingEnabled);
		} else if (stroke !== undefined) strokeShape(canvas, node, scale);
		else if (node.name === "text") drawText(canvas, node, glyphs);
		else if (fill !== "none") fillShape(canvas, node);
		canvas.restore();
	}

	// The library samples a row of pixels at its upper edge instead of its middle.
	canvas.translate(0, -0.5);
	canvas.scale(scale, scale);
	// The first two are the title and the white background, which would take most of the time to paint.
	for (const child of chart.children.slice(2)) draw(child, true);
	return PNG.sync.write({ width, height, data: Buffer.from(bitmap.data.buffer) } as PNG, { ...ENCODING });
}

function applyTransform(canvas: Context, transform: string): void {
	const [first = 0, second = 0, third = 0] = numbersIn(transform);
	if (transform.startsWith("translate")) canvas.translate(first, second);
	if (!transform.startsWith("rotate")) return;
	canvas.translate(second, third);
	canvas.rotate((Math.PI * first) / 180);
	canvas.translate(-second, -third);
}

/** Draws U+FFFD for each character that the fonts lack. */
function drawText(canvas: Context, { attributes, children }: SvgNode, glyphs: Glyphs): void {
	const text = children.join("").replace(/[^ -~]/gu, (letter) => (glyphs.has(letter) ? letter : "\uFFFD"));
	const paths: Path[] = [];
	let widthPx = 0;
	for (const run of glyphs.runsOf(text)) {
		const font = glyphs.fontFor(run, attributes["font-weight"] === "bold");
		const unitPx = Number(attributes["font-size"]) / font.unitsPerEm;
		const shaped = font.layout(run.text);
		for (const [at, { xOffset, yOffset, xAdvance }] of shaped.positions.entries()) {
			const { path } = shaped.glyphs[at]!;
			paths.push(path.translate(xOffset, yOffset).scale(unitPx, -unitPx).translate(widthPx, 0));
			widthPx += xAdvance * unitPx;
		}
	}

	canvas.translate(Number(attributes.x) - anchorShare(attributes) * widthPx, Number(attributes.y));
	canvas.fillStyle = attributes.fill!;
	for (const path of paths) fillGlyph(canvas, path);
}

function fillGlyph(canvas: Context, { commands }: Path): void {
	if (commands.length === 0) return;
	let start = [0, 0];
	canvas.beginPath();
	for (const { command, args } of commands) {
		if (command === "moveTo") start = args;
		// The library closes only the first contour of a path.
		if (command === "closePath") canvas.lineTo(start[0], start[1]);
		else Reflect.apply(canvas[command], canvas, args);
	}
	canvas.fill();
}
