import { describe, expect, test } from "vitest";
import { SHADE } from "#src/charts/colors.ts";
import { BUCKETS } from "#src/data/features/buckets.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { explainSplines } from "#src/techniques/boostedSplines/explanation/effects.ts";
import type { BoostedSplinesModel } from "#src/techniques/boostedSplines/model/model.ts";
import { figuresOf } from "#src/techniques/trees/explanation/pictures.ts";
import { cardSection, effectsJson } from "#src/techniques/trees/explanation/tables.ts";
import type { Tree } from "#src/techniques/trees/model/treeModel.ts";
import { buildSchema, drawModel, TASKS } from "./drawnModels.ts";

const SCHEMA = datasetSchemaShape.parse({
	name: "ward",
	label: { kind: "number", column: "cost", bounds: [0, 1] },
	features: {
		scale: "unit",
		columns: {
			age: { kind: "number", bounds: [-1e12, 1e12], missing: 0 },
			smoker: { kind: "yes-no" },
			sex: { kind: "category", values: ["female", "male"] },
			unused: { kind: "number", bounds: [0, 1] },
		},
	},
});
const HALVES = [0.5, 0.5, 0];
const BASE: BoostedSplinesModel = {
	task: "regression",
	columns: 4,
	intercept: [10],
	curves: [
		{
			column: 0,
			knots: [0, 20, 80, 900],
			scores: [0, 0, 6, 6],
			missing: [-1],
			shares: [0, ...HALVES, 0],
			range: [20, 80],
		},
	],
	tables: [{ column: 2, reads: "category", keys: [0, 1], scores: [0, 0], other: [0], shares: HALVES }],
	inputs: [
		{ column: 1, reads: "value" },
		{ column: 2, reads: "category", lookup: { keys: [0, 1], codes: [0, 1] } },
		{ column: 3, reads: "value" },
	],
	bins: [
		{ kind: "ordered", edges: [1], shares: HALVES },
		{ kind: "category", edges: [], shares: HALVES },
		{ kind: "ordered", edges: [0.5], shares: HALVES },
	],
	trees: [],
};

const leaf = (value: number): Tree => ({ values: [value], records: 25 });
const split = (column: number, left: Tree, right: Tree): Tree => ({
	column,
	goesLeft: Uint8Array.of(1, 0, 0),
	left,
	right,
});

function explainByName(model: BoostedSplinesModel, schema = SCHEMA) {
	const { explanation, captions } = explainSplines(model, schema);
	const { baseline, effects } = JSON.parse(effectsJson(explanation, captions));
	const named = effects.map(
		({ axes: [axis], scores, importance, mainImportance }: (typeof effects)[number]) => {
			const cells = axis.cells.map(({ label }: { label: string }, cell: number) => [label, scores[0][cell]]);
			return [axis.column, { importance, mainImportance, cells: Object.fromEntries(cells) }];
		},
	);
	return { baseline, effects: Object.fromEntries(named) };
}

test("the grey bars of a column with few values stand at these values", () => {
	const shares = [0.4, 0.4, 0.2, 0];
	const model: BoostedSplinesModel = {
		...BASE,
		curves: [
			{ column: 0, knots: [10, 5000, 10_000], scores: [0, 1, 2], missing: [0], shares, range: [10, 10_000] },
		],
		inputs: [{ column: 0, reads: "value" }],
		bins: [{ kind: "ordered", edges: [2505, 7500], shares }],
	};
	const { explanation, captions } = explainSplines(model, SCHEMA);
	const { svg } = figuresOf(explanation.effects, captions)[1]!;
	const bars = svg.match(new RegExp(`<rect[^>]*${SHADE}[^>]*>`, "g"))!;
	const heights = bars.map((bar) => Number(/height="([\d.]+)"/.exec(bar)![1]));
	// The line at zero has the same color.
	expect(heights).toEqual([1, 22, 22, 11]);
});

test("a curve is shown where the records lie, and columns without an effect are left out", () => {
	expect(explainByName(BASE)).toEqual({
		baseline: [13],
		effects: { age: { importance: 3, mainImportance: 3, cells: { "at 20": -3, "at 80": 3, missing: -4 } } },
	});
});

test("a number with few values is shown at those values, and one with a single value as present or missing", () => {
	const [curve] = BASE.curves;
	const bins = [
		{ kind: "ordered", edges: [50], shares: HALVES },
		{ kind: "ordered", edges: [], shares: [0.5, 0.5] },
	] as const;
	const inputs = [0, 3].map((column) => ({ column, reads: "value" as const }));
	const ifPresent = { column: 1, goesLeft: Uint8Array.of(1, 0), left: leaf(1), right: leaf(-1) };
	const trees = [split(0, leaf(1), leaf(-1)), ifPresent];
	const { effects } = explainByName({ ...BASE, curves: [curve!], inputs, bins, trees });
	expect(effects.age.cells).toEqual({ "at 20": -2, "at 80": 2, missing: -5 });
	expect(effects.unused.cells).toEqual({ present: 1, missing: -1 });
});

test("a number that is 0 or 1 is shown as two bars", () => {
	const flag = {
		column: 3,
		knots: [0, 1],
		scores: [0, 2],
		missing: [0],
		shares: HALVES,
		range: [0, 1] as const,
	};
	expect(explainByName({ ...BASE, curves: [flag] }).effects.unused.cells).toEqual({
		0: -1,
		1: 1,
		missing: -1,
	});
});

test("an effect is the column's table plus the trees' average effect", () => {
	const tables = [{ ...BASE.tables[0]!, scores: [1, -1] }];
	const { baseline, effects } = explainByName({ ...BASE, tables, trees: [split(1, leaf(0), leaf(6))] });
	expect(baseline).toEqual([16]);
	expect(effects.sex).toEqual({
		importance: 2,
		mainImportance: 2,
		cells: { female: -2, male: 2, "other or missing": 3 },
	});
});

test("a pure interaction has no effect to draw, but counts in both importances", () => {
	const trees = [split(0, split(1, leaf(2), leaf(-2)), split(1, leaf(-2), leaf(2)))];
	const { effects } = explainByName({ ...BASE, trees });
	expect(effects.smoker).toMatchObject({ importance: 2, mainImportance: 0, cells: { no: 0, yes: 0 } });
	expect(effects.sex).toMatchObject({ importance: 2, mainImportance: 0 });
});

test("interactions that cancel across trees do not count", () => {
	const cross = (size: number) =>
		split(0, split(1, leaf(size), leaf(-size)), split(1, leaf(-size), leaf(size)));
	expect(explainByName({ ...BASE, trees: [cross(2), cross(-2)] }).effects.smoker.importance).toBe(0);
});

test("categories, cycles and numeric codes have their names", () => {
	const schema = buildSchema("binary");
	const { effects } = explainByName(drawModel(schema, "binary", 1), schema);
	const listCells = (name: string) => Object.keys(effects[name].cells);
	expect(listCells("ward")).toEqual(["surgery", "外科", "(any other)", "unlisted or missing"]);
	expect(listCells("diagnosis")).toEqual([
		"I10",
		"E11.9",
		expect.stringMatching(/^\(unnamed category \d+\)$/),
		"(any other)",
		"missing",
	]);
	expect(listCells("seen: weekday").slice(0, 2)).toEqual(["Monday", "Tuesday"]);
	expect(listCells("item: codes")).toContain("250");
	expect(listCells("born")[0]).toBe("at 1968-11-27");
});

test("an unlisted category has the name that a member has shared, or else the marked one of this organization", () => {
	const schema = buildSchema("binary");
	const model = drawModel(schema, "binary", 1);
	const nameAll = (text: string, isOwn = false, column = "diagnosis") =>
		Array.from({ length: BUCKETS }, (_, bucket) => ({ column, bucket, text, isOwn }));
	const render = (...names: ReturnType<typeof nameAll>[]) => {
		const { explanation, captions } = explainSplines(model, schema, names.flat());
		const figures = figuresOf(explanation.effects, captions).map(({ caption, svg }) => caption + svg);
		return [
			effectsJson(explanation, captions),
			...cardSection(explanation, captions, true),
			...figures,
		].join();
	};

	expect(render(nameAll("J45", false, "ward"))).toMatch(
		/\(unnamed category \d+\).*no organization has shared/s,
	);
	const shared = render(nameAll("j45"), nameAll("K21"), nameAll("J45"));
	expect(shared).toContain('"J45 or K21"');
	expect(shared).not.toMatch(/unnamed|local/);
	expect(render(nameAll("J45", true))).toMatch(/"J45 \(local\)".*Do not share them/s);
	expect(render(nameAll("K21", true), nameAll("J45"))).not.toContain("K21");
});

test("a number's codes are left out if the penalty has shrunk them to nothing", () => {
	const listNames = (score: number) => {
		const codes = {
			column: 0,
			reads: "bucket",
			keys: [20, 80],
			scores: [score, 0],
			other: [0],
			shares: HALVES,
		} as const;
		return Object.keys(explainByName({ ...BASE, tables: [codes] }).effects);
	};
	expect(listNames(4e-8)).toEqual(["age"]);
	expect(listNames(0.01)).toEqual(["age", "age: codes"]);
});

test("each place of a cycle shows its own score", () => {
	const schema = buildSchema("regression");
	const model = { ...drawModel(schema, "regression", 2), trees: [] };
	const { effects } = explainByName(model, schema);
	for (const { reads, scores } of model.tables.filter(({ keys }) => keys.length >= 7)) {
		const shown = Object.values<number>(effects[`seen: ${reads}`].cells);
		for (const [place, score] of scores.entries())
			expect(shown[place]! - shown[0]!).toBeCloseTo(score - scores[0]!, 9);
	}
});

describe.each(TASKS)("%s", (task) => {
	test("the figures and the table name the score, and hold only finite numbers and escaped names", () => {
		const schema = buildSchema(task, true);
		const { explanation, captions } = explainSplines(drawModel(schema, task, 3), schema);
		const pictures = figuresOf(explanation.effects, captions).map(({ svg }) => svg);
		const section = cardSection(explanation, captions, true).join("\n");
		expect([...pictures, section].join()).not.toMatch(/NaN|Infinity|undefined|<b>/);
		expect(section).toContain("| Without interactions |");
		expect(section).toContain(
			{
				binary: "the log-odds of outcome = dead",
				multiclass: "the logit of each class of stage",
				regression: "raises or lowers the predicted cost",
				logarithmic: "the logarithm of the predicted cost",
				survival: "the log hazard ratio of died",
			}[task],
		);
	});
});
