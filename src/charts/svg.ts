/**
 * Builds self-contained SVG as text, without scripts, style sheets or embedded fonts. Lengths are in pixels.
 */
import { INK } from "./colors.ts";

export type Attributes = Readonly<Record<string, string | number>>;

export interface Box {
	readonly x: number;
	readonly y: number;
	readonly width: number;
	readonly height: number;
}

export interface TextStyle {
	readonly sizePx?: number;
	readonly color?: string;
	readonly anchor?: "start" | "middle" | "end";
	readonly isBold?: boolean;
	/** Longer text is truncated, and shown in full in a tooltip. */
	readonly widthPx?: number;
	/** Counterclockwise rotation around the anchor. */
	readonly turnDegrees?: number;
}

const TEXT_PX = 11;

/**
 * Escapes untrusted text for element content or an attribute value. Characters that XML forbids become
 * spaces.
 */
export function escapeXml(content: string): string {
	return content
		.replace(/[\p{Cc}\p{Cs}\uFFFE\uFFFF]/gu, " ")
		.replace(/[&<>"']/g, (sign) => `&#${sign.charCodeAt(0)};`);
}

/** @param children markup, inserted unescaped; attributes are escaped */
export function element(name: string, attributes: Attributes, children: readonly string[] = []): string {
	const written = Object.entries(attributes).map(
		([key, value]) => ` ${key}="${typeof value === "number" ? rounded(value) : escapeXml(value)}"`,
	);
	return `<${name}${written.join("")}${children.length === 0 ? "/>" : `>${children.join("")}</${name}>`}`;
}

/**
 * Returns a complete SVG file with a white background.
 * @param title for screen readers
 */
export function svgDocument(
	title: string,
	width: number,
	height: number,
	children: readonly string[],
): string {
	const attributes = {
		xmlns: "http://www.w3.org/2000/svg",
		width,
		height,
		viewBox: `0 0 ${width} ${height}`,
		role: "img",
		"font-family": "Helvetica, Arial, sans-serif",
	};
	const content = [tooltip(title), rectangle({ x: 0, y: 0, width, height }, "#fff"), ...children];
	return `${element("svg", attributes, [content.join("\n")])}\n`;
}

/** @param y the baseline */
export function text(x: number, y: number, content: string, style: TextStyle = {}): string {
	const { sizePx = TEXT_PX, color = INK, anchor, isBold, widthPx, turnDegrees } = style;
	const shown = widthPx === undefined ? content : shortened(content, widthPx, isBold ? 1.1 * sizePx : sizePx);
	const written = element(
		"text",
		{
			x,
			y,
			"font-size": sizePx,
			fill: color,
			...(anchor === undefined ? {} : { "text-anchor": anchor }),
			...(isBold ? { "font-weight": "bold" } : {}),
			...(turnDegrees === undefined
				? {}
				: { transform: `rotate(${-turnDegrees} ${rounded(x)} ${rounded(y)})` }),
		},
		[escapeXml(shown)],
	);
	return shown === content ? written : element("g", {}, [tooltip(content), written]);
}

export function rectangle(box: Box, fill: string): string {
	return element("rect", { ...box, fill });
}

/** Draws a polyline through [x, y] points. */
export function line(points: readonly (readonly [number, number])[], stroke: string, widthPx = 1): string {
	const through = points.map((point) => point.map(rounded).join()).join(" ");
	return element("polyline", { points: through, fill: "none", stroke, "stroke-width": widthPx });
}

/** Estimates a text's width. The actual font depends on the viewer's machine. */
export function textWidthPx(content: string, sizePx = TEXT_PX): number {
	const ems = (letter: string) => {
		if (letter >= "\u2E80" || /[MWmw…%]/.test(letter)) return 1;
		if (/[ .,:;'()fijlrt-]/.test(letter)) return 0.36;
		return /\p{Lu}/u.test(letter) ? 0.72 : 0.62;
	};
	return [...content].reduce((width, letter) => width + sizePx * ems(letter), 0);
}

/** Breaks a text into lines of at most this width, between words, and within a word only if it is wider than a line. */
export function wrapText(content: string, widthPx: number, sizePx: number): string[] {
	const fits = (line: string) => textWidthPx(line, sizePx) <= widthPx;
	const lines: string[] = [];
	for (const word of content.split(" ")) {
		if (lines.length > 0 && fits(`${lines.at(-1)} ${word}`)) {
			lines[lines.length - 1] += ` ${word}`;
			continue;
		}
		lines.push("");
		for (const segment of word.match(/\P{M}\p{M}*|\p{M}+/gu) ?? []) {
			if (lines.at(-1) !== "" && !fits(lines.at(-1) + segment)) lines.push("");
			lines[lines.length - 1] += segment;
		}
	}
	return lines;
}

/** Truncates in the middle, because names with a common prefix often differ at the end. */
function shortened(content: string, widthPx: number, sizePx: number): string {
	const letters = [...content];
	let shown = content;
	for (let kept = Math.min(letters.length, Math.floor(widthPx)); kept > 1; kept--) {
		if (textWidthPx(shown, sizePx) <= widthPx) break;
		const tail = Math.ceil(kept / 3);
		shown = `${letters.slice(0, kept - tail).join("")}…${letters.slice(-tail).join("")}`;
	}
	return shown;
}

function tooltip(content: string): string {
	return element("title", {}, [escapeXml(content)]);
}

function rounded(lengthPx: number): number {
	return Math.round(10 * lengthPx) / 10;
}
