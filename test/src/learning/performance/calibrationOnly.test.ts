/** Sums of higher powers than squares are dominated by one outlier, and so reveal its value. */
import { expect, it } from "vitest";
import { measureRegressionErrors } from "#src/learning/performance/regression.ts";

/** Returns the totals of all passes over 50 rows, of which the first has this error. */
function listTotals(error: number, isCalibrationOnly: boolean): number[] {
	const statistic = measureRegressionErrors(isCalibrationOnly);
	const totals: number[] = [];
	for (let step = statistic.next(); !step.done;) {
		const sums = new Float64Array(step.value.length);
		const add = step.value.open(sums);
		for (let row = 0; row < 50; row++) {
			const outcome = row / 10 + (row === 0 ? error : Math.sin(row));
			add({
				predictions: Float64Array.of(row / 10),
				outcome,
				time: 0,
				entry: 0,
				score: 0,
				weight: 1,
				endsUnit: true,
			});
		}
		totals.push(...sums);
		step = statistic.next(sums);
	}
	return totals;
}

/** The third difference of a polynomial of degree two is zero. */
function findLargestThirdDifference(isCalibrationOnly: boolean): number {
	const [a, b, c, d] = [10, 20, 30, 40].map((error) => listTotals(error, isCalibrationOnly));
	return Math.max(...a!.map((first, i) => Math.abs(d![i]! - 3 * c![i]! + 3 * b![i]! - first)));
}

it("the calibration of a regression sums no higher power of an error than its square", () => {
	expect(findLargestThirdDifference(true)).toBeLessThan(1e-6);
	expect(findLargestThirdDifference(false)).toBeGreaterThan(1000);
});
