/** A column that a file lacks, and that its mapping marks as absent. */
import { describe, expect, it } from "vitest";
import { reportOf } from "#node/data/report.ts";
import { openLocation } from "#node/data/sources/openLocation.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { mappingShapeFor } from "#src/data/mapping/check.ts";
import type { Mapping } from "#src/data/mapping/keys.ts";
import { NUMBER, schemaOf, scratch } from "../files/tables.ts";
import { recordsIn, SETTINGS, surveyed, unread } from "../reading.ts";

const { saved } = scratch();
const WARD = { kind: "category", values: ["east", "west"] };
const ILL = { kind: "category", values: ["no", "yes"] };
const SCHEMA = schemaOf({ age: NUMBER, ward: WARD, weight: NUMBER, ill: ILL });
const MAPPING: Mapping = { age: { absent: true }, ward: { absent: true }, weight: { factor: 0.5 } };
const lacking = { ...unread(saved("ill,weight\nno,140\nyes,180\n")), mapping: MAPPING };

describe("an absent column", () => {
	it("is read like an empty one, also in a job's schema", async () => {
		const empty = unread(saved("age,ward,weight,ill\n,,70,no\n,,90,yes\n"));
		for (const schema of [SCHEMA, effectiveSchema(SCHEMA, { label: "ill" }, "model")])
			expect(await recordsIn(lacking, schema)).toEqual(await recordsIn(empty, schema));
	});

	it("is counted as missing, without the warning of an incomplete export", async () => {
		const { summary, columns } = await surveyed(lacking, SCHEMA);
		expect(columns).toEqual(["age", "ward", "weight", "ill"]);
		expect(summary.columns).toMatchObject([{ missing: 2 }, { missing: 2 }, { converted: 2 }, { missing: 0 }]);
		expect(reportOf(summary).warnings).toEqual([]);
	});

	it("does not shift the columns that a pass asks for", async () => {
		const source = await openLocation(lacking, SCHEMA, SETTINGS);
		const weights: number[] = [];
		for await (const { columns, rows } of source.chunks(undefined, { features: [0, 2] }))
			weights.push(...columns[2]!.subarray(0, rows));
		await source.close();
		expect(weights).toEqual([70, 90]);
	});

	it("is refused in a file that has it after all", async () => {
		const file = { ...unread(saved("ill,weight,age\nno,140,50\n")), mapping: MAPPING };
		await expect(recordsIn(file, SCHEMA)).rejects.toThrow('marks "age" as absent, but this file has it');
	});

	it.each([
		["the person", { id: { absent: true } }],
		["the label", { ill: { absent: true } }],
		["a number that cannot be missing", { dose: { absent: true } }],
		["a converted column", { age: { absent: true, factor: 2 } }],
	])("cannot be %s", (_, mapping) => {
		const label = { kind: "class", column: "ill", classes: ["no", "yes"] };
		const schema = schemaOf(
			{ age: NUMBER, dose: { kind: "number", bounds: [0, 9] } },
			{ label, person: "id" },
		);
		expect(mappingShapeFor(schema).safeParse(mapping).error?.message).toContain("absent");
	});
});
