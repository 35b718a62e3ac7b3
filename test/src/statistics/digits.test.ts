import * as fc from "fast-check";
import { expect, it } from "vitest";
import {
	intervalText,
	roundedAnswer,
	roundedExact,
	roundedInterval,
	roundedSpread,
	roundedValue,
} from "#src/statistics/presentation/digits.ts";

it("shows as many digits as an interval needs", () => {
	expect(intervalText([49.999_683, 50.000_312])).toBe("49.99968 to 50.00032");
	expect(intervalText([533_331.2, 533_336.8])).toBe("533331.2 to 533336.8");
	expect(intervalText([1_700_000_298.71, 1_700_000_300.02])).toBe("1700000298.7 to 1700000300.1");
	expect(intervalText([-123_456.7, 98_765.4])).toBe("-123457 to 98766");
	expect(intervalText([-0.001, 30])).toBe("-1 to 30");
	expect(intervalText([1.234_5e-9, 1.239e-9])).toBe("1.2345e-9 to 1.239e-9");
	expect(intervalText([7, 7])).toBe("7");
});

it("rounds every interval outwards, by little, and keeps the value inside", async () => {
	const sized = fc.tuple(fc.double({ min: -10, max: 10, noNaN: true }), fc.integer({ min: -120, max: 40 }));
	const number = sized.map(([digits, exponent]) => digits * 10 ** exponent);
	await fc.assert(
		fc.property(number, fc.integer({ min: -17, max: 3 }), (low, exponent) => {
			const high = low + Math.abs(low) * 1.7 * 10 ** exponent;
			fc.pre(low < high);
			const [shownLow, shownHigh] = roundedInterval([low, high]);
			expect(shownLow).toBeLessThanOrEqual(low);
			expect(shownHigh).toBeGreaterThanOrEqual(high);
			expect(shownHigh - shownLow).toBeLessThanOrEqual(1.5 * (high - low));
			const value = roundedValue({ value: low, interval: [low, high] });
			expect(value >= shownLow && value <= shownHigh).toBe(true);
		}),
		{ numRuns: 2000 },
	);
});

it("keeps the digits of an exact result, without floating-point residue", () => {
	const results = [1_700_000_299.512_34, 0.1 + 0.2, 14.127_291_739_894_552, 2 ** 53, 1_600_001, -0, 1e-200];
	expect(results.map(roundedExact)).toEqual([
		1_700_000_299.512,
		0.3,
		14.127_291_74,
		2 ** 53,
		1_600_001,
		0,
		1e-200,
	]);
});

it("never understates a standard error", () => {
	expect([1.3501, 0.000_161, 1234.5, 0, 0.1 + 0.2].map(roundedSpread)).toEqual([1.4, 0.000_17, 1235, 0, 0.3]);
});

it("rounds each number of an answer by the interval or standard error beside it", () => {
	const answer = {
		mean: { value: 50.000_123_4, standardError: 0.000_161, interval: [49.999_807, 50.000_439] },
		rows: [{ share: 0.123_456, shareInterval: [0.101, 0.146], name: "a", exact: 1 / 3, unknown: null }],
		slope: { value: 1.234_567, standardError: 0.02 },
	};
	expect(roundedAnswer(answer)).toEqual({
		mean: { value: 50.000_12, standardError: 0.000_17, interval: [49.9998, 50.000_44] },
		rows: [{ share: 0.123, shareInterval: [0.101, 0.146], name: "a", exact: 0.333_333_333_3, unknown: null }],
		slope: { value: 1.235, standardError: 0.02 },
	});
});
