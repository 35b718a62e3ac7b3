/** `--layout` works alike for a file, a folder and a model's input. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { datasetDetail } from "#node/api/data/datasets.ts";
import { withRows } from "#node/cli/models/rowsFile.ts";
import { surveyed, unread } from "../reading.ts";
import { NUMBER, schemaOf, scratch } from "./tables.ts";

const { folder, saved } = scratch();
const lenient = { ...NUMBER, unreadable: "missing" };
const description = schemaOf({ age: lenient, dose: lenient });
const text = (name: (row: number) => string) =>
	`age\tdose\n${Array.from({ length: 30 }, (_, i) => `${name(i)}${1 + i}\t${i % 7}\t\n`).join("")}`;
const predicted = (path: string, stated = {}) =>
	withRows(path, description, { stated }, async (rows) => (await Array.fromAsync(rows.blocks())).flat());

function inFolder(content: string): string {
	const path = mkdtempSync(join(folder, "parts-"));
	writeFileSync(join(path, "1.tsv"), content);
	return path;
}

describe.each([
	["file", saved],
	["folder", inFolder],
])("a %s that reads in two ways", { tags: "slow" }, (_, save) => {
	it("is refused with the flag's name", async () => {
		const path = save(text(() => ""));
		await expect(surveyed(unread(path), description)).rejects.toThrow("--layout");
		await expect(predicted(path)).rejects.toThrow("--layout");
	});

	it.each([
		[["trailing-separator"], () => ""],
		[["row-names", "trailing-separator"], (row: number) => `r${row}\t`],
	])("is read with %j", async (layout, name) => {
		const rows = await predicted(save(text(name)), { layout });
		expect([rows.length, rows[1]]).toEqual([30, [2, 1]]);
	});
});

it("a dataset's layout and encoding reach the commands", () => {
	const stated = { layout: ["row-names"], encoding: "windows-1252" };
	expect(datasetDetail.shape.stated.parse(stated)).toEqual(stated);
});
