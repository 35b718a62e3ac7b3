/** Flow charts as in CONSORT and STROBE: a column of stages, and beside each arrow the records that leave. */
import { INK } from "./colors.ts";
import { CENTERED, FIGURE_WIDTH_PX, FLUSH_RIGHT, LABEL, type Point, polygon, segment } from "./figure.ts";
import { type Box, element, svgDocument, text, textWidthPx, wrapText } from "./svg.ts";

interface Counted {
	readonly label: string;
	readonly count: string;
}

export interface FlowStage extends Counted {
	/** What leaves before the next stage. Empty for the last. */
	readonly leaving: readonly Counted[];
}

const STAGE = { x: 20, width: 190, height: 46 };
const SIDE = { x: 240, width: FIGURE_WIDTH_PX - 260 };
const AXIS_X = STAGE.x + STAGE.width / 2;
const [LINE_PX, PADDING_PX, GAP_PX, ARROW_PX] = [17, 10, 12, 7];

export function flowChart(stages: readonly FlowStage[]): string {
	const parts: string[] = [];
	let y = GAP_PX;
	for (const { label, count, leaving } of stages) {
		parts.push(
			frame({ ...STAGE, y }),
			text(AXIS_X, y + 19, label, { ...CENTERED, isBold: true }),
			text(AXIS_X, y + 36, sizeText(count), CENTERED),
		);
		y += STAGE.height;

		const top = y;
		for (const one of leaving) {
			const side = sideBox(one, y + GAP_PX);
			parts.push(...side.parts);
			y += GAP_PX + side.height;
		}
		y += GAP_PX;
		if (leaving.length > 0) parts.push(...arrow([AXIS_X, top], [AXIS_X, y]));
	}
	return svgDocument("Cohort flow", FIGURE_WIDTH_PX, y, parts);
}

function sideBox({ label, count }: Counted, y: number): { parts: string[]; height: number } {
	const size = sizeText(count);
	const widthPx = SIDE.width - 3 * PADDING_PX - textWidthPx(size, LABEL.sizePx);
	const lines = wrapText(label, widthPx, LABEL.sizePx);
	const height = lines.length * LINE_PX + PADDING_PX;
	const parts = [
		...arrow([AXIS_X, y + height / 2], [SIDE.x, y + height / 2]),
		frame({ ...SIDE, y, height }),
		...lines.map((line, at) => text(SIDE.x + PADDING_PX, y + (at + 1) * LINE_PX + 1, line, LABEL)),
		text(SIDE.x + SIDE.width - PADDING_PX, y + height / 2 + 4.5, size, FLUSH_RIGHT),
	];
	return { parts, height };
}

/** Such as `n = 12` or `n < 10`. Words stay as they are. */
function sizeText(count: string): string {
	return count.replace(/^([<>]?)(?=\d)/, (sign) => `n ${sign || "="} `);
}

function frame(box: Box): string {
	return element("rect", { ...box, fill: "none", stroke: INK, "stroke-width": 1 });
}

/** Points down or to the right. */
function arrow(from: Point, to: Point): string[] {
	const [x, y] = to;
	const corner = (side: number): Point =>
		from[0] === x ? [x + side, y - ARROW_PX] : [x - ARROW_PX, y + side];
	return [segment(from, to), polygon([to, corner(-ARROW_PX / 2), corner(ARROW_PX / 2)], { fill: INK })];
}
