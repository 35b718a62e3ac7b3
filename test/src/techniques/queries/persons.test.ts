import * as fc from "fast-check";
import { afterEach, describe, expect, it } from "vitest";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { disclosureOf, traitsOf } from "#src/catalog/techniques.ts";
import { VALUE_STEPS } from "#src/privacy/kernel/cells.ts";
import { type Mechanism, setRecorder } from "#src/privacy/mechanisms/recording.ts";
import { releaseCaveats, withCaveats } from "#src/techniques/queries/caveats.ts";
import { planQuery } from "#src/techniques/queries/plan.ts";
import { presentQuery } from "#src/techniques/queries/presentation.ts";
import type { QueryRecords } from "#src/techniques/queries/records.ts";
import { parseQueryRelease, releaseQueries } from "#src/techniques/queries/release.ts";
import { largestRowCount, rowCountCell } from "#src/techniques/queries/rowCounts.ts";
import { parseQuerySpec, type QuerySpec } from "#src/techniques/queries/spec.ts";
import { streamedSums, sumRecords } from "#src/techniques/queries/streamedSums.ts";
import { seededWords } from "../../data/seededWords.ts";
import { localQuery, queryLocalVector } from "./contribution.ts";
import { peopleRecords, population, type Person as Row } from "./recordsForTests.ts";
import { VISITS, visitSource } from "./visitsForTests.ts";

const who = { participants: 3, corruption: 0, minimumSurvivors: 3, largestSize: 1000 };
const age = { column: "age", bounds: [0, 100] };
const groups = { column: "group", categories: ["a", "b", "c"] };
const decades = { column: "age", edges: [0, 10, 20, 30, 40, 50, 60, 70, 80, 90, 100] };
const SCALARS = [
	{ kind: "count" },
	{ kind: "sum", ...age },
	{ kind: "mean", ...age },
	{ kind: "variance", ...age },
	{ kind: "quantiles", ...age, levels: 2 },
];
const TABLES = [
	{ kind: "histogram", by: decades },
	{ kind: "topK", by: groups, k: 2 },
	{ kind: "contingencyTable", by: [groups, decades] },
];
const CASES: [query: { kind: string }, bounds: object][] = [
	...[...SCALARS, ...TABLES].flatMap((query) =>
		[{}, { rowsPerPerson: 7 }].map((bounds): [typeof query, object] => [query, bounds]),
	),
	...TABLES.flatMap((query) =>
		[
			{ cellsPerPerson: 2, rowsPerCell: 3 },
			{ cellsPerPerson: 3, rowsPerCell: 3, rowsPerPerson: 7 },
		].map((bounds): [typeof query, object] => [query, bounds]),
	),
	[{ kind: "persons" }, {}],
	[{ kind: "rowsPerPerson" }, {}],
];

function asked(query: object, privacy: object = {}): QuerySpec {
	const stated = { epsilon: 1, unit: "person", ...privacy };
	return parseQuerySpec({ ...query, maximumRecordsPerSite: 1000, privacy: stated });
}

function grouped(persons: readonly (readonly Row[])[]): QueryRecords {
	const records = peopleRecords(persons.flat());
	const personStarts = new Uint32Array(persons.length + 1);
	for (const [i, rows] of persons.entries()) personStarts[i + 1] = personStarts[i]! + rows.length;
	return { ...records, dataset: { ...records.dataset, personStarts } };
}

const rowsOf = (count: number, row: (i: number) => Partial<Row>): Row[] =>
	Array.from({ length: count }, (_, i) => ({ age: 100, income: 0, group: "a", ...row(i) }));
const inRows = (records: QueryRecords, spec: QuerySpec) =>
	Array.from(sumRecords(records, spec).totals, (sum) => sum / VALUE_STEPS);

/** 60 persons with 1 to 4 rows each. */
const ordinary = population(60).map((row, i) =>
	rowsOf(1 + (i % 4), (k) => ({ ...row, age: row.age + 3 * k })),
);
const EXTREME = [
	rowsOf(1000, () => ({ age: 1e30 })),
	rowsOf(1000, () => ({ age: -1e30, group: "c" })),
	rowsOf(1000, () => ({})),
	rowsOf(1000, (i) => ({ age: i % 101, group: "abc"[i % 3]! })),
];

afterEach(() => setRecorder(undefined));

/** Returns each mechanism that runs, with its input. */
function recorded(run: () => unknown): { mechanism: Mechanism; input: number[] }[] {
	const calls: ReturnType<typeof recorded> = [];
	setRecorder({
		mechanism(mechanism, input, draw) {
			if (input.length < 2 ** 20) calls.push({ mechanism, input: Array.from(input) });
			return draw();
		},
		sample: () => new Int32Array(),
	});
	run();
	return calls;
}

function norms(one: ArrayLike<number>, other: ArrayLike<number>) {
	const moves = Array.from(one, (value, i) => Math.abs(value - other[i]!));
	return { l1: moves.reduce((a, b) => a + b), l2: Math.hypot(...moves), max: Math.max(...moves) };
}

describe("removing a person with 1,000 extreme rows", () => {
	it.each(CASES)(
		"moves %j at %j by at most the planned sensitivity, and nearly that far",
		(query, bounds) => {
			const [laplace, gaussian] = [asked(query, bounds), asked(query, { ...bounds, delta: 1e-6 })];
			const [local, plan] = [localQuery(laplace), planQuery(gaussian, who)];
			// The draws of the others are the same, because the removed person comes last.
			const sums = (persons: Row[][]) => sumRecords(grouped(persons), laplace, { words: seededWords(1) });
			const without = sums(ordinary);
			const [before] = recorded(() => local.answer(without));
			const moves = EXTREME.map((person) => {
				const added = sums([...ordinary, person]);
				const [after] = recorded(() => local.answer(added));
				const { l2 } = norms(
					queryLocalVector(added, gaussian, plan),
					queryLocalVector(without, gaussian, plan),
				);
				const { l1 } = norms(after!.input, before!.input);
				return { l1: l1 / after!.mechanism.sensitivity, l2: l2 / plan.encoding.sensitivity };
			});
			for (const norm of ["l1", "l2"] as const) {
				const largest = Math.max(...moves.map((move) => move[norm]));
				expect(largest).toBeLessThanOrEqual(1);
				expect(largest).toBeGreaterThan(0.9);
			}
		},
	);

	it.each([
		{ kind: "count", answers: { least: 0, largest: 400, step: 20 } },
		{ kind: "sum", ...age, answers: { least: 0, largest: 20_000, step: 1000 } },
		{ kind: "mode", by: groups },
		{ kind: "rowsPerPerson" },
	])("moves the scores of a released $kind by at most their sensitivity", (query) => {
		const privacy = { unit: "person", rowsPerPerson: 4 };
		const release = parseQueryRelease({ epsilon: 1, privacy, queries: [query] });
		const [before, after] = [ordinary, [...ordinary, EXTREME[0]!]].map(
			(persons) => recorded(() => releaseQueries(grouped(persons), release))[0]!,
		);
		expect(norms(before!.input, after!.input).max).toBe(after!.mechanism.sensitivity);
	});

	it("leaves a released quantile among the other persons' values", () => {
		const queries = [{ kind: "quantile", ...age, fraction: 0.5 }];
		const released = (privacy: object) =>
			releaseQueries(
				grouped([...ordinary, EXTREME[2]!]),
				parseQueryRelease({ epsilon: 20, privacy, queries }),
				seededWords(2),
			)[0]!;
		const [perPerson, perRow] = [
			released({ unit: "person", rowsPerPerson: 4, sitesPerPerson: 2 }),
			released({}),
		];
		expect(perRow.answer).toBeCloseTo(100, 1);
		expect(Math.abs(Number(perPerson.answer) - 58)).toBeLessThan(12);
		expect(perPerson.error95).toBeCloseTo(8 * perRow.error95);
	});
});

describe("the sums before noise", () => {
	it("equal those per record if no bound takes effect", async () => {
		const row = fc.record({
			age: fc.integer({ min: -9, max: 120 }),
			income: fc.constant(0),
			group: fc.constantFrom("a", "b", "z"),
		});
		const where = [{ column: "age", between: [5, 110] }];
		await fc.assert(
			fc.property(fc.array(fc.array(row, { minLength: 1, maxLength: 5 })), (persons) => {
				for (const query of [...SCALARS, ...TABLES]) {
					const perRecord = inRows(grouped(persons), asked({ ...query, where }, { unit: "record" }));
					const perPerson = inRows(grouped(persons), asked({ ...query, where }, { rowsPerPerson: 5 }));
					expect(norms(perRecord, perPerson).max).toBeLessThan(query.kind === "sum" ? 1e-5 : 1e-12);
				}
				const matching = persons.filter((rows) => rows.some(({ age }) => age >= 5 && age <= 110));
				expect(inRows(grouped(persons), asked({ kind: "persons", where }))).toEqual([matching.length]);
			}),
			{ numRuns: 20 },
		);
	});

	it("bound the rows that match and lie in the domain, not all rows", () => {
		const person = rowsOf(1000, (i) => ({ age: i === 500 ? 35 : 200, group: i % 2 === 0 ? "a" : "b" }));
		const where = [{ column: "group", equals: "a" }];
		expect(inRows(grouped([person]), asked({ kind: "histogram", by: decades, where }))[3]).toBe(1);
	});

	it("clamp a person's total instead of drawing rows", () => {
		const spec = asked({ kind: "sum", column: "age", bounds: [-50, 100] }, { rowsPerPerson: 2 });
		const total = (count: number, age: number) =>
			100 * inRows(grouped([rowsOf(count, () => ({ age }))]), spec)[0]!;
		expect(total(150, 1)).toBeCloseTo(150, 4);
		expect([total(201, 1), total(3, -80), total(9, -80)]).toEqual([200, -150, -200]);
	});

	it("are refused for rows that are not grouped by person", () => {
		expect(() => inRows(peopleRecords(population(2)), asked({ kind: "count" }))).toThrow(/no person column/);
	});
});

describe("streamed records", () => {
	const persons = Array.from({ length: 900 }, () => rowsOf(4, (i) => ({ age: i < 3 ? 5 : 15 })));
	const streamed = async (spec: QuerySpec, memoryMiB: number) =>
		Array.from(
			(await streamedSums(visitSource(persons), VISITS, spec, { memoryMiB })).totals,
			(sum) => sum / VALUE_STEPS,
		);

	it("give the same sums as in memory if nothing is drawn", { tags: "slow" }, async () => {
		for (const [query] of CASES.filter(([, bounds]) => Object.keys(bounds).length === 0)) {
			const spec = asked(
				query,
				["persons", "rowsPerPerson"].includes(query.kind) ? {} : { rowsPerPerson: 4 },
			);
			expect(await streamed(spec, 16)).toEqual(inRows(grouped(persons), spec));
		}
	});

	it.each([
		["rows", {}, 3 / 4],
		["cells", { cellsPerPerson: 1 }, 1 / 2],
	])("draw %s uniformly, in memory and through scratch files", async (_, bounds, chance) => {
		const spec = asked({ kind: "histogram", by: decades }, bounds);
		for (const [first, second] of [inRows(grouped(persons), spec), await streamed(spec, 0.1)]) {
			expect(first! + second!).toBe(900);
			expect(Math.abs(first! - 900 * chance)).toBeLessThan(6 * Math.sqrt(900 * chance * (1 - chance)));
		}
	});
});

describe("the noise", () => {
	const table = {
		kind: "histogram",
		by: { column: "age", edges: Array.from({ length: 2001 }, (_, i) => i) },
	};

	it.each([
		[{ rowsPerPerson: 12 }, 12, 12],
		[{ cellsPerPerson: 4, rowsPerCell: 3 }, 12, 6],
		[{ cellsPerPerson: 4, rowsPerCell: 3, sitesPerPerson: 2 }, 24, 12],
		[{ rowsPerPerson: 7, rowsPerCell: 3 }, 7, Math.sqrt(19)],
	])("at %j has the scale of L1 = %d and L2 = %d", (bounds, l1, l2) => {
		// The analytic Gaussian mechanism needs 4.2247 times the sensitivity at epsilon 1 and delta 1e-6.
		for (const [delta, wanted] of [
			[undefined, Math.SQRT2 * l1],
			[1e-6, 4.2247 * l2],
		] as const) {
			const answer = localQuery(asked(table, { ...bounds, delta })).answer(grouped([]), seededWords(3));
			if (answer.kind !== "histogram") throw new Error(answer.kind);
			expect(answer.standardError / wanted).toBeCloseTo(1, 2);
			// The standard deviation of 2,000 Laplace samples has a relative standard error of 2.5%.
			expect(Math.abs(Math.hypot(...answer.counts) / Math.sqrt(2000) / wanted - 1)).toBeLessThan(0.1);
		}
	});

	it("has room for the public number of persons times the bound, or the query is refused", () => {
		const count = (persons: number, privacy: object) => ({
			...asked({ kind: "count" }, { rowsPerPerson: 1024, ...privacy }),
			maximumRecordsPerSite: persons,
		});
		expect(planQuery(count(1000, { delta: 1e-6 }), who).encoding.coordinateBound).toBe(1_024_000);
		expect(planQuery(count(2 ** 30, { delta: 1e-6 }), who).encoding.modulusBits).toBe(64);
		expect(() => planQuery(count(2 ** 30 + 1, { delta: 1e-6 }), who)).toThrow(/Lower the bounds/);
		expect(localQuery(count(2 ** 30, {})).event).toMatchObject({ sensitivity: 1024 });
		expect(() => localQuery(count(2 ** 30 + 1, {}))).toThrow(/Lower the bounds/);
	});
});

describe("quantiles of the rows per person", () => {
	const persons = Array.from({ length: 400 }, (_, i) => rowsOf(i < 150 ? 1 : i < 330 ? 5 : 37, () => ({})));

	it("round a count up by less than an eighth, and cap it at 1,024", () => {
		for (let rows = 1; rows <= 1024; rows++) {
			const rounded = largestRowCount(rowCountCell(rows));
			expect(rounded >= rows && rounded < rows * 1.125).toBe(true);
		}
		expect(largestRowCount(rowCountCell(1e6))).toBe(1024);
	});

	it("are found by a query and by a release", () => {
		const spec = asked({ kind: "rowsPerPerson", fractions: [0.1, 0.5, 0.95] }, { epsilon: 5 });
		expect(localQuery(spec).answer(grouped(persons), seededWords(4))).toMatchObject({
			quantiles: [
				{ value: 1, interval: [1, 1] },
				{ value: 5, interval: [5, 5] },
				{ value: 40, interval: [37, 40] },
			],
		});
		const release = parseQueryRelease({
			epsilon: 0.5,
			privacy: { unit: "person" },
			queries: [{ kind: "rowsPerPerson" }],
		});
		const answers = releaseQueries(grouped(persons), release, seededWords(4));
		expect(answers[0]!.answer).toBe(5);
		expect(releaseCaveats(answers, release, VISITS)).toEqual({
			person: { rowsPerPerson: 1, sitesPerPerson: 1 },
		});
	});
});

describe("the keys for persons", () => {
	const job = (query: object) =>
		checkAnyJob({ name: "visits", technique: "query", data: { set: "visits" }, query });

	it.each([
		[{ kind: "count" }, { unit: "record", rowsPerPerson: 2 }, /requires privacy.unit person/],
		[TABLES[0]!, { unit: undefined, rowsPerCell: 2 }, /requires privacy.unit person/],
		[{ kind: "persons" }, { unit: undefined }, /requires privacy.unit person/],
		[{ kind: "persons" }, { rowsPerPerson: 2 }, /counts each person once/],
		[{ kind: "mean", ...age }, { cellsPerPerson: 2 }, /only to statistics with cells/],
		[TABLES[0]!, { cellsPerPerson: 33, rowsPerCell: 32 }, /exceeds 1024 rows/],
		[{ kind: "count" }, { rowsPerPerson: 1025 }, /rowsPerPerson/],
	])("refuse %j with %j, locally and in a job", (query, privacy, message) => {
		expect(() => asked(query, privacy)).toThrow(message);
		expect(() => job({ ...query, privacy: { epsilon: 1, delta: 1e-6, unit: "person", ...privacy } })).toThrow(
			message,
		);
	});

	it("appear in the guarantee, the disclosure statement and the answer", () => {
		const spec = asked(TABLES[0]!, { delta: 1e-6, cellsPerPerson: 32, rowsPerCell: 32, sitesPerPerson: 2 });
		const resolved = resolveSpecification(job(spec), VISITS);
		expect(traitsOf(resolved).promise?.person).toEqual({ rowsPerPerson: 1024, sitesPerPerson: 2 });
		expect(disclosureOf(resolved).items[0]!.protection).toMatchObject({ unit: "person" });
		const answer = withCaveats(localQuery(spec).answer(grouped(ordinary)), spec, VISITS);
		expect(answer.person).toEqual({
			rowsPerPerson: 1024,
			cellsPerPerson: 32,
			rowsPerCell: 32,
			sitesPerPerson: 2,
		});
		const { warnings, summary } = presentQuery({ query: spec }, { answer } as never).result!;
		expect(warnings?.[0]?.message).toContain(
			"at most 1024 matching rows of each person, in at most 32 cells",
		);
		expect(summary?.join()).toContain("up to 2 participants");
	});
});
