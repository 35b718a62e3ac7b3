import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { expect, it } from "vitest";
import { describeFile } from "#node/cli/data/describeFile.ts";
import { scratch } from "../files/tables.ts";

const { folder, saved } = scratch();
const out = { json: true, note() {} } as never;
const table = (city: string) => `city\tvotes\n${`${city}\t32.924\n`.repeat(12)}`;

it("passes the flags for reading on to data add", { tags: "slow" }, async () => {
	const flags = { decimal: ["comma"], layout: ["literal-quotes", "trailing-separator"] } as const;
	const { addFlags } = await describeFile(saved(table("Rome")), { ...flags, layout: [...flags.layout] }, out);
	expect(addFlags).toBe(" --decimal comma --layout literal-quotes --layout trailing-separator");
});

it("copies categories from a folder with a relative path", { tags: "slow" }, async () => {
	const path = mkdtempSync(join(folder, "months-"));
	for (const city of ["Oslo", "Rome"]) writeFileSync(join(path, `${city}.tsv`), table(city));
	const { text } = await describeFile(relative(".", path), { copyCategories: ["city"] }, out);
	expect(text).toContain("values: [ Oslo, Rome ]");
});

it("drafts the mapping for limits, and keeps one that is filled in", { tags: "slow" }, async () => {
	const ages = saved(
		`age\tward\n${Array.from({ length: 30 }, (_, row) => `${40 + row}\tA\n`).join("")}> 89\tB\n`,
	);
	const describe = () => describeFile(ages, { output: join(folder, "ages.yaml"), force: true }, out);
	const path = join(folder, "ages-mapping.yaml");

	expect((await describe()).open).toContain(`the numbers in ${path}`);
	const filled = readFileSync(path, "utf8").replace('"> 89": FILL', '"> 89": 90');
	writeFileSync(path, filled);

	expect((await describe()).addFlags).toBe(` --mapping ${path}`);
	expect(readFileSync(path, "utf8")).toContain('"> 89": 90');
});
