import fc from "fast-check";
import { expect, test } from "vitest";
import { Tally } from "../../../../src/learning/measures/tally.ts";
import { type TestMetrics, testMetricsOf } from "../../../../src/learning/measures/testMetrics.ts";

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

test("a person adds the mean of their rows, rounded down once and within the sensitivity of one row", () => {
	const rows = fc.array(fc.tuple(fc.double(), fc.nat(1)), { minLength: 1, maxLength: 30 });
	fc.assert(
		fc.property(rows, (own) => {
			const { sums, squaredSensitivity } = tallyOf(own, Uint32Array.of(0, own.length));
			expect(sums).toEqual(tallyOf(own).sums.map((sum) => Math.floor((sum * STEPS) / own.length) / STEPS));
			expect(sums.reduce((squares, sum) => squares + sum * sum, 0)).toBeLessThanOrEqual(squaredSensitivity);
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
