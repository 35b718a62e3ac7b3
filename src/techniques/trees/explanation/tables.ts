/** Tabulates a model's effects: the most important ones for the model card, and all of them as JSON. */
import { numberText } from "#src/charts/scales.ts";
import { hasUnnamedCategory, nameCodesPart } from "#src/data/features/codeNames.ts";
import { isEmbedded } from "#src/data/features/embeddedColumns.ts";
import { mayBeMissing } from "#src/data/features/featureColumns.ts";
import { escapeMarkdown, markdownTable } from "#src/learning/formats/modelCard.ts";
import { type Captions, percentText, signedText } from "./captions.ts";
import { type Effect, type Explanation, gridOf } from "./effects.ts";
import { curveFiles, IMPORTANCES_FILE, readingNotes } from "./pictures.ts";

/** The model holds counts for ranges of values, and not the values themselves. */
const ESTIMATE_NOTE =
	"The importances and the average score are approximate, because they are computed from a histogram of each numeric column instead of from the records. The same holds for the share of records at each value.";
const RANGE_NOTE =
	"A numeric column's range can be much wider than its actual values, if the range was declared or was estimated with privacy noise. The lowest or highest effect may therefore be at a value that does not occur in the data.";
/** The curve of a network or a spline ends at its outer quantiles, but its predictions keep changing beyond them. */
const TAILS_NOTE =
	"The effect of a numeric column is shown only over the range that is estimated to hold most records. For a value outside that range, the effect can be lower or higher than any in this table.";

export const EFFECTS_FILE = "effects.json";
export const SECTION_TITLE = "### What the model depends on";
const MAX_ROWS = 20;

const GAPS_NOTE =
	"The lowest and highest effects exclude missing and unknown values, unless a column shows only one other value. The effect of a missing or unknown value is unreliable if few or no training records had such a value.";
const OTHERS_NOTE =
	'"Other or missing" includes every category that is not shown on its own, and some of those can be frequent.';
const CODES_NOTE =
	'A row or panel named "COLUMN: codes" shows the effects of individual frequent values, which are added to the curve of that numeric column. This matters if the values are identifiers, such as ward numbers.';
const UNNAMED_NOTES = {
	exact:
		"When a model is trained on the members' files, a category stays unnamed if no single organization has enough records in that category, or if there was no room for its name in that organization's approval of the job.",
	private:
		"An organization whose records contain an unnamed category can see its name in the dashboard, with althing model show, or with althing model export --own-names.",
};

/**
 * Returns a section of the model card, as lines of Markdown.
 * @param isExported whether the images are stored next to the card
 */
export function cardSection(
	{ baseline, effects }: Explanation,
	captions: Captions,
	isExported: boolean,
): string[] {
	if (effects.length === 0)
		return [
			SECTION_TITLE,
			"",
			"The model does not use any column yet, so every record gets the same prediction.",
		];
	const gain = captions.model.kind === "boosted_trees" ? ["Share of gain"] : [];
	const listed = effects.slice(0, MAX_ROWS);
	const main = effects[0]!.mainImportance === undefined ? [] : ["Without interactions"];
	const whenMissing = listed.map((effect) => missingText(effect, captions));
	const missing = whenMissing.some((text) => text !== "") ? ["If missing"] : [];
	const rows = listed.map((effect, i) => [
		captions.effect(effect),
		numberText(effect.importance),
		...(effect.gainShare === undefined ? [] : [percentText(effect.gainShare)]),
		...(effect.mainImportance === undefined ? [] : [numberText(effect.mainImportance)]),
		...extremesOf(effect, captions),
		...missing.map(() => whenMissing[i]!),
	]);
	const undrawn = captions.columns.filter(isEmbedded).map(({ name }) => name);
	const hasNumbers = captions.columns.some(({ kind }) => kind === "number");
	const sentences = [
		`A column's importance is the average amount by which it raises or lowers ${captions.score}.`,
		...(hasNumbers && captions.model.kind === "boosted_splines" ? [ESTIMATE_NOTE] : []),
		...readingNotes(captions),
		...(hasNumbers && ["network", "boosted_splines"].includes(captions.model.kind) ? [TAILS_NOTE] : []),
		...(hasNumbers ? [RANGE_NOTE] : []),
		...(baseline.length === 1
			? [`The effects are added to the average record's score, which is ${numberText(baseline[0]!, 4)}.`]
			: []),
		...missing.map(() => GAPS_NOTE),
		...explainLabels(listed, captions),
		...(rows.length < effects.length
			? [`These are the ${rows.length} most important of ${effects.length} effects.`]
			: []),
		...(undrawn.length === 0
			? []
			: [
					`Effects can be plotted only for numeric, date and categorical columns, so none are shown for these columns: ${undrawn.join(", ")}.`,
				]),
	];
	const pictures = isExported
		? [
				`All values are in [${EFFECTS_FILE}](${EFFECTS_FILE}).`,
				`![Importances](${IMPORTANCES_FILE})`,
				...curveFiles(effects).map((name) => `![Curves](${name})`),
			]
		: ["`althing model export` saves the curves as images."];
	return [
		SECTION_TITLE,
		"",
		escapeMarkdown(sentences.join(" ")),
		"",
		...markdownTable(
			["Column", "Importance", ...gain, ...main, "Lowest effect", "Highest effect", ...missing],
			rows,
		),
		...pictures.flatMap((line) => ["", line]),
	];
}

/** Explains those labels of the table and the figures that are not the names of columns or categories. */
function explainLabels(effects: readonly Effect[], { columns, model }: Captions): string[] {
	const shown = [...new Set(effects.flatMap(({ axes }) => axes.map(({ column }) => column)))];
	const categories = shown.flatMap((place) => {
		const column = columns[place]!;
		return column.kind === "category" ? [{ ...column, lastLabel: model.bins[place]!.lastLabel }] : [];
	});
	const isCodes = ({ name }: { readonly name: string }) => name.endsWith(nameCodesPart(""));
	return [
		categories.some(({ codes, lastLabel }) => codes && lastLabel === undefined) && OTHERS_NOTE,
		categories.some(isCodes) && CODES_NOTE,
		categories.some(({ values }) => hasUnnamedCategory(values)) &&
			UNNAMED_NOTES[model.kind === "boosted_splines" ? "exact" : "private"],
	].filter((note) => note !== false);
}

/** Returns an effect's score in each cell of its grid, for the output that it moves most. */
function scoredCells({ axes, scores, importances }: Effect, captions: Captions) {
	const output = importances.indexOf(Math.max(...importances));
	const whose = scores.length > 1 ? ` for ${captions.outputs[output]}` : "";
	return gridOf(axes).map((cells, i) => {
		const score = scores[output]![i]!;
		return {
			score,
			text: `${signedText(score)}${whose}`,
			where: cells.map((cell, axis) => captions.cell(axes[axis]!.column, cell)).join(" and "),
			isMissing: cells.some((cell, axis) => captions.isMissing(axes[axis]!.column, cell)),
		};
	});
}

/**
 * Where the effect is lowest and highest among the recorded values. The share of missing values is noisy, so it
 * cannot tell whether any record stands behind their effect.
 */
function extremesOf(effect: Effect, captions: Captions): string[] {
	const cells = scoredCells(effect, captions);
	const recorded = cells.filter(({ isMissing }) => !isMissing);
	const ascending = (recorded.length === 1 ? cells : recorded).sort((a, b) => a.score - b.score);
	return [ascending[0], ascending.at(-1)].map((cell) => (cell ? `${cell.text}: ${cell.where}` : ""));
}

/**
 * The effect of a missing value, however rare in training, because a prediction applies it all the same. It is empty for
 * an interaction, and if the value cannot be missing.
 */
function missingText(effect: Effect, captions: Captions): string {
	if (effect.axes.length > 1 || !mayBeMissing(captions.columns[effect.axes[0]!.column]!)) return "";
	const cell = scoredCells(effect, captions).find(({ isMissing }) => isMissing);
	if (cell === undefined) return "";
	return cell.where === "missing" ? cell.text : `${cell.text}: ${cell.where}`;
}

/** The text of {@link EFFECTS_FILE}: the explanation, with names for columns and cells and the exact edges of bins. */
export function effectsJson({ baseline, effects }: Explanation, captions: Captions): string {
	const named = effects.map(({ axes, ...figures }) => ({
		axes: axes.map(({ column, cells }) => ({
			column: captions.columns[column]!.name,
			edges: captions.model.bins[column]!.edges,
			points: captions.model.bins[column]!.points,
			cells: cells.map(({ bins, share }) => ({
				label: captions.cell(column, { bins, share }),
				bins,
				...(!captions.isNetwork && { share }),
			})),
		})),
		...figures,
	}));
	return `${JSON.stringify({ score: captions.score, outputs: captions.outputs, baseline, effects: named })}\n`;
}
