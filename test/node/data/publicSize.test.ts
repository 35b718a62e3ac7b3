import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { minPublicSize, publicSizes, requireCapacity } from "#node/data/publicSize.ts";
import type { RegisteredDataset } from "#node/data/registered.ts";
import { roundedCount } from "#src/data/roundedCount.ts";

describe("a data set's size as others may learn of it", () => {
	it.each([
		[0, 0],
		[3, 10],
		[41, 50],
		[599, 600],
		[600, 600],
		[1437, 1500],
		[1_000_001, 1_100_000],
	])("%i records are told as %i", (records, told) => expect(roundedCount(records)).toBe(told));

	it("is never below the real one, and off by no more than a tenth and ten", async () => {
		await fc.assert(
			fc.property(fc.integer({ min: 0, max: 10 ** 9 }), (records) => {
				const told = roundedCount(records);
				expect(told).toBeGreaterThanOrEqual(records);
				expect(told).toBeLessThanOrEqual(1.1 * records + 10);
			}),
		);
	});

	it("has a lower end that the real size reaches, and that follows from the public size alone", async () => {
		const count = fc.integer({ min: 0, max: 10 ** 7 });
		await fc.assert(
			fc.property(count, count, (trainingRows, heldOutRows) => {
				const sizes = { trainingRows, heldOutRows };
				expect(minPublicSize(sizes)).toBeLessThanOrEqual(trainingRows + heldOutRows);
				expect(minPublicSize(publicSizes(sizes))).toBe(minPublicSize(sizes));
			}),
		);
		expect(minPublicSize({ trainingRows: 1000, heldOutRows: 201 })).toBe(991 + 201);
		expect(minPublicSize({ trainingRows: 10, heldOutRows: 2, capacity: 600 })).toBe(600);
	});

	it("is what the operator says, as long as the records fit", () => {
		const sizes = { trainingRows: 1150, heldOutRows: 287 };
		expect(publicSizes(sizes)).toEqual({ trainingRows: 1200, heldOutRows: 290 });
		expect(publicSizes({ ...sizes, capacity: 2000 })).toEqual({ trainingRows: 1600, heldOutRows: 400 });
		const split = { trainingRows: 1160, heldOutRows: 277 };
		const dataset = (capacity?: number) => ({ ...split, capacity }) as RegisteredDataset;
		expect(() => requireCapacity(dataset())).not.toThrow();
		expect(() => requireCapacity(dataset(1450))).not.toThrow();
		// Room for all of them, and by chance not for so many in the training part.
		for (const capacity of [1400, 1437])
			expect(() => requireCapacity(dataset(capacity))).toThrow(
				expect.objectContaining({
					code: "data.over_capacity",
					message: expect.stringContaining("1800 or more"),
				}),
			);
	});

	it("suggests a capacity that fits however the next attempt splits the records", async () => {
		const share = fc.double({ min: 0, max: 1, noNaN: true });
		const split = (units: number, trainingShare: number, hasPersons: boolean) => {
			const training = Math.round(units * trainingShare);
			const heldOut = units - training;
			return hasPersons
				? { trainingRows: 3 * training, heldOutRows: 3 * heldOut, persons: { training, heldOut } }
				: { trainingRows: training, heldOutRows: heldOut };
		};
		const suggestCapacity = (sizes: ReturnType<typeof split>) => {
			try {
				requireCapacity({ ...sizes, capacity: 1 });
			} catch (error) {
				return Number(/(\d+) or more/.exec((error as Error).message)?.[1]);
			}
			throw new Error("A capacity of 1 was accepted.");
		};
		expect(suggestCapacity({ trainingRows: 483, heldOutRows: 117 })).toBe(750);
		await fc.assert(
			fc.property(
				fc.integer({ min: 2, max: 10 ** 7 }),
				share,
				share,
				fc.boolean(),
				(units, first, next, hasPersons) => {
					const capacity = suggestCapacity(split(units, first, hasPersons));
					expect(() => requireCapacity({ ...split(units, next, hasPersons), capacity })).not.toThrow();
				},
			),
		);
	});
});
