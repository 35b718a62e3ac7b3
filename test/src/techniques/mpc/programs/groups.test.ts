import { describe, expect, it } from "vitest";
import { groupBy, histogram } from "#src/techniques/mpc/programs/statistics/groupBy.ts";
import { mean, variance } from "#src/techniques/mpc/programs/statistics/mean.ts";
import { sum } from "#src/techniques/mpc/programs/statistics/sum.ts";
import { type Person, peopleRecords, population } from "../../queries/recordsForTests.ts";
import { runProgram } from "./clearProgram.ts";

const people = population(300);
const sites = [people.slice(0, 50), people.slice(50, 60), people.slice(60)].map((some) =>
	peopleRecords(some),
);
const ofAges = { column: "age", bounds: [0, 100] };
const total = (some: readonly Person[], value: (person: Person) => number) =>
	some.reduce((so, one) => so + value(one), 0);
const meanOf = (some: readonly Person[]) => total(some, ({ age }) => age) / some.length;
const varianceOf = (some: readonly Person[]) =>
	total(some, ({ age }) => (age - meanOf(some)) ** 2) / some.length;

describe("sums on shares", () => {
	it("are those of all records together", () => {
		expect(runProgram(sum, ofAges, sites).result).toEqual({
			sum: expect.closeTo(
				total(people, ({ age }) => age),
				2,
			),
		});
		expect(runProgram(mean, ofAges, sites).result).toEqual({
			mean: expect.closeTo(meanOf(people), 4),
			records: 300,
		});
		expect(runProgram(variance, ofAges, sites).result).toEqual({
			variance: expect.closeTo(varianceOf(people), 2),
			mean: expect.closeTo(meanOf(people), 4),
			records: 300,
		});
	});

	it("open nothing of fewer records than they must be", () => {
		const where = [{ column: "age", between: [18, 18] }];
		const few = people.filter(({ age }) => age === 18).length;
		for (const program of [sum, mean, variance]) {
			const { result, outputs } = runProgram(
				program as typeof mean,
				{ ...ofAges, where, minimumRecords: few + 1 },
				sites,
			);
			expect(result).toEqual({ [program.name]: null, fewerRecordsThan: few + 1 });
			expect(
				Object.values(outputs)
					.flat()
					.every((value) => value === 0n),
			).toBe(true);
			const enough = runProgram(program as typeof mean, { ...ofAges, where, minimumRecords: few }, sites);
			expect(enough.result).not.toHaveProperty("fewerRecordsThan");
		}
	});

	it("tell what noise leaves open where the job has a promise", () => {
		const { result, outputs } = runProgram(mean, ofAges, sites, undefined, 2 ** 20);
		expect(outputs).not.toHaveProperty("enough");
		expect(result).toMatchObject({ mean: { standardError: expect.closeTo((50 * Math.sqrt(3)) / 300, 1) } });
	});
});

describe("groups on shares", () => {
	it("are counted, small ones hidden", () => {
		const by = [
			{ column: "group", categories: ["a", "b", "c"] },
			{ column: "age", edges: [18, 19, 89] },
		];
		const { result } = runProgram(histogram, { by, minimumRecords: 3 }, sites);
		const expected = ["a", "b", "c"].flatMap((group) =>
			[[18, 18, "[18, 19)"] as const, [19, 89, "[19, 89]"] as const].map(([least, largest, age]) => {
				const { length } = people.filter(
					(one) => one.group === group && one.age >= least && one.age <= largest,
				);
				return { group, age, records: length < 3 ? null : length };
			}),
		);
		expect(result).toEqual({ groups: expected, fewerRecordsThan: 3 });
		expect(expected.some(({ records }) => records === null)).toBe(true);
	});

	// The bins hold ages 0, 1, 2 and so on.
	it.each([
		["20 30 1", "20 - -"],
		["9 20 0 30 0", "- 20 - - -"],
		["4 20 5 10 30", "- 20 - 10 -"],
		["4 20 6 10 30", "- 20 - 10 30"],
		["0 20 30", "- 20 30"],
		["10 1", "- -"],
		["3 2", "- -"],
	])("of the sizes %s show %s, so that no total reveals a small one", (sizes, shown) => {
		const counts = sizes.split(" ").map(Number);
		const some = counts.flatMap((count, age) => Array<Person>(count).fill({ ...people[0]!, age }));
		const own = [0, 1, 2].map((site) => peopleRecords(some.filter((_, row) => row % 3 === site)));
		const by = [{ column: "age", edges: [...counts.keys(), counts.length] }];
		const isShown = shown.split(" ").map((text) => text !== "-");

		for (const [program, keys] of [
			[histogram, { by }],
			[groupBy, { by, ...ofAges }],
		] as const) {
			const { result, outputs } = runProgram(program as typeof groupBy, keys, own);
			const { groups, warnings = [] } = result as {
				groups: { records: null }[];
				warnings?: { code: string }[];
			};
			expect(groups.map(({ records }) => records ?? "-").join(" ")).toBe(shown);
			expect(warnings.some(({ code }) => code === "mpc.closed_group")).toBe(
				counts.some((count, at) => count >= 10 && !isShown[at]),
			);
			for (const [name, values] of Object.entries(outputs))
				if (name !== "enough") expect(values.filter((value, at) => value && !isShown[at])).toEqual([]);
		}
	});

	// The rows are the groups a, b and c.
	it.each([
		["1 20 20, 20 20 20, 20 20 20", "- 20 -, 20 20 20, - 20 -"],
		["20 20 20, 20 20 20, 20 20 9", "20 20 20, 20 - -, 20 - -"],
		["4 20 20, 20 6 20, 20 20 20", "- 20 -, 20 - -, - - -"],
		["0 20 20, 20 20 10, 20 0 20", "- 20 20, 20 20 10, 20 - 20"],
		["1 0 0, 0 20 0, 0 0 20", "- - -, - 20 -, - - -"],
	])("of the table %s show %s, so that no margin reveals a small one", (sizes, shown) => {
		const categories = ["a", "b", "c"];
		const some = sizes
			.split(", ")
			.flatMap((row, at) =>
				row
					.split(" ")
					.flatMap((count, age) => Array(Number(count)).fill({ ...people[0]!, group: categories[at], age })),
			);
		const own = [0, 1, 2].map((site) => peopleRecords(some.filter((_, row) => row % 3 === site)));
		const by = [
			{ column: "group", categories },
			{ column: "age", edges: [0, 1, 2, 3] },
		];
		const { groups } = runProgram(histogram, { by }, own).result as { groups: { records: null }[] };
		expect(groups.map(({ records }) => records ?? "-").join(" ")).toBe(shown.replaceAll(",", ""));
	});

	it("have means and deviations", () => {
		const by = [{ column: "group", categories: ["a", "b", "c"] }];
		expect(runProgram(groupBy, { by, ...ofAges }, sites).result).toEqual({
			groups: ["a", "b", "c"].map((group) => {
				const some = people.filter((one) => one.group === group);
				return {
					group,
					records: some.length,
					mean: expect.closeTo(meanOf(some), 4),
					standardDeviation: expect.closeTo(Math.sqrt(varianceOf(some)), 4),
				};
			}),
			fewerRecordsThan: 10,
		});
	});
});
