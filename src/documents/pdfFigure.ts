/** Draws a chart's SVG on a PDF page, as vectors and real text. */
import { anchorShare, numbersIn, type SvgNode } from "../charts/svgTree.ts";
import { ASCENT, type Style, type Typesetter } from "./typesetter.ts";

/** Draws a node in the current coordinates, where one unit is a pixel of the chart. */
export function drawSvg(pdf: PDFKit.PDFDocument, setter: Typesetter, node: SvgNode | string): void {
	if (typeof node === "string" || node.name === "title") return;
	pdf.save();
	const { transform = "" } = node.attributes;
	const [first = 0, second = 0, third = 0] = numbersIn(transform);
	if (transform.startsWith("translate")) pdf.translate(first, second);
	if (transform.startsWith("rotate")) pdf.rotate(first, { origin: [second, third] });
	if (node.name === "text") drawText(setter, node);
	else if (node.name === "g" || node.name === "svg")
		for (const child of node.children) drawSvg(pdf, setter, child);
	else drawShape(pdf, node);
	pdf.restore();
}

function drawText(setter: Typesetter, { attributes, children }: SvgNode): void {
	const font = attributes["font-weight"] === "bold" ? "bold" : "regular";
	const style: Style = { font, sizePt: Number(attributes["font-size"]) };
	// A chart has no room for code points.
	const text = setter.drawable(children.join(""), () => "\uFFFD");
	const [line = ""] = setter.lines({ text, widthPt: Number.POSITIVE_INFINITY, style });
	const shift = anchorShare(attributes) * setter.widthPt(line, style);
	setter.write(
		line,
		Number(attributes.x) - shift,
		Number(attributes.y) - ASCENT * style.sizePt,
		style,
		attributes.fill,
	);
}

/** A shape of a chart is either filled or stroked. */
function drawShape(pdf: PDFKit.PDFDocument, { name, attributes }: SvgNode): void {
	const at = (key: string, otherwise = 0) => Number(attributes[key] ?? otherwise);
	const { fill = "none", stroke, points = "", d = "", "stroke-dasharray": dashes } = attributes;
	// PDF allows no change of the graphics state within a path.
	if (stroke === undefined) pdf.fillColor(colorOf(fill), at("fill-opacity", 1));
	else pdf.strokeColor(colorOf(stroke)).lineWidth(at("stroke-width", 1)).lineJoin("round");
	if (dashes !== undefined) pdf.dash(numbersIn(dashes)[0]!, { space: numbersIn(dashes)[1]! });
	if (name === "rect") pdf.rect(at("x"), at("y"), at("width"), at("height"));
	else if (name === "circle") pdf.circle(at("cx"), at("cy"), at("r"));
	else pdf.path(name === "path" ? d : `M${points.replaceAll(" ", "L")}`);
	if (stroke === undefined) pdf.fill();
	else pdf.stroke();
}

function colorOf(color: string): string | [number, number, number] {
	return color.startsWith("rgb") ? (numbersIn(color) as [number, number, number]) : color;
}
