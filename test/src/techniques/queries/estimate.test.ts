import * as fc from "fast-check";
import { expect, it } from "vitest";
import { countEstimate, countsWithin, laplaceLaw } from "#src/techniques/queries/estimate.ts";

it("gives a count an interval of whole records, none below 0", async () => {
	expect(countsWithin(-6, 6 + 1e-15)).toEqual([0, 0]);
	expect(countsWithin(41.3, 2.5)).toEqual([39, 43]);
	const { value, interval } = countEstimate(laplaceLaw(10, 1, 0), -6);
	expect([value, interval[0]]).toEqual([-6, 0]);
	await fc.assert(
		fc.property(
			fc.nat(1000),
			fc.double({ min: 0, max: 100, noNaN: true }),
			fc.double({ min: -1, max: 1, noNaN: true }),
			(count, reach, share) => {
				const [low, high] = countsWithin(count + share * reach, reach);
				expect(low <= count && count <= high).toBe(true);
				expect([low, high].every(Number.isInteger)).toBe(true);
			},
		),
	);
});
