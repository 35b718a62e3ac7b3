import { expect, it } from "vitest";
import { citedCount, citedIndices } from "../../web/pages/compliance/citations.ts";

it("pages through cited entries across ranges, the newest first", () => {
	const ranges = [
		[1, 3],
		[7, 7],
		[10, 11],
	] as const;
	expect(citedCount(ranges)).toBe(6);
	expect([0, 4, 8].map((skipped) => citedIndices(ranges, skipped, 4))).toEqual([[11, 10, 7, 3], [2, 1], []]);
});

it("never unfolds a range", () => {
	expect(citedIndices([[0, 1e12]], 1e12 - 1, 4)).toEqual([1, 0]);
});
