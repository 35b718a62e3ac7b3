/** What pandas and R write by default has a header, whatever its cells hold. */

import { expect, it } from "vitest";
import { lookInto } from "#node/data/describing/fileLook.ts";
import { textFormat } from "#node/data/files/textFormat.ts";
import { fixture, scratch } from "./tables.ts";

const { saved } = scratch();
const formatOf = (first: string, row: (i: number) => string) =>
	textFormat({
		path: saved([first, ...Array.from({ length: 300 }, (_, i) => row(i))].join("\n")),
		gzip: false,
	});

it.each<[string, string, (i: number) => string]>([
	["late values", ",age,lactate", (i) => `${i},${20 + (i % 67)},${i < 60 ? "" : i % 9}`],
	["an empty column", ",age,lactate", (i) => `${i},${20 + (i % 67)},`],
	["selected rows", ",age,lactate", (i) => `${3 * i + 7},${20 + (i % 67)},${i < 60 ? "" : i % 9}`],
	["years as names", ",2000,2001", (i) => `${i},${1990 + (i % 30)},${1990 + (i % 20)}`],
	["row names and years from R", '"","1970","1971"', (i) => `"land ${i}",${i % 9},${1960 + (i % 20)}`],
	["row names above texts", '"","full","pale"', (i) => `"c${i}","#${500 + i}","#${900 + i}C0"`],
	["one column from R", '"","x"', (i) => `"${i + 1}",${i % 7 === 1 ? "NA" : i % 5}`],
])("reads an export with %s", async (_, header, row) => {
	const format = await formatOf(header, row);
	expect(format).toMatchObject({ headerRow: 0, rowNames: true, records: 300 });
	expect(format.header).toBeUndefined();
});

it("skips a line of group titles above the header", async () => {
	const format = await formatOf(",person,blood\nid,age,lactate", (i) => `P${i},${20 + (i % 67)},${i % 9}.5`);
	expect(format).toMatchObject({ headerRow: 1, columns: ["id", "age", "lactate"] });
});

it.each([1, 1000])("takes no record without an id for a header, above ids from %i", async (start) => {
	const format = await formatOf(",34,1.5", (i) => `${start + i},${20 + (i % 67)},${i % 9}.5`);
	expect(format).toMatchObject({ header: "none", records: 301 });
});

it("says what it calls a Parquet column whose name another has in lower case", async () => {
	const path = fixture("names-by-case.parquet");
	expect((await lookInto({ path })).warnings).toEqual([expect.stringContaining('"P95" is called "P95_1"')]);
});
