import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { chiSquaredTail, fTail, studentQuantile, studentTail } from "#src/statistics/distributions.ts";
import { logGamma } from "#src/statistics/gamma.ts";

const scipy: Record<string, [number, number, number, ...number[]][]> = JSON.parse(
	readFileSync(new URL("../../vectors/distributions/scipy.json", import.meta.url), "utf8"),
);
const INFINITY = Number.POSITIVE_INFINITY;

describe("the distributions", () => {
	it.each(Object.entries({ logGamma, studentTail, studentQuantile, chiSquaredTail, fTail }))(
		"%s agrees with SciPy, in far tails too",
		(name, compute) => {
			for (const row of scipy[name]!) {
				const expected = row.at(-1)!;
				const error = Math.abs(compute(row[0], row[1], row[2]) - expected);
				expect(error, String(row)).toBeLessThanOrEqual(1e-8 * Math.abs(expected) + 1e-300);
			}
		},
	);

	it("reach their limits", () => {
		expect([studentTail(INFINITY, 3), studentTail(-INFINITY, 3), fTail(INFINITY, 2, 3)]).toEqual([0, 1, 0]);
		expect([chiSquaredTail(INFINITY, 3), chiSquaredTail(-1e-17, 3), fTail(-1e-17, 2, 3)]).toEqual([0, 1, 1]);
		expect([0, 0.5, 1].map((p) => studentQuantile(p, 3))).toEqual([-INFINITY, 0, INFINITY]);
		expect(studentQuantile(0.975, INFINITY)).toBeCloseTo(1.959963984540054, 14);
	});

	it("return NaN outside their domains", () => {
		const values = [Number.NaN, 0, -1].flatMap((bad) => [
			studentTail(1, bad),
			studentQuantile(0.9, bad),
			chiSquaredTail(1, bad),
			fTail(1, bad, 3),
			logGamma(bad),
		]);
		values.push(
			studentTail(Number.NaN, 3),
			studentQuantile(2, 3),
			chiSquaredTail(Number.NaN, 3),
			fTail(Number.NaN, 2, 3),
		);
		expect(values.filter((value) => !Number.isNaN(value))).toEqual([]);
	});
});
