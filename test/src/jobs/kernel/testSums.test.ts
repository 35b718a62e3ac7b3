import * as fc from "fast-check";
import { expect, it } from "vitest";
import { sumCurve } from "#src/jobs/kernel/testSums.ts";
import { takeSum } from "#src/privacy/kernel/custody.ts";
import { whole } from "#src/privacy/values.ts";

const UNIT = 0.25;
/** Records whose answers are right or wrong. */
const figuresOf = (answers: readonly boolean[]) => {
	const right = answers.filter(Boolean).length;
	const evaluation = { lossSum: right, correct: right, examples: answers.length };
	return whole(takeSum(sumCurve(evaluation, { lossBound: 2, unit: UNIT, room: 10, copies: 1 })).totals);
};

it("says of any number of records which share was right", () => {
	for (const records of [20, 40, 400, 40_000]) {
		const [, correct, examples] = figuresOf(Array.from({ length: records }, (_, i) => i % 4 === 0));
		expect(correct! / examples!).toBeCloseTo(0.25, 12);
		expect(examples).toBe(Math.min(10, records * UNIT));
	}
});

it("moves by a unit at most when one record comes, however many there are", async () => {
	await fc.assert(
		fc.property(fc.array(fc.boolean(), { minLength: 30, maxLength: 60 }), fc.boolean(), (answers, one) => {
			const [before, after] = [figuresOf(answers), figuresOf([...answers, one])];
			for (const [i, figure] of after.entries())
				expect(Math.abs(figure - before[i]!)).toBeLessThanOrEqual(UNIT * (1 + 1e-12));
		}),
		{ seed: 7, numRuns: 300 },
	);
});
