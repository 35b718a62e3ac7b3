import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { checkExpression } from "#src/data/expressions/check.ts";
import { evaluate } from "#src/data/expressions/evaluate.ts";
import type { ValueType } from "#src/data/expressions/expression.ts";
import * as limits from "#src/data/expressions/limits.ts";
import { parse } from "#src/data/expressions/parse.ts";
import { canonicalText } from "#src/data/expressions/syntax.ts";
import { dayOf } from "#src/data/features/featureColumns.ts";
import { sampleSize } from "#test/sampleSize.ts";
import { bareCondition, typedPair } from "./generators.ts";
import { COLUMNS, cellsOf, codesOf } from "./table.ts";

const ODD_NAMES = ["Größe", "年齢", "body mass", 'a"b', "end", "date", "year", "__proto__"];
const columns = new Map<string, ValueType>([
	...COLUMNS,
	...ODD_NAMES.map((name) => [name, { kind: "number" }] as const),
	["stage", { kind: "category", values: ["1", "2.5"] }],
	["origin", { kind: "category", values: ["icu", "home"] }],
]);

function refusal(text: string, types = columns): AlthingError | undefined {
	try {
		checkExpression(text, types);
		return undefined;
	} catch (error) {
		if (error instanceof AlthingError) return error;
		throw error;
	}
}

const repeated = (item: string, count: number, separator = ",") => Array(count).fill(item).join(separator);

describe("the canonical text", () => {
	test.each([
		["x>50 AND ward IN('cardiology','icu')", "x > 50 and ward in ('cardiology', 'icu')"],
		["((x))/(y*y)\n\t- (x - 1.50)", "x / (y * y) - (x - 1.5)"],
		["p or q and not x != 1e3", "p or (q and not (x <> 1000))"],
		["- -x - -1", "-(-x) - -1"],
		["x = y is null", "(x = y) is null"],
		["p::INT", "cast(p as integer)"],
		["YEAR(DATE'2020-01-31') + year + date", "year(date '2020-01-31') + year + date"],
		['"Gro\u0308ße" + 年齢 + "body mass" + "a""b" + "end"', 'Größe + 年齢 + "body mass" + "a""b" + "end"'],
		["CASE ward WHEN 'ICU' THEN 'it''s' END", "case ward when 'ICU' then 'it''s' end"],
	])("of %s is %s", (written, text) => {
		expect(checkExpression(written, columns).text).toBe(text);
	});

	const shape = (text: string) =>
		JSON.stringify(parse(text), (key, value) => (key === "position" ? 0 : value));

	test("parses back to the same tree, which is plain JSON", async () => {
		await fc.assert(
			fc.property(
				fc.oneof(
					bareCondition,
					typedPair.map(([text]) => text),
				),
				(written) => {
					fc.pre(refusal(written) === undefined);
					const expression = checkExpression(written, columns);
					expect(shape(expression.text)).toBe(shape(written));
					expect(checkExpression(expression.text, columns)).toEqual(JSON.parse(JSON.stringify(expression)));
				},
			),
		);
	});

	test("arbitrary text is refused with a position, or round-trips", { tags: "slow" }, async () => {
		const words =
			`( ) ( ) , + - * / % = <> < >= :: and or not in between is null true case when then else end cast as
			integer date x d p ward grade 'icu' '2020-01-31' "x" ' " 1 .5e3 1e999 coalesce( bin( round( least( nullif(
			date_diff( constructor( __proto__ \u202e \u0000`.split(/\s+/);
		const piece = fc.oneof(
			{ arbitrary: fc.constantFrom(...words), weight: 9 },
			{ arbitrary: fc.string({ unit: "binary", maxLength: 3 }), weight: 1 },
		);
		const mutated = fc
			.tuple(
				fc.oneof(
					bareCondition,
					typedPair.map(([text]) => text),
				),
				fc.nat(),
				piece,
			)
			.map(([text, at, other]) => {
				const tokens = text.split(/([ ()])/);
				return tokens.with(at % tokens.length, other).join("");
			});
		const soup = fc.array(piece, { maxLength: 9 }).map((pieces) => pieces.join(" "));
		await fc.assert(
			fc.property(fc.oneof(soup, mutated), (text) => {
				const error = refusal(text);
				if (error === undefined) return void expect(shape(canonicalText(parse(text)))).toBe(shape(text));
				expect(error.code).toBe("expression.invalid");
				expect(error.facts.position).toBeLessThanOrEqual([...text].length + 1);
				expect(error.message).not.toMatch(/[\p{Cc}\p{Cs}\p{Bidi_Control}]|undefined/u);
			}),
			{ numRuns: sampleSize(4000) },
		);
	});
});

test.each([
	["", 1, "ends too early"],
	["x >", 4, "Add a value or a column"],
	["1 < x < 3", 7, "cannot be chained"],
	["x --1", 3, "starts a comment"],
	["x ^ 2", 3, "power(a, b)"],
	["x; drop table t", 2, "; (U+003B) is not expected"],
	["2x", 1, "is directly followed by a name"],
	["1e999", 1, "out of range"],
	["1e-999", 1, "out of range"],
	["ward = 'icu", 8, "no closing quote"],
	["ward = ''", 8, "is null"],
	["'😀\u202e'", 3, "U+202E"],
	["'a\nb'", 3, "U+000A"],
	["x\u200b", 2, "U+200B"],
	["'\ud800'", 2, "U+D800"],
	["end + 1", 1, "double quotes"],
	["Grösse > 1", 1, "Did you mean Größe?"],
	["constructor", 1, "no column"],
	["__proto__(x)", 1, "no function"],
	["age(d)", 1, "Did you mean completed_years?"],
	["round(x, 1, 2)", 1, "round(x) or round(x, digits)"],
	["round(x, y)", 10, "whole number"],
	["round(x, 16)", 10, "from -15 to 15"],
	["null", 1, "always null"],
	["x = null", 5, "Write `is null`"],
	["p and null != ward", 7, "Write `is not null`"],
	["ward not like 'i%'", 10, "List the values with `in`"],
	["d + interval 30 day", 5, "d + 30"],
	["d < current_date", 5, "Write a date"],
	["extract(dow from d)", 9, "'day', 'month' or 'year'"],
	["x is true", 1, "yes/no value is needed"],
	["p = 2", 5, "not a word for yes or no"],
	["(x > 0) = 'yes'", 11, "true or false, without quotes"],
	["unheard_of", 1, "Use one of x, y, d"],
	["p + 1", 1, "cast(x as integer)"],
	["x and p", 1, "yes/no value is needed"],
	["x = '1'", 5, "without quotes"],
	["cast(x as integer)", 6, "round(x)"],
	["d > 2020", 5, "a date is needed"],
	["d > '2021-02-29'", 5, "not a date"],
	["date '0000-12-31'", 1, "not a date"],
	["d + 0.5", 5, "whole days"],
	["d + e", 5, "a number is needed"],
	["1 - d", 1, "a date is needed"],
	["date_diff('week', d, e)", 11, "'day', 'month' or 'year'"],
	["bin(x, 2, 2)", 11, "increasing"],
	["bin(x, y)", 8, "plain number"],
	["ward = 'cardiolgy'", 8, "Did you mean 'cardiology'?"],
	["ward in ('icu', 'maternity')", 17, "Use one of 'cardiology', 'icu', 'surgery'"],
	["(case when p then 'F' else 'M' end) = 'w'", 39, "Use one of 'F', 'M'"],
	["ward < 'icu'", 1, "no order"],
	["stage > 1", 1, "a number is needed"],
	["cast(ward as double)", 6, "a number is needed"],
	["ward = origin", 8, "unknown whether"],
	["ward = case when p then 'icu' else 'home' end", 8, "'home' is not in the list"],
	["coalesce(ward, 'unknown') = 'unknown'", 29, "unknown whether an unlisted value"],
	["coalesce(ward, origin) = 'home'", 26, "unknown whether an unlisted value"],
])("refusal %# names its position and a remedy", (text, position, advice) => {
	expect(refusal(text)).toMatchObject({
		code: "expression.invalid",
		facts: { position },
		message: expect.stringContaining(advice),
	});
});

test("a value that is compared with a yes-no column has the column's meaning", () => {
	const coded = new Map<string, ValueType>([["p", { kind: "yes-no", yes: ["2"], no: ["1"] }]]);
	expect(codesOf("p = 1", { p: [0, 1, null] }, coded)).toEqual([1, 0, null]);
	expect(refusal("coalesce(p, false) = 1", coded)?.code).toBe("expression.invalid");
});

describe("categories", () => {
	const table = { ward: [0, 1, -1, null, null], origin: [1, 1, 0, 0, -1], stage: [0, 1, -1, null, 0] };

	test.each([
		["ward = ' ICU '", [0, 1, 0, null, null]],
		["stage in (2.50, '1.0')", [1, 1, 0, null, 1]],
		["cast(stage as double)", [1, 2.5, null, null, 1]],
		["coalesce(ward, 'ICU')", ["cardiology", "icu", "other", "icu", "icu"]],
		["coalesce(ward, origin)", ["cardiology", "icu", "other", "icu", "other"]],
		["coalesce(ward, origin) = 'icu'", [0, 1, 0, 1, 0]],
		["ward = case when origin = 'home' then 'icu' end", [0, 1, null, null, null]],
	])("%s", (text, cells) => {
		expect(cellsOf(text, table, columns)).toEqual(cells);
	});

	test("a derived column keeps what is unknown about it", () => {
		const { type } = checkExpression("coalesce(ward, 'unknown')", columns);
		const derived = new Map([["w", type]]);
		expect(refusal("w = 'icu'", derived)).toBeUndefined();
		expect(refusal("coalesce(w, 'icu') = 'unknown'", derived)?.message).toContain("unknown whether");
	});

	test("bins include their lower edge", () => {
		expect(cellsOf("bin(x, 18, 40, 65)", { x: [17.9, 18, 40, 65, null] })).toEqual([
			"under 18",
			"18 to under 40",
			"40 to under 65",
			"65 and over",
			null,
		]);
		expect(cellsOf("bin(d, '1970-01-02')", { d: [0, 1] })).toEqual([
			"before 1970-01-02",
			"1970-01-02 and later",
		]);
	});
});

describe("evaluation", () => {
	test("reads any name, in blocks, and treats infinite codes as null", () => {
		const codes = Float64Array.from({ length: 1300 }, (_, row) =>
			row === 600 ? Number.POSITIVE_INFINITY : row,
		);
		const expression = checkExpression("coalesce(__proto__, -1)", columns);
		expect(evaluate(expression, new Map([["__proto__", codes]]), 1300)).toEqual(codes.with(600, -1));
		expect(evaluate(expression, new Map([["__proto__", []]]), 0)).toHaveLength(0);
		expect(() => evaluate(expression, new Map([["__proto__", codes]]), 1301)).toThrow("every row");
	});

	test("a date out of range is null", () => {
		const [first, last] = [dayOf("0001-01-01"), dayOf("9999-12-31")];
		const d = [first, first + 1, last, last + 1];
		expect(codesOf("d - 1", { d })).toEqual([null, first, last - 1, null]);
		expect(codesOf("1 + d", { d })).toEqual([first + 1, first + 2, null, null]);
	});

	test("the calendar is right on every day of a 400-year cycle", { tags: "slow" }, () => {
		const d = Array.from({ length: 146_097 }, (_, day) => day - 40_000);
		const wrong = codesOf("year(d) * 10000 + month(d) * 100 + day(d)", { d }).filter((code, row) => {
			const date = new Date(d[row]! * 86_400_000);
			return code !== date.getUTCFullYear() * 10_000 + (date.getUTCMonth() + 1) * 100 + date.getUTCDate();
		});
		expect(wrong).toEqual([]);
	});

	test("logarithms of exact powers are whole", () => {
		const exponents = Array.from({ length: 23 }, (_, exponent) => exponent);
		expect(codesOf("log10(x)", { x: exponents.map((n) => Number(`1e${n}`)) })).toEqual(exponents);
		expect(codesOf("log2(x)", { x: exponents.map((n) => 2 ** n) })).toEqual(exponents);
	});
});

describe("limits", () => {
	const fourLists = repeated(`least(${repeated("x", 199)})`, 4);
	test.each<[string, number, (size: number) => string]>([
		["characters", limits.MAX_CHARACTERS, (size) => "x".padEnd(size)],
		["characters", limits.MAX_CHARACTERS, (size) => `'${"😀".repeat(size - 2)}'`],
		["characters after formatting", limits.MAX_CHARACTERS, (size) => `'a'='${"b".repeat(size - 8)}'`],
		["values and operators", limits.MAX_NODES, (size) => `least(${fourLists},${repeated("x", size - 801)})`],
		["levels", limits.MAX_DEPTH, (size) => `${"- ".repeat(size - 1)}x`],
		["levels", limits.MAX_DEPTH, (size) => repeated("x", size, "+")],
		["levels", limits.MAX_DEPTH, (size) => `${"nullif(".repeat(size - 1)}x${",y)".repeat(size - 1)}`],
		["open parentheses", limits.MAX_DEPTH, (size) => `${"(".repeat(size)}x${")".repeat(size)}`],
		["list items", limits.MAX_LIST_ITEMS, (size) => `x in (${repeated("1", size)})`],
		["branches", limits.MAX_LIST_ITEMS, (size) => `case ${repeated("when p then 1", size, " ")} end`],
	])("%s: %i", (what, limit, textOf) => {
		const expression = checkExpression(textOf(limit), columns);
		expect(checkExpression(expression.text, columns)).toEqual(expression);
		expect(refusal(textOf(limit + 1))).toMatchObject({
			code: "expression.too_large",
			message: expect.stringContaining(`${limit} ${what}`),
		});
	});

	test("operations per row", () => {
		const base = `least(${Array.from({ length: 154 }, (_, shift) => `round(x + ${shift})`)})`;
		const spare = limits.MAX_STEPS - checkExpression(base, columns).steps.length;
		const padded = (count: number) => `${"abs(".repeat(count)}${base}${")".repeat(count)}`;
		expect(checkExpression(padded(spare), columns).steps).toHaveLength(limits.MAX_STEPS);
		expect(refusal(padded(spare + 1))?.message).toContain("operations per row");
	});

	test("listed values", () => {
		const values = Array.from({ length: limits.MAX_LISTED_VALUES / 100 }, (_, code) => `v${code}`);
		const long = new Map<string, ValueType>([["c", { kind: "category", values }]]);
		expect(refusal(`least(${repeated("c = 'v1'", 100)})`, long)).toBeUndefined();
		expect(refusal(`least(${repeated("c = 'v1'", 101)})`, long)?.message).toContain("listed category values");
	});

	test.each(["(", "not ", "- ", "case ", "abs(", "cast(", "x in (", "x+", "'", "1", "p::int"])(
		"a run of %j is refused without overflowing the stack",
		(piece) => {
			for (const size of [limits.MAX_CHARACTERS, 1e6])
				expect(refusal(`${piece.repeat((size - 1) / piece.length)}(`)).toBeInstanceOf(AlthingError);
		},
	);
});
