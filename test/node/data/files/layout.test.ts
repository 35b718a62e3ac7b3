import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { lookInto } from "#node/data/describing/fileLook.ts";
import { BlanksToTabs, withTabs } from "#node/data/files/blankSeparated.ts";
import { statedAs, textFormat } from "#node/data/files/textFormat.ts";
import { linesOfRecords } from "#node/data/files/textStructure.ts";
import { unlabelled } from "#src/data/columnOrder.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { recordsIn, surveyed, unread } from "../reading.ts";
import { NUMBER, refusal, schemaOf, scratch, tableIn } from "./tables.ts";

const { saved } = scratch();
const label = { kind: "class", column: "ill", classes: ["no", "yes"] };
const patients = schemaOf({ age: NUMBER, dose: NUMBER }, { label });
const NAMES = ["age", "dose", "ill"];
const ROWS = [
	["20", "1.5", "no"],
	["31", "2.5", "yes"],
	["17", "0.5", "no"],
];

describe("blank-separated text", () => {
	it.each([
		["single blanks", "age dose ill\n20 1.5 no\n31 2.5 yes\n17 0.5 no\n"],
		["aligned columns", "  age  dose\till \r\n   20   1.5\tno  \r\n\r\n   31   2.5\tyes\r\n   17   0.5\tno"],
		["NumPy's header", "# age dose ill\n20 1.5 no\n31 2.5 yes\n17 0.5 no\n"],
		["UTF-16", Buffer.from("\ufeffage dose ill\n20 1.5 no\n31 2.5 yes\n17 0.5 no\n", "utf16le")],
	])("is read with %s, with and without a schema", async (_, content) => {
		const wanted = { names: NAMES, rows: ROWS, warnings: [] };
		expect(await tableIn(saved(content), { description: patients })).toEqual(wanted);
		expect(await tableIn(saved(content))).toEqual(wanted);
	});

	it("keeps blanks and R's escaped quotes within quoted cells", async () => {
		const { rows } = await tableIn(saved('"age" "note"\n20 "a  \\"b\\" c"\n31 ""\n17 2"\n'));
		expect(rows.map(([, note]) => note)).toEqual(['a  "b" c', "", '2"']);
	});

	it("is refused where a line lacks a cell", async () => {
		await expect(
			tableIn(saved("age dose ill\n20 1.5 no\n31 yes\n17 0.5 no\n"), { description: patients }),
		).rejects.toMatchObject(refusal("data.malformed", /line 3 has a different number of cells/));
	});

	it.each([
		["full name\nAda Lovelace\nAlan Turing\n", ["full name"]],
		["cost\n1 234\n2 345\n", ["cost"]],
		["home town,weight kg\nNew York,70 kg\nSan Remo,80 kg\n", ["home town", "weight kg"]],
	])("is not mistaken in %j", async (content, names) => {
		expect((await tableIn(saved(content))).names).toEqual(names);
	});

	it("is converted alike wherever its chunks end", async () => {
		const text = fc.string({ unit: fc.constantFrom(...'a "\\\t\n') });
		const property = fc.property(text, text, (one, two) => {
			const blanks = new BlanksToTabs();
			const parts = [one, two].map((part) => blanks.convert(Buffer.from(part)));
			expect(parts.join("")).toBe(withTabs(one + two));
		});
		await fc.assert(property, { seed: 1 });
	});
});

describe("a file without a header", () => {
	it.each([
		["commas", "20,1.5,no\n31,2.5,yes\n17,0.5,no\n"],
		["blanks and a comment", "# made in May\n20 1.5 no\n31 2.5 yes\n17 0.5 no\n"],
		["separators at line ends", "20;1.5;no;\n31;2.5;yes;\n17;0.5;no;\n"],
	])("with %s has the schema's features, then its label, and says so", async (_, content) => {
		expect(await tableIn(saved(content), { description: patients })).toEqual({
			names: NAMES,
			rows: ROWS,
			warnings: [expect.stringMatching(/no header.*in this order: age, dose, ill\./)],
		});
	});

	it("follows columnOrder, with or without the ignored columns and the label", { tags: "slow" }, async () => {
		const columnOrder = ["id", "ill", "dose", "age"];
		const ordered = schemaOf({ age: NUMBER, dose: NUMBER }, { label, ignore: ["id"], columnOrder });
		for (const [content, description] of [
			["1,no,1.5,20\n2,yes,2.5,31\n", ordered],
			["no,1.5,20\nyes,2.5,31\n", ordered],
			["1.5,20\n2.5,31\n", unlabelled(ordered)],
			["20,1.5,no\n31,2.5,yes\n", unlabelled(patients)],
			["age,dose,ill\n20,1.5,no\n31,2.5,yes\n", ordered],
		] as const)
			expect([...(await recordsIn(unread(saved(content)), description)).features]).toEqual([
				20, 1.5, 31, 2.5,
			]);
	});

	it("loses no first record that has gaps, or that counts 1, 2, 3", async () => {
		const { names, rows } = await tableIn(saved("1,,3\n4,5,6\n7,8,9\n"));
		expect([names, rows.length]).toEqual([["V1", "V2", "V3"], 3]);
		const description = schemaOf({ a: NUMBER, b: NUMBER, c: NUMBER }, { columnOrder: ["a", "b", "c"] });
		expect((await tableIn(saved("1,2,3\n4,5,6\n"), { description })).rows).toHaveLength(2);
	});

	it("takes no record for the header because a cell is spelled like its column", async () => {
		const description = schemaOf({ age: NUMBER, smoker: { kind: "category", values: ["smoker", "never"] } });
		const { rows } = await tableIn(saved("20,never\n31,smoker\n17,smoker\n"), { description });
		expect(rows).toHaveLength(3);
		const headed = await tableIn(saved("years,smoker\n31,smoker\n17,smoker\n"), { description });
		expect(headed.names).toEqual(["years", "smoker"]);
	});

	it("takes no record for a comment because it begins with #", async () => {
		const description = schemaOf({ age: NUMBER }, { key: "id", columnOrder: ["id", "age"] });
		for (const content of ["#7,20\nA8,31\nA9,17\n", "# ids, ages\n#7,20\n#8,31\n#9,17\n"])
			expect((await tableIn(saved(content), { description })).rows).toHaveLength(3);
	});

	it("is described by position", async () => {
		const path = saved("1.5 20 3\n2.5 31 4\n0.5 17 2\n");
		const { features } = await recordsIn(
			unread(path),
			schemaOf({ V3: NUMBER, V1: NUMBER }, { ignore: ["V2"] }),
		);
		expect([...features]).toEqual([3, 1.5, 4, 2.5, 2, 0.5]);
	});

	it.each([
		["more columns than the schema", "1,20,1.5,no\n2,31,2.5,yes\n", patients],
		["a first line that may be a header", "2019,mg,class\n20,1.5,no\n31,2.5,yes\n", patients],
		["a key", "5,20\n2,31\n7,9\n", schemaOf({ age: NUMBER }, { key: "id" })],
		[
			"counted features",
			"20,1.5,no\n31,2.5,no\n",
			datasetSchemaShape.parse({ ...patients, features: { count: 2, bounds: [0, 99], scale: "unit" } }),
		],
	])("is refused with %s", async (_, content, description) => {
		await expect(tableIn(saved(content), { description })).rejects.toMatchObject(
			refusal("data.no_header", /columnOrder/),
		);
	});

	it("is not what a header with other names makes of a file", async () => {
		const description = schemaOf({ age: NUMBER }, { label, columnOrder: ["age", "ill"] });
		await expect(surveyed(unread(saved("Alter,krank\n20,no\n31,no\n")), description)).rejects.toMatchObject({
			code: "data.wrong_columns",
		});
	});
});

it("reports records above the header", async () => {
	const { rows, warnings } = await tableIn(saved("9,1.5,no\nage,dose,ill\n31,2.5,yes\n"), {
		description: patients,
	});
	expect([rows.length, warnings]).toEqual([
		1,
		[expect.stringMatching(/header is in line 2.*records in the skipped lines: 1\./)],
	]);
});

it("ignores columns without a name only if they are empty", async () => {
	const spaced = (cell: string) => unread(saved(`,,age,,dose,ill\n,,20,,1.5,no\n,,31,${cell},2.5,yes\n`));
	expect([...(await recordsIn(spaced(" "), patients)).features]).toEqual([20, 1.5, 31, 2.5]);
	await expect(surveyed(spaced("x"), patients)).rejects.toMatchObject(
		refusal("data.wrong_columns", /"column 4" is not/),
	);
});

describe("row names", () => {
	it.each([
		["R's write.csv", '"","age","dose","ill"\n"1",20,1.5,"no"\n"2",31,2.5,"yes"\n'],
		["R's write.table", '"age" "dose" "ill"\n"a" 20 1.5 "no"\n"b" 31 2.5 "yes"\n'],
		["R's write.table with tabs", "age\tdose\till\na\t20\t1.5\tno\nb\t31\t2.5\tyes\n"],
		["pandas", ",age,dose,ill\n0,20,1.5,no\n1,31,2.5,yes\n"],
		["pandas, saved twice", ",Unnamed: 0,age,dose,ill\n0,0,20,1.5,no\n1,1,31,2.5,yes\n"],
	])("of %s are ignored with a warning, and not proposed", { tags: "slow" }, async (_, content) => {
		const path = saved(content);
		expect([...(await recordsIn(unread(path), patients)).features]).toEqual([20, 1.5, 31, 2.5]);
		expect((await surveyed(unread(path), patients)).summary.warnings?.[0]).toMatch(/row names/);
		expect((await lookInto({ path })).columns.map(({ name }) => name)).toEqual(NAMES);
	});

	it("stay a column for a schema that names or counts them", async () => {
		const path = unread(saved(",age\n7,20\n8,31\n"));
		const counted = (count: number) =>
			datasetSchemaShape.parse({
				name: "n",
				label: { kind: "none" },
				features: { count, bounds: [0, 99], scale: "unit" },
			});
		for (const description of [schemaOf({ "column 1": NUMBER, age: NUMBER }), counted(2)])
			expect([...(await recordsIn(path, description)).features]).toEqual([7, 20, 8, 31]);
		expect([...(await recordsIn(path, counted(1))).features]).toEqual([20, 31]);
	});

	it.each([
		["trailing-separator", NAMES],
		["row-names", ["column 1", ...NAMES]],
	] as const)("are settled by --layout %s", async (trait, names) => {
		const path = saved("age\tdose\till\n20\t1.5\tno\t\n31\t2.5\tyes\t\n");
		const format = await textFormat({ path, gzip: false }, { description: patients, layout: [trait] });
		expect(format.columns).toEqual(names);
		expect(await textFormat({ path, gzip: false }, { description: patients, ...statedAs(format) })).toEqual(
			format,
		);
	});

	it("are not decided by one record with a quoted first cell", async () => {
		const path = saved('age,dose,ill\n"17",0.5,no,x\n20,1.5,no,\n31,2.5,yes,\n');
		await expect(tableIn(path)).rejects.toMatchObject(refusal("data.malformed", /line 2 has a different/));
	});

	it("are not what decimal commas add to each record", async () => {
		await expect(
			tableIn(saved("age,dose,ill\n1,1,5,no\n2,2,5,yes\n"), { description: patients }),
		).rejects.toMatchObject(refusal("data.malformed", /a different number of cells/));
	});
});

describe("quotes", () => {
	const notes = (separator: string, strays: Record<number, string>) =>
		saved(
			["age,note", ...Array.from({ length: 50 }, (_, i) => `${20 + i},${strays[i] ?? "well"}`)]
				.join("\n")
				.replaceAll(",", separator),
		);
	const PAIR = { 10: '"feels dizzy', 40: 'scar of 2"' };

	const LITERAL = { stated: { layout: ["literal-quotes" as const] } };

	it.each([PAIR, { 10: '"feels dizzy' }, { 10: '"fine" he says' }])(
		"%j between tabs are refused until they are declared ordinary characters",
		async (strays) => {
			const path = notes("\t", strays);
			await expect(tableIn(path)).rejects.toMatchObject(
				refusal("data.malformed", /line 12 .* --layout literal-quotes/),
			);
			const { rows, warnings } = await tableIn(path, LITERAL);
			expect([rows.length, rows[10]]).toEqual([50, ["30", strays[10]]]);
			expect(warnings).toEqual([expect.stringMatching(/ordinary characters/)]);
		},
	);

	it("of one record do not change how those of another are read", async () => {
		expect((await tableIn(notes("\t", { 3: '"icu"' }))).rows[3]).toEqual(["23", "icu"]);
		await expect(tableIn(notes("\t", { 3: '"icu"', 49: '"fine" he says' }))).rejects.toMatchObject(
			refusal("data.malformed", /line 51 .* --layout literal-quotes/),
		);
	});

	it.each(['"icu"', '""', ' "a"', '"a" '])("that are ordinary characters leave %j as it is", async (cell) => {
		const { rows } = await tableIn(notes("\t", { 3: cell, 49: '"fine" he says' }), LITERAL);
		expect([rows.length, rows[3], rows[49]]).toEqual([50, ["23", cell], ["69", '"fine" he says']]);
	});

	it("are ordinary characters with --layout literal-quotes, whether or not one is stray", async () => {
		for (const last of ["well", '"fine" he says']) {
			const file = { path: notes("\t", { 3: '"icu"', 49: last }), gzip: false };
			const format = await textFormat(file, { layout: ["literal-quotes"] });
			expect(format).toMatchObject({ literalQuotes: true, records: 50 });
			expect(await textFormat(file, statedAs(format))).toEqual(format);
		}
	});

	it.each([",", ";", "|", " "])("that swallow records between %j are refused by line", async (separator) => {
		for (const last of [11, 40])
			await expect(
				tableIn(notes(separator, { 10: '"dizzy', [last]: '2"' }), { description: schemaOf({ age: NUMBER }) }),
			).rejects.toMatchObject(
				refusal("data.malformed", new RegExp(`line 12 opens a cell that closes in line ${last + 2}`)),
			);
	});

	it("that swallow records are refused where lines end with a separator", async () => {
		const path = saved('age,note\n20,well,\n21,"dizzy,\n22,well,\n23,2",\n24,well,\n');
		await expect(tableIn(path)).rejects.toMatchObject(refusal("data.malformed", /line 3 opens a cell/));
	});

	it.each([",", "\t"])("around line breaks make one cell between %j", async (separator) => {
		const { rows, warnings } = await tableIn(notes(separator, { 10: '"Dear Sir\n\n10 mg\r\n""well"""' }));
		expect([rows.length, rows[10], warnings]).toEqual([50, ["30", 'Dear Sir\n\n10 mg\r\n"well"'], []]);
	});

	it.each([
		['text,ill\nfine,no\n"Dizzy, tired\nsent home",no\nwell,yes\n', "Dizzy, tired\nsent home"],
		['id,text,ill\n1,a,no\n2,"Dizzy, tired\nbetter, at home",no\n3,b,yes\n', "Dizzy, tired\nbetter, at home"],
		['name,home,age\nAda,Bath,36\nBo,"Elm St,Apt 4\nAda,OK",54\nCy,Rye,7\n', "Elm St,Apt 4\nAda,OK"],
		['id,ill,text\n1,no,a\n2,no,"Doses\n10, 20, 30"\n3,yes,b\n', "Doses\n10, 20, 30"],
	])("around prose with separators make one cell in %j", async (content, cell) => {
		const { rows } = await tableIn(saved(content));
		expect([rows.length, rows[1]]).toEqual([3, expect.arrayContaining([cell])]);
	});

	it("around lines that only have a record's number of cells make one cell, with a warning", async () => {
		const { rows, warnings } = await tableIn(notes(",", { 10: '"1 Main St\nSpringfield, IL"' }));
		expect([rows.length, warnings]).toEqual([50, [expect.stringMatching(/span several lines.*line 12/)]]);
	});
});

it("finds the line of a record below titles, empty lines and line breaks", async () => {
	const path = saved('Visits\n\nage,note,ill\r\n20,"a\r\nb",no\r\n\r\n31,c,no\r\n17,d,no');
	expect(await linesOfRecords(path, await textFormat({ path, gzip: false }), [3, 1, 2])).toEqual([8, 4, 7]);
});
