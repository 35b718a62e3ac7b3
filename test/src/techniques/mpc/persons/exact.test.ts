import { describe, expect, it } from "vitest";
import { disclosureOf, techniqueOf } from "#src/catalog/techniques.ts";
import { warningsIn } from "#src/jobs/results/answerWarnings.ts";
import { ALL_PROGRAMS } from "#src/techniques/mpc/allPrograms.ts";
import { ALL_GARBLED_PROGRAMS } from "#src/techniques/mpc/garbled/allPrograms.ts";
import { CAP, PRIVATE, programJob } from "../programJobs.ts";
import {
	circuitOf,
	inputNames,
	inputsOf,
	planOf,
	prepared,
	VISITS,
	type Visit,
	visits,
	WHO,
} from "./personJobs.ts";

type Protocol = "secret_sharing" | "garbled_circuits";
const job = (name: string, keys: object = {}, protocol: Protocol = "secret_sharing", data: object = {}) =>
	programJob(name, protocol, { data: { ...VISITS, ...data } }, keys);

/** 36 rows in one group. */
const rowsOfPersons = (persons: number) => visits(36, (i) => [i % persons, i % 11, (7 * i) % 10, 1]);
const MEAN = { compared: { measure: "mean", column: "a", bounds: [0, 10] } };

describe("the minimum counts persons, at its edge", () => {
	it.each<[string, Protocol, object, object]>([
		["sum", "secret_sharing", {}, { sum: null }],
		["mean", "secret_sharing", {}, { mean: null }],
		["variance", "secret_sharing", {}, { variance: null }],
		["histogram", "secret_sharing", {}, { groups: [{ records: null }, { records: null }] }],
		["group_by", "secret_sharing", {}, { groups: [{ records: null }, { records: null }] }],
		["correlation", "secret_sharing", {}, { correlations: null }],
		["linear_regression", "secret_sharing", {}, { coefficients: null }],
		["largest_site", "secret_sharing", {}, { largest: [] }],
		["largest_groups", "secret_sharing", {}, { largest: [] }],
		["largest_site", "garbled_circuits", MEAN, { largest: [] }],
		["largest_groups", "garbled_circuits", {}, { largest: [] }],
		["median", "garbled_circuits", {}, { median: null }],
		["extremes", "garbled_circuits", {}, { largest: null }],
	])("%s with %s", { tags: "slow" }, async (name, protocol, keys, withheld) => {
		const run = prepared(job(name, keys, protocol));
		expect(await run(rowsOfPersons(9))).toMatchObject(withheld);
		expect(await run(rowsOfPersons(10))).not.toMatchObject(withheld);
	});

	it("in each group and over all organizations, while the result uses all rows", async () => {
		const run = prepared(job("group_by"));
		const rows = (first: number, others: number) =>
			visits(26 + 2 * others, (i) => [first + (i % (i < 26 ? 5 : others)), 4, 0, Number(i < 26)]);
		expect(await run(rows(0, 0), rows(5, 0))).toMatchObject({
			groups: [{ records: null }, { records: 52, mean: expect.closeTo(4, 9) }],
			minimumCounts: "persons",
		});
		expect(await run(rows(0, 5), rows(5, 5))).toMatchObject({ groups: [{ records: 20 }, { records: 52 }] });
		// The 18 rows of 9 persons would follow from the total and the other group.
		expect(await run(rows(0, 5), rows(5, 4))).toMatchObject({
			groups: [{ records: null }, { records: null }],
		});
	});

	it("on both sides of a quantile", { tags: "slow" }, async () => {
		const run = prepared(job("quantiles", { fractions: [0.5], minimumRecords: 2 }));
		// The median is 5, and its 11 rows belong to `persons` persons. Everybody else is on one side.
		const median = async (persons: number, others: number) => {
			const rows = [
				...visits(11, (i) => [i % persons, 5, 0, 0]),
				...visits(9, (i) => [10 + i, others, 0, 0]),
			];
			return ((await run(rows)).quantiles as { value: number | null }[])[0]!.value;
		};
		for (const others of [1, 9]) {
			expect(await median(1, others)).toBeNull();
			expect(await median(2, others)).toBeCloseTo(5, 2);
		}
	});

	it("among those at risk, and in each group of the log-rank test", { tags: "slow" }, async () => {
		const by = { column: "b", categories: [0, 1] };
		const run = prepared(job("survival", { until: 65, step: 65, by, minimumRecords: 3 }));
		// Persons from 2 on leave at time 0, with all their rows.
		const control = visits(12, (i) => [i % 4, i % 4 < 2 ? 9 : 0, 0, 1]);
		const treated = (persons: number) => visits(12, (i) => [10 + (i % persons), i % 2 === 0 ? 0 : 5, 1, 1]);
		expect(await run(control, treated(2))).toMatchObject({
			curve: [
				{ "b = 0": 0.5, "b = 1": null },
				{ "b = 0": null, "b = 1": null },
			],
			logRank: null,
		});
		const answer = await run(control, treated(3));
		expect(answer).toMatchObject({
			curve: [{ "b = 1": 0.5 }, { "b = 1": 0 }],
			logRank: { pValue: expect.any(Number) },
		});
		expect(warningsIn(answer).map(({ code }) => code)).toContain("fit.dependent_rows");
	});
});

it("sizes an exact job for rows, and says what its minimum counts", () => {
	const spec = job("mean");
	const own = { description: spec.data.description, trainingRows: 8, heldOutRows: 2, submitted: false };
	expect(techniqueOf(spec).unfit(spec, { ...own, publicRows: CAP })).toBeUndefined();
	expect(techniqueOf(spec).unfit(spec, { ...own, publicRows: CAP + 1 })?.code).toBe("policy.many_records");
	expect(disclosureOf(spec).items[0]!.what).toContain("the minimum counts persons");
});

it("validates the inputs that count persons among three parties", { tags: "slow" }, () => {
	for (const name of ["histogram", "quantiles", "survival", "correlation", "largest_groups"]) {
		const spec = job(name, name === "survival" ? { until: 65, step: 65 } : {});
		expect(circuitOf(spec).instructions.filter((one) => one.op === "input" && !one.range)).toEqual([]);
		expect(() => techniqueOf(spec).plan(spec, { ...WHO, participants: 3, corruption: 1 })).not.toThrow();
	}
});

describe("training", () => {
	const sharedRows = async (name: string, kinds: string[], rows: Visit[]) => {
		const spec = job(name, { features: [{ column: "a", bounds: [-1, 1] }], solver: "descent", steps: 1 });
		const inputs = await inputsOf(spec, planOf(spec), inputNames(circuitOf(spec)), rows);
		return kinds.map((kind) => [...inputs[kind]!].filter((_, i, all) => i % 2 === 0 && all[i + 1] !== 0));
	};

	it("keeps each person on one side of the split, and drops no row of a full dataset", async () => {
		const rows = visits(CAP, (i) => [i % 13, (i % 13) / 16, 0, i % 2]);
		const [training, testing] = await sharedRows("logistic_regression", ["training", "testing"], rows);
		expect(testing!.length).toBeGreaterThanOrEqual(6);
		expect(training!.length + testing!.length).toBe(CAP);
		expect(new Set(training).isDisjointFrom(new Set(testing))).toBe(true);
	});

	it("scores rows in the order of the file", async () => {
		const [scored] = await sharedRows(
			"scoring",
			["scored"],
			visits(6, (i) => [i % 2, i / 4096, 0, 0]),
		);
		expect(scored).toEqual([0, 1, 2, 3, 4, 5]);
	});
});

describe("cohorts and derived columns", () => {
	const ratio = { expression: "a / b", bounds: [0, 10] };
	const rows = visits(36, (i) => [i % 18, i % 9, i % 3, i % 2]);

	it("skip a derived null like a missing value, beside an empty cohort", async () => {
		const ratios = rows.filter(([, a, b]) => a > 0 && b > 0).map(([, a, b]) => a / b);
		const mean = expect.closeTo(ratios.reduce((sum, one) => sum + one) / ratios.length, 4);
		const data = { ...VISITS, where: "a > 0", derive: { ratio } };
		const outside = visits(5, (i) => [i, 0, 1, 0]);
		const exact = prepared(programJob("mean", "secret_sharing", { data }, { column: "ratio" }));
		expect(await exact(rows, outside)).toMatchObject({ mean, records: ratios.length });
		const privacy = { ...PRIVATE, epsilon: 100, unit: "person", rowsPerPerson: 2 };
		const noised = prepared(programJob("mean", "secret_sharing", { data, privacy }, { column: "ratio" }));
		expect(await noised(rows, outside)).toMatchObject({ mean: { value: mean } });
	});

	it("can single out a record despite the minimum, which the statement then does not promise", async () => {
		const derive = { one: { expression: "case when a = 99 then b else 0 end", bounds: [0, 10] } };
		const spec = job("sum", { column: "one" }, "secret_sharing", { derive });
		expect(await prepared(spec)([...rows, [99, 99, 7, 0]])).toMatchObject({ sum: expect.closeTo(7, 6) });
		const { items } = disclosureOf(spec);
		expect(items.map(({ id }) => id)).toContain("chosen_cohort");
		expect(items[0]!.protection).toEqual({ kind: "exact" });
		expect(items[0]!.what).not.toContain("minimum");
	});

	it("leave the minimum in the statement if the job only selects rows", () => {
		const { items } = disclosureOf(job("sum", {}, "secret_sharing", { where: "a > 0" }));
		expect(items[0]!.protection).toEqual({ kind: "exact", minimumRecords: 10 });
		expect(items.find(({ id }) => id === "above_cap")!.what).toContain("whether the job's cohort has more");
	});

	it("impute a derived null in a model, and mark it", async () => {
		const data = { derive: { ratio: { ...ratio, missing: 10 } }, features: ["ratio"] };
		const spec = job("scoring", { solver: "descent", steps: 1 }, "secret_sharing", data);
		const { scored } = await inputsOf(
			spec,
			planOf(spec),
			["scored"],
			[
				[1, 5, 0, 0],
				[2, 5, 1, 0],
			],
		);
		expect([...scored!.subarray(0, 6)].map((value) => value / 4096)).toEqual([1, 1, 1, 0, 0, 1]);
	});

	it.each([
		...ALL_PROGRAMS.map(({ name }) => [name, "secret_sharing"] as const),
		...ALL_GARBLED_PROGRAMS.map(({ name }) => [name, "garbled_circuits"] as const),
	])("give %s with %s inputs of the same lengths if the cohort is empty", async (name, protocol) => {
		const spec = job(name, {}, protocol, { where: "a > 0" });
		const names = protocol === "secret_sharing" ? inputNames(circuitOf(spec)) : [];
		const lengths = async (own: Visit[]) => {
			const inputs = await inputsOf(spec, { stage: { noise: [] } } as never, names, own);
			expect(Object.values(inputs).every((values) => values.every(Number.isSafeInteger))).toBe(true);
			return Object.entries(inputs).map(([input, values]) => [input, values.length]);
		};
		expect(await lengths([[1, 0, 0, 0]])).toEqual(await lengths(rows));
	});
});
