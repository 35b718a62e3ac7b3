import { describe, expect, it } from "vitest";
import type { GlmSpec } from "#src/techniques/study/regression/keys.ts";
import type { FilledColumn, Split } from "../harness.ts";
import { number } from "./cases.ts";
import { fitted, refusalOf } from "./fitting.ts";

const ROWS = 120;
const column = (at: (row: number) => number, rows = ROWS) =>
	Array.from({ length: rows }, (_, row) => at(row));
const base = (rows = ROWS) =>
	["y", "x", "u", "v"].map((name, j) =>
		number(
			name,
			column((row) => Math.sin((row + 1) ** 2 * (j + 1)), rows),
		),
	);
const firstOf = (count: number, rare: number, common: number) =>
	column((row) => (row < count ? rare : common));
const category = (name: string, values: number[], levels = ["a", "b"]): FilledColumn => ({
	name,
	kind: "category",
	levels,
	values,
});

function run(spec: Partial<GlmSpec>, columns: FilledColumn[], split?: Split) {
	const sums: string[] = [];
	const refusal = refusalOf(() =>
		fitted({ family: "gaussian", formula: "y ~ x + z", ...spec }, columns, split, sums),
	);
	return { refusal, sums };
}

/** The fit runs with 10. With 9, it is refused before the first sum of products. */
function expectEdge(attempt: (count: number) => ReturnType<typeof run>, message: RegExp): void {
	expect(attempt(10).refusal).toBeUndefined();
	const { refusal, sums } = attempt(9);
	expect(refusal).toMatchObject({ code: "study.disclosive", message: expect.stringMatching(message) });
	expect(refusal!.message).not.toMatch(/\b9\b/);
	expect(sums.filter((name) => name.startsWith("fit"))).toEqual([]);
}

describe("the disclosure guards refuse 9 and allow 10", () => {
	it.each<[string, Partial<GlmSpec>, (count: number) => FilledColumn]>([
		["a level", {}, (count) => category("z", firstOf(count, 1, 0))],
		["a reference level", {}, (count) => category("z", firstOf(count, 0, 1))],
		["a yes", {}, (count) => ({ name: "z", kind: "yes-no", values: firstOf(count, 1, 0) })],
		["a no", {}, (count) => ({ name: "z", kind: "yes-no", values: firstOf(count, 0, 1) })],
		["a number's ones", {}, (count) => number("z", firstOf(count, 1, 0))],
		["a number's zeros", {}, (count) => number("z", firstOf(count, 0, 1))],
		["a number with any two values", {}, (count) => number("z", firstOf(count, 2019.5, 2020), 1000)],
		[
			"a number's nonzero values",
			{},
			(count) =>
				number(
					"z",
					column((row) => (row < count ? row + 1 : 0)),
				),
		],
		["events", { family: "binomial", formula: "z ~ x" }, (count) => number("z", firstOf(count, 1, 0))],
		["non-events", { family: "binomial", formula: "z ~ x" }, (count) => number("z", firstOf(count, 0, 1))],
		["a gaussian outcome's value", { formula: "z ~ x" }, (count) => number("z", firstOf(count, 7, 5))],
		["a weight", { formula: "y ~ x", weights: "z" }, (count) => number("z", firstOf(count, 2, 1))],
		["an offset", { formula: "y ~ x", offset: "z" }, (count) => number("z", firstOf(count, 2, 3))],
	])("%s", (_, spec, z) => expectEdge((count) => run(spec, [...base(), z(count)]), /"z"/));

	it.each([0, 1])("a cell of an interaction, at level %i", (level) => {
		const g = category("g", firstOf(60, level, 1 - level));
		const z = (count: number) =>
			category(
				"z",
				column((row) => (row < count || row >= 90 ? level : 1 - level)),
			);
		expectEdge((count) => run({ formula: "y ~ g * z" }, [...base(), g, z(count)]), /"g:z"/);
	});

	it("a product of numeric indicators", () => {
		const z = (count: number) =>
			number(
				"z",
				column((row) => Number(row < count || row >= 90)),
			);
		const g = number("g", firstOf(60, 1, 0));
		expectEdge((count) => run({ formula: "y ~ g * z" }, [...base(), g, z(count)]), /"g:z"/);
	});

	it("complete records", () => {
		const z = (count: number) =>
			number(
				"z",
				column((row) => (row < count ? row + 1 : Number.NaN)),
			);
		expectEdge((count) => run({}, [...base(), z(count)]), /Fewer than 10/);
	});

	it("weights with their mass on a few records", () => {
		const z = (count: number) =>
			number(
				"z",
				column((row) => (row < count ? 1 : 1e-3 * (1 + (row % 7)))),
			);
		expectEdge(
			(count) => run({ formula: "y ~ x", weights: "z" }, [...base(), z(count)]),
			/effective sample size/,
		);
	});

	it("persons, however many records they have", () => {
		const persons = column((row) => row >> 2);
		expectEdge((count) => run({}, [...base(), category("z", firstOf(4 * count, 1, 0))], { persons }), /"z"/);
	});

	it("with site(), a level at one organization, without revealing a count of records", () => {
		const z = (count: number) =>
			category(
				"z",
				column((row) => Number(row < count || row >= 90)),
			);
		const split = { siteOf: (row: number) => Number(row >= 60) };
		const attempt = (count: number) => run({ formula: "y ~ z + site()" }, [...base(), z(count)], split);
		expectEdge(attempt, /own totals.*"z"/);
		expect(attempt(9).sums).toEqual(["organizations"]);
		expect(run({ formula: "y ~ z" }, [...base(), z(9)], split).refusal).toBeUndefined();
	});

	it("with site(), an organization's records", () => {
		const split = (count: number) => ({ siteOf: (row: number) => Number(row >= count) });
		expectEdge((count) => run({ formula: "y ~ x + site()" }, base(), split(count)), /too few/);
	});
});

describe("the disclosure guards", () => {
	it("count no level or outcome of a cohort that is too small", () => {
		const { refusal, sums } = run({}, [...base(1), category("z", [1])]);
		expect([refusal?.code, sums]).toEqual(["study.disclosive", ["units"]]);
	});

	it("allow 0.33 parameters per record", () => {
		expect(run({ formula: "y ~ x + u + v" }, base(13)).refusal).toBeUndefined();
		expect(run({ formula: "y ~ x + u + v" }, base(12)).refusal?.message).toMatch(/0.33 parameters/);
	});

	it("allow 40 levels", () => {
		const z = (levels: number) =>
			category(
				"z",
				column((row) => row % levels, 410),
				column((l) => l, levels).map(String),
			);
		expect(run({}, [...base(410), z(40)]).refusal).toBeUndefined();
		expect(run({}, [...base(410), z(41)]).refusal?.code).toBe("job.invalid");
	});

	it("allow a skewed number with few values above its mean", () => {
		const { refusal, sums } = run({}, [
			...base(),
			number(
				"z",
				column((row) => (row < 5 ? 1000 * (row + 1) : row % 9)),
			),
		]);
		expect(refusal).toBeUndefined();
		expect(sums).toContain("upper sides");
	});
});
