/** Runs the manual's queries for OMOP and FHIR, and shows that each person's row depends on no other person. */
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DuckDBInstance } from "@duckdb/node-api";
import { describe, expect, it } from "vitest";
import { scratch } from "./files/tables.ts";

const PAGE = readFileSync(new URL("../../../docs/reference/clinical-formats.md", import.meta.url), "utf8");
const [OMOP = "", FHIR = ""] = Array.from(PAGE.matchAll(/```sql\n(.*?)```/gs), ([, query]) => query);
const { folder } = scratch();

/** By file, its lines and whose each is. A header or a vocabulary is nobody's. */
type Export = Record<string, (readonly [person: string, line: string])[]>;

const csv = (header: string, ...lines: string[]) => [
	["", header] as const,
	...lines.map((line) => [line.split(",")[0]!, line] as const),
];
const OMOP_EXPORT: Export = {
	"person.csv": csv(
		"person_id,year_of_birth,gender_concept_id",
		"1,1950,8532",
		"2,1961,8507",
		"3,1970,0",
		"4,1980,8507",
	),
	"condition_occurrence.csv": csv(
		"person_id,condition_concept_id,condition_start_date",
		...["1,201826,2020-06-01", "1,4193704,2018-03-01", "2,4193704,2021-01-01", "3,201826,2019-01-01"],
		...["2,320128,2001-01-01", "4,320128,2015-01-01"],
	),
	"measurement.csv": csv(
		"person_id,measurement_concept_id,measurement_date,value_as_number,unit_concept_id",
		...["1,3004410,2017-01-01,9,8554", "1,3004410,2018-02-01,7.5,8554", "1,3004410,2018-02-01,7.1,8554"],
		...["1,3004410,2019-01-01,6,8554", "2,3004410,2020-12-01,8,8554", "2,3004410,2020-12-02,64,9579"],
		...["2,3004410,2020-12-03,,8554", "4,3004410,2020-12-01,5,8554"],
	),
	"death.csv": csv("person_id,death_date", "1,2023-01-01", "1,2023-01-02"),
	"concept_ancestor.csv": [
		["", "ancestor_concept_id,descendant_concept_id\n201826,201826\n201826,4193704\n320128,320128"],
	],
};

const patient = (id: string, more: object) =>
	[id, JSON.stringify({ resourceType: "Patient", id, ...more })] as const;
function observation(id: string, day: string, value: number, more: object = {}) {
	const coding = [
		{ system: "urn:local", code: "lab" },
		{ system: "http://loinc.org", code: "4548-4" },
	];
	const resource = {
		...{
			resourceType: "Observation",
			status: "final",
			code: { coding },
			subject: { reference: `Patient/${id}` },
		},
		...{ effectiveDateTime: day, valueQuantity: { value, code: "%" }, ...more },
	};
	return [id, JSON.stringify(resource)] as const;
}
const FHIR_EXPORT: Export = {
	"Patient.ndjson": [
		patient("a", { gender: "female", birthDate: "1950-02-03", deceasedDateTime: "2023-01-01" }),
		patient("b", { gender: "male", birthDate: "1961", deceasedBoolean: false }),
		patient("c", { deceasedBoolean: true }),
	],
	"Observation.ndjson": [
		observation("a", "2017-01-01", 9),
		observation("a", "2018-02-01T10:00:00Z", 7.5),
		observation("a", "2019-01-01", 70, { status: "entered-in-error" }),
		observation("b", "2020-01-01", 8),
		observation("b", "2021-01-01", 64, { valueQuantity: { value: 64, code: "mmol/mol" } }),
		observation("c", "2021-01-01", 80, {
			code: { coding: [{ system: "http://loinc.org", code: "29463-7" }] },
		}),
	],
};

/** Runs a query in a folder with the export, and returns the rows of the file that it writes. */
async function exported(query: string, files: Export, without?: string) {
	const into = mkdtempSync(join(folder, "export-"));
	for (const [name, lines] of Object.entries(files))
		writeFileSync(
			join(into, name),
			lines.map(([person, line]) => (person === without ? "" : `${line}\n`)).join(""),
		);

	const instance = await DuckDBInstance.create(":memory:", {
		threads: "1",
		autoinstall_known_extensions: "false",
	});
	const connection = await instance.connect();
	try {
		await connection.run(
			query.replace(/'(\w+\.(?:csv|ndjson|parquet))'/g, (_, name) => `'${join(into, name)}'`),
		);
		const result = await connection.runAndReadAll(`FROM '${join(into, "patients.parquet")}' ORDER BY 1`);
		return result.getRowsJS();
	} finally {
		connection.closeSync();
		instance.closeSync();
	}
}

/** Returns the persons whose removal changes another's row. */
async function influential(query: string, files: Export): Promise<string[]> {
	const all = await exported(query, files);
	const found = [];
	for (const person of new Set(Object.values(files).flatMap((lines) => lines.map(([id]) => id)))) {
		const rest = all.filter(([id]) => id !== person);
		if (person !== "" && JSON.stringify(await exported(query, files, person)) !== JSON.stringify(rest))
			found.push(person);
	}
	return found;
}

describe.each([
	[
		"OMOP",
		OMOP,
		OMOP_EXPORT,
		[
			["1", 68, "female", 7.5, true],
			["2", 60, "male", 8, false],
			["3", 49, null, null, false],
		],
	],
	[
		"FHIR",
		FHIR,
		FHIR_EXPORT,
		[
			["a", 1950, "female", 7.5, true],
			["b", 1961, "male", 8, false],
			["c", null, null, null, true],
		],
	],
])("the query for %s", (_, query, files, rows) => {
	it("writes one row for each person", async () => {
		expect(await exported(query, files)).toEqual(rows);
	});

	it("changes no other row when a person is removed", async () => {
		expect(await influential(query, files)).toEqual([]);
	});

	it("would fail that test if it filled gaps with a mean", async () => {
		const filling = query.replace(/^( +)hba1c,$/m, "$1coalesce(hba1c, avg(hba1c) OVER ()),");
		expect(await influential(filling, files)).toHaveLength(2);
	});
});
