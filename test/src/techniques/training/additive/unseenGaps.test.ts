import { expect, it } from "vitest";
import { phaseOf } from "#src/techniques/training/job/additiveChoice.ts";
import { batchOf, drawsOf, fitted, jobOf, mean, predictions } from "./fitting.ts";

const OTHER = { name: "x", kind: "number", bounds: [-5, 5], missing: 0 };
const LABEL = { column: "y", kind: "number", bounds: [-10, 10] };
const KEYS = { model: { kind: "additive", cells: 128 }, training: { rounds: 50 } };
const LISTED = { kind: "category", values: ["a", "b"] };

/** Trains without missing values, and returns how far emptying the column moves the mean prediction. */
async function shiftOf(column: object, codeAndEffect: (row: number) => [number, number], voidPhase?: string) {
	const job = jobOf([{ name: "c", ...column }, OTHER], LABEL, KEYS);
	const { normal } = drawsOf(1);
	const rows = Array.from({ length: 1000 }, (_, row) => {
		const [[code, effect], x] = [codeAndEffect(row), normal()];
		return [code, x, effect + x + 0.3 * normal()];
	});
	const isVoid = (round: number) => phaseOf(job.schedule, round) === voidPhase;
	const { parameters } = fitted(job, batchOf(job, rows), { sigma: 3, seed: 2, isVoid });
	const meanOf = async (some: number[][]) =>
		10 * mean(await predictions(job, parameters, batchOf(job, some)));
	return Math.abs((await meanOf(rows.map((row) => row.with(0, Number.NaN)))) - (await meanOf(rows)));
}

it("gives a missing value the mean effect of unlisted codes, if those are common", async () => {
	const shift = await shiftOf({ ...LISTED, codes: true }, (i) => (i % 3 ? [i % 2, 0] : [-2 - (i % 7), 4]));
	expect(shift).toBeCloseTo(4 - 4 / 3, 0);
});

it("neutralizes a missing value in a category with codes and no list", async () => {
	const column = { kind: "category", values: [], codes: true };
	expect(await shiftOf(column, (i) => [-2 - (i % 30), 2 * (i % 2)])).toBeLessThan(0.3);
});

it("neutralizes a missing value in a number with codes", async () => {
	const column = { kind: "number", bounds: [0, 5000], missing: 0, codes: true };
	expect(await shiftOf(column, (i) => (i % 5 ? [160 * (i % 25), 0] : [4 * i + 1, 4]))).toBeLessThan(0.3);
});

it("gives a missing value the unweighted mean of the categories, if their shares were not measured", async () => {
	expect(await shiftOf(LISTED, (i) => (i % 10 ? [0, 0] : [1, 4]), "means")).toBeCloseTo(2 - 0.4, 0);
});
