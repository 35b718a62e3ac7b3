import fc from "fast-check";
import { expect, test } from "vitest";
import { Tally } from "../../../../src/learning/measures/tally.ts";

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
