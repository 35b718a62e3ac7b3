import { describe, expect, it } from "vitest";
import { labelNamesOf, registeredSchemaShape } from "../../../src/data/schema.ts";
import { seededRandomForTests } from "../../../src/data/testnetPartition.ts";
import { baseline, type Records } from "../../../testnet/rehearsal/baseline.ts";
import { gainOver, scoreOf } from "../../../testnet/rehearsal/comparison.ts";

const NUMBER = { kind: "number", column: "y", bounds: [-10, 10] };
const CLASS = { kind: "class", column: "y", classes: ["a", "b"] };

/** Trains on `rows` records with two uniform features, and scores 400 others. */
async function fitted(
	label: object,
	rows: number,
	labelOf: (a: number, b: number) => number,
	tested = labelOf,
) {
	const column = { kind: "number", bounds: [-1, 1] };
	const features = { scale: "symmetric", columns: { a: column, b: column } };
	const schema = registeredSchemaShape.parse({ name: "test", label, features });
	const labelNames = labelNamesOf(schema.label);
	const random = seededRandomForTests(1);
	const draw = (rows: number, rule: typeof labelOf): Records => {
		const features = Float64Array.from({ length: 2 * rows }, () => 2 * random() - 1);
		const labels = new Float64Array(rows).map((_, row) => rule(features[2 * row]!, features[2 * row + 1]!));
		return { rows, columns: ["a", "b"], features, labels, labelNames };
	};
	const test = draw(400, tested);
	const { model, outputs } = await baseline(draw(rows, labelOf), test, schema, new AbortController().signal);
	return { model, score: scoreOf({ classes: labelNames.length, outputs, labels: test.labels }) };
}

describe("a baseline", () => {
	it("recovers a linear rule", async () => {
		const { model, score } = await fitted(NUMBER, 100, (a, b) => 3 + 2 * a - b);
		expect(model).toBe("ridge regression");
		expect(score).toBeGreaterThan(0.999);
	});

	it("ranks three classes", async () => {
		const label = { ...CLASS, classes: ["a", "b", "c"] };
		expect((await fitted(label, 150, (a, b) => (a > 0.3 ? 0 : b > 0 ? 1 : 2))).score).toBeGreaterThan(0.9);
	});

	it("takes trees for an interaction", { tags: "slow" }, async () => {
		const { model, score } = await fitted(CLASS, 500, (a, b) => Number(a * b > 0));
		expect(model).toBe("boosted trees");
		expect(score).toBeGreaterThan(0.85);
	});

	it.each([1, 30, 500])("is at chance level on %i records of one class", { tags: "slow" }, async (rows) => {
		expect(
			(
				await fitted(
					CLASS,
					rows,
					() => 0,
					(a) => Number(a > 0),
				)
			).score,
		).toBe(0.5);
	});
});

describe("scores", () => {
	// The examples in scikit-learn's documentation of r2_score and roc_auc_score.
	it("match scikit-learn", () => {
		expect(scoreOf({ classes: 0, labels: [3, -0.5, 2, 7], outputs: [2.5, 0, 2, 8] })).toBeCloseTo(0.9486, 4);
		expect(scoreOf({ classes: 2, labels: [0, 0, 1, 1], outputs: [0.1, 0.4, 0.35, 0.8] })).toBe(0.75);
		expect(scoreOf({ classes: 0, labels: [1, 1], outputs: [1, 2] })).toBeUndefined();
	});

	it("differ with the interval of the Mann-Whitney statistic", () => {
		const random = seededRandomForTests(2);
		const labels = Array.from({ length: 400 }, (_, row) => row % 2);
		const guessing = { classes: 2, labels, outputs: labels.map(random) };
		const [low, high] = gainOver({ ...guessing, outputs: labels }, guessing)!.interval;
		expect((high - low) / 2 / (1.96 * Math.sqrt(401 / (12 * 200 * 200)))).toBeCloseTo(1, 0.5);
		expect(gainOver(guessing, guessing)).toEqual({ value: 0, interval: [0, 0] });
	});
});
