/** What each technique makes of a dataset with a text column. */
import { expect, it } from "vitest";
import { datasetSchemaShape, prepare } from "#src/data/schema.ts";
import { placeInRecord } from "#src/techniques/study/rounds/studyTable.ts";

const schemaOf = (columns: object) =>
	datasetSchemaShape.parse({
		name: "notes",
		label: { kind: "class", column: "urgent", classes: ["no", "yes"] },
		features: { scale: "unit", columns },
	});
const age = { kind: "number", bounds: [0, 100] };
const NOTES = schemaOf({ note: { kind: "text" }, age });

it("finds a study's columns behind the text", () => {
	const setting = {
		columns: [],
		recordColumns: ["note", "age", "urgent"],
		hasPersons: false,
		smallestCell: 10,
		clampsValues: false,
		organizations: [],
	};
	expect(placeInRecord(setting, "age")).toBe(1);
});

it("refuses to encode codes without embeddings, whatever the records", () => {
	const none = { features: new Float64Array(), labels: new Float64Array(), rows: 0, labelNames: [] };
	expect(() => prepare({ ...none, columns: ["note", "age"] }, NOTES)).toThrow(/cannot use column "note"/);
});
