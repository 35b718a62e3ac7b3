import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { withUndescribedFile } from "#node/data/measuring/fileTallies.ts";
import { planFile } from "#node/training/read/filePlan.ts";
import { scratch } from "../../data/files/tables.ts";

const { folder, saved } = scratch();
const patients = Array.from({ length: 3000 }, (_, i) => ({ id: i + 1, age: 20 + (i % 60), ill: i % 2 }));
const withLoad = (rows: number, more = {}) =>
	patients.map((row, i) => (i < rows ? { ...row, ...more, viral_load: 4000 } : row));

async function headerOf(records: readonly object[], flags: { person?: string; ignore?: string[] } = {}) {
	const path = saved(records.map((record) => JSON.stringify(record)).join("\n"));
	const options = { label: "ill", epsilon: 4, ...flags };
	const { plan } = await withUndescribedFile({ path, person: flags.person }, {}, (file) =>
		planFile(options as never, "patients", file),
	);
	return plan.header;
}

describe("JSON keys without a schema", () => {
	it("do not depend on the order in the first record", async () => {
		expect(await headerOf([{ ill: 1, id: 0 }, ...patients])).toEqual(await headerOf(patients));
	});

	it("are left out of the schema below 20 records", async () => {
		expect(await headerOf(withLoad(19))).toEqual(["age", "id", "ill"]);
		expect(await headerOf(withLoad(20))).toContain("viral_load");
	});

	it("are left out if one person fills them in many rows", async () => {
		expect(await headerOf(withLoad(50, { id: 1 }), { person: "id" })).toEqual(["age", "id", "ill"]);
	});

	it("count every person who fills them in any row", async () => {
		const visits = [...withLoad(20), ...patients, ...patients, ...patients];
		expect(await headerOf(visits, { person: "id" })).toContain("viral_load");
	});

	it.each(["AGE", " age"])("of a folder may be spelled in two ways: %j", async (key) => {
		const path = mkdtempSync(join(folder, "parts-"));
		for (const [i, records] of [[{ id: 0, [key]: 40, ill: 1 }], patients].entries())
			writeFileSync(join(path, `${i}.json`), JSON.stringify(records));
		const header = await withUndescribedFile({ path }, {}, async (file) => file.header);
		expect(header.map((name) => name.trim().toLowerCase())).toEqual(["age", "id", "ill"]);
	});

	it("may be rare if the operator names them", async () => {
		expect(await headerOf(withLoad(1), { ignore: ["viral_load"] })).toContain("viral_load");
	});
});
