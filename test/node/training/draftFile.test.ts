/** `data.draft`, with the declarations that the dashboard's form makes. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { schemaFrom } from "#node/data/declarations.ts";
import { draftFile } from "#node/training/draft/draftFile.ts";
import { type Answer, listDeclarations } from "#web/pages/files/declarations.ts";

let folder: string;
let path: string;

beforeAll(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-draft-"));
	path = join(folder, "Ward visits.csv");
	const rows = Array.from({ length: 90 }, (_, row) => {
		const ward = row === 0 ? "rare" : ["east", "west"][row % 2];
		return [`P${Math.floor(row / 3)}`, 20 + row / 7, ward, row % 3 === 0 ? "yes" : "no"].join();
	});
	await writeFile(path, ['patient_id,age,"ward, first",died', ...rows].join("\n"));
});
afterAll(() => rm(folder, { recursive: true }));

async function draftWith(answers: Record<string, Answer>) {
	const columns = [
		{ name: "age", kind: "number" },
		{ name: "ward, first", kind: "category" },
		{ name: "died", kind: "category" },
	] as const;
	const declared = listDeclarations(columns, new Map(Object.entries(answers)));
	return draftFile({ path, label: "died", person: "patient_id", units: { age: "years" }, ...declared });
}

describe("the draft of a schema", () => {
	it("proposes kinds, a label and a person, but takes no bound or category from the records", async () => {
		const draft = await draftFile({ path });

		expect(draft).toMatchObject({ name: "ward-visits", likelyLabel: "died", likelyPerson: "patient_id" });
		expect(draft.columns).toEqual([
			{ name: "patient_id", kind: "ignored", isOpen: false },
			{ name: "age", kind: "number", isOpen: true },
			{ name: "ward, first", kind: "category", isOpen: true },
			{ name: "died", kind: "yes-no", isOpen: false },
		]);
		expect(draft.schema).toBeUndefined();
		expect(draft.text).not.toContain("east");
	});

	it("is a valid schema once it is complete, and warns of copied categories", async () => {
		const { schema, warnings } = await draftWith({
			age: { min: "0", max: "110" },
			"ward, first": { isCopied: true },
			died: { categories: "no, yes" },
		});

		expect(schemaFrom(schema!)).toMatchObject({
			person: "patient_id",
			label: { classes: ["no", "yes"] },
			features: {
				columns: [
					{ bounds: [0, 110], unit: "years" },
					{ name: "ward, first", values: ["east", "west"] },
				],
			},
		});
		expect(warnings).toEqual([
			expect.stringContaining("copied from the records, without differential privacy"),
		]);
	});

	it.each<Answer>([{ min: "0" }, { min: "9", max: "1" }, { kind: "category" }, { kind: "date" }])(
		"refuses the incomplete declaration %j, and names its column",
		async (age) => {
			await expect(draftWith({ age })).rejects.toMatchObject({
				code: "train.bad_declaration",
				facts: { column: "age" },
			});
		},
	);
});
