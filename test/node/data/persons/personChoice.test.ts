import { describe, expect, it } from "vitest";
import { schemaFrom } from "#node/data/declarations.ts";
import {
	findRepeatedId,
	recognizeIgnoredPerson,
	recognizePerson,
	withPerson,
} from "#node/data/describing/personChoice.ts";
import { repeatedIdWarning } from "#node/data/describing/repeatedIds.ts";
import { repeatedKeyWarning } from "#node/data/splitWarnings.ts";

const SCHEMA = {
	name: "visits",
	features: { scale: "unit", columns: { age: { kind: "number", bounds: [0, 110] } } },
};

describe("the person of a header", () => {
	it.each(["patient_id", "PatientID", "Patient No.", "patient_nbr", "USUBJID", "MRN", "site_subject_id"])(
		"is %s",
		(name) => expect(recognizePerson(["age", "visit_id", name, "patient_name"])).toBe(name),
	);

	it.each([
		"id",
		"visit_id",
		"hospital_id",
		"donor",
		"student",
		"pid",
		"email",
		"total_patient_number",
		"has_mrn",
	])("is not %s, which may be something else", (name) =>
		expect(recognizePerson(["age", name])).toBeUndefined(),
	);

	it("is left to the user if two columns qualify", () => {
		expect(() => recognizePerson(["patient_id", "user_id"])).toThrow(
			/"patient_id", "user_id".*--person patient_id.*--no-person/,
		);
	});
});

describe("the person of a written schema", () => {
	const ignoring = { ...SCHEMA, ignore: ["name", "mrn"] };

	it("is taken out of its ignored columns", () => {
		expect(withPerson(ignoring, recognizeIgnoredPerson(ignoring))).toEqual({
			...SCHEMA,
			person: "mrn",
			ignore: ["name"],
		});
	});

	it.each([{ person: false }, { person: "chart" }, { key: "id" }])("is not sought with %o", (stated) => {
		expect(recognizeIgnoredPerson({ ...ignoring, ...stated })).toBeUndefined();
	});

	it("leaves no trace of the choice of rows in what members compare", () => {
		expect(schemaFrom(withPerson(ignoring, false))).toStrictEqual(schemaFrom(ignoring));
	});

	it("cannot be contradicted by a flag", () => {
		expect(() => withPerson({ ...SCHEMA, person: "mrn" }, false)).toThrow("Omit --no-person");
		expect(() => withPerson({ ...SCHEMA, person: false }, "mrn")).toThrow("Omit --person");
	});
});

describe("a repeated identifier", () => {
	const repeats = { keys: 2, maxRows: 3, isPartial: false };

	it("stops a registration, unless it only groups the records of an id column", () => {
		const find = (name: string, ...others: string[]) =>
			findRepeatedId([repeatedIdWarning(name, [name, ...others])])?.column;
		expect([find("id", "visit_id"), find("case_id"), find("patient", "id")]).toEqual([
			"id",
			"case_id",
			"patient",
		]);
		expect(find("case_id", "id")).toBeUndefined();
	});

	it("stops it as a key only if it is named like a person", () => {
		expect(findRepeatedId([repeatedKeyWarning(["mrn"], repeats)])?.column).toBe("mrn");
		expect(findRepeatedId([repeatedKeyWarning(["visit"], repeats)])).toBeUndefined();
	});
});
