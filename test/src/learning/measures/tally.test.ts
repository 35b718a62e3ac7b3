import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Tally } from "#src/learning/measures/tally.ts";
import { type TestMetrics, testMetricsOf } from "#src/learning/measures/testMetrics.ts";

const SHAPE = { classes: 2, bounds: [0, 1], scoreBins: 4, groups: 0, sites: 0, hasReference: false } as const;
const STEPS = 256;

type Row = readonly [output: number, label: number];

function tallyOf(rows: readonly Row[], personStarts?: Uint32Array): Tally {
	const tally = new Tally(SHAPE, STEPS);
	const predictions = {
		classes: 2,
		outputs: rows.map(([output]) => output),
		labels: rows.map(([, label]) => label),
	};
	tally.add({ predictions, personStarts });
	return tally;
}

test("a person adds the mean of their rows, rounded down once and within the sensitivity of one row", async () => {
	const rows = fc.array(fc.tuple(fc.double(), fc.nat(1)), { minLength: 1, maxLength: 30 });
	await fc.assert(
		fc.property(rows, (own) => {
			const { sums, squaredNorm } = tallyOf(own, Uint32Array.of(0, own.length));
			expect(sums).toEqual(tallyOf(own).sums.map((sum) => Math.floor((sum * STEPS) / own.length) / STEPS));
			expect(sums.reduce((squares, sum) => squares + sum * sum, 0)).toBeLessThanOrEqual(squaredNorm);
		}),
		{ seed: 1 },
	);
});

test("a person with 1,000 equal rows counts as much as a person with one", () => {
	const [right, wrong]: [Row, Row] = [
		[0.9, 1],
		[0.9, 0],
	];
	const rows = [...new Array<Row>(1000).fill(wrong), right];
	expect(tallyOf(rows, Uint32Array.of(0, 1000, 1001)).sums).toEqual(tallyOf([wrong, right]).sums);
});

/** The exact probability that an interval holds the truth, if each of 60 persons is of either kind by a fair coin. */
function coverage(kinds: readonly [Row[], Row[]], covers: (metrics: TestMetrics) => boolean): number {
	const persons = 60;
	let [covered, probability] = [0, 2 ** -persons];
	for (let first = 0; first <= persons; first++) {
		const tally = new Tally({ ...SHAPE, groups: 2, sites: 0 });
		for (let person = 0; person < persons; person++) {
			const rows = kinds[person < first ? 0 : 1];
			const [outputs, labels] = [rows.map(([output]) => output), rows.map(([, label]) => label)];
			tally.add({
				predictions: { classes: 2, outputs, labels },
				groups: rows.map((_, row) => row % 2),
				personStarts: Uint32Array.of(0, rows.length),
			});
		}
		if (covers(testMetricsOf(tally, 0, { groups: ["even", "odd"], sites: [] }))) covered += probability;
		probability *= (persons - first) / (first + 1);
	}
	return covered;
}

test("intervals keep their coverage if a person's rows are copies, or err in opposite groups", {
	tags: "slow",
}, () => {
	const [right, wrong]: [Row, Row] = [
		[0.9, 1],
		[0.1, 1],
	];
	const holds = (truth: number, [low, high]: readonly [number, number]) => low <= truth && truth <= high;
	const copies: [Row[], Row[]] = [new Array(12).fill(right), [wrong]];
	expect(coverage(copies, ({ measures }) => holds(0.5, measures.accuracy!.interval))).toBeCloseTo(0.95, 2);
	const opposed: [Row[], Row[]] = [
		[right, wrong],
		[wrong, right],
	];
	expect(coverage(opposed, ({ groups }) => holds(0, groups!.gaps.accuracy!.interval))).toBeGreaterThan(0.94);
});

/** Each group and site has every other row. The model is right about the first, and the reference about neither. */
function fullMetrics(
	classes: number,
	labelOf: (row: number) => number,
	outputsOf: (label: number, isRight: boolean) => number[],
) {
	const tally = new Tally({
		...SHAPE,
		classes,
		scoreBins: 16,
		groups: 2,
		sites: 2,
		hasReference: true,
		isFull: true,
	});
	for (let row = 0; row < 4200; row++) {
		const [part, label] = [row % 2, labelOf(row >> 1)];
		const predicted = (isRight: boolean) => ({
			classes,
			labels: [label],
			outputs: outputsOf(label, isRight),
		});
		tally.add({
			predictions: predicted(part === 0),
			reference: predicted(false),
			groups: [part],
			site: part,
		});
	}
	return testMetricsOf(tally, 0, { groups: ["a", "b"], sites: ["a", "b"] });
}

test("a full tally tells apart models, groups and sites of the same accuracy", () => {
	const { distance, comparison, groups, sites } = fullMetrics(
		2,
		(row) => Number(row % 20 === 0),
		(label, isRight) => [(label === 1) === isRight ? 0.3 : 0.01],
	);
	expect(distance!.accuracyLost!.value).toBe(0);
	expect(comparison).toMatchObject({
		verdict: "better",
		measures: { auc: { model: expect.closeTo(0.5), other: 0 } },
	});
	expect(comparison!.measures.logLoss!.other).toBeCloseTo(-0.05 * Math.log(0.01) - 0.95 * Math.log(0.7));
	for (const parts of [groups!, sites!]) {
		expect(parts.each.map(({ measures }) => measures.auc!.value)).toEqual([1, 0]);
		expect([parts.gaps.accuracy!.value, parts.gaps.auc!.value]).toEqual([0, 1]);
	}
});

test("a full tally compares regressions by R²", () => {
	const { comparison, sites } = fullMetrics(
		0,
		(row) => row % 2,
		(label, isRight) => [isRight ? label : 0.5],
	);
	expect(comparison).toMatchObject({
		verdict: "better",
		measures: { r2: { model: 0.5, other: 0, gain: { value: 0.5 } } },
	});
	expect(sites!.each.map(({ measures }) => measures.r2!.value)).toEqual([1, 0]);
});

test.each([
	[20, "auc"],
	[21, "logLoss"],
] as const)("a full tally of %i classes compares sites by %s", (classes, measure) => {
	const { sites } = fullMetrics(
		classes,
		(row) => row % classes,
		(label, isRight) =>
			Array.from({ length: classes }, (_, one) => (isRight ? Number(one === label) : 1 / classes)),
	);
	expect(sites!.gaps[measure]!.value).toBeCloseTo(measure === "auc" ? 0.5 : Math.log(classes));
});
