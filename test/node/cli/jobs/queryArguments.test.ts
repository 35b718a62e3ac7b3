import { describe, expect, it } from "vitest";
import { withCategories } from "#node/cli/jobs/columnArguments.ts";
import { type QueryOptions, querySpecOf } from "#node/cli/jobs/queryArguments.ts";
import { catalog } from "#src/data/catalog.ts";
import { parseQuerySpec } from "#src/techniques/queries/spec.ts";

const holdsClasses = (column: string) => column === "group";

function specOf(kind: string, options: Partial<QueryOptions> = {}): Record<string, unknown> {
	return querySpecOf(kind, { epsilon: 1, ...options }, holdsClasses);
}

describe("a query's options", () => {
	it("become the specification that the node checks, for every kind", () => {
		const groups = { column: "group", categories: ["a", "b"] };
		const ages = { column: "age", edges: [0, 30, 90.5] };
		const given: [string, Partial<QueryOptions>, object][] = [
			["count", {}, { privacy: { epsilon: 1 } }],
			["count", { delta: 1e-6 }, { privacy: { epsilon: 1, delta: 1e-6 } }],
			["sum", { column: "age", bounds: "-5, 1e2" }, { column: "age", bounds: [-5, 100] }],
			["mean", { column: "age", bounds: "0,100", maximumRecords: 500 }, { maximumRecordsPerSite: 500 }],
			["variance", { column: "age", bounds: "0,100" }, { bounds: [0, 100] }],
			["histogram", { by: ["age:0,30,90.5"] }, { by: ages }],
			["histogram", { by: ["age=30,40"] }, { by: { column: "age", categories: [30, 40] } }],
			[
				"quantiles",
				{ column: "age", bounds: "0,100", fractions: "0.1,0.9", levels: 3 },
				{ fractions: [0.1, 0.9], levels: 3 },
			],
			["topK", { by: ["group=a, b"], top: 2 }, { by: groups, k: 2 }],
			["contingencyTable", { by: ["group=a,b", "age:0,30,90.5"] }, { by: [groups, ages] }],
		];
		for (const [kind, options, expected] of given) {
			const spec = specOf(kind, options);
			expect(spec, kind).toMatchObject({ kind, ...expected });
			expect(() => parseQuerySpec(spec), kind).not.toThrow();
		}
	});

	it("name classes by text and numbers by number in conditions, also negative ones", () => {
		const where = ["group=7", "age=7", "age:-1.5..20", "age:-3..-2", "group=a=b"];
		expect(specOf("count", { where }).where).toEqual([
			{ column: "group", equals: "7" },
			{ column: "age", equals: 7 },
			{ column: "age", between: [-1.5, 20] },
			{ column: "age", between: [-3, -2] },
			{ column: "group", equals: "a=b" },
		]);
	});

	it("keep categories as they were typed", () => {
		expect(specOf("histogram", { by: ["code=F,01,250.10,4"] }).by).toEqual({
			column: "code",
			categories: ["F", "01", "250.10", 4],
		});
	});

	it("that cannot be read are refused with the option's name and its form", () => {
		const bad: [Partial<QueryOptions>, string][] = [
			[{ bounds: "0,ten" }, "--bounds"],
			[{ bounds: "0," }, "--bounds"],
			[{ bounds: "0,Infinity" }, "--bounds"],
			[{ fractions: "half" }, "--fractions"],
			[{ by: ["group"] }, "--by"],
			[{ by: ["=a,b"] }, "--by"],
			[{ by: ["age:0,x"] }, "--by"],
			[{ where: ["age"] }, "--where"],
			[{ where: ["age:1"] }, "--where"],
			[{ where: ["age:1..2..3"] }, "--where"],
			[{ where: ["age:1..old"] }, "--where"],
		];
		for (const [options, name] of bad) {
			expect(() => specOf("count", options), JSON.stringify(options)).toThrow(
				expect.objectContaining({ code: "usage.invalid", message: expect.stringContaining(name) }),
			);
		}
	});

	it("never leave a second dimension out in silence", () => {
		for (const kind of ["histogram", "topK"]) {
			expect(() => specOf(kind, { by: ["group=a,b", "age:0,30"] })).toThrow(
				expect.objectContaining({ code: "usage.invalid", message: expect.stringContaining("2 times") }),
			);
		}
	});

	it("that do not belong to the kind reach the check, which names them", () => {
		expect(() => parseQuerySpec(specOf("count", { column: "age" }))).toThrow(/column/);
		expect(() => parseQuerySpec(specOf("mean", { column: "age" }))).toThrow(/bounds/);
	});
});

it("makes the person the unit if the dataset names one or a bound is given", () => {
	const privacyOf = (flags: object, hasPerson: boolean) =>
		querySpecOf("count", { epsilon: 1, ...flags }, () => false, hasPerson).privacy;
	expect(privacyOf({}, false)).toStrictEqual({ epsilon: 1 });
	expect(privacyOf({}, true)).toStrictEqual({ epsilon: 1, unit: "person" });
	expect(privacyOf({ rowsPerPerson: 3 }, false)).toStrictEqual({
		epsilon: 1,
		unit: "person",
		rowsPerPerson: 3,
	});
});

it("groups by all public categories of a column that is only named", () => {
	const trial = catalog.get("simulated-trial")!.description;
	const derive = [
		{ name: "band", expression: "bin(age, 65)" },
		{ name: "old", expression: "age > 80" },
	];
	const byOf = (text: string) => specOf("histogram", { by: [withCategories(text, trial, { derive })] }).by;
	expect(byOf("arm")).toEqual({ column: "arm", categories: ["control", "treatment"] });
	expect(byOf("band")).toEqual({ column: "band", categories: ["under 65", "65 and over"] });
	expect(byOf("old")).toEqual({ column: "old", categories: ["no", "yes"] });
	expect(byOf("age:0,50")).toEqual({ column: "age", edges: [0, 50] });
	for (const text of ["age", "nothing"]) expect(() => byOf(text)).toThrow(/a categorical column/);
});

it("points an SQL condition among a query's own conditions to data.where", () => {
	expect(() => parseQuerySpec({ ...specOf("count"), where: "age > 50" })).toThrow(/data\.where/);
	expect(() => parseQuerySpec({ ...specOf("count"), where: 7 })).toThrow(/must be a list/);
});
