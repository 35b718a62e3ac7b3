import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { checkExpression } from "#src/data/expressions/check.ts";
import { evaluate } from "#src/data/expressions/evaluate.ts";
import type { ColumnType } from "#src/data/expressions/expression.ts";
import { designOf } from "#src/techniques/study/formula/design.ts";
import { describeCode } from "#src/techniques/study/formula/factors.ts";
import { parseFormula } from "#src/techniques/study/formula/parse.ts";
import { textOf } from "#src/techniques/study/formula/syntax.ts";
import { expand } from "#src/techniques/study/formula/terms.ts";
import type { DesignOptions } from "#src/techniques/study/formula/types.ts";
import { variableOf } from "#src/techniques/study/formula/variables.ts";
import { compileSum } from "#src/techniques/study/models/predictorSteps.ts";
import { SqlWriter } from "#src/techniques/study/recoding/sqlText.ts";
import { setting, stored, tableOf } from "./example.ts";

const CASES: { right: string; terms: string[]; rows: number[]; x: number[] }[] = JSON.parse(
	readFileSync(new URL("../../../../vectors/formulas/recodings.json", import.meta.url), "utf8"),
);
const table = tableOf(stored.table);
const codes = new Map(setting.columns.map(({ name }) => [name, table.codes(name)]));
const types = new Map(
	setting.columns.map((one): [string, ColumnType] => [
		one.name,
		one.kind === "category" ? { kind: "category", values: one.levels } : { kind: one.kind },
	]),
);
const near = (values: Iterable<number>) =>
	[...values].map((one) => (Number.isNaN(one) ? one : expect.closeTo(one, 9)));

function buildFrame(right: string, options?: DesignOptions) {
	const whole = designOf(`y ~ ${right}`, setting, options);
	const { levels } = whole.frame(table);
	const counts = whole.factors.map((factor, at) =>
		factor.levels.map((_, level) => Number(levels[at]!.includes(level))),
	);
	const design = whole.withoutEmptyLevels(counts);
	return { design, frame: design.frame(table) };
}

describe.each(CASES)("$right", ({ right, terms, rows, x }) => {
	it("equals R's model.matrix, and predicts for just those rows", () => {
		const { design, frame } = buildFrame(right);
		expect(design.terms.map(({ name }) => name)).toEqual(terms);
		expect([...frame.sourceRows]).toEqual(rows);
		expect([...frame.x]).toEqual(near(x));

		const expressions = JSON.parse(
			JSON.stringify(design.terms.map(({ expression }, j) => [j + 1, expression])),
		);
		const steps = compileSum([...expressions, [0, { column: "y" }]], 0, setting, "A");
		const expected = new Float64Array(table.rows).fill(Number.NaN);
		for (const [at, row] of rows.entries())
			expected[row] = terms.reduce((sum, _, j) => sum + (j + 1) * x[at * terms.length + j]!, 0);
		expect([...evaluate({ steps }, codes, table.rows)]).toEqual(near(expected));
	});

	it("has the same values in SQL, and reads back from its name", () => {
		const writer = new SqlWriter(setting);
		for (const node of expand(parseFormula(`y ~ ${right}`).predictors, []).variables) {
			const variable = variableOf(node, setting);
			const text =
				"levels" in variable
					? writer.writeFactor(describeCode(variable), variable.levels)
					: writer.writeNumber(variable.expression);
			const checked = checkExpression(text, types);
			if ("levels" in variable) expect(checked.type).toMatchObject({ values: variable.levels });
			expect([...evaluate(checked, codes, table.rows)]).toEqual(near(variable.values(table)));
			expect(textOf(parseFormula(`y ~ ${variable.name}`).predictors)).toBe(variable.name);
		}
	});
});

it.each([
	["pd.cut(x, [-np.inf, -1, 1, np.inf])", "cut(x, c(-Inf, -1, 1, Inf))"],
	[
		"pd.cut(grade, bins=[1, 2, 3], include_lowest=True, labels=['p', 'q'])",
		"cut(grade, 1:3, include.lowest = TRUE)",
	],
	["pd.cut(grade, [1, 2, 3], False, include_lowest=True)", "cut(grade, 1:3, right = FALSE)"],
	["C(a, Treatment('hi'))", "relevel(a, 'hi')"],
	["C(grade, Treatment(reference=2))", "relevel(factor(grade), '2')"],
	["C(a, levels=['hi', 'lo', 'mid'])", "relevel(a, 'hi')"],
	["a.replace({'hi': 'lo'})", "fct_recode(a, lo = 'hi')"],
	["`grade`.replace({3: 2})", "I(grade > 1)"],
	["a.isin(['lo', 'hi'])", "I(a %in% c('lo', 'hi'))"],
	["np.where(z < 2, 1, 7)", "case_when(z < 2 ~ 1, .default = 7)"],
	["np.where(x > 0, np.log(z), np.nan)", "ifelse(x > 0, log(z), NA)"],
])("Python's %s is R's %s", (python, r) => {
	expect(buildFrame(python).frame.x).toEqual(buildFrame(r).frame.x);
});

it.each([
	["np.where() of a missing condition", "np.where(ifelse(z > 2, z, NA) > 4, 1, 0)"],
	["cut() of an infinite value", "cut(z / (z > 2), c(0, 4, Inf))"],
])("%s is missing", (_, right) => {
	const { sourceRows } = buildFrame(right).frame;
	expect(sourceRows).toEqual(buildFrame("ifelse(z > 2, z, NA)").frame.sourceRows);
	expect(sourceRows.length).toBeLessThan(buildFrame("z").frame.sourceRows.length);
});

it("texts become levels in the order of R's sort()", () => {
	const sorted = ["_x", "(0,5]", "<=5", "<50", ">70", "≥80", "5", "5 +", "5-9", "50-69", "a", "A", "ab", "B"];
	for (const texts of [sorted, sorted.toReversed()]) {
		const cases = texts.map((text, at) => `z < ${at} ~ "${text}"`);
		expect(designOf(`y ~ case_when(${cases.join(", ")})`, setting).factors[0]!.levels).toEqual(sorted);
	}
});

it("the key reference names a level of the factor that recodes a column", () => {
	const { design } = buildFrame("cut(z, c(0, 2, 5, 8))", { reference: { z: "(5,8]" } });
	expect(design.references).toEqual([{ column: "cut(z, c(0, 2, 5, 8))", level: "(5,8]" }]);
});

it.each([
	["cut(z, 3)", "needs explicit breaks"],
	["cut(z, c(1, 1, 2))", "each break once"],
	["cut(z, c(1, x))", "depends on the records"],
	["cut(z, quantile(z))", "in a Table 1"],
	["cut(z, 0:41)", "at most 41 breaks"],
	["cut(z, seq(0, 1, 0))", "1 to 1000 values"],
	["cut(z, 1:3, labels = 'one')", "2 labels"],
	["cut(z, 1:3, rigth = FALSE)", "does not take these arguments"],
	["log(cut(z, 1:3))", "outside any calculation"],
	["fct_collapse(a, p = 'low')", 'Did you mean "lo"?'],
	["fct_collapse(a, p = 'lo', q = 'lo')", "each only once"],
	["fct_collapse(site(), p = 'A')", "site() cannot be recoded"],
	["fct_other(a)", "keep ="],
	["ifelse(z, 1, 0)", "not a condition"],
	["ifelse(z > 1, 'p', 0)", "in quotes"],
	["as.numeric(factor(grade))", "List the factor's levels"],
	["C(a, Sum())", "Only treatment contrasts"],
])("%s is refused", (right, advice) => {
	expect(() => designOf(`y ~ ${right}`, setting)).toThrow(advice);
});

it("takes as many breaks as a factor has room for", () => {
	expect(designOf("y ~ cut(z, 0:40)", setting).terms).toHaveLength(40);
});
