/** Plots Sobol indices as bars, with each parameter's main effect below them. */

import { scaleLinear, scaleLog } from "d3-scale";
import { bottomAxis, leftAxis } from "../../charts/axes.ts";
import { INK, SERIES, SHADE } from "../../charts/colors.ts";
import { numberTicks } from "../../charts/scales.ts";
import { type Box, line, rectangle, text } from "../../charts/svg.ts";
import type { Sensitivity } from "../sweeps/sensitivity.ts";
import type { Share } from "../sweeps/sobol.ts";
import { dot, figure, key, MARGIN_PX, type Position, scoreRange, WIDTH_PX } from "./marks.ts";
import type { Conditions } from "./report.ts";
import { NAMES, percentText, sourceText, valueText } from "./wording.ts";

const ROW_PX = 36;
const BAR_PX = 12;
const PANEL_GAP_PX = 14;
const [TOTAL, FIRST_ORDER] = SERIES;

export function sensitivityPlot(conditions: Conditions, found: Sensitivity): string {
	const score = NAMES[conditions.score];
	const upper = { x: 110, y: 88, width: WIDTH_PX - 150, height: ROW_PX * (found.parameters.length + 1) };
	const lower = { x: 54, y: upper.y + upper.height + 66, width: WIDTH_PX - 54 - MARGIN_PX, height: 130 };
	const swatch =
		(color: string) =>
		([x, y]: Position) =>
			rectangle({ x: x - 10, y: y - 5, width: 20, height: 10 }, color);
	return figure(
		`${conditions.jobs[0]!.name}: shares of the variance of ${score}`,
		`${found.trials} trials on ${sourceText(conditions)}. Sobol indices, with 95 % intervals.`,
		lower.y + lower.height + 46,
		[
			...key(73, [
				["total: with interactions", swatch(TOTAL)],
				["first order: alone", swatch(FIRST_ORDER)],
			]),
			...bars(upper, found),
			text(MARGIN_PX, lower.y - 14, `Mean ${score} by value`, { sizePx: 13, isBold: true }),
			...mainEffects(lower, found),
		],
	);
}

function bars(box: Box, { parameters, unexplained }: Sensitivity): string[] {
	const shares = [unexplained, ...parameters.flatMap(({ total, firstOrder }) => [total, firstOrder])];
	const largest = Math.max(0.1, ...shares.flatMap(({ estimate, interval }) => [estimate, interval[1]]));
	const x = scaleLinear([0, largest], [box.x, box.x + box.width]);
	const middleOf = (row: number) => box.y + (row + 0.5) * ROW_PX;
	const name = (row: number, label: string) =>
		text(box.x - 8, middleOf(row) + 4, label, { anchor: "end", sizePx: 12 });
	const bar = (y: number, { estimate, interval }: Share, color: string) => [
		rectangle({ x: box.x, y, width: x(estimate) - box.x, height: BAR_PX }, color),
		line(
			interval.map((end) => [x(end), y + BAR_PX / 2]),
			INK,
		),
	];
	return [
		...bottomAxis(
			box,
			x,
			numberTicks([0, largest], 8).map(({ value }) => ({ value, label: percentText(value) })),
		),
		...parameters.flatMap(({ parameter, total, firstOrder }, row) => [
			name(row, NAMES[parameter]),
			...bar(middleOf(row) - BAR_PX, total, TOTAL),
			...bar(middleOf(row) + 1, firstOrder, FIRST_ORDER),
		]),
		name(parameters.length, "unexplained"),
		...bar(middleOf(parameters.length) - BAR_PX / 2, unexplained, SHADE),
	];
}

function mainEffects(box: Box, { parameters }: Sensitivity): string[] {
	const scores = scoreRange(parameters.flatMap(({ mainEffect }) => mainEffect.map(({ score }) => score)));
	const y = scaleLinear(scores, [box.y + box.height, box.y]);
	const width = (box.width + PANEL_GAP_PX) / parameters.length - PANEL_GAP_PX;
	return parameters.flatMap(({ parameter, mainEffect }, i) => {
		const panel = { ...box, x: box.x + i * (width + PANEL_GAP_PX), width };
		const values = mainEffect.map(({ value }) => value);
		const x = scaleLog([values[0]! / 1.01, values.at(-1)! * 1.01], [panel.x + 12, panel.x + width - 12]);
		const positions = mainEffect.map(({ value, score }): Position => [x(value), y(score)]);
		return [
			...leftAxis(
				panel,
				y,
				numberTicks(scores).map((tick) => (i === 0 ? tick : { ...tick, label: "" })),
			),
			...bottomAxis(
				panel,
				x,
				values.map((value) => ({ value, label: valueText(value) })),
			),
			line(positions, TOTAL, 2),
			...positions.map((at) => dot(at, 3, { fill: TOTAL })),
			text(panel.x + width / 2, box.y + box.height + 30, NAMES[parameter], { anchor: "middle" }),
		];
	});
}
