import { describe, expect, it } from "vitest";
import { publishedWarnings, unitText } from "#node/cli/data/publishedUnit.ts";
import { repeatedIdWarning } from "#node/data/describing/repeatedIds.ts";
import { reportOf } from "#node/data/report.ts";
import { repeatedKeyWarning } from "#node/data/splitWarnings.ts";

const BY_ROW = {
	name: "s",
	features: { scale: "unit", columns: { age: { kind: "number", bounds: [0, 110] } } },
};
const BY_VISIT = { ...BY_ROW, person: "visit_id" };

describe("the unit of privacy of a published schema", () => {
	it("is stated", () => {
		expect(unitText(BY_ROW, "A")).toContain("one row, because the schema of A has no person column");
		expect(unitText(BY_VISIT, "A")).toContain('all rows with the same "visit_id"');
	});

	it("is doubted if a column that was left out seems to identify persons", () => {
		const added = { name: "visits", mapping: { ignore: ["ward", "patient_id"] } };
		expect(publishedWarnings(added, BY_VISIT, "A")).toEqual([
			expect.stringMatching(/"patient_id".*"visit_id".*data rm visits.*ask A .*`person: patient_id`/),
		]);
	});

	it("is doubted if the schema itself ignores that column, or takes it for the key", () => {
		for (const use of [{ ignore: ["PatientID"] }, { key: "PatientID" }])
			expect(publishedWarnings({ name: "visits" }, { ...BY_VISIT, ...use }, "A")).toEqual([
				expect.stringContaining('Column "PatientID"'),
			]);
	});

	it("is not doubted for the person column, or for other identifiers", () => {
		const schema = { ...BY_ROW, person: "patient_id", key: "patient_id" };
		expect(publishedWarnings({ name: "visits", mapping: { ignore: ["visit_id"] } }, schema, "A")).toEqual([]);
	});

	it("is corrected by the member, not with --person", () => {
		const repetitions = [
			repeatedIdWarning("patient no"),
			{
				...repeatedKeyWarning(["mrn"], { keys: 2, maxRows: 3, isPartial: false }),
				message: "Reworded: pass --person.",
			},
		];
		const report = reportOf({
			rows: 9,
			columns: [],
			unseenClasses: [],
			repetitions,
			warnings: ["Another warning."],
		});

		const advised = publishedWarnings({ name: "visits", ...report }, BY_ROW, "A");

		expect(advised).toEqual([
			expect.stringContaining('ask A to publish a schema with `person: "patient no"`'),
			expect.stringContaining("ask A to publish a schema with `person: mrn`"),
			"Another warning.",
		]);
		expect(advised.join()).not.toContain("--person");
	});
});
