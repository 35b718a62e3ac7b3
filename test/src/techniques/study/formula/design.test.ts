import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { StudyTable } from "#src/techniques/study/contract/table.ts";
import { binaryOf, groupingOf } from "#src/techniques/study/formula/columns.ts";
import { designOf } from "#src/techniques/study/formula/design.ts";
import type { Design } from "#src/techniques/study/formula/types.ts";
import { category, number, setting, settingOf, stored, tableOf } from "./example.ts";

const table = tableOf(stored.table);
const namesOf = ({ terms }: Design) => terms.map(({ name }) => name);

function fitted(design: Design, rows: StudyTable): Design {
	const { levels } = design.frame(rows);
	return design.withoutEmptyLevels(
		design.factors.map((factor, index) =>
			factor.levels.map((_, level) => levels[index]!.filter((one) => one === level).length),
		),
	);
}

function expectClose(actual: Float64Array, expected: readonly number[]): void {
	expect(actual.length).toBe(expected.length);
	const errors = expected.map((value, index) => Math.abs(actual[index]! - value) / (1 + Math.abs(value)));
	expect(Math.max(...errors)).toBeLessThan(1e-12);
}

describe("a design", () => {
	it.each(stored.cases)(
		"equals R's model.matrix for $formula",
		({ formula, terms, rows, x, y, time, offset }) => {
			const design = fitted(designOf(formula, setting, { survival: time !== undefined }), table);
			const frame = design.frame(table);
			expect(namesOf(design)).toEqual(terms);
			expect([...frame.sourceRows]).toEqual(rows);
			expect(frame.dropped).toBe(table.rows - rows.length);
			expectClose(frame.x, x);
			expectClose(frame.y, y);
			expectClose(frame.time, time ?? rows.map(() => 0));
			expectClose(frame.offset, offset ?? rows.map(() => 0));
		},
	);

	it("describes its terms from the schema alone", () => {
		const design = designOf("y ~ I(x^2) + log(z - 0.5) + smoker + b + x:b", setting);
		expect(design.terms.map(({ name, bounds, isIndicator }) => [name, bounds, isIndicator])).toEqual([
			["(Intercept)", [1, 1], false],
			["I(x^2)", [0, 9], false],
			["log(z - 0.5)", [Number.NEGATIVE_INFINITY, Math.log(7.5)], false],
			["smoker", [0, 1], true],
			["bf", [0, 1], true],
			["bm:x", [-3, 3], false],
			["bf:x", [-3, 3], false],
		]);
		expect(design.terms[6]).toMatchObject({ levels: [{ factor: 0, level: 1 }], columns: ["b", "x"] });
		expect(design.columns).toEqual(["y", "x", "z", "smoker", "b"]);
		expect(design.usesSite).toBe(false);
	});

	it("keeps every value of any calculation within its bounds", async () => {
		const { calculation } = fc.letrec<{ calculation: string }>((tie) => ({
			calculation: fc.oneof(
				{ maxDepth: 4 },
				fc.constantFrom("x", "z", "smoker", "0", "1", "2", "3", "0.5", "(-1)", "(-2)", "800"),
				fc
					.tuple(tie("calculation"), fc.constantFrom("+", "-", "*", "/", "^", "<", "&"), tie("calculation"))
					.map((parts) => `(${parts.join(" ")})`),
				fc
					.tuple(fc.constantFrom("log", "log1p", "sqrt", "exp", "abs", "-"), tie("calculation"))
					.map(([name, operand]) => `(${name}(${operand}))`),
			),
		}));
		const grid = [-3, -1, -0.5, 0, 1, 2.5, 3].flatMap((x) => [0.5, 1, 2, 8].map((z) => [x, z] as const));
		const [x, z] = [grid.map(([one]) => one), grid.map(([, one]) => one)];
		const corners = tableOf({ x, z, y: z, smoker: z.map((_, row) => row % 2) });
		const property = fc.property(calculation, (text) => {
			const design = designOf(`y ~ 0 + I(${text} + 0 * z)`, setting);
			const [low, high] = design.terms[0]!.bounds;
			return design.frame(corners).x.every((value) => value >= low && value <= high);
		});
		await fc.assert(property, { seed: 31, numRuns: 500 });
	});

	it("takes reference levels from the key", () => {
		const design = designOf("y ~ a + factor(grade) + factor(smoker)", setting, {
			reference: { a: "hi", grade: 2, smoker: true },
		});
		expect(namesOf(design).slice(1)).toEqual([
			"alo",
			"amid",
			"factor(grade)1",
			"factor(grade)3",
			"factor(smoker)0",
		]);
		expect(design.references.map(({ column, level }) => `${column}=${level}`)).toEqual([
			"a=hi",
			"grade=2",
			"smoker=1",
		]);
		const row = tableOf({ y: [1], a: [0], grade: [3], smoker: [1] });
		expect([...design.frame(row).x]).toEqual([1, 1, 0, 0, 1, 0]);
		expect(designOf("y ~ 0 + a + b", setting).references).toEqual([{ column: "b", level: "m" }]);
	});

	it("refuses to lose a chosen reference, or all levels but one", () => {
		const code = expect.objectContaining({ code: "study.empty_level" });
		expect(fitted(designOf("y ~ gap", setting), table).references).toEqual([{ column: "gap", level: "q" }]);
		expect(() => fitted(designOf("y ~ gap", setting, { reference: { gap: "r" } }), table)).toThrow(code);
		expect(() => designOf("y ~ b", setting).withoutEmptyLevels([[0, 30]])).toThrow(code);
	});

	it("has a level of site() for each organization", () => {
		const design = designOf("y ~ site()", setting);
		expect(namesOf(design)).toEqual(["(Intercept)", "site()B", "site()C"]);
		expect([...design.frame(tableOf({ y: [2] })).x]).toEqual([1, 1, 0]);
		expect(design.usesSite).toBe(true);
	});

	it("numbers the combinations of strata", () => {
		const design = designOf("Surv(y, status) ~ x + strata(b) + strata(site())", setting, { survival: true });
		const { stratum } = design.frame(
			tableOf({ y: [1, 2, 3], status: [0, 1, 1], x: [0, 0, 0], b: [1, null, 0] }),
		);
		expect([...stratum].map((index) => design.strata[index])).toEqual(["b=f, site()=B", "b=m, site()=B"]);
		expect(design).toMatchObject({
			usesSite: true,
			hasIntercept: false,
			response: { levels: ["alive", "dead"] },
		});
	});
});

describe("a frame", () => {
	const wide = settingOf(number("y", 0, 1), number("u", 0, 1e200), number("v", 0, 1e200), number("w", 0, 5));

	it("drops rows with an infinity, an overflow, no weight or a third value, and keeps units together", () => {
		const rows = tableOf(
			{
				y: [1, 0, 0, 1, 0.5, 0, 1],
				u: [1, 0, 1e200, 1, 1, 2, 1],
				v: [1, 1, 1e200, 1, 1, 1, 3],
				w: [2, 1, 1, 0, 1, 3, 4],
			},
			[0, 2, 5, 7],
		);
		const design = designOf("y ~ u:v", wide, { offset: "log(u)", weights: "w", binary: true });
		const frame = design.frame(rows);
		expect([...frame.sourceRows]).toEqual([0, 5, 6]);
		expect([...frame.x]).toEqual([1, 1, 1, 2, 1, 3]);
		expect([...frame.offset]).toEqual([0, Math.LN2, 0]);
		expect([...frame.unitStarts]).toEqual([0, 1, 3]);
		expect([...frame.tableUnitStarts]).toEqual([0, 1, 1, 3]);
		const weighted = design.frame(rows, () => Float64Array.of(0.5, 1, 1, 1, 1, Number.NaN, 2));
		expect([...weighted.weight]).toEqual([1, 8]);
		expect(design.frame(rows)).toBe(frame);
	});

	it("may be empty", () => {
		const frame = designOf("y ~ u", wide).frame(tableOf({ y: [], u: [] }));
		expect([frame.rows, frame.dropped, [...frame.unitStarts]]).toEqual([0, 0, [0]]);
	});
});

describe("a view of a column", () => {
	it.each([
		[category("v", "Yes", "No"), ["No", "Yes"], [1, 0]],
		[category("v", "control", "treated"), ["control", "treated"], [0, 1]],
		[category("v", "treatment", "control"), ["control", "treatment"], [1, 0]],
		[category("v", "Dead", "Alive"), ["Alive", "Dead"], [1, 0]],
		[category("v", "relapse", "no relapse"), ["no relapse", "relapse"], [1, 0]],
		[category("v", "v", "died"), ["died", "v"], [1, 0]],
		[category("v", "M", "F"), ["M", "F"], [0, 1]],
		[category("v", "1", "2"), ["1", "2"], [0, 1]],
		[category("v", "1", "0"), ["0", "1"], [1, 0]],
		[number("v", 0, 1), ["0", "1"], [0, 1]],
	])("finds the event of %j", (column, levels, values) => {
		const view = binaryOf(column);
		expect([view.levels, [...view.values(tableOf({ v: [0, 1, null] }))]]).toEqual([
			levels,
			[...values, Number.NaN],
		]);
	});

	it("reads 1 and 2 as R's Surv does, and refuses a wider range", () => {
		expect([...binaryOf(number("v", 1, 2)).values(tableOf({ v: [2, 1, 1.5] }))]).toEqual([1, 0, Number.NaN]);
		expect(() => binaryOf(number("v", 0, 2))).toThrow("must have two values");
	});

	it("groups at most 40 integers", () => {
		expect(groupingOf(number("v", -0.5, 39.5)).levels).toEqual([...Array(40).keys()].map(String));
		expect(() => groupingOf(number("v", 0, 40))).toThrow("at most 40 integers");
	});
});
