/** Renders a model's importances and curves as SVG files, with notes on how to read them. */

import { scaleLinear } from "d3-scale";
import { bottomAxis, SMALL_PRINT } from "#src/charts/axes.ts";
import { MUTED, SERIES } from "#src/charts/colors.ts";
import { FIGURE_WIDTH_PX, type Figure, pagedFigures, pagesOf } from "#src/charts/figure.ts";
import { type Interval, numberText, numberTicks } from "#src/charts/scales.ts";
import { element, rectangle, svgDocument, text } from "#src/charts/svg.ts";
import { hasUnnamedCategory, nameCodesPart, OWN_MARK } from "#src/data/features/codeNames.ts";
import type { Captions, ExplainedModel } from "./captions.ts";
import type { Effect } from "./effects.ts";
import { PANEL, panelOf } from "./panels.ts";

export const IMPORTANCES_FILE = "importances.svg";
const MAX_BARS = 30;
const PAGE = { columns: 3, panels: 12, most: 10 };
const MARGIN_PX = 24;
/** A report's pages are narrower than the exported images. */
const REPORT = { columns: 2, panels: 6, effects: 60 };
const DENSITY_NOTE =
	"Grey bars and percentages show the distribution of the training records. Effects are uncertain where records are few.";
const CODES_NOTE =
	'"COLUMN: codes" is not a separate predictor. It shows what individual frequent values add to the curve of that column.';

const UNNAMED_NOTE =
	"An unnamed category is a frequent value whose text no organization has shared. The model knows it only by a hash.";
const OWN_NAMES_NOTE = `Names marked "${OWN_MARK}" were read from this organization's file without noise. Do not share them.`;

const PROBED =
	"Each effect varies one column with the others held at typical values, so it does not show interactions.";
const METHODS: Record<ExplainedModel["kind"], readonly string[]> = {
	boosted_trees: [
		"Each effect is averaged over the other columns (partial dependence), so it does not show interactions.",
	],
	boosted_splines: [
		"Each effect is the column's curve or table plus the trees' average effect. Only the importances include interactions.",
	],
	explainable_boosting: [
		"The effects describe the model completely: a record's score is the baseline plus one value from each effect.",
	],
	network: [
		PROBED,
		"Typical values and ranges were measured during training, and include its privacy noise, if it used any.",
	],
	unmeasured_network: [
		PROBED,
		"Typical values were not measured during training, so the schema's bounds and their midpoint are used instead.",
	],
};

/** Returns the file names of the pages of curves. */
export function curveFiles(effects: readonly Effect[]): string[] {
	const length = Math.min(PAGE.most, Math.ceil(effects.length / PAGE.panels));
	return Array.from({ length }, (_, page) => (page === 0 ? "curves.svg" : `curves-${page + 1}.svg`));
}

/**
 * Returns the SVG images by file name. There are none if the model uses no column yet.
 * @param effects in descending order of importance
 */
export function picturesOf(effects: readonly Effect[], captions: Captions): Map<string, string> {
	if (effects.length === 0) return new Map();
	return new Map([
		[IMPORTANCES_FILE, importancesSvg(effects, captions)],
		...curveFiles(effects).map((name, page) => [name, curvesSvg(effects, page, captions)] as const),
	]);
}

/**
 * Returns the importances and the curves as the figures of a report.
 * @param effects in descending order of importance
 */
export function figuresOf(effects: readonly Effect[], captions: Captions): Figure[] {
	if (effects.length === 0) return [];
	const shown = effects.slice(0, REPORT.effects);
	const title = `What each column adds to ${captions.score}`;
	const pages = pagesOf(shown, REPORT.panels).map((page) => {
		const height = Math.ceil(page.length / REPORT.columns) * PANEL.heightPx;
		return svgDocument(title, FIGURE_WIDTH_PX, height, panelGrid(page, captions, REPORT.columns, 0));
	});
	const notes = [
		...readingNotes(captions),
		...(captions.isNetwork ? [] : [DENSITY_NOTE]),
		...(captions.outputs.length > SERIES.length
			? [`Each panel shows the ${SERIES.length} classes on which its effect is largest.`]
			: []),
		...(shown.length < effects.length
			? [`These are the ${shown.length} most important of ${effects.length} effects.`]
			: []),
	];
	const importances = importancesSvg(effects, captions);
	const hasCodes = effects.some((effect) => captions.effect(effect).endsWith(nameCodesPart("")));
	return [
		{
			title: "Importance of each column",
			caption: `A longer bar means a larger effect on the prediction.${hasCodes ? ` ${CODES_NOTE}` : ""}`,
			svg: importances,
		},
		...pagedFigures(title, notes.join(" "), pages),
	];
}

/** Returns notes on how to interpret an effect. */
export function readingNotes(captions: Captions): string[] {
	return [
		...METHODS[captions.model.kind],
		`Effects are relative to the average record.${describeScale(captions)} Effects show associations, not causes.`,
		...(captions.columns.some((one) => one.kind === "category" && hasUnnamedCategory(one.values))
			? [UNNAMED_NOTE]
			: []),
		...(captions.hasOwnNames ? [OWN_NAMES_NOTE] : []),
	];
}

function describeScale({ model, isSurvival }: Captions): string {
	if (isSurvival) return " +0.7 doubles the hazard, -0.7 halves it.";
	if (model.isLogarithmic) return " +0.7 doubles the prediction, -0.7 halves it.";
	return model.task === "binary" ? " +0.7 doubles the odds, -0.7 halves them." : "";
}

function importancesSvg(effects: readonly Effect[], captions: Captions): string {
	const [width, rowPx] = [760, 22];
	const shown = effects.slice(0, MAX_BARS);
	const title = "What the model depends on";
	const head = heading(title, width, [
		`How far each column moves ${captions.score}, up or down, on average.`,
		...(shown.length < effects.length ? [`The ${shown.length} most important of ${effects.length}.`] : []),
	]);
	const plot = { x: 270, y: head.heightPx, width: 420, height: shown.length * rowPx };
	const range: Interval = [0, shown[0]!.importance || 1];
	const x = scaleLinear(range, [plot.x, plot.x + plot.width]);
	const rows = shown.flatMap((effect, row) => {
		const [y, end] = [plot.y + row * rowPx, x(effect.importance)];
		return [
			text(plot.x - 8, y + 15, captions.effect(effect), { sizePx: 12, anchor: "end", widthPx: 240 }),
			rectangle({ x: plot.x, y: y + 4, width: end - plot.x, height: 14 }, SERIES[0]),
			text(end + 5, y + 15, numberText(effect.importance, 2), SMALL_PRINT),
		];
	});
	const content = [...head.elements, ...bottomAxis(plot, x, numberTicks(range)), ...rows];
	return svgDocument(title, width, plot.y + plot.height + 36, content);
}

function curvesSvg(effects: readonly Effect[], page: number, captions: Captions): string {
	const first = page * PAGE.panels;
	const shown = effects.slice(first, first + PAGE.panels);
	const width = MARGIN_PX + PAGE.columns * PANEL.widthPx;
	const title = `What each column adds to ${captions.score}`;
	const classes =
		captions.outputs.length > SERIES.length
			? `. Each panel shows the ${SERIES.length} most affected classes, listed in its legend`
			: "";
	const head = heading(title, width, [
		...readingNotes(captions),
		...(captions.isNetwork ? [] : [DENSITY_NOTE]),
		`Effects ${first + 1} to ${first + shown.length} of ${effects.length}, by importance${classes}.`,
	]);
	const panels = panelGrid(shown, captions, PAGE.columns, head.heightPx);
	const height = head.heightPx + Math.ceil(shown.length / PAGE.columns) * PANEL.heightPx;
	return svgDocument(title, width, height, [...head.elements, ...panels]);
}

function panelGrid(effects: readonly Effect[], captions: Captions, columns: number, topPx: number): string[] {
	const range = rangeOf(effects, captions);
	return effects.map((effect, i) => {
		const x = MARGIN_PX + (i % columns) * PANEL.widthPx;
		const y = topPx + Math.floor(i / columns) * PANEL.heightPx;
		return element("g", { transform: `translate(${x} ${y})` }, panelOf(effect, captions, range));
	});
}

/** Returns a common scale for a page, so that small effects look small. */
function rangeOf(effects: readonly Effect[], captions: Captions): Interval {
	let [least, largest] = [0, 0];
	for (const { axes, scores } of effects.filter(({ axes }) => axes.length === 1)) {
		const { column, cells } = axes[0]!;
		const possible = scores.flatMap((all) => all.filter((_, i) => captions.isPossible(column, cells[i]!)));
		for (const score of possible) [least, largest] = [Math.min(least, score), Math.max(largest, score)];
	}
	const room = 0.04 * (largest - least) || 1;
	return [least - room, largest + room];
}

function heading(title: string, pagePx: number, notes: readonly string[]) {
	const widthPx = pagePx - 2 * MARGIN_PX;
	return {
		heightPx: 66 + 17 * notes.length,
		elements: [
			text(MARGIN_PX, 36, title, { sizePx: 18, isBold: true, widthPx }),
			...notes.map((note, i) => text(MARGIN_PX, 58 + 17 * i, note, { sizePx: 12, color: MUTED, widthPx })),
		],
	};
}
