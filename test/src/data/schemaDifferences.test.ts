/** Where two schemas differ. */
import { expect, it } from "vitest";
import { registeredSchemaShape } from "#src/data/schema.ts";
import { isSameValue, schemaDifferences } from "#src/data/schemaDifferences.ts";

const age = { kind: "number", bounds: [0, 120] };
const sex = { kind: "category", values: ["F", "M"] };
const schemaOf = (columns: object, more = {}) =>
	registeredSchemaShape.parse({ name: "s", features: { scale: "unit", columns }, ...more });

it("gives both definitions of each part that differs, columns first", () => {
	const found = schemaOf(
		{ sex, age: { ...age, unit: "months" }, smoker: { kind: "yes-no" } },
		{ person: "id" },
	);
	expect(schemaDifferences(schemaOf({ age, sex }), found)).toEqual([
		{
			part: "column age",
			expected: "number, bounds [0, 120]",
			found: 'number, bounds [0, 120], unit "months"',
		},
		{ part: "column smoker", found: "yes-no" },
		{ part: "the order of the columns", expected: '["age", "sex"]', found: '["sex", "age"]' },
		{ part: "person", found: '"id"' },
	]);
	expect(schemaDifferences(found, structuredClone(found))).toEqual([]);
});

it("ignores the Unicode form, also where a combining mark follows a control character", () => {
	expect(isSameValue({ "n\u0303": "n\u0303" }, { ñ: "ñ" })).toBe(true);
	expect(isSameValue("a\n\u0303", "a\n\u0303")).toBe(true);
	expect(isSameValue("a\n\u0303", "a\n")).toBe(false);
});
