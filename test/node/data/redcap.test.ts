/** REDCap dictionaries as schemas and mappings. */
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { namedSchema } from "#node/cli/data/addDataset.ts";
import type { DescribeOptions } from "#node/cli/data/describeFile.ts";
import { readMappingFile } from "#node/cli/data/mappingFile.ts";
import { dictionaryDraft, isDictionary } from "#node/cli/data/redcap.ts";
import { readSchemaFile } from "#node/cli/data/schemaFile.ts";
import type { StatedFormats } from "#src/data/features/columnFormat.ts";
import { withFileNames } from "#src/data/mapping/fileFormats.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { OwnDataOptions } from "#testnet/options.ts";
import { readSites } from "#testnet/rehearsal/sites.ts";
import { NUMBER, refusal, schemaOf, scratch } from "./files/tables.ts";
import { recordsIn } from "./reading.ts";

const { saved } = scratch();
const HEADER =
	'\ufeff"Variable / Field Name","Form Name","Section Header","Field Type","Field Label","Choices, Calculations, OR Slider Labels","Field Note","Text Validation Type OR Show Slider Number","Text Validation Min","Text Validation Max",Identifier?';
const FIELDS = `record_id,baseline,,text,Record ID,,,,,,
born,baseline,,text,Date of birth,,,date_dmy,,,y
intro,baseline,,descriptive,Welcome,,,,,,
weight,baseline,,text,"<p>Body\n<b>weight</b></p>",,kg,number_1dp_comma_decimal,30,"250,5",
ward,baseline,,radio,Ward,"1, surgery, general | 2, medicine",,,,,
children,baseline,,dropdown,Children,"1, 0 | 2, 1 | 3, 2",,,,,
smokes,baseline,,yesno,Smokes?,,,,,,
signs,visit,,checkbox,Signs,"A, cough | -1, fever > 38",,,,,
seen,visit,,text,Seen on,,,date_mdy,2020-01-01,2029-12-31,
pain,visit,,slider,Pain,none | worst,,,,,
remark,visit,,notes,Remark,,,,,,`;
const dictionaryWith = (...more: string[]) => saved([HEADER, FIELDS, ...more].join("\r\n"));

const NAMES =
	"record_id,born,weight,ward,children,smokes,baseline_complete,signs___a,signs____1,seen,pain,remark,visit_complete";
const HEADINGS =
	"Record ID,Date of birth,Body weight,Ward,Children,Smokes?,Complete?,Signs (choice=cough),Signs (choice=fever > 38),Seen on,Pain,Remark,Complete?";
const CODES = `1,1980-04-03,"70,5",1,1,1,2,1,0,2020-01-02,10,Ann,2\n2,,81,2,2,0,2,0,1,2020-01-03,,,0`;
const LABELS = `1,1980-04-03,"70,5","surgery, general",0,Yes,Complete,Checked,Unchecked,2020-01-02,10,Ann,Complete
2,,81,medicine,1,No,Complete,Unchecked,Checked,2020-01-03,,,Incomplete`;

async function read(dictionary: string, text: string, given?: DatasetSchema, stated?: StatedFormats) {
	const schema = given ?? (await readSchemaFile(dictionary)).description;
	const [path, warnings] = [saved(text), [] as string[]];
	const mapping = await readMappingFile(dictionary, schema, {
		path,
		stated,
		warn: (one) => warnings.push(one),
	});
	const file = { kind: "file", path, mapping, stated: withFileNames(stated ?? {}, mapping) } as const;
	const { features } = await recordsIn(file, schema);
	return { codes: [...features], warnings };
}

describe("a dictionary", () => {
	it("becomes a schema, under any file name", async () => {
		const answer = (description: string) => ({ kind: "yes-no", description, missing: "no" });
		expect(await namedSchema(dictionaryWith())).toEqual({
			name: "redcap",
			person: "record_id",
			ignore: ["born", "baseline_complete", "remark", "visit_complete"],
			features: {
				scale: "symmetric",
				columns: {
					weight: {
						kind: "number",
						description: "Body weight",
						unit: "kg",
						bounds: [30, 250.5],
						missing: 140.25,
					},
					ward: { kind: "category", description: "Ward", values: ["surgery, general", "medicine"] },
					children: { kind: "category", description: "Children", values: ["0", "1", "2"] },
					smokes: answer("Smokes?"),
					signs___a: answer("Signs: cough"),
					signs____1: answer("Signs: fever > 38"),
					seen: {
						kind: "date",
						description: "Seen on",
						bounds: ["2020-01-01", "2029-12-31"],
						missing: "2024-12-31",
					},
					pain: { kind: "number", description: "Pain", bounds: [0, 100], missing: 50 },
				},
			},
		});
	});

	it("says how to give the bounds that it lacks, and takes them", async () => {
		const path = dictionaryWith(
			"bmi,visit,,calc,BMI,1+1,,,,,",
			"at,visit,,text,At,,,datetime_dmy,2020-01-01 00:00,now,",
		);
		await expect(readSchemaFile(path)).rejects.toMatchObject(
			refusal("usage.open_description", /bounds of bmi, at .*data describe .* --mapping /s),
		);

		const flags = {
			defaultBounds: "0,99",
			bounds: ["at=2020-01-01,2030-01-01"],
			label: "smokes",
			ignore: ["pain"],
		};
		const draft = await dictionaryDraft(path, flags);
		expect(parse(draft)).toMatchObject({
			label: { kind: "class", column: "smokes", classes: ["no", "yes"], description: "Smokes?" },
			features: {
				columns: { weight: { bounds: [30, 250.5] }, bmi: { bounds: [0, 99] }, at: { kind: "timestamp" } },
			},
			ignore: expect.arrayContaining(["pain"]),
		});
		await expect(readSchemaFile(saved(draft))).resolves.toBeDefined();
		await expect(dictionaryDraft(path, { label: "remark" })).rejects.toThrow(/label must be/);
	});

	it("is recognized as the API writes it, and with semicolons", async () => {
		const api = "field_name;form_name\nid;a;;text;Id;;;;;;\nill;a;;truefalse;Ill;;;;;;";
		expect(await namedSchema(saved(api))).toMatchObject({
			features: { columns: { ill: { kind: "yes-no" } } },
		});
		expect(await isDictionary(saved(`${NAMES}\n${CODES}`))).toBe(false);
	});

	it("is refused in a code page, which sites would read differently", async () => {
		const polish = Buffer.from(
			`${HEADER.slice(1)}\n${FIELDS}\nx,visit,,radio,X,"1, \xa3\xf3d\x9f",,,,,`,
			"latin1",
		);
		await expect(readSchemaFile(saved(polish))).rejects.toMatchObject(
			refusal("data.bad_description", /UTF-8/),
		);
	});

	it("is refused without a first field", async () => {
		for (const text of [HEADER, `${HEADER}\n,a,,text,Id,,,,,,\n${FIELDS}`])
			await expect(readSchemaFile(saved(text))).rejects.toMatchObject(
				refusal("data.bad_description", /does not begin with a named field/),
			);
	});
});

describe("an unusual field", () => {
	const dropdown = (choices: string, identifier = "") => `x,visit,,dropdown,X,"${choices}",,,,,${identifier}`;
	async function draftWith(field: string, options: DescribeOptions = {}) {
		const warnings: string[] = [];
		const text = await dictionaryDraft(dictionaryWith(field), options, (one) => warnings.push(one));
		const { written } = await readSchemaFile(saved(text));
		const { columns } = written.features as { columns: Record<string, { values?: string[] }> };
		return { columns, ignore: written.ignore, warnings };
	}

	it.each([
		["1, Colon | 2, Head |or| neck | 3, Lung", ["Colon", "Head |or| neck", "Lung"]],
		["1, Grade 1|2 | 2, Grade 3|4", ["Grade 1|2", "Grade 3|4"]],
		["Left | Right arm | Both", ["Left", "Right arm", "Both"]],
		["Left | Right | 9, Unknown", ["Left", "Right", "Unknown"]],
		["1,a|2,b|", ["a", "b"]],
		["1, a\r\n2, b|c", ["a", "b|c"]],
		["left, Left | right, Right", ["Left", "Right"]],
		["1, FILL | 2, REFILL", ["Fill", "REFILL"]],
	])("has clear choices: %j", async (choices, values) => {
		expect(await draftWith(dropdown(choices))).toMatchObject({ columns: { x: { values } }, warnings: [] });
	});

	it.each([
		["1, Head | neck | 2, Lung", ["Head | neck", "Lung"]],
		["1, Head |or| neck, throat | 2, Lung", ["Head |or| neck, throat", "Lung"]],
		["1, Head | neck, throat | 2, Lung", ["Head", "throat", "Lung"]],
		["1, 120|80, sitting | 2, other", ["120", "sitting", "other"]],
		["0, none | 1 | 2, worst", ["none", "1", "worst"]],
		["1, Yes | 0, No | UNK, Unknown", ["Yes", "No", "Unknown"]],
	])("says how it reads doubtful choices: %j", async (choices, values) => {
		expect(await draftWith(dropdown(choices))).toMatchObject({
			columns: { x: { values } },
			warnings: [expect.stringMatching(/field "x".*are read as/)],
		});
	});

	it.each([
		[dropdown(""), "x", /choices are not a list/],
		[dropdown("1, a | 1, b"), "x", /distinct codes/],
		[dropdown("Left | Right, upper"), "x", /choices are not a list/],
		["x,visit,,wheel,X,,,,,,", "x", /type "wheel" is unknown/],
		["x,visit,,yesno,X", "x", /incomplete/],
		["pain,visit,,yesno,X,,,,,,", "pain", /two columns/],
		['x,visit,,checkbox,X,"a, one | A, two",,,,,', "x___a", /two columns/],
	])("is left out with a warning: %s", async (field, name, why) => {
		const { columns, ignore, warnings } = await draftWith(field);
		expect([name in columns, "weight" in columns]).toEqual([false, true]);
		expect(ignore).toContain(name);
		expect(warnings).toEqual([expect.stringMatching(why)]);
	});

	it("needs no warning if it is not wanted, or is declared", async () => {
		const drafts = await Promise.all([
			draftWith(dropdown("", "y")),
			draftWith(dropdown(""), { ignore: ["x"] }),
			draftWith(dropdown(""), { columns: ["weight"] }),
			draftWith(dropdown(""), { categories: ["x=1,2"] }),
		]);
		expect(drafts.flatMap(({ warnings }) => warnings)).toEqual([]);
		expect(drafts.map(({ columns }) => columns.x?.values)).toEqual([
			undefined,
			undefined,
			undefined,
			["1", "2"],
		]);
	});

	it("may lack a name, return to an earlier form, or have an impossible date as its limit", async () => {
		expect((await draftWith(",visit,,yesno,X,,,,,,")).warnings).toEqual([
			expect.stringMatching(/12 .* no name/),
		]);
		expect(await draftWith("x,baseline,,yesno,X,,,,,,")).toMatchObject({ columns: { x: {} }, warnings: [] });
		await expect(
			readSchemaFile(dictionaryWith("x,visit,,text,X,,,date_ymd,2020-01-01,2021-02-30,")),
		).rejects.toMatchObject(refusal("usage.open_description", /bounds of x/));
	});

	it("is read from a raw and from a labelled export, however long its texts are", async () => {
		const [question, answer] = ["q".repeat(300), "a".repeat(300)];
		const dictionary = saved(`${HEADER}
id,a,,text,Id,,,,,,
x,a,,radio,${question},"1, Head |or| neck | 2, ${answer}",,,,,
side,a,,radio,Side,Left | Right,,,,,
odd,a,,wheel,${question}?,,,,,,`);
		for (const text of [
			"id,x,side,odd\n1,1,Right,7\n2,2,Left,8",
			`Id,${question},Side,${question}?\n1,Head |or| neck,Right,7\n2,${answer},Left,8`,
		])
			expect(await read(dictionary, text)).toEqual({
				codes: [0, 1, 1, 0],
				warnings: [expect.stringMatching(/"odd" is left out/)],
			});
	});
});

describe("a choice that is named as missing", () => {
	const dictionary = () =>
		saved(`${HEADER}
id,a,,text,Id,,,,,,
x,a,,radio,Smoking,"1, often | 2, never | -9, Refused",,,,,
ill,a,,yesno,Ill,,,,,,`);
	const EXPORTS = ["id,x,ill\n1,1,0\n2,-9,1", "Id,Smoking,Ill\n1,often,No\n2,Refused,Yes"];

	it.each([
		{ missingValues: ["-9", "0"] },
		{ missingValues: ["-9.0"] },
		{ formats: { x: { missingValues: ["-9"] } } },
		{ formats: { x: { missingValues: ["refused"] } } },
	])("is missing in both kinds of export: %j", async (stated) => {
		for (const text of EXPORTS)
			expect(await read(dictionary(), text, undefined, stated)).toEqual({
				codes: [0, 0, Number.NaN, 1],
				warnings: [expect.stringMatching(/are treated as missing in these fields: x\.$/)],
			});
	});

	it.each([
		[{ kind: "category", values: ["never", "often"], missingValues: [-9] }, [1, Number.NaN]],
		[{ kind: "category", values: [2, 1], missingValues: ["Refused"] }, [1, Number.NaN]],
		[{ ...NUMBER, missingValues: ["Refused"] }, [1, Number.NaN]],
		[{ ...NUMBER, missingValues: [-9] }, [1, Number.NaN]],
		[{ kind: "category", values: ["never", "often", -9] }, [1, 2]],
	])("follows the schema's column %j", async (x, codes) => {
		for (const text of EXPORTS)
			expect((await read(dictionary(), text, schemaOf({ x }))).codes).toEqual(codes);
	});

	it("is not drafted as a category", async () => {
		const draft = parse(await dictionaryDraft(dictionary(), { missingValues: ["-9"] }));
		expect(draft.features.columns.x.values).toEqual(["often", "never"]);
	});

	it("is refused if a labelled export does not tell it from another choice", async () => {
		const path = saved(`${HEADER}\nid,a,,text,Id,,,,,,\nx,a,,radio,X,"1, a | 2, other | 9, other",,,,,`);
		await expect(read(path, "id,x\n1,other", undefined, { missingValues: ["9"] })).rejects.toMatchObject(
			refusal("data.bad_mapping", /same label.*raw data/),
		);
	});
});

describe("an export", () => {
	const DAY = 18_263;
	const EXPECTED = [70.5, 0, 0, 1, 1, 0, DAY, 10, 81, 1, 1, 0, 0, 1, DAY + 1, Number.NaN];

	it.each([
		["raw", NAMES, CODES],
		["labelled", HEADINGS, LABELS],
		["with labelled cells only", NAMES, LABELS],
		["with a labelled header only", HEADINGS, CODES],
	])("gives the same records: %s", async (_, header, cells) => {
		expect(await read(dictionaryWith(), `${header}\n${cells}`)).toEqual({ codes: EXPECTED, warnings: [] });
	});

	it("gives the testnet the same records, raw or labelled", async () => {
		const schema = dictionaryWith();
		const files = [`${NAMES}\n${CODES}`, `${HEADINGS}\n${LABELS}`, `${NAMES}\n${LABELS}`].map(saved);
		const options = { files, schema, ignore: [] } as unknown as OwnDataOptions;
		const sites = await readSites(options, (await readSchemaFile(schema)).description, () => {});
		expect(
			sites.map(({ table }) => ["weight", "ward", "children"].flatMap((name) => table.get(name))),
		).toEqual(files.map(() => ["70.5", "81", "surgery, general", "medicine", "0", "1"]));
	});

	it("fits a schema that lists codes, or omits fields and choices", async () => {
		const schema = schemaOf({
			ward: { kind: "category", values: [2, 1] },
			children: { kind: "category", values: [0, 1] },
		});
		expect((await read(dictionaryWith(), `${HEADINGS}\n${LABELS}`, schema)).codes).toEqual([1, 0, 0, 1]);
		const raw = "record_id,ward,children\n1,1,1\n2,2,2\n3,2,3";
		expect((await read(dictionaryWith(), raw, schema)).codes).toEqual([1, 0, 0, 1, 0, -1]);
	});

	it("never gives a number column other values raw than labelled", async () => {
		const number = { kind: "number", bounds: [0, 9] };
		for (const text of [`${NAMES}\n${CODES}`, `${NAMES}\n${LABELS}`])
			expect((await read(dictionaryWith(), text, schemaOf({ ward: number }))).codes).toEqual([1, 2]);

		const schema = schemaOf({ children: number });
		expect((await read(dictionaryWith(), `${NAMES}\n${LABELS}`, schema)).codes).toEqual([0, 1]);
		await expect(read(dictionaryWith(), `${NAMES}\n${CODES}`, schema)).rejects.toMatchObject(
			refusal("data.bad_mapping", /"children".*with labels/),
		);
	});

	it("warns of events, and of columns that the dictionary lacks", async () => {
		const text = `${NAMES},redcap_event_name\n${CODES.replace(/$/gm, ",baseline_arm_1")}`;
		expect(await read(dictionaryWith(), text)).toEqual({
			codes: EXPECTED,
			warnings: [
				expect.stringMatching(/lacks.*redcap_event_name/),
				expect.stringMatching(/row for each event/),
			],
		});
	});

	describe("with a checkbox that has a missing data code", () => {
		const withCode = (header: string, cells: string, column: string, [first, second]: string[]) =>
			`${header},${column}\n${cells.replace("\n", `,${first}\n`)},${second}`;
		const codes = EXPECTED.with(12, Number.NaN).with(13, Number.NaN);

		it.each([
			["signs___unk", NAMES, CODES, ["0", "1"], []],
			["signs____99", NAMES, CODES, ["0", "1"], ["-99"]],
			["Signs (choice=Unknown)", HEADINGS, LABELS, ["Unchecked", "Checked"], []],
		])("misses every choice where %s is checked", async (column, header, cells, marks, missingValues) => {
			const text = withCode(header, cells, column, marks);
			expect(await read(dictionaryWith(), text, undefined, { missingValues })).toEqual({
				codes,
				warnings: [],
			});
		});

		it("is refused if the column could also be a new choice", async () => {
			await expect(
				read(dictionaryWith(), withCode(NAMES, CODES, "signs____99", ["0", "1"])),
			).rejects.toMatchObject(refusal("data.bad_mapping", /--missing-values=-99/));
		});
	});

	it("is refused if two fields have its heading", async () => {
		const path = dictionaryWith("ward2,visit,,yesno,Ward,,,,,,");
		await expect(read(path, `${HEADINGS}\n${LABELS}`)).rejects.toMatchObject(
			refusal("data.bad_mapping", /"ward".*raw data/),
		);
	});
});
