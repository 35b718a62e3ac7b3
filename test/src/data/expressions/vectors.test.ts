/** Keeps test/vectors/expressions/vectors.json equal to DuckDB's answers. `vitest -u` rewrites the file. */
import { expect, onTestFinished, test } from "vitest";
import { checkExpression } from "#src/data/expressions/check.ts";
import type { Pair } from "./generators.ts";
import { COLUMNS, cellsOf, codesOf, duckTable, EDGES } from "./table.ts";

const EXACT: (string | Pair)[] = [
	...["x + y", "x - y", "x * y", "x / y", "-x", "abs(x)", "floor(x)", "ceil(x)", "sign(x)", "round(x)"],
	...["round(x, 2)", "round(x, -1)", "least(x, y)", "greatest(x, y, 1)", "coalesce(x, y, 7)", "nullif(x, y)"],
	...["x = y", "x < y", "x >= y", "x between y and 18", "x in (0, y)", "x not in (1, null)", "x is null"],
	...["p and q", "p or q", "not p", "cast(p as integer)", "case when p then x when q then y end"],
	...["d - e", "d > '2000-02-29'", "year(d)", "month(d)", "day(d)", "least(d, e)"],
	...["date_diff('month', d, e)", "date_diff('year', d, e)", "date_sub('month', d, e)"],
	...["ward = 'icu'", "ward not in ('icu', 'surgery')", "ward is null", "coalesce(ward, 'unknown')"],
	...[
		"case ward when 'icu' then 'acute' when 'surgery' then ward end",
		"case when p then grade else ward end",
	],
	["x * y is null", "finite(x * y) is null"],
	["x % y", "rem(x, y)"],
	["sqrt(x)", "try(sqrt(x))"],
	["d + y", "moved(d, y)"],
	["completed_years(d, e)", "date_sub('year', d, e)"],
	["grade * 2", "grade::double * 2"],
	["1 + 2", "3"],
	[
		"bin(x, 0, 18)",
		"case when x < 0 then 'under 0' when x < 18 then '0 to under 18' when x >= 18 then '18 and over' end",
	],
];

/** Math libraries differ in the last bits of these. */
const APPROXIMATE = ["exp(x)", "ln(x)", "log(x)", "log2(x)", "log(x, y)", "power(x, y)"];
const TOLERANCE = 1e-12;

test("the shared vectors hold DuckDB's answers, for every operator", { tags: "slow" }, async () => {
	const duck = await duckTable(EDGES);
	onTestFinished(duck.close);
	const cases = [];
	for (const form of EXACT) {
		const [text, sql] = typeof form === "string" ? [form, form] : form;
		const expression = checkExpression(text, COLUMNS);
		expect(cellsOf(text, EDGES), text).toEqual(await duck.cells(sql, expression.type.kind));
		cases.push({ ...expression, tolerance: 0, expected: codesOf(text, EDGES) });
	}
	for (const text of APPROXIMATE) {
		const reference = (await duck.cells(`try(${text})`, "number")) as (number | null)[];
		const isFar = (ours: number | null, theirs: number | null): boolean =>
			ours === null || theirs === null
				? ours !== theirs
				: Math.abs(ours - theirs) > TOLERANCE * Math.abs(theirs);
		expect(
			codesOf(text, EDGES).filter((code, row) => isFar(code, reference[row] ?? null)),
			text,
		).toEqual([]);
		const expected = reference.map((value) => value && Number(value.toPrecision(14)));
		cases.push({ ...checkExpression(text, COLUMNS), tolerance: TOLERANCE, expected });
	}
	expect(new Set(cases.flatMap(({ steps }) => steps.map(({ op }) => op))).size).toBe(22);
	const lines = cases.map((one) => JSON.stringify(one)).join(",\n");
	const types = JSON.stringify(Object.fromEntries(COLUMNS));
	await expect(
		`{"types":${types},\n"inputs":${JSON.stringify(EDGES)},\n"cases":[\n${lines}\n]}\n`,
	).toMatchFileSnapshot("../../../vectors/expressions/vectors.json");
});
