import { describe, expect, it } from "vitest";
import { comparePredictions } from "#src/analysis/comparison/paired.ts";
import { readScores } from "#src/analysis/validation/scoreColumn.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { type ComparedMeasures, judged } from "#src/learning/measures/comparison.ts";
import { compareRows } from "#src/learning/performance/localMeasures.ts";
import cases from "#test/vectors/paired-intervals/cases.json" with { type: "json" };

const WORDING = { rival: "yours", counted: "records" };

function compared(classes: number, labels: number[], [own, other]: number[][], persons?: number[]) {
	const pairing = { persons: persons && Int32Array.from(persons) };
	return comparePredictions({ classes, labels, outputs: own! }, { classes, labels, outputs: other! }, pairing)
		.measures;
}

/** A perfect model against one that is wrong about the first positive record. */
function ofSize(records: number, positives: number) {
	const labels = Array.from({ length: records }, (_, row) => Number(row < positives));
	return compared(2, labels, [labels, labels.with(0, 0)]);
}

describe("paired measures", () => {
	it.each(cases)("match scikit-learn and a bootstrap of persons, with $classes classes", (one) => {
		const measures = compared(one.classes, one.labels, one.outputs, one.persons);
		for (const [name, expected] of Object.entries(one.expected)) {
			const { model, other, gain } = measures[name as keyof ComparedMeasures]!;
			expect([model, other]).toEqual([expect.closeTo(expected.model, 9), expect.closeTo(expected.other, 9)]);
			expect(gain!.value).toBeCloseTo((name === "logLoss" ? -1 : 1) * (model - other), 9);
			const ratio = (gain!.interval[1] - gain!.value) / (1.96 * expected.bootstrapError);
			expect(ratio).toBeGreaterThan(0.95);
			expect(ratio).toBeLessThan(1.1);
		}
	});

	it("have DeLong's interval", () => {
		const { labels, outputs, delong } = cases[0]!;
		expect(compared(2, labels, outputs).auc!.gain!.interval).toEqual(
			delong!.map((end) => expect.closeTo(end, 9)),
		);
	});

	it("cover the true gain of two good models with twelve cases", () => {
		const random = seededRandomForTests(1);
		const normal = () => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
		const labels = Array.from({ length: 100 }, (_, row) => Number(row < 12));
		const covered = Array.from({ length: 400 }, () => {
			const shared = labels.map(normal);
			// These shifts give AUCs of 0.99 and 0.97.
			const outputs = [3.29, 2.66].map((shift) =>
				labels.map((label, row) => shift * label + Math.sqrt(0.8) * shared[row]! + Math.sqrt(0.2) * normal()),
			);
			const [own, other] = outputs.map((scores) => [Float64Array.from(scores)]);
			const rows = { predictions: own!, outcomes: Float64Array.from(labels) };
			const question = { task: "classification", thresholds: [] } as const;
			const { auc } = compareRows(rows, { predictions: other!, onlyRanks: true }, question).measures;
			const [low, high] = auc!.gain!.interval;
			return low <= 0.02 && 0.02 <= high;
		});
		expect(covered.filter(Boolean).length / 400).toBeGreaterThan(0.93);
	});

	it("gain nothing from copies of a person's row", () => {
		const { labels, outputs, persons } = cases[0]!;
		const thrice = (values: number[]) => [...values, ...values, ...values];
		const { interval } = compared(2, thrice(labels), outputs.map(thrice), thrice(persons)).auc!.gain!;
		expect(interval).toEqual(
			compared(2, labels, outputs).auc!.gain!.interval.map((end) => expect.closeTo(end, 9)),
		);
	});

	it("need 20 records, and 5 of each class, for an interval", () => {
		expect(ofSize(20, 5).auc!.gain).toBeDefined();
		for (const measures of [ofSize(19, 5), ofSize(20, 4)]) {
			expect([measures.auc!.model, measures.auc!.gain, measures.logLoss!.gain]).toEqual([
				1,
				undefined,
				undefined,
			]);
			expect(judged(measures, WORDING).summary).toBe(
				"There are too few test records to tell whether this model is better than yours.",
			);
		}
	});

	it("have no AUC or R² if all labels are equal", () => {
		expect(ofSize(30, 0).auc).toBeUndefined();
		expect(
			compared(
				0,
				[1, 1],
				[
					[1, 2],
					[2, 1],
				],
			).r2,
		).toBeUndefined();
	});

	it("let no single extreme label decide", () => {
		const labels = Array.from({ length: 100 }, (_, row) => (row === 0 ? 1000 : row % 5));
		const measures = compared(0, labels, [labels.map((label, row) => label + (row % 3)), labels.with(0, 0)]);
		expect(measures.r2!.gain!.value).toBeGreaterThan(0.9);
		expect(judged(measures, WORDING).verdict).toBe("too_few_records");
	});
});

describe("a verdict", () => {
	const gain = (low: number, high: number) => ({
		model: 0,
		other: 0,
		gain: { value: (low + high) / 2, interval: [low, high] as [number, number] },
	});

	it.each([
		[
			{ auc: gain(0.1, 0.3), logLoss: gain(0.1, 0.2) },
			"better",
			"This model is better than yours: its AUC is 0.20 higher.",
		],
		[{ r2: gain(-0.3, -0.1) }, "worse", "This model is worse than yours: its R² is 0.20 lower."],
		[
			{ auc: gain(0.1, 0.3), logLoss: gain(-2, -1) },
			"better",
			"0.20 higher, but its log loss is clearly worse.",
		],
		[
			{ auc: gain(-0.01, 0.3) },
			"too_few_records",
			"No difference in AUC was found between this model and yours: the 95% interval is compatible with this model's AUC being up to 0.01 lower or 0.30 higher.",
		],
		[{ auc: gain(-0.0414, 0.0232) }, "too_few_records", "up to 0.042 lower or 0.024 higher."],
		[{ auc: gain(0, 0) }, "too_few_records", "has the same AUC as yours"],
	])("is one sentence: %#", (measures, verdict, sentence) => {
		expect(judged(measures, WORDING)).toMatchObject({ verdict, summary: expect.stringContaining(sentence) });
	});
});

describe("a column of scores", () => {
	const read = (classes: string[], scores: number[], labels: number[], test: number[]) => {
		const train = { scores: Float64Array.from(scores), labels: Float64Array.from(labels) };
		const { outputs, onlyRanks } = readScores(classes, train, Float64Array.from(test));
		return [[...outputs], onlyRanks];
	};

	it.each([
		["probabilities", [0.1, 0.9], [0.25], [[0.25], false]],
		["probabilities of the first class", [0.9, 0.1], [0.25], [[0.75], false]],
		["points that fall with the risk", [800, 300], [500], [[-500], true]],
		["scores that leave the unit interval", [0.1, 0.9], [1.01], [[1.01], true]],
		["a rare risk whose AUC is below 0.5 by chance", [0.06, 0.05, 0.07, 0.04], [0.05], [[0.05], false]],
		["decisions", [0, 1], [1], [[1], true]],
	])("may hold %s", (_, scores, test, expected) => {
		expect(read(["no", "yes"], scores, [0, 1, 0, 0].slice(0, scores.length), test)).toEqual(expected);
	});

	it("keeps a regression's predictions, unless they are in another unit", () => {
		expect(read([], [11, 21, 31], [10, 20, 30], [41])).toEqual([[41], false]);
		expect(read([], [3, 2, 1], [10, 20, 30], [0])).toEqual([[40], false]);
	});
});
