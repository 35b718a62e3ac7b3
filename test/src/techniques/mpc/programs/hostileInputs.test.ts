/**
 * Every exact program against a party that chooses its inputs freely. It is either named before its inputs meet the
 * others', or every value on the way stays under its mask, which `runInTheClear` asserts.
 */
import { describe, expect, it } from "vitest";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { ALL_PROGRAMS } from "#src/techniques/mpc/allPrograms.ts";
import { allInputs, inputsOf } from "#src/techniques/mpc/execution/inputs.ts";
import { requireSafeOpenings } from "#src/techniques/mpc/openingCheck.ts";
import { writeStage } from "#src/techniques/mpc/plan.ts";
import { momentBits, momentInputs } from "#src/techniques/mpc/programs/common/validatedMoments.ts";
import { programOf, type ResolvedMpcJob } from "#src/techniques/mpc/specification.ts";
import { runInTheClear } from "../inTheClear.ts";
import { opened } from "../parties.ts";
import { CAP, programJob, recordsOf } from "../programJobs.ts";

type Inputs = Readonly<Record<string, Float64Array>>;
type Rows = readonly (readonly number[])[];

const CHEATER = 1;
const NAMED = `party ${CHEATER} fails a check`;
const rowsOf = (count: number, row: (index: number) => number[]): Rows =>
	Array.from({ length: count }, (_, index) => row(index));
const ORDINARY = rowsOf(12, (index) => [index % 11, (7 * index) % 10]);
const CONSTANT = rowsOf(12, () => [5, 5]);

function prepared(spec: ResolvedMpcJob) {
	const { circuit } = writeStage(spec, { parties: 3, contributors: 3 });
	const own = inputsOf(circuit, CHEATER);
	const names = own.map(({ name }) => name);
	const inputsFor = (rows: Rows): Inputs =>
		programOf(spec).inputs(spec.program, recordsOf(rows), names, spec.data.description);
	const run = (honest: Rows, hostile: Inputs, seed = 1) => {
		const inputs = [inputsFor(honest), hostile, inputsFor(honest)].map((given) =>
			Object.fromEntries(names.map((name) => [name, Array.from(given[name]!, BigInt)])),
		);
		return runInTheClear(circuit, { inputs, roundingSets: 3, random: seededRandomForTests(seed) }).outputs;
	};
	/** Inputs at the ends of their ranges. */
	const extremes = (isLargest: (index: number) => boolean): Inputs =>
		Object.fromEntries(
			own.map(({ name, length, range }) => [
				name,
				Float64Array.from({ length }, (_, index) => Number(isLargest(index) ? range!.largest : range!.least)),
			]),
		);
	return { circuit, own, inputsFor, run, extremes };
}

/** The fewest rows and fractions, for speed. */
const SMALL: Readonly<Record<string, object>> = {
	quantiles: { fractions: [0.5] },
	logistic_regression: { recordsPerSite: 12 },
	perceptron: { recordsPerSite: 12, batches: 1, hidden: 2 },
	survival: { until: 65, step: 65 },
	scoring: { recordsPerSite: 12, scored: { recordsPerSite: 12 } },
};
const job = (name: string, keys: object = {}, changes: object = {}) =>
	programJob(name, "secret_sharing", changes, { ...SMALL[name], ...keys });

describe.each([
	...ALL_PROGRAMS.map(({ name }) => [name, job(name)] as const),
	["approximate logistic_regression", job("logistic_regression", { solver: "newton" })] as const,
	[
		"correlation of joined records",
		job("correlation", {}, { data: { ...job("sum").data, description: undefined, records: 12 } }),
	] as const,
])("%s", (_, spec) => {
	const { circuit, own, inputsFor, run, extremes } = prepared(spec);

	it("validates every input, and opens nothing before its only result", () => {
		expect(allInputs(circuit).filter(({ range }) => range === undefined)).toEqual([]);
		requireSafeOpenings(circuit);
	});

	it("names a party whose input is just outside of its range", { tags: "slow" }, () => {
		const honest = inputsFor(ORDINARY);
		const { name, range } = own.at(-1)!;
		const hostile = { ...honest, [name]: honest[name]!.with(-1, Number(range!.least) - 1) };
		expect(() => opened(circuit, [honest, hostile, honest])).toThrow(
			expect.objectContaining({
				code: "mpc.bad_input",
				facts: expect.objectContaining({ places: [CHEATER] }),
			}),
		);
	});

	it("names a party with inputs at the ends of their ranges, or keeps every value under its mask", {
		tags: "slow",
	}, () => {
		for (const isLargest of [() => true, () => false, (index: number) => index % 2 === 0])
			try {
				run(ORDINARY, extremes(isLargest));
			} catch (error) {
				expect(error).toMatchObject({ message: NAMED });
			}
	});

	it("passes degenerate records, and keeps every value under its mask", { tags: "slow" }, () => {
		const count = spec.data.records ?? (spec.program as { recordsPerSite?: number }).recordsPerSite ?? CAP;
		const collinear = rowsOf(count, (index) => (index % 2 === 0 ? [0, 10] : [10, 0]));
		run(CONSTANT, inputsFor(collinear));
		run(collinear, inputsFor(collinear));
		if (spec.data.records === undefined) run([], inputsFor([]));
	});
});

describe("moments that are each in range", () => {
	const LARGE = 300_000;
	const UNIT = 2 ** momentBits(LARGE);
	const moments = (records: number, sums: number[], products: number[]) =>
		momentInputs(
			{
				records: Float64Array.of(records),
				sums: Float64Array.from(sums),
				products: Float64Array.from(products),
			},
			LARGE,
		);
	const { run } = prepared(job("linear_regression", { maximumRecordsPerSite: LARGE }));

	it.each([
		[
			"a sum of squares below the square of the sum",
			moments(10, [UNIT, 0], [Math.floor(UNIT / 10) - 1000, 0, 0]),
		],
		["a product above the root of both squares", moments(10, [0, 0], [UNIT, UNIT + 1000, UNIT])],
		["a negative sum of squares", moments(10, [0, 0], [-1000, 0, 0])],
		["a sum of squares above what its records can have", moments(10, [0, 0], [10 * UNIT + 1, 0, 0])],
		["a sum without records", moments(0, [1000, 0], [0, 0, 0])],
	])("are refused with %s, whatever the honest records are", (_, hostile) => {
		for (const honest of [[], ORDINARY]) expect(() => run(honest, hostile)).toThrow(/party 1 /);
	});

	it("stay under their masks where they are indefinite within the tolerance of the check", () => {
		const hostile = moments(LARGE, [0, 0], [0, 2 ** 25, LARGE * UNIT]);
		const { solution } = run(CONSTANT, hostile);
		expect(Math.abs(Number(solution![0]) / 2 ** 28)).toBeLessThan(1);
	});
});

it("keeps the log-rank test under its masks where rounding leaves a variance below 0", () => {
	// All records are in one group, so the variance is 0.
	const { inputsFor, run } = prepared(job("survival", { until: 3 }));
	for (let seed = 1; seed <= 6; seed++) expect(run(ORDINARY, inputsFor(ORDINARY), seed).enough).toEqual([0n]);
});

it.each([
	["logistic_regression", { solver: "descent", sigmoid: "narrow", rate: 8, l2: 1, steps: 8 }],
	["logistic_regression", { solver: "newton", sigmoid: "wide", rate: 8, l2: 1, steps: 8 }],
	["scoring", { solver: "descent", sigmoid: "narrow", rate: 8, l2: 1, steps: 8 }],
])("keeps a %s that diverges under its masks: %o", (name, keys) => {
	const { run, extremes } = prepared(job(name, keys));
	expect(
		run(
			ORDINARY,
			extremes((index) => index % 5 === 0),
		).isBounded,
	).toEqual([0n]);
});

it("keeps Newton's method under its masks on separable records and on marked rows of extremes", {
	tags: "slow",
}, () => {
	const { run, extremes, inputsFor } = prepared(job("logistic_regression", { l2: 0, heldOut: 0, steps: 25 }));
	// All honest records have the outcome.
	for (const hostile of [inputsFor(ORDINARY), extremes((index) => index % 12 === 0)])
		expect(run(CONSTANT, hostile).spreads).toHaveLength(2);
});
