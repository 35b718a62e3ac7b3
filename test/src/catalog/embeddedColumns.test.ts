/** What each technique makes of a dataset with a text column. */
import { expect, it } from "vitest";
import { readableWithout } from "#protocols/offers/offerList.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { capabilitiesOf } from "#src/catalog/techniques.ts";
import { datasetSchemaShape, prepare } from "#src/data/schema.ts";
import { placeInRecord } from "#src/techniques/study/rounds/studyTable.ts";
import { exactBehaviors } from "../techniques/study/harness.ts";

const schemaOf = (columns: object) =>
	datasetSchemaShape.parse({
		name: "notes",
		label: { kind: "class", column: "urgent", classes: ["no", "yes"] },
		features: { scale: "unit", columns },
	});
const age = { kind: "number", bounds: [0, 100] };
const NOTES = schemaOf({ note: { kind: "text" }, age });

it("needs the capability, even for a job that leaves the column out", () => {
	const data = { set: "notes", features: ["age"] };
	const job = checkAnyJob({
		name: "job",
		data,
		model: { kind: "logistic_regression" },
		privacy: { epsilon: 1 },
	});
	expect(capabilitiesOf(resolveSpecification(job, NOTES))).toContain("embeddings");
	expect(capabilitiesOf(resolveSpecification(job, NOTES))).not.toContain("revised-embeddings");
	const revised = schemaOf({ note: { kind: "text", version: 2 }, age });
	expect(capabilitiesOf(resolveSpecification(job, revised))).toContain("revised-embeddings");
	expect([
		...readableWithout(
			new Map([
				["a", NOTES],
				["b", revised],
			]),
			["revised-embeddings"],
		).keys(),
	]).toEqual(["a"]);
	expect(capabilitiesOf(resolveSpecification(job, schemaOf({ age })))).not.toContain("embeddings");
});

it("finds a study's columns behind the text", () => {
	const setting = {
		columns: [],
		recordColumns: ["note", "age", "urgent"],
		hasPersons: false,
		smallestCell: 10,
		behaviors: exactBehaviors(2),
		organizations: [],
	};
	expect(placeInRecord(setting, "age")).toBe(1);
});

it("refuses to encode codes without embeddings, whatever the records", () => {
	const none = { features: new Float64Array(), labels: new Float64Array(), rows: 0, labelNames: [] };
	expect(() => prepare({ ...none, columns: ["note", "age"] }, NOTES)).toThrow(/cannot use column "note"/);
});
