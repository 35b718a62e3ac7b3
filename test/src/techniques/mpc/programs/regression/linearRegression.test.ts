import { describe, expect, it } from "vitest";
import { linearRegression } from "#src/techniques/mpc/programs/regression/linearRegression.ts";
import { recordsOf } from "../../programJobs.ts";
import { runProgram, SETS_OF_SIXTEEN } from "../clearProgram.ts";
import { shippedRecords } from "../shippedRecords.ts";

const { description, sites } = await shippedRecords("breast-cancer", 3);
const target = { column: "concavity_mean", bounds: [0, 0.45] };
const question = {
	target,
	features: [
		{ column: "radius_mean", bounds: [5, 30] },
		{ column: "texture_mean", bounds: [5, 40] },
		{ column: "compactness_mean", bounds: [0, 0.35] },
	],
};
/** numpy.linalg.lstsq on the file, and the textbook's standard errors. */
const REFERENCE = {
	intercept: -0.133097,
	coefficients: [0.00677643, 0.000633776, 1.09198],
	standardErrors: [0.00043778, 0.00031841, 0.02844669],
	rSquared: 0.851931,
};

interface Table {
	readonly coefficients: readonly { readonly coefficient: number; readonly standardError: number }[];
	readonly rSquared: number;
}

describe("linear regression on shares", () => {
	it("has the coefficients, errors and fit of all records together", () => {
		const { result, rounds } = runProgram(linearRegression, question, sites, description);
		const { coefficients, rSquared } = result as Table;
		for (const [i, { coefficient, standardError }] of coefficients.entries()) {
			expect(coefficient / REFERENCE.coefficients[i]!).toBeCloseTo(1, 4);
			expect(standardError / REFERENCE.standardErrors[i]!).toBeCloseTo(1, 4);
		}
		expect(rSquared).toBeCloseTo(REFERENCE.rSquared, 3);
		expect(result).toMatchObject({ records: 569, intercept: expect.closeTo(REFERENCE.intercept, 3) });
		expect(rounds).toBeLessThanOrEqual(120);
	});

	it("has an answer where two columns tell the same, and none for few records", () => {
		const where = [{ column: "radius_mean", between: [0, 8] }];
		expect(runProgram(linearRegression, { ...question, where }, sites, description).result).toMatchObject({
			coefficients: null,
		});
		const features = [question.features[0], { column: "perimeter_mean", bounds: [40, 200] }];
		const { result } = runProgram(
			linearRegression,
			{ ...question, features, ridge: 0.1 },
			sites,
			description,
		);
		for (const { coefficient } of (result as Table).coefficients)
			expect(Math.abs(coefficient)).toBeLessThan(0.1);
		expect(result).toMatchObject({ warnings: [{ code: "fit.penalized" }] });
	});

	it.each([1, SETS_OF_SIXTEEN])(
		"is least squares for correlated columns, with roundings of %i sets",
		(sets) => {
			const features = [question.features[0], { column: "perimeter_mean", bounds: [40, 200] }];
			const { result } = runProgram(
				linearRegression,
				{ target, features },
				sites,
				description,
				undefined,
				sets,
			);
			// numpy.linalg.lstsq on the file. The first standard error is 0.0057.
			expect(result).toMatchObject({
				coefficients: [
					{ coefficient: expect.closeTo(-0.19975, 4) },
					{ coefficient: expect.closeTo(0.031258, 5) },
				],
				rSquared: expect.closeTo(0.84695, 4),
			});
			expect(result).not.toHaveProperty("warnings");
		},
	);

	it.each([1, SETS_OF_SIXTEEN])("names equal columns as collinear, with roundings of %i sets", (sets) => {
		const site = recordsOf(Array.from({ length: 10 }, (_, i) => [i, i]));
		const [a, b] = ["a", "b"].map((column) => ({ column, bounds: [0, 10] }));
		const labeled = {
			dataset: { ...site.dataset, labels: Float64Array.of(0, 2, 4, 6, 8, 10, 12, 14, 16, 18) },
			label: { kind: "number", column: "y" },
		} as const;
		const asked = { target: { column: "y", bounds: [0, 20] }, features: [a, b] };
		const { result } = runProgram(
			linearRegression,
			asked,
			[labeled, labeled, labeled],
			description,
			undefined,
			sets,
		);
		const [first, second] = (result as Table).coefficients;
		expect(first!.coefficient + second!.coefficient).toBeCloseTo(2, 5);
		expect(result).toMatchObject({
			warnings: expect.arrayContaining([expect.objectContaining({ code: "fit.collinear" })]),
		});
	});

	it("shows a result that an earlier version stored, and warns of its ridge", () => {
		const choice = linearRegression.schema.parse({
			name: "linear_regression",
			...question,
			features: [question.features[0]],
			ridge: 0.1,
		});
		const variances = [2n ** 18n * 100n ** 2n, 2n ** 18n * 100n ** 2n];
		const outputs = {
			enough: [1n],
			records: [100n],
			sums: [0n, 0n],
			variances,
			slopes: [2n ** 17n],
			spreads: [2n ** 18n],
			explained: [2n ** 16n],
		};
		const opened = { outputs, contributors: 3, organizations: [], deviation: () => 0 };
		expect(linearRegression.result(choice, opened, description)).toMatchObject({
			coefficients: [{ coefficient: expect.closeTo((0.5 * 0.45) / 25, 9), standardDeviation: 6.25 }],
			warnings: [{ code: "fit.penalized" }],
		});
	});

	it("says what noise leaves open where the job has a promise", () => {
		const { result } = runProgram(linearRegression, question, sites, description, 2 ** 18);
		for (const [i, { coefficient, standardError }] of (result as Table).coefficients.entries()) {
			expect(Math.abs(coefficient - REFERENCE.coefficients[i]!)).toBeLessThan(4 * standardError);
			expect(standardError).toBeGreaterThan(0);
		}
	});

	it("refuses a target that explains itself", () => {
		expect(() => runProgram(linearRegression, { target, features: [target] }, sites, description)).toThrow();
	});
});
