import { expect, it } from "vitest";
import { requireCompleteSources } from "#node/data/schemaHistory.ts";
import { indexSources, stampFileSchema, stampRefinedSchema } from "#src/data/fieldSources.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { summarizeSources } from "#src/data/sourceText.ts";

const number = { kind: "number", bounds: [0, 128], missing: 1 };
const schema = datasetSchemaShape.parse({
	name: "visits",
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	person: "patient",
	ignore: ["note"],
	features: {
		scale: "symmetric",
		columns: { age: number, bmi: number, sex: { kind: "category", values: ["f"] } },
	},
});
const MEASURED = { kind: "measured", release: "schema-1" } as const;
const sources = stampFileSchema(schema, ["bmi"], MEASURED);

it("gives names to the header, declared columns to their person, and the rest to the measurement", () => {
	expect(summarizeSources(sources).map(({ origin, fields }) => `${origin}: ${fields}`)).toEqual([
		"read from the file's header: names (age, bmi, sex, ill, patient, note)",
		"measured with noise (schema-1): kinds, bounds, categories, replacements for missing values, classes (age, sex, ill, note)",
		"declared as public: kinds, bounds, replacements for missing values (bmi, patient)",
	]);
});

it("adds a later measurement only to the values of the columns that it refined", () => {
	const joint = { kind: "measured", release: "joint" } as const;
	const findSources = indexSources(stampRefinedSchema(schema, sources, ["age"], joint));
	expect(findSources({ column: "age", field: "bounds" })).toEqual([MEASURED, joint]);
	expect(findSources({ column: "age", field: "kind" })).toEqual([MEASURED]);
	expect(findSources({ column: "bmi", field: "bounds" })).toEqual([{ kind: "declared" }]);
});

it("refuses sources that leave out a field", () => {
	expect(() => requireCompleteSources(schema, sources)).not.toThrow();
	const partial = sources.filter(({ field }) => field !== "classes");
	expect(() => requireCompleteSources(schema, partial)).toThrow('"classes" of column "ill"');
});
