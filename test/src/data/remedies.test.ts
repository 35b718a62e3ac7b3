/**
 * Mistakes in expressions and schemas. Each test follows the remedy in the error's message.
 * @module-tag slow
 */
import { describe, expect, it } from "vitest";
import { schemaFrom } from "#node/data/declarations.ts";
import { effectiveSchema, MAX_POSITIONAL_COLUMNS } from "#src/data/derivation/effectiveSchema.ts";
import { checkExpression } from "#src/data/expressions/check.ts";
import type { ColumnType } from "#src/data/expressions/expression.ts";
import { derivationKeys } from "#src/data/features/derivationKeys.ts";
import { registeredSchemaShape } from "#src/data/schema.ts";
import { provoke } from "./refusals.ts";

const AGE = { kind: "number", bounds: [0, 100] };
const LABEL = { kind: "class", column: "ill", classes: ["no", "yes"] };

function describeColumns(columns: object, others: object = {}) {
	return { name: "visits", label: LABEL, features: { scale: "unit", columns }, ...others };
}

function derive(schema: object, keys: object) {
	return effectiveSchema(registeredSchemaShape.parse(schema), derivationKeys.parse(keys), "model");
}

describe("an expression", () => {
	const codes = Array.from({ length: 5000 }, (_, index) => `c${index}`);
	const columns = new Map<string, ColumnType>([
		["x", { kind: "number" }],
		["d", { kind: "date" }],
		["e", { kind: "date" }],
		["code", { kind: "category", values: codes }],
	]);
	const check = (expression: string) => checkExpression(expression, columns).type.kind;

	it.each([
		["that is always null", "null", "null", ["x > 1", "true"]],
		[
			"with an unknown unit",
			"date_sub('week', d, e) > 1",
			"'month'",
			["day", "month", "year"].map((unit) => `date_sub('${unit}', d, e) > 1`),
		],
		[
			"with an interval",
			"e > d + interval 1 month",
			"date_sub",
			["e > d + 30", "date_sub('month', d, e) >= 1"],
		],
		["with a number that is too large", "x < 1e999", "1e308", ["x < 1e308"]],
		["with a number that is too small", "x > 1e-999", "1e-323", ["x > 0", "x > 1e-323"]],
		["with an invisible character", "x\u200b > 1", "U\\+200B", ["x > 1"]],
	])("%s", async (_, mistake, named, remedies) => {
		(await provoke("expression.invalid", () => check(mistake))).find(named);
		for (const remedy of remedies) expect(check(remedy)).toBe("yes-no");
	});

	it("that compares a long list of categories too often", async () => {
		const chosen = codes.slice(0, 60).map((code) => `'${code}'`);
		const compared = chosen.map((code) => `code = ${code}`).join(" or ");
		const message = await provoke("expression.too_large", () => check(compared));
		expect(check(`code ${message.match(/(?<=`)in(?=`)/)} (${chosen.join()})`)).toBe("yes-no");
	});

	it("that takes the hour of a column without one", async () => {
		const admitted = { bounds: ["2020-01-01", "2026-12-31"] };
		const select = (column: object) =>
			derive(describeColumns({ admitted: { ...admitted, ...column } }), { where: "hour(admitted) < 6" });
		const message = await provoke("expression.invalid", () => select({ kind: "date" }));
		const column = { kind: message.find("timestamp"), [message.find("parts")]: [message.find("hour")] };
		expect(select(column).derivation?.where).toBeDefined();
	});
});

describe("choosing rows and columns", () => {
	it("with expressions that are too long together", async () => {
		const values = Array.from({ length: 200 }, (_, index) => index + 0.123456789);
		const deriveColumns = (count: number) => {
			const expression = `age in (${values.join(", ")})`;
			const columns = Array.from({ length: count }, (_, index) => ({ name: `listed${index}`, expression }));
			return derive(describeColumns({ age: AGE }), { derive: columns });
		};
		(await provoke("data.bad_derivation", () => deriveColumns(8))).find("16384");
		expect(deriveColumns(4).derivation?.columns).toHaveLength(4);
	});

	it("of records that a trainer holds", async () => {
		const schema = { name: "scans", features: { heldBy: "trainer" } };
		await provoke("data.bad_derivation", () => derive(schema, { where: "age > 50" }));
		expect(derive(schema, {}).features).toMatchObject(schema.features);
	});

	it("of a wide schema that matches columns by position", async () => {
		const count = MAX_POSITIONAL_COLUMNS + 1;
		const positional = { name: "pixels", label: LABEL, features: { count, bounds: [0, 100], scale: "unit" } };
		const message = await provoke("data.bad_derivation", () =>
			derive(positional, { features: ["column 1"] }),
		);
		message.findCommand("data describe");

		const columns = Object.fromEntries(Array.from({ length: count }, (_, index) => [`p${index}`, AGE]));
		expect(derive(describeColumns(columns), { features: ["p0"] }).features).toMatchObject({
			columns: [{ name: "p0" }],
		});
	});

	it("with text as the label", async () => {
		const schema = describeColumns({ age: AGE, note: { kind: "text", width: 8 } });
		await provoke("data.bad_derivation", () => derive(schema, { label: "note" }));
		expect(derive(schema, { label: "age" }).label).toMatchObject({ column: "age" });
	});
});

describe("a schema's cluster column", () => {
	it.each([
		["person", "ward"],
		["ignore", ["ward"]],
	])("that is also under %s", async (key, value) => {
		const parse = (keys: object) => schemaFrom(describeColumns({ age: AGE }, keys));
		const [clusters, other] = [{ clusters: ["ward"] }, { [key]: value }];
		(await provoke("data.bad_description", () => parse({ ...clusters, ...other }))).find(key);
		for (const kept of [clusters, other]) expect(parse(kept)).toMatchObject(kept);
	});

	it("that is a number among the features", async () => {
		const parse = (columns: object) => schemaFrom(describeColumns(columns, { clusters: ["ward"] }));
		(await provoke("data.bad_description", () => parse({ age: AGE, ward: AGE }))).find("features");
		expect(parse({ age: AGE }).clusters).toEqual(["ward"]);
	});
});
