/** Records with one more cell than their header have row names, or end with a separator. */
import { expect, it } from "vitest";
import { type TextExpectation, textFormat } from "#node/data/files/textFormat.ts";
import { refusal, schemaOf, scratch, tableIn } from "./tables.ts";

const { saved } = scratch();
const AGE = { kind: "number", bounds: [18, 110] };
const ages = schemaOf({ age: AGE }, { ignore: ["id", "note"] });
const age = (row: number) => 20 + (row % 40);
const table = (header: string, line: (row: number) => string) =>
	saved(`${header}\n${Array.from({ length: 100 }, (_, row) => `${line(row)}\n`).join("")}`);
const columnsOf = async (path: string, expectation: TextExpectation = {}) =>
	(await textFormat({ path, gzip: false }, expectation)).columns.join();
const ASKED = refusal("data.malformed", /one more cell.*--layout row-names.*--layout trailing-separator/);

it("reads records that end with a tab, and says so", async () => {
	const path = table("id\tage\tnote", (i) => `${1000 + i}\t${age(i)}\twell\t`);
	const { names, rows, warnings } = await tableIn(path, { description: ages });
	expect([names, rows.length, rows[1]]).toEqual([["id", "age", "note"], 100, ["1001", "21", "well"]]);
	expect(warnings).toEqual([expect.stringMatching(/end with a separator.*--layout row-names/)]);
});

it.each<[string, string, (row: number) => string]>([
	["ids that count from 1", "id\tage\tnote", (i) => `${i + 1}\t${age(i)}\twell\t`],
	["codes", "id\tage\tnote", (i) => `P-${i}\t${age(i)}\twell\t`],
	["quoted codes", '"id","age","note"', (i) => `"P-${i}",${age(i)},"well",`],
	["quotes around all cells", '"id";"age";"note"', (i) => `"${i + 1}";"${age(i)}";"well";`],
])("finds a trailing separator after %s", async (_, header, line) => {
	const path = table(header, line);
	expect([await columnsOf(path), await columnsOf(path, { description: ages })]).toEqual([
		"id,age,note",
		"id,age,note",
	]);
});

it.each<[string, string, (row: number) => string]>([
	["R's quotes", '"age"\t"note"', (i) => `"${i + 1}"\t${age(i)}\t${i === 5 ? '"moved"' : ""}`],
	["row numbers", "age\tnote", (i) => `${i + 1}\t${age(i)}\t${i === 5 ? "moved" : ""}`],
	["names", "age\tnote", (i) => `gene${i}\t${age(i)}\t${i % 10 === 5 ? "moved" : ""}`],
])("lets no few filled last cells shift the columns: %s", async (_, header, line) => {
	const path = table(header, line);
	const inherited = { separator: "\t", encoding: "utf-8", header: "short" } as const;
	await expect(columnsOf(path)).rejects.toMatchObject(ASKED);
	expect(await columnsOf(path, { layout: ["row-names"] })).toBe("column 1,age,note");
	expect(await columnsOf(path, { inherited })).toBe("column 1,age,note");
});

it("asks about R's empty last column, unless an earlier file settles it", async () => {
	const path = table('"age"\t"note"', (i) => `"${i + 1}"\t${age(i)}\t`);
	const earlier = { separator: "\t", encoding: "utf-8", header: "short" } as const;

	await expect(columnsOf(path)).rejects.toMatchObject(ASKED);
	await expect(columnsOf(path, { description: ages })).rejects.toMatchObject(ASKED);
	await expect(columnsOf(path, { inherited: { ...earlier, separator: "," } })).rejects.toMatchObject(ASKED);
	expect(await columnsOf(path, { inherited: earlier })).toBe("column 1,age,note");
});

it("asks if a file is unlike the earlier ones, which had row names", async () => {
	const path = table("id\tage\tnote", (i) => `${i + 1}\t${age(i)}\twell\t`);
	const inherited = { separator: "\t", encoding: "utf-8", header: "short" } as const;
	await expect(columnsOf(path, { inherited })).rejects.toMatchObject(ASKED);
});

it.each([undefined, ages])("takes no stray tab in a note for a sign of row names", async (description) => {
	const path = table("id\tage\tnote", (i) => `${i + 1}\t${age(i)}\twell\t${i === 7 ? "since noon" : ""}`);
	await expect(columnsOf(path, { description })).rejects.toMatchObject(ASKED);
});

it("takes no stray tabs in several notes for a sign of row names, if the ids would then repeat", async () => {
	const path = table(
		"id\tage\tnote",
		(i) => `${i + 1}\t${age(i)}\twell\t${i % 30 === 7 ? "since noon" : ""}`,
	);
	await expect(columnsOf(path)).rejects.toMatchObject(ASKED);
});

it("asks about R's row numbers of a subset, before an id and an empty last column", async () => {
	const path = table('"id"\t"age"\t"note"', (i) => `"${2 * i + 1}"\t${5000 + i}\t${age(i)}\t`);
	await expect(columnsOf(path)).rejects.toMatchObject(ASKED);
});

it.each<[string, string, (row: number) => string]>([
	["a stray tab after days", "day\tcases\tnote", (i) => `${i + 1}\t${age(i)}\twell\t${i === 7 ? "now" : ""}`],
	["a stray comma", '"id","age","note"', (i) => `"P${i}",${age(i)},well,${i % 30 === 7 ? " now" : ""}`],
	["doubled tabs", "day\tcases\tbeds", (i) => `${i + 1}\t${i % 30 ? `${age(i)}\t5\t` : `\t${age(i)}\t5`}`],
	["R's unquoted subset", "age\tweight\tnote", (i) => `${2 * i + 1}\t${age(i)}\t70\t`],
	["R's unquoted ids", "id\tage\tnote", (i) => `${i + 1}\t${5000 + i}\t${age(i)}\t`],
	["R's unquoted commas", "age,weight,note", (i) => `${i + 1},${age(i)},70,`],
	["R's sorted rows", "age,weight,note", (i) => `${1 + ((i * 37) % 100)},${age(i)},70,`],
])("asks about %s, and obeys the answer", async (_, header, line) => {
	const path = table(header, line);
	const names = header.replaceAll('"', "").replaceAll("\t", ",");

	await expect(columnsOf(path)).rejects.toMatchObject(ASKED);
	expect(await columnsOf(path, { layout: ["row-names"] })).toBe(`column 1,${names}`);
});

it.each<[string, (row: number) => string, true | undefined]>([
	["id,age,note", (i) => `${i + 1},${age(i)},well,`, undefined],
	["year,age,note", (i) => `${1920 + i},${age(i)},well,`, true],
	["town,age,note", (i) => `T${i},${age(i)},well,`, true],
])("reads %s with a final comma, and says so if row names are possible", async (header, line, isTold) => {
	const { columns, trailingSeparator } = await textFormat({ path: table(header, line), gzip: false });
	expect([columns.join(), trailingSeparator]).toEqual([header, isTold]);
});

it.each(["id,age,note", "name,age,note", "ward_id,age,note", "mpg,age,note"])(
	"names the other reading of unquoted row names below %s",
	async (header) => {
		const { warnings } = await tableIn(table(header, (i) => `gene${i},${500 + i},${age(i)},`));
		expect(warnings).toEqual([expect.stringMatching(/end with a separator.*--layout row-names/)]);
	},
);
