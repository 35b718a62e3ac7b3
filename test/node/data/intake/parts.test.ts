/** A table is the same as one file, as a folder and as a series of deliveries. */
import { cp, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { DuckDBInstance } from "@duckdb/node-api";
import * as fc from "fast-check";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import type { Extension } from "#node/api/data/deliveries.ts";
import type { Summary } from "#node/api/data/summary.ts";
import { readingTexts } from "#node/cli/data/readingText.ts";
import { Site } from "../deliveries/site.ts";
import { numbers, PLAIN, VISITS, visits } from "../deliveries/visits.ts";
import { fixture } from "../files/tables.ts";
import { shareReaders } from "../sharedReaders.ts";

shareReaders();

const site = new Site();
beforeAll(() => site.start());
afterAll(() => site.end());

const number = (most: number, more = {}) => ({ kind: "number", bounds: [0, most], ...more });
const WARD = { kind: "category", values: ["icu", "surgery"] };
const SEEN = { kind: "date", bounds: ["2020-01-01", "2030-01-01"] };
const schema = (columns: object, more = {}) => ({
	name: "stays",
	label: { kind: "none" },
	features: { scale: "unit", columns },
	ignore: ["id", "note"],
	...more,
});

let count = 0;

async function add(path: string, description: object, more = {}) {
	const name = `set-${count++}`;
	await site.datasets.add({ name, path, description: { ...description }, accept: true, ...more });
	await vi.waitUntil(() => site.datasets.get(name), { timeout: 100_000 });
	const { warnings = [], summary } = await site.datasets.show({ name }, {
		caller: { role: "admin" },
	} as never);
	// Earlier datasets of the same records share its budget.
	return { name, summary: summary!, warnings: warnings.filter((warning) => !warning.includes("budget")) };
}

const file = (text: string) => site.write(`file-${count++}.csv`, text);

async function folder(...texts: string[]): Promise<string> {
	const name = `folder-${count++}`;
	for (const [i, text] of texts.entries()) await site.write(`${name}/${i}.csv`, text);
	return site.path(name);
}

const extend = async (name: string, text: string, more: Partial<Extension> = {}) =>
	site.extend(name, { path: await file(text), ...more });
const cellsOf = async (name: string) => [...(await site.datasets.records(name)).features];
const lines = (header: string, rows: number, row: (i: number) => string) =>
	[header, ...numbers(0, rows).map(row), ""].join("\n");

describe("any partition of a table", () => {
	const COLUMNS = ["id", "cost", "ward", "seen", "note"] as const;
	const STAYS = schema({ cost: number(500, { missing: 0 }), ward: WARD, seen: SEEN });
	const row = fc.record({
		cost: fc.option(
			fc.nat(6000).map((tenths) => `${tenths / 10}`),
			{ nil: "" },
		),
		ward: fc.constantFrom("icu", "surgery", "other", ""),
		seen: fc.nat(27).map((day) => `2024-03-${`${day + 1}`.padStart(2, "0")}`),
		note: fc.constantFrom("", "", "late"),
	});
	const part = fc.record({
		rows: fc.array(row, { minLength: 1, maxLength: 6 }),
		order: fc.shuffledSubarray([...COLUMNS], { minLength: COLUMNS.length }),
		isUpperCase: fc.boolean(),
		isParquet: fc.boolean(),
	});
	type Row = Record<(typeof COLUMNS)[number], string>;

	const csv = (rows: readonly Row[], order: readonly (keyof Row)[], isUpperCase = false) =>
		lines(isUpperCase ? order.join().toUpperCase() : order.join(), rows.length, (i) =>
			order.map((name) => rows[i]![name]).join(),
		);
	/** Lets the engine infer each file's types, as pandas does. */
	async function asParquet(path: string): Promise<string> {
		const engine = await DuckDBInstance.create();
		const connection = await engine.connect();
		await connection.run(`COPY (FROM read_csv('${path}', header = true)) TO '${path}.parquet'`);
		engine.closeSync();
		return `${path}.parquet`;
	}
	const countsOf = (...summaries: Summary[]) =>
		summaries[0]!.columns.map((_, i) =>
			(["missing", "outside"] as const).map((key) =>
				summaries.reduce((sum, { columns }) => sum + columns[i]![key], 0),
			),
		);

	it("has the same records, counts and warnings", { timeout: 120_000 }, async () => {
		const property = fc.property(fc.array(part, { minLength: 2, maxLength: 3 }), async (drawn) => {
			const parts = drawn.map((one) => ({
				...one,
				rows: one.rows.map((cells) => ({ ...cells, id: `r${count++}` })),
			}));
			// An export leaves out a column that it has no value for. The first delivery fixes the hashed columns.
			const texts = parts.map(({ rows, order, isUpperCase }, i) => {
				const hasNotes = i === 0 || rows.some(({ note }) => note !== "");
				return csv(
					rows,
					order.filter((name) => name !== "note" || hasNotes),
					isUpperCase,
				);
			});
			const paths: string[] = [];
			for (const [i, text] of texts.entries())
				paths.push(parts[i]!.isParquet ? await asParquet(await file(text)) : await file(text));

			const grown = await add(paths[0]!, STAYS);
			const reports: { summary: Summary }[] = [grown];
			for (const path of paths.slice(1)) reports.push(await site.extend(grown.name, { path }));
			const whole = await add(
				await file(
					csv(
						parts.flatMap(({ rows }) => rows),
						COLUMNS,
					),
				),
				STAYS,
			);
			const filed = await add(await folder(...texts), STAYS);

			const [expected, ...others] = [whole, filed, grown].map(({ name }) => site.datasets.require(name));
			for (const { name, fingerprint, heldOutRows } of others) {
				expect(await cellsOf(name)).toEqual(await cellsOf(whole.name));
				expect([fingerprint, heldOutRows]).toEqual([expected!.fingerprint, expected!.heldOutRows]);
			}
			expect(countsOf(filed.summary)).toEqual(countsOf(whole.summary));
			expect(countsOf(...reports.map(({ summary }) => summary))).toEqual(countsOf(whole.summary));
			expect(filed.warnings).toEqual(whole.warnings);
		});
		await fc.assert(property, { seed: 51, numRuns: 6, endOnFailure: true });
	});
});

describe("a folder", () => {
	const STAYS = schema({ age: number(110), ward: WARD });

	it.each([
		["empty-category", 40],
		["empty-ignored", 40],
		["filtered-rows", 37],
		["column-order", 40],
		["absent-ignored", 40],
	])("from pandas is read: %s", async (name, rows) => {
		const added = await add(join(import.meta.dirname, "pandas", name), STAYS, { stream: true });
		expect(added.summary.rows).toBe(rows);
		expect(await cellsOf(added.name)).toHaveLength(2 * rows);
	});

	it("names the file and the column of a mismatch", async () => {
		const good = "age,ward\n1,icu\n";
		await expect(add(await folder(good, "ward\nicu\nicu\n"), STAYS)).rejects.toThrow(/1\.csv/);
		await expect(add(await folder(good, "id,ward\na,icu\n"), STAYS)).rejects.toThrow(
			/1\.csv.*"age" is missing/,
		);
		await expect(add(await folder(good, `${good}old,icu\n`), STAYS)).rejects.toThrow(
			/"age".*line 3 of 1\.csv/,
		);
	});

	it("matches counted features by name", async () => {
		const counted = { ...STAYS, features: { count: 2, bounds: [0, 9], scale: "unit" } };
		expect(await cellsOf((await add(await folder("a,b\n1,2\n", "A,b\n3,4\n"), counted)).name)).toEqual([
			1, 2, 3, 4,
		]);
		await expect(add(await folder("a,b\n1,2\n", "a,c\n3,4\n"), counted)).rejects.toThrow(/1\.csv.*"c"/);
	});

	it("warns of an export that is repeated, and of a few repeated ids", async () => {
		const bare = (rows: number[]) => visits(rows).replace(/^\w+,/gm, "");
		const twice = await add(await folder(bare(numbers(0, 300)), bare(numbers(0, 320))), VISITS);
		expect(twice.warnings).toEqual([expect.stringContaining("1.csv has 300 of 0.csv")]);
		const few = await add(await folder(visits(numbers(1000)), visits(numbers(1098))), VISITS);
		expect(few.warnings.join()).toContain("1.csv has 2 of 0.csv");
	});
});

describe("a delivery", () => {
	const STAYS = schema({ age: number(110, { missing: 50 }), crp: number(500), ward: WARD });
	const stays = (prefix: string) => lines("id,age,crp,ward", 40, (i) => `${prefix}${i},${20 + i},${i}.5,icu`);

	it("reports its cells as a new dataset does", async () => {
		const { name } = await add(await file(stays("a")), STAYS);
		const text = lines(
			"id,age,crp,ward",
			40,
			(i) => `b${i},,${i < 30 ? 600 + i : i},${i % 2 ? "ICU 2" : "icu"}`,
		);
		const { summary, warnings } = await extend(name, text);
		expect(summary.columns.map(({ missing, outside }) => [missing, outside])).toEqual([
			[40, 0],
			[0, 30],
			[0, 20],
		]);
		expect(warnings.join()).toMatch(
			/empty: "age" \(100%\).*bounds.*"crp" \(75%\).*categories: "ward" \(50%\)/,
		);
		expect(await add(await file(text), STAYS)).toMatchObject({ summary, warnings });
	});

	it("takes a mapping, which later ones keep", async () => {
		const { name } = await add(await file("id,age,crp,ward\nc,30,5,icu\n"), STAYS);
		const mapping = {
			crp: { column: "crp_dl", factor: 10 },
			ward: { values: { I: "icu", S: "surgery" } },
			ignore: ["bed"],
		};
		await extend(name, "ward,crp_dl,age,bed\nS,2,40,7\n", { mapping });
		const { warnings } = await extend(name, "id,ward,crp_dl,age\nd,I,3,50\n");
		expect(warnings.join()).toContain("as delivery 2, with its mapping");
		await extend(name, "id,age,crp,ward\ne,60,4,surgery\n", { mapping: {} });
		await expect(extend(name, "age,crp,ward\n1,2,icu\n", { mapping: { pulse: "p" } })).rejects.toMatchObject({
			code: "data.bad_mapping",
		});

		await site.stop();
		await site.start();
		expect(await cellsOf(name)).toEqual([30, 5, 0, 40, 20, 1, 50, 30, 0, 60, 4, 1]);
	});

	it("passes its missing codes on, and keeps them when it is reread", async () => {
		const { name } = await add(await file("id,cost\nm1,1\n"), schema({ cost: number(9999, { missing: 0 }) }));
		const costs = async () => (await cellsOf(name)).map((cost) => cost || 0);
		const codes = (code: string, column = "cost") => ({ formats: { [column]: { missingValues: [code] } } });
		const path = await file("id,cost\nm2,99\nm3,88\n");
		const replace = { first: 2, last: 2 };
		await site.extend(name, { path, ...codes("99") });
		const later = { mapping: { cost: "fee" }, ...codes("77", "fee") };
		const { warnings } = await extend(name, "id,fee\nm4,99\nm5,77\nm6,2\n", later);
		expect(warnings.join()).toContain("carry over from earlier deliveries: 99.");

		await site.stop();
		await site.start();
		await site.extend(name, { replace, mapping: { cost: { offset: 1 } } });
		expect(await costs()).toEqual([1, 0, 89, 0, 0, 2]);
		await site.extend(name, { replace, ...codes("88") });
		expect(await costs()).toEqual([1, 100, 0, 0, 0, 2]);

		const shown = (role: string) => site.datasets.show({ name }, { caller: { role } } as never);
		expect(readingTexts(await shown("admin")).join()).toMatch(
			/delivery 1:\nFile format[^\n]*In delivery 2:.*offset 1.* 88,In delivery 3:.*fee.* 99, 77$/s,
		);
		expect(readingTexts(await shown("auditor"))).toEqual([]);
	});

	it("keeps its stated decimal mark when it is reread", async () => {
		const { name } = await add(await file("id,cost\nn1,1\n"), schema({ cost: number(9999) }));
		await extend(name, "id,cost\nn2,2.117\nn3,3.250\n", { decimal: "comma" });
		await site.extend(name, { replace: { first: 2, last: 2 }, mapping: { cost: { offset: 1 } } });
		expect(await cellsOf(name)).toEqual([1, 2118, 3251]);
	});

	it("guesses no mapping for deliveries that differ in theirs", async () => {
		const { name } = await add(await file("id,cost\no1,4\n"), schema({ cost: number(9999) }));
		await extend(name, "id,cost\no2,500\n", { mapping: { cost: { factor: 0.01 } } });
		await extend(name, "id,cost\no3,600\n");
		await extend(name, "id,cost\no2,500\no3,600\n", { replace: { first: 2, last: 3 } });

		const [all, replace] = ["id,cost\no1,4\no2,5\no3,6\n", { first: 1, last: 3 }];
		await expect(extend(name, all, { replace })).rejects.toThrow(/different mappings.*--no-mapping/);
		expect(await cellsOf(name)).toEqual([4, 5, 6]);
		await extend(name, all, { replace, mapping: {} });
		expect(await cellsOf(name)).toEqual([4, 5, 6]);
	});

	it.each(["file", "folder"])("takes another sheet of a workbook in a %s", async (kind) => {
		const folder = site.path(`book-${count++}`);
		const path = join(folder, "stays.xlsx");
		await cp(fixture("two-sheets.xlsx"), path);
		const description = schema({ age: number(110) }, { ignore: ["dose", "ward", "smokes", "born"] });
		const { name } = await add(kind === "file" ? path : folder, description, { sheet: "Pilot" });
		for (const sheet of [undefined, "pilot"])
			await expect(site.extend(name, { path, sheet })).rejects.toThrow(/already contains this file.*--sheet/);
		await site.extend(name, { path, sheet: "Main study" });
		expect(await cellsOf(name)).toEqual([54, 61, 54, 61, 47, 70]);

		// Another time in the first ZIP header, as after saving again.
		await writeFile(path, (await readFile(path)).fill(1, 10, 12));
		for (const first of [1, 2]) await site.extend(name, { replace: { first, last: first } });
		expect(await cellsOf(name)).toEqual([54, 61, 54, 61, 47, 70]);
	});

	it("does not read a replacement with the decimal mark that was stated for another file", async () => {
		const { name } = await add(
			await file("id,cost\na,1.5\n"),
			schema({ cost: number(9999) }, { ignore: ["id"] }),
		);
		await extend(name, "id;cost\nb;2,125\nc;3,250\n", { decimal: "comma" });
		const [corrected, replace] = ["id,cost\nb,2.125\nc,3.375\n", { first: 2, last: 2 }];
		await expect(extend(name, corrected, { replace })).rejects.toThrow("--decimal");
		await extend(name, corrected, { replace, decimal: "point" });
		expect(await cellsOf(name)).toEqual([1.5, 2.125, 3.375]);
	});

	it("keeps a stated layout for later deliveries", async () => {
		const description = schema({ cost: number(99) }, { ignore: ["id"] });
		const { name } = await add(await file("id\tcost\na\t1\t\nb\t2\t\n"), description, {
			layout: ["trailing-separator"],
		});
		await extend(name, "id\tcost\nc\t3\t\nd\t4\t\n");
		expect(await cellsOf(name)).toEqual([1, 2, 3, 4]);
	});

	it("names an inherited mapping in a refusal", async () => {
		const mapping = { cost: "fee" };
		const description = schema({ age: number(99), cost: number(99) });
		const { name } = await add(await file("age,fee\n1,1\n"), description, { mapping });
		const path = await folder("age,cost\n2,2\n");
		await expect(site.extend(name, { path })).rejects.toMatchObject({
			code: "data.wrong_columns",
			message: expect.stringMatching(/"fee" is missing.*as delivery 1, with its mapping.*--no-mapping/),
		});
		await expect(site.extend(name, { path, mapping })).rejects.toThrow(/under `ignore`\.$/);
		await site.extend(name, { path, mapping: {} });
		await expect(extend(name, "age,fee\n3,3\n")).rejects.toThrow("as delivery 2, without a mapping");
	});

	it("warns only of row names that it has", async () => {
		const bare = () => `id,cost\nu${count++},${count}\n`;
		const indexed = () => `,${bare().replace("\n", "\n0,")}`;
		const { name, warnings } = await add(await file(indexed()), schema({ cost: number(9999) }));
		expect(warnings).toEqual([expect.stringContaining('"column 1" is an unnamed column')]);

		for (const path of [await file(bare()), await folder(bare(), bare())])
			expect((await site.extend(name, { path })).warnings).toEqual([]);
		for (const path of [await file(indexed()), await folder(bare(), indexed())])
			expect((await site.extend(name, { path })).warnings).toEqual(warnings);
	});

	it("keeps each person's side if a mapping renames the person column", async () => {
		const personOf = (row: number) => row % 100;
		const { name } = await add(await file(visits(numbers(30_000), personOf)), { ...PLAIN, person: "id" });
		const before = site.datasets.require(name);
		const later = visits(numbers(30_100), personOf).replace("id", "mrn");
		await extend(name, later, { mapping: { id: "mrn" }, reason: "their labels stay the same" });
		expect(site.datasets.require(name)).toMatchObject({
			persons: before.persons,
			heldOutRows: 2 * before.heldOutRows,
		});
	});

	it("is refused if it repeats records without their ignored column, or only a few", async () => {
		const { name } = await add(await file(visits(numbers(20_000, 500))), VISITS);
		const bare = visits(numbers(20_000, 500)).replace(/^\w+,/gm, "");
		await expect(extend(name, bare)).rejects.toMatchObject({ code: "data.known_records" });
		await expect(extend(name, visits(numbers(20_480, 500)))).rejects.toThrow("about 20 of delivery 1");
	});

	it("names the column whose ids return", async () => {
		const columns = { x: number(1000), y: number(1000), day: number(9000) };
		const description = schema(columns, { ignore: ["Patient_ID", "ill"] });
		const round = (day: number, patients: number[]) =>
			visits(patients)
				.replace("id", "day,Patient_ID")
				.replace(/^p(\d+)/gm, (id, row) => `${day + (row % 97)},${id}`);
		const { name } = await add(await file(round(100, numbers(50_000, 300))), description);
		const second = round(200, numbers(50_000, 280));
		await expect(extend(name, second)).rejects.toMatchObject({
			code: "data.known_records",
			message: expect.stringMatching(/^Ids in column "Patient_ID" .* delivery 1 .*`person: Patient_ID`/),
		});

		const shared = {
			newAccount: false,
			warnings: [expect.stringMatching(/no budget of its own.*"Patient_ID"/)],
		};
		expect(await extend(name, second, { reason: "second visits" })).toMatchObject(shared);
		expect(await extend(name, round(300, numbers(51_000, 300)))).toMatchObject(shared);
		const few = round(400, numbers(50_295, 300)).replace("Patient_ID", "pat");
		await expect(extend(name, few, { mapping: { Patient_ID: "pat" } })).rejects.toMatchObject({
			code: "data.choose_unit",
			message: expect.stringMatching(/"Patient_ID" also occur.*`person: Patient_ID`.*--reason/),
		});
	});

	it("gets no new budget without the ids that would show known records", async () => {
		const common = (first: number) =>
			lines("id,age,crp,ward", 300, (i) => `k${first + i},${(first + i) % 7},1,icu`);
		const { name } = await add(await file(common(0)), STAYS);
		const bare = (first: number) => common(first).replace(/^\w+,/gm, "");
		expect(await extend(name, bare(150))).toMatchObject({
			newAccount: false,
			warnings: [expect.stringContaining('lack "id"')],
		});
		expect(await extend(name, bare(1001).replaceAll("icu", "surgery"), { reason: "new ward" })).toMatchObject(
			{ newAccount: true },
		);
	});

	it("says how many records a correction drops, and a refusal names a total", async () => {
		const { name } = await add(await file(visits(numbers(40_000))), VISITS);
		const { warnings } = await extend(name, visits(numbers(40_060)), { replace: { first: 1, last: 1 } });
		expect(warnings.join()).toContain("had 100 records. About 40 of them");

		const costs = `${lines("id,age,crp", 30, (i) => `t${i},${i},${i * i}.5`)}Total,,${8555 + 15}\n`;
		await expect(add(await file(costs), schema({ age: number(110), crp: number(1e5) }))).rejects.toThrow(
			/look like totals.*line 32.*do not fill/,
		);
	});

	it("changes no decimal mark in the texts of a JSON file", async () => {
		const json = (...cells: string[]) =>
			cells.map((cost) => `${JSON.stringify({ id: `j${count++}`, cost })}\n`).join("");
		const { name } = await add(await file(json("1.107,5", "2,5")), schema({ cost: number(10_000) }));
		await expect(extend(name, json("2.117", "3.250"))).rejects.toThrow(
			"unlike in the dataset's earlier files",
		);
	});

	it("does not overrule an inherited decimal mark, however many of its records do", async () => {
		const csv = (...cells: string[]) => `id;cost\n${cells.map((cost) => `j${count++};${cost}\n`).join("")}`;
		const { name } = await add(await file(csv("1107,5", "2,5")), schema({ cost: number(10_000) }));
		const changed = csv("2.117", "3.25", "4.5");
		await expect(extend(name, changed)).rejects.toThrow(/unlike in the dataset's earlier files.*--decimal/);
	});

	it.each([
		["cost", number(10_000), '"1.107,5"', "2.117", "2.5", 2117],
		["seen", SEEN, "01.25.2024", "02.03.2024", "25.01.2024", Date.UTC(2024, 1, 3) / 864e5],
	] as const)(
		"inherits a format, and changes none in silence: %s",
		async (column, kind, first, open, proof, value) => {
			const text = (cell: string) => lines(`id,${column}`, 3, () => `g${count++},${cell}`);
			const { name } = await add(await file(text(first)), schema({ [column]: kind }));
			expect((await extend(name, text(open))).warnings.join()).toMatch(
				/as in the dataset's earlier files.*--d/,
			);
			expect((await cellsOf(name)).at(-1)).toBe(value);
			expect((await extend(name, text(proof))).warnings.join()).toContain("unlike in earlier deliveries");
		},
	);
});
