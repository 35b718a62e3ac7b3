import { describe, expect, it } from "vitest";
import { correlation } from "#src/techniques/mpc/programs/regression/correlation.ts";
import { type Person, peopleRecords, population } from "#test/src/techniques/queries/recordsForTests.ts";
import { recordsOf } from "../../programJobs.ts";
import { runProgram } from "../clearProgram.ts";

const people = population(400).map((one, i) => ({ ...one, income: one.income + 3000 * ((i * 7) % 5) }));
const sites = [people.slice(0, 50), people.slice(50, 60), people.slice(60)].map((some) =>
	peopleRecords(some),
);
const columns = [
	{ column: "age", bounds: [0, 100] },
	{ column: "income", bounds: [0, 30_000] },
];

function pearson(some: readonly Person[]): number {
	const mean = (value: (one: Person) => number) =>
		some.reduce((sum, one) => sum + value(one), 0) / some.length;
	const [age, income] = [mean((one) => one.age), mean((one) => one.income)];
	const covariance = mean((one) => (one.age - age) * (one.income - income));
	return (
		covariance / Math.sqrt(mean((one) => (one.age - age) ** 2) * mean((one) => (one.income - income) ** 2))
	);
}

describe("correlation on shares", () => {
	it("is that of all records together", () => {
		const { result, rounds } = runProgram(correlation, { columns }, sites);
		expect(result).toEqual({
			correlations: [{ columns: ["age", "income"], correlation: expect.closeTo(pearson(people), 3) }],
		});
		expect(rounds).toBeLessThanOrEqual(45);
	});

	it("is unknown for a column that never changes, and hidden for few records", () => {
		const where = [{ column: "age", between: [18, 18] }];
		expect(runProgram(correlation, { columns, where, minimumRecords: 1 }, sites).result).toMatchObject({
			correlations: [{ correlation: null }],
			warnings: [{ code: "mpc.constant_column", message: expect.stringContaining("in age") }],
		});
		expect(runProgram(correlation, { columns, where }, sites).result).toEqual({
			correlations: null,
			fewerRecordsThan: 10,
		});
	});

	it("is accurate for narrow data in wide bounds, and warns before it loses its third digit", () => {
		const equalColumns = recordsOf([0, 0, 0, 1].map((value) => [value, value]));
		const within = (bound: number) => {
			const wide = ["a", "b"].map((column) => ({ column, bounds: [-bound, bound] }));
			const sites = [equalColumns, equalColumns, equalColumns];
			return runProgram(correlation, { columns: wide, maximumRecordsPerSite: 4 }, sites).result;
		};
		expect(within(1000)).toEqual({ correlations: [{ columns: ["a", "b"], correlation: 1 }] });
		expect(within(20_000)).toMatchObject({ warnings: [{ code: "mpc.wide_bounds" }] });
	});

	it("says what noise leaves open where the job has a promise", () => {
		const { result } = runProgram(correlation, { columns }, sites, undefined, 2 ** 20);
		const [{ correlation: told }] = (
			result as { correlations: [{ correlation: { value: number; standardError: number } }] }
		).correlations;
		expect(Math.abs(told.value - pearson(people))).toBeLessThan(3 * told.standardError);
		expect(told.standardError).toBeLessThan(0.2);
	});

	it("warns where the noise outweighs a variance", () => {
		const { result } = runProgram(correlation, { columns }, sites, undefined, 2 ** 24);
		expect(result).toMatchObject({ warnings: [{ code: "privacy.noise_dominates" }] });
	});
});
