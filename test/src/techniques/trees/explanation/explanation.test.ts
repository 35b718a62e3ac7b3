import { describe, expect, test } from "vitest";
import { codesOf } from "#node/models/rows.ts";
import { Captions } from "#src/techniques/trees/explanation/captions.ts";
import { explain } from "#src/techniques/trees/explanation/effects.ts";
import { picturesOf } from "#src/techniques/trees/explanation/pictures.ts";
import { cardSection } from "#src/techniques/trees/explanation/tables.ts";
import { TREE_KINDS } from "#src/techniques/trees/job/treeJob.ts";
import { binOf, predict, type Tree, type TreeModel } from "#src/techniques/trees/model/treeModel.ts";
import { awkwardRows, describedFor, drawnModel } from "./drawnModels.ts";

describe("effects", () => {
	test("of explainable boosting add up to every record's scores", () => {
		const model = drawnModel("explainable_boosting", "multiclass");
		const description = describedFor("multiclass");
		const { baseline, effects } = explain(model);
		for (const row of awkwardRows(description, 50)) {
			const codes = codesOf([row], description);
			const own = model.bins.map((bins, column) => binOf(bins, codes[column]!));
			const places = effects.map(({ axes }) =>
				axes.reduce(
					(at, { column, cells }) =>
						at * cells.length + cells.findIndex(({ bins }) => bins.includes(own[column]!)),
					0,
				),
			);
			for (const [k, score] of predict({ ...model, task: "regression" }, codes).entries())
				expect(
					effects.reduce((sum, { scores }, i) => sum + scores[k]![places[i]!]!, baseline[k]!),
				).toBeCloseTo(score, 10);
		}
	});

	test("of trees weigh other columns' splits by their records, and leave out unused columns", () => {
		const leaf = (value: number, records: number) => ({ values: [value], records });
		const split = (column: number, left: Tree, right: Tree) => ({
			column,
			goesLeft: Uint8Array.of(1, 0, 0),
			left,
			right,
		});
		const model: TreeModel = {
			kind: "boosted_trees",
			task: "regression",
			bins: [0.5, 0.75, 0.5].map((low) => ({ kind: "ordered", edges: [1], shares: [low, 1 - low, 0] })),
			intercept: [10],
			terms: [],
			trees: [split(0, leaf(0, 40), split(1, leaf(4, 30), leaf(12, 10)))],
		};
		expect(explain(model)).toMatchObject({
			baseline: [13],
			effects: [
				{ scores: [[-3, 3, 3]], importance: 3, gainShare: 0.6 },
				{ scores: [[-1, 3, 3]], importance: 1.5, gainShare: 0.4 },
			],
		});
	});
});

describe("pictures and card", () => {
	test.each(TREE_KINDS)("of %s speak the description's words, and take no markup from it", (kind) => {
		for (const task of ["binary", "multiclass", "regression"] as const) {
			const model = drawnModel(kind, task);
			const captions = new Captions(model, describedFor(task));
			const pictures = picturesOf(explain(model).effects, captions);
			for (const words of ["age (years)", "cardiology", "missing", "1980", "yes", "the 10 most common of 71"])
				expect(pictures.get("curves.svg")).toContain(`>${words}<`);
			const card = cardSection(explain(model), captions, true).join("\n");
			for (const name of pictures.keys()) expect(card).toContain(`](${name})`);
			for (const text of [card, ...pictures.values()])
				expect(text).not.toMatch(/<b>|NaN|Infinity|undefined|(width|height)="-/);
		}
	});

	test("state the effect of a missing value apart from a column's range", () => {
		const model = drawnModel("explainable_boosting", "binary");
		const captions = new Captions(model, describedFor("binary"));
		const { baseline, effects } = explain(model);
		const born = effects.find((effect) => captions.effect(effect) === "born")!;
		const { cells, column } = born.axes[0]!;
		const scores = [cells.map((cell, i) => (captions.isMissing(column, cell) ? -9 : i))];
		const card = cardSection({ baseline, effects: [{ ...born, scores }] }, captions, false);
		expect(card).toContain("| Column | Importance | Lowest effect | Highest effect | If missing |");
		expect(card.at(-3)).toMatch(/\| 0: under [^|]+\| \+\d+: from [^|]+\| -9 \|$/);
	});

	test("of a wide table come in pages, and a model without terms has none", () => {
		const model = drawnModel("explainable_boosting", "binary");
		const captions = new Captions(model, describedFor("binary"));
		const wide = picturesOf(new Array(500).fill(explain(model).effects[0]), captions);
		expect(wide.get("importances.svg")).toContain("The 30 most important of 500");
		expect([...wide.values()].at(-1)).toContain("Effects 109 to 120 of 500");
		const none = explain({ ...model, terms: [] });
		expect(picturesOf(none.effects, captions).size).toBe(0);
		expect(cardSection(none, captions, true).join()).toContain("does not use any column yet");
	});
});
