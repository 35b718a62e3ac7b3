import { describe, expect, it } from "vitest";
import type { AlthingError } from "#crypto/error.ts";
import { sourceColumns } from "#src/data/features/sourceColumns.ts";
import { explainForModel } from "#src/data/mapping/mappedSource.ts";
import { columnOrderWarning, datasetSchemaShape } from "#src/data/schema.ts";

const label = { kind: "class", column: "outcome", classes: [0, 1] };
const number = { kind: "number", bounds: [0, 1] };
const named = datasetSchemaShape.parse({
	name: "ab",
	label,
	ignore: ["comment"],
	features: { scale: "unit", columns: { "weight kg": number, Größe: number } },
});
const counted = datasetSchemaShape.parse({
	name: "ab",
	label,
	ignore: ["comment"],
	features: { scale: "unit", count: 2, bounds: [0, 1] },
});

function placesIn(header: string[], description = named) {
	const { features, label: found } = sourceColumns(description, header);
	return [...features.map(({ place }) => place), found?.place];
}

function refusal(header: string[], description = named): AlthingError {
	try {
		sourceColumns(description, header, "Data file /srv/a.csv");
	} catch (error) {
		return error as AlthingError;
	}
	throw new Error("nothing was thrown");
}

describe("sourceColumns", () => {
	it("finds columns by name, whatever their order, their form in Unicode and what is ignored", () => {
		expect(placesIn(["weight kg", "Größe", "outcome"])).toEqual([0, 1, 2]);
		expect(placesIn(["outcome", "comment", "Gro\u0308ße", " weight kg "])).toEqual([3, 2, 0]);
	});

	it("names everything that does not fit in one message", () => {
		const { code, message } = refusal(["Weight (kg)", "outcome", "nurse"]);
		expect(code).toBe("data.wrong_columns");
		expect(message).toContain("Data file /srv/a.csv");
		expect(message).toContain('"weight kg" is missing, and "Weight (kg)" looks like it');
		expect(message).toContain('"Größe" is missing');
		expect(message).toContain('"nurse" is not in the schema');
		expect(refusal(["weight kg", "Größe"]).message).toContain('"outcome" is missing');
	});

	it("advises `ignore` only for a schema that can be edited", () => {
		const error = refusal(["weight kg", "Größe", "nurse"]);
		const common =
			'Data file /srv/a.csv does not match schema "ab": "outcome" is missing; "nurse" is not in the schema. Rename the columns or map them with --mapping';
		expect(error.message).toBe(`${common}, and list unused columns under \`ignore\`.`);
		expect(explainForModel(error, undefined).message).toBe(`${common}.`);
		expect(explainForModel(error, {}).message).toContain(`${common}. The file was read through a mapping`);

		const withoutColumns = refusal(["nurse"]);
		expect(explainForModel(withoutColumns, undefined)).toBe(withoutColumns);
	});

	it("refuses a column named twice, unless nobody reads it", () => {
		expect(refusal(["weight kg", "Größe", "outcome", "Größe"]).code).toBe("data.duplicate_column");
		expect(placesIn(["comment", "weight kg", "Größe", "comment", "outcome"])).toEqual([1, 2, 4]);
	});

	it("takes columns by place where the description counts them", () => {
		expect(placesIn(["b", "outcome", "comment", "a"], counted)).toEqual([0, 3, 1]);
		expect(refusal(["a", "outcome"], counted).code).toBe("data.wrong_feature_count");
		expect(refusal(["a", "b"], counted).code).toBe("data.missing_label_column");
	});
});

describe("columnOrderWarning", () => {
	it("says how to name the columns, to those who do not", () => {
		expect(columnOrderWarning(counted)).toMatch(/columns: \{ NAME: /);
		expect(columnOrderWarning(named)).toBeUndefined();
	});
});
