import { describe, expect, it } from "vitest";
import { decodeModel, encodeModel } from "#src/techniques/boostedSplines/model/encoding.ts";
import { type BoostedSplinesModel, predict } from "#src/techniques/boostedSplines/model/model.ts";

const LEAVES = { left: { values: [0.5], records: 10 }, right: { values: [-0.25], records: 30 } };
const MODEL: BoostedSplinesModel = {
	task: "regression",
	columns: 2,
	intercept: [1e18],
	curves: [
		{
			column: 0,
			knots: [0, 2, 6],
			scores: [1, 3, -1],
			missing: [7],
			shares: [0.25, 0.5, 0.25, 0],
			range: [0, 6],
		},
	],
	tables: [
		{ column: 1, reads: "category", keys: [-9, 1], scores: [10, 20], other: [30], shares: [0.5, 0.5, 0] },
	],
	inputs: [{ column: 0, reads: "value" }],
	bins: [{ kind: "ordered", edges: [4], shares: [0.25, 0.75, 0] }],
	trees: [{ column: 0, goesLeft: Uint8Array.of(1, 0, 1), ...LEAVES }],
};

describe("a boosted-splines model", () => {
	it("adds its curves, tables and trees", () => {
		const codes = [1, -9, 4, 1, 99, 0, -5, Number.NaN, Number.NaN, 1];
		expect([...predict({ ...MODEL, intercept: [0] }, codes)]).toEqual([12.5, 20.75, 28.75, 31.5, 27.5]);
		expect([
			...predict({ ...MODEL, intercept: [-12.5], logLink: { maxScore: 1 } }, codes.slice(0, 4)),
		]).toEqual([1, Math.exp(1)]);
	});

	it("is decoded as it was encoded", () => {
		expect(decodeModel(encodeModel(MODEL))).toEqual(MODEL);
	});

	it.each<[string, Partial<BoostedSplinesModel>]>([
		["a column outside the schema", { columns: 1 }],
		["knots out of order", { curves: [{ ...MODEL.curves[0]!, knots: [0, 6, 2] }] }],
		["too few scores", { tables: [{ ...MODEL.tables[0]!, scores: [1] }] }],
		["no baseline for survival", { task: "survival" }],
		["a split without an input", { inputs: [], bins: [] }],
		[
			"a split that is not a threshold",
			{ trees: [{ column: 0, goesLeft: Uint8Array.of(0, 1, 0), ...LEAVES }] },
		],
		["an infinite leaf", { trees: [{ values: [1e300], records: 10 }] }],
	])("is refused with %s", (_, damage) => {
		expect(() => decodeModel(encodeModel({ ...MODEL, ...damage }))).toThrow(/damaged/);
	});
});
