import { expect, it } from "vitest";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { requireAnswerable } from "#src/techniques/queries/answerable.ts";
import { parseQuerySpec } from "#src/techniques/queries/spec.ts";
import { queries } from "#src/techniques/queries/technique.ts";

const privacy = { epsilon: 1, delta: 1e-6 };
const label = { kind: "class", column: "ill", classes: ["no", "yes"] };
const named = datasetSchemaShape.parse({
	name: "patients",
	label,
	features: {
		scale: "unit",
		columns: {
			age: { kind: "number", bounds: [0, 120] },
			ward: { kind: "category", values: ["surgery", "medicine"] },
			smoker: { kind: "yes-no" },
		},
	},
});
const counted = datasetSchemaShape.parse({
	name: "patients",
	label,
	features: { count: 3, bounds: [0, 120], scale: "unit" },
});

const where = (column: string, equals: unknown) =>
	parseQuerySpec({ kind: "count", where: [{ column, equals }], privacy });

it("takes what the public lists have", () => {
	for (const [column, equals] of [
		["ill", "yes"],
		["ward", "surgery"],
		["smoker", "no"],
		["age", 50],
	] as const)
		expect(() => requireAnswerable(where(column, equals), named)).not.toThrow();
	expect(() => requireAnswerable(where("anything", 1), counted)).not.toThrow();
});

it.each([
	["ill", "maybe", "query.unknown_category"],
	["ward", "kitchen", "query.unknown_category"],
	["age", "old", "query.not_categorical"],
	["height", 1, "query.unknown_column"],
])("refuses %s = %s before anybody is asked", (column, equals, code) => {
	const error = expect.objectContaining({ code });
	expect(() => requireAnswerable(where(column, equals), named)).toThrow(error);
	const job = queries.schema.parse({
		name: "question",
		technique: "query",
		data: { set: "patients", description: named },
		query: { kind: "count", where: [{ column, equals }], privacy },
	});
	expect(() => queries.resolved(job, undefined)).toThrow(error);
});
