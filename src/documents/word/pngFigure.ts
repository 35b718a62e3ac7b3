/**
 * Draws a chart as PNG, for word processors that show no SVG. It knows only what src/charts writes. General renderers
 * need native code, megabytes of WebAssembly, or a license that the package cannot include.
 */
import { PNG } from "pngjs";
import type { Point } from "../../charts/figure.ts";
import { numbersIn, type SvgNode } from "../../charts/svgTree.ts";
import type { Glyphs } from "../textRuns.ts";
import { Canvas, type Color } from "./canvas.ts";
import { shapeOutlines, textOutlines } from "./outlines.ts";

type Transform = (point: Point) => Point;

/** Red, green and blue, each as the difference from the row above (https://www.w3.org/TR/png-3/). */
const ENCODING = { colorType: 2, inputColorType: 2, inputHasAlpha: false, filterType: 2 } as const;

/** @param scale the bitmap's pixels for each pixel of the chart */
export function pngOf(chart: SvgNode, glyphs: Glyphs, scale: number): Buffer {
	const width = Math.ceil(scale * Number(chart.attributes.width));
	const height = Math.ceil(scale * Number(chart.attributes.height));
	const canvas = new Canvas(width, height);

	function draw(node: SvgNode | string, outer: Transform): void {
		if (typeof node === "string" || node.name === "title") return;
		const {
			transform = "",
			fill = "none",
			stroke: paint = fill,
			"fill-opacity": opacity = "1",
		} = node.attributes;
		const own = parseTransform(transform);
		const place: Transform = (point) => outer(own(point));

		if (node.name === "svg" || node.name === "g") {
			const inner = node.attributes["shape-rendering"] === "crispEdges" ? snapped(place) : place;
			for (const child of node.children) draw(child, inner);
		} else if (paint !== "none") {
			const outlines = node.name === "text" ? textOutlines(node, glyphs) : shapeOutlines(node);
			const placed = outlines.map((outline) => outline.map(place));
			canvas.fill(placed, parseColor(paint), Number(opacity));
		}
	}

	draw(chart, ([x, y]) => [scale * x, scale * y]);
	return PNG.sync.write({ width, height, data: Buffer.from(canvas.pixels.buffer) } as PNG, { ...ENCODING });
}

/** Cells that meet on whole pixels have no seam between them. */
function snapped(place: Transform): Transform {
	return (point) => {
		const [x, y] = place(point);
		return [Math.round(x), Math.round(y)];
	};
}

function parseTransform(text: string): Transform {
	if (!text.startsWith("rotate")) {
		const [dx = 0, dy = 0] = numbersIn(text);
		return ([x, y]) => [x + dx, y + dy];
	}

	const [degrees = 0, cx = 0, cy = 0] = numbersIn(text);
	const [cos, sin] = [Math.cos((Math.PI * degrees) / 180), Math.sin((Math.PI * degrees) / 180)];
	return ([x, y]) => [cx + cos * (x - cx) - sin * (y - cy), cy + sin * (x - cx) + cos * (y - cy)];
}

/** @param text as `#fff`, `#0072b2` or `rgb(0,114,178)` */
function parseColor(text: string): Color {
	if (text.startsWith("rgb")) return numbersIn(text);
	if (!text.startsWith("#")) throw new Error(`A chart cannot have the color "${text}".`);
	const digits = text.slice(1);
	return [...Buffer.from(digits.length === 3 ? digits.replace(/./g, "$&$&") : digits, "hex")];
}
