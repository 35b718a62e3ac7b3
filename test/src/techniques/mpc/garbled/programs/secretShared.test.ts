import { describe, expect, it } from "vitest";
import {
	largestGroupsUnderMpc,
	largestSiteUnderMpc,
} from "#src/techniques/mpc/garbled/programs/secretShared.ts";
import { peopleRecords, population } from "#test/src/techniques/queries/recordsForTests.ts";
import { runProgram } from "../../programs/clearProgram.ts";

const people = population(300);
const sites = [people.slice(0, 100), people.slice(100, 140), people.slice(140, 240), people.slice(240)].map(
	(some) => peopleRecords(some),
);
const ofAges = { column: "age", bounds: [0, 100] };

describe("the largest organizations on shares", () => {
	const largest = (written: object) => runProgram(largestSiteUnderMpc, written, sites).result;

	it("are all that have the same, and are none where all have too few records", () => {
		expect(largest({})).toEqual({ largest: ["site 0", "site 2"] });
		expect(largest({ minimumRecords: 101 })).toEqual({ largest: [] });
	});

	it("are those with the largest mean of a column", () => {
		const means = [
			people.slice(0, 100),
			people.slice(100, 140),
			people.slice(140, 240),
			people.slice(240),
		].map((some) => some.reduce((sum, { age }) => sum + age, 0) / some.length);
		const expected = `site ${means.indexOf(Math.max(...means))}`;
		expect(largest({ compared: { measure: "mean", ...ofAges } })).toEqual({ largest: [expected] });
	});

	it("need two to be compared", () => {
		expect(() => runProgram(largestSiteUnderMpc, {}, sites.slice(0, 1))).toThrow(/Only one organization/);
	});
});

describe("the largest groups on shares", () => {
	const categories = ["a", "b", "c"];
	const by = [{ column: "group", categories }];
	const counts = categories
		.map((group) => ({ group, count: people.filter((one) => one.group === group).length }))
		.filter(({ count }) => count > 0)
		.sort((a, b) => b.count - a.count);

	it("are told in order, and nothing else of them", () => {
		const { result, outputs } = runProgram(largestGroupsUnderMpc, { by, top: 2 }, sites);
		expect(result).toEqual({
			largest: counts.slice(0, 2).map(({ group }) => ({ group })),
			fewerRecordsThan: 10,
		});
		expect(Object.keys(outputs).sort()).toEqual(["group/0", "group/1", "isTold/0", "isTold/1"]);
	});

	it("leave out groups with too few records", () => {
		const minimumRecords = (counts[0]?.count ?? 0) + 1;
		const { result } = runProgram(largestGroupsUnderMpc, { by, top: 3, minimumRecords }, sites);
		expect(result).toEqual({ largest: [], fewerRecordsThan: minimumRecords });
	});

	it("are no more than can be compared in pairs", () => {
		const many = [{ column: "age", edges: Array.from({ length: 102 }, (_, i) => i) }];
		expect(() => runProgram(largestGroupsUnderMpc, { by: many }, sites)).toThrow(/at most 100 groups/);
	});
});
