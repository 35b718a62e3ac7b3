import { describe, expect, test } from "vitest";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { encodeCells } from "#src/privacy/kernel/encodeCells.ts";
import type { CellSum } from "#src/privacy/kernel/sumCells.ts";
import { grainFor, MAX_SUMMED_ROWS } from "#src/techniques/queries/grain.ts";
import { withRoomFor } from "#src/techniques/queries/local.ts";
import type { QueryPasses } from "#src/techniques/queries/passes.ts";
import { planQuery, type QueryPlan } from "#src/techniques/queries/plan.ts";
import { answerIn, answerState } from "#src/techniques/queries/queryRound.ts";
import { parseQuerySpec, type QuerySpec } from "#src/techniques/queries/spec.ts";
import { streamedSums } from "#src/techniques/queries/streamedSums.ts";
import { planJob } from "../../catalog/jobPlan.ts";
import { repeated, repeatedCells, sitesOf, wideTotal } from "../wideSumsForTests.ts";
import { contributeToQuery, localQuery } from "./contribution.ts";
import { population } from "./recordsForTests.ts";
import { VISITS, visitSource } from "./visitsForTests.ts";

const PRIVACY = { epsilon: 1, delta: 1e-10 };
const PEOPLE = population(101);
const COPIES = 99_009_899;
const AGE = { column: "age", bounds: [0, 100] };
const ages = PEOPLE.map(({ age }) => age).sort((a, b) => a - b);
const MEAN = ages.reduce((sum, age) => sum + age) / ages.length;
const VARIANCE = ages.reduce((sum, age) => sum + (age - MEAN) ** 2, 0) / ages.length;

function sumsOf(spec: QuerySpec, rows = 1): Promise<CellSum> {
	return streamedSums(visitSource(PEOPLE.map((one) => new Array(rows).fill(one))), VISITS, spec, {
		memoryMiB: 16,
	});
}

const near = (value: number, digits: number) => ({ value: expect.closeTo(value, digits) });
/** An estimate whose interval covers the rounding of every value. */
const covering = (total: number) => ({
	interval: expect.toSatisfy(([low, high]) => low < total && total < high && high - low < 2e-5 * total),
});

describe.each<[object, (rows: number) => object]>([
	[{ kind: "count" }, (rows) => ({ count: near(rows, -3) })],
	[{ kind: "sum", ...AGE }, (rows) => ({ sum: covering(rows * MEAN) })],
	[{ kind: "sum", column: "age", bounds: [-7, -3] }, (rows) => ({ sum: near(-3 * rows, -8) })],
	[{ kind: "mean", ...AGE }, (rows) => ({ estimate: near(MEAN, 3), records: near(rows, -3) })],
	[{ kind: "variance", ...AGE }, () => ({ estimate: near(VARIANCE, 1) })],
	[{ kind: "quantiles", ...AGE, fractions: [0.5] }, () => ({ quantiles: [near(ages[50]!, 0)] })],
])("%j over ten billion records or persons a site", (question, expected) => {
	test.each([
		[10, 1],
		[10, 3],
		[40, 1],
	])("among %i sites, with %i rows each", async (sites, rows) => {
		const query = {
			...question,
			privacy: { ...PRIVACY, ...(rows > 1 && { unit: "person", rowsPerPerson: rows }) },
		};
		const job = checkAnyJob({ name: "wide", technique: "query", data: { set: "visits" }, query });
		const { planned, passes } = planJob(resolveSpecification(job, VISITS), {
			...sitesOf(sites),
			largestSize: 1e10,
		});
		const [spec, plan] = [parseQuerySpec(query), planned as QueryPlan];
		const sums = repeatedCells(await sumsOf((passes as QueryPasses).query, rows), COPIES);
		const sum = wideTotal(Array.from({ length: sites }, () => contributeToQuery(sums, spec, plan).vector));
		expect(answerIn(answerState(spec, plan, sum, sites))).toMatchObject(
			expected(sites * rows * PEOPLE.length * COPIES),
		);
	});

	test.each([PRIVACY, { epsilon: 1 }])("locally, with %j", async (privacy) => {
		const spec = withRoomFor(parseQuerySpec({ ...question, privacy }), 1e10);
		const sums = repeatedCells(await sumsOf(spec), COPIES);
		expect(localQuery(spec).answer(sums)).toMatchObject(expected(PEOPLE.length * COPIES));
	});
});

test("sums that large would be inexact without a grain", () => {
	expect([2 ** 31, 2 ** 31 + 1, 1e10].map(grainFor)).toEqual([1, 2, 8]);
	expect(() => repeated(Float64Array.of(2 ** 22 - 1), 1e10 - 1)).toThrow();
	repeated(Float64Array.of(2 ** 22 - grainFor(1e10)), 1e10 - 1);
});

test("sums above 2^53 steps are rounded to units as BigInt rounds them", async () => {
	const sums = Float64Array.from({ length: 16 }, (_, i) => (-1) ** i * (2 ** 55 + 8 * (i >> 1)));
	const cells = { ...(await sumsOf(parseQuerySpec({ kind: "count", privacy: PRIVACY }))), totals: sums };
	const { integers } = encodeCells(cells, { scale: 2 ** 17, coordinateBound: 2 ** 52 }, false);
	expect(Array.from(integers, BigInt)).toEqual(Array.from(sums, (sum) => (BigInt(sum) + 16n) >> 5n));
});

test("each limit holds at its edge", () => {
	const count = (keys = {}) => parseQuerySpec({ kind: "count", privacy: PRIVACY, ...keys });
	expect(planQuery(count({ maximumRecordsPerSite: 2e10 }), sitesOf(1024)).isCoarse).toBeUndefined();
	expect(() => count({ maximumRecordsPerSite: 2e10 + 1 })).toThrow(/maximumRecordsPerSite/);
	const declared = (largestSize: number, sites = 10) =>
		planQuery(count(), { ...sitesOf(sites), largestSize });
	expect(declared(1e10, 5000).encoding.modulusBits).toBe(64);
	expect(declared(MAX_SUMMED_ROWS).encoding.modulusBits).toBe(64);
	expect(() => declared(MAX_SUMMED_ROWS + 1)).toThrow(/smaller dataset/);
	expect(() => declared(MAX_SUMMED_ROWS, 1000)).toThrow(/does not fit 64-bit sums/);
	expect(localQuery(withRoomFor(count(), MAX_SUMMED_ROWS)).mechanism).toBe("discrete Gaussian");
	expect(() => withRoomFor(count(), MAX_SUMMED_ROWS + 1)).toThrow(/Nothing was charged/);
});
