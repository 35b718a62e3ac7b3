/**
 * Files that a node cannot register as they are. Each test follows the remedy in the error's message.
 * @module-tag slow
 */
import { mkdir, readFile, rename, rm, symlink } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import { DuckDBInstance } from "@duckdb/node-api";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { parse } from "yaml";
import { writeImageTable } from "#node/cli/data/imageFolder.ts";
import { AllowedFolders } from "#node/data/allowedFolders.ts";
import { dataUsed } from "#node/data/auditEntries.ts";
import { declaredDataset, schemaFrom } from "#node/data/declarations.ts";
import { UNDESCRIBED_READING, undescribed } from "#node/data/describing/undescribed.ts";
import { placed } from "#node/data/firstReading.ts";
import { accountOf } from "#node/data/registered.ts";
import { recognized, requireUnchanged } from "#node/data/sources/location.ts";
import { closingAfter, openLocation } from "#node/data/sources/openLocation.ts";
import { embedChunks } from "#node/data/streaming/embeddedChunks.ts";
import { embedTable } from "#node/data/streaming/embeddingPass.ts";
import { streamNeeds } from "#node/data/streaming/needs.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { stampSchema } from "#src/data/fieldSources.ts";
import { readIdx } from "#src/data/idx.ts";
import { boundedRows } from "#src/data/persons/boundedRows.ts";
import { PersonSurvey } from "#src/data/persons/personSurvey.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { PARTITIONS } from "#src/privacy/budget/records.ts";
import { provoke } from "../../src/data/refusals.ts";
import { dicomOf } from "../encoders/fixtures.ts";
import { addTiny, IMAGE_MODEL, plainPng, writeFiles } from "../encoders/tinyEncoders.ts";
import { Site } from "./deliveries/site.ts";
import { numbers, PLAIN, VISITS, visits } from "./deliveries/visits.ts";
import { fixture, tableIn } from "./files/tables.ts";
import { SETTINGS } from "./reading.ts";
import { mockBucket } from "./s3/mockBucket.ts";

const BY_PERSON = { ...PLAIN, person: "id" };
/** More than the site holds in memory. */
const MANY_ROWS = numbers(0, 3000);

let site: Site;
beforeEach(async () => {
	site = new Site();
	await site.start();
});
afterEach(() => site.end());

function countRows(name: string): number {
	const { trainingRows, heldOutRows } = site.datasets.require(name);
	return trainingRows + heldOutRows;
}

/** Registers a table, and returns its number of rows. */
async function add(name: string, text: string, options: object = {}): Promise<number> {
	await site.add(name, { path: await site.write(`${name}.csv`, text), ...options });
	return countRows(name);
}

describe("a table", () => {
	const text = visits(numbers(0));
	const positional = { ...VISITS, features: { count: 2, bounds: [0, 1000], scale: "unit" } };

	it("without records", async () => {
		const path = site.path("empty.parquet");
		const engine = await (await DuckDBInstance.create()).connect();
		await engine.run(`COPY (SELECT 'p' AS id, 1 AS x, 1 AS y, 'no' AS ill LIMIT 0) TO '${path}'`);
		engine.closeSync();
		await provoke("data.empty", () => site.add("set", { path }));
		expect(await add("set", text)).toBe(100);
	});

	it("with another number of columns than its schema", async () => {
		const description = { ...positional, features: { ...positional.features, count: 3 } };
		await provoke("data.wrong_feature_count", () => add("set", text, { description }));
		expect(await add("set", text, { description: positional })).toBe(100);
		const wider = text.replaceAll(/^(?=p)/gm, "1,").replace("id", "z,id");
		expect(await add("wider", wider, { description })).toBe(100);
	});

	it("without the schema's label", async () => {
		const addWith = (column: string) =>
			add("set", text, { description: { ...positional, label: { ...PLAIN.label, column } } });
		const message = await provoke("data.missing_label_column", () => addWith("sick"));
		expect(await addWith(message.find("ill"))).toBe(100);
	});

	it("with none of the schema's columns", async () => {
		const other = text.replace("id,x,y,ill", "patient,dose,weight,died");
		await provoke("data.wrong_columns", () => add("set", other));
		const { x: dose, y: weight } = PLAIN.features.columns;
		const description = {
			...PLAIN,
			ignore: ["patient"],
			label: { ...PLAIN.label, column: "died" },
			features: { scale: "unit", columns: { dose, weight } },
		};
		expect(await add("set", other, { description })).toBe(100);
	});

	it.each([
		["row-names", ["column 1", "x", "y"]],
		["trailing-separator", ["x", "y"]],
	])("with one more cell than its header, then --layout %s", async (layout, names) => {
		const lines = numbers(1).map((row) => `"${row}",${20 + (row % 40)},\n`);
		const path = await site.write("set.csv", `"x","y"\n${lines.join("")}`);
		const read = (options = {}) => undescribed({ path, ...options }, UNDESCRIBED_READING);
		const message = await provoke("data.malformed", read);
		const { columns } = await read({ stated: { layout: [message.find(layout)] } });
		expect(columns.map(({ name }) => name)).toEqual(names);
	});

	it("in a workbook with several sheets", async () => {
		const path = fixture("two-sheets.xlsx");
		const message = await provoke("data.choose_sheet", () => tableIn(path));
		expect((await tableIn(path, { sheet: message.find("Pilot") })).rows).toHaveLength(2);
	});

	it("of persons that is too large for memory", async () => {
		const addPersons = (options = {}) =>
			add("set", visits(MANY_ROWS), { description: BY_PERSON, ...options });
		const message = await provoke("data.needs_stream", addPersons);
		message.find("--stream");
		expect(await addPersons({ stream: true })).toBe(3000);

		message.find("data.streaming.thresholdMiB");
		const { streamed, persons } = site.datasets.require("set");
		const surveyed = { location: streamed!, columns: ["x", "y"], summary: { rows: 3000 }, persons };
		expect(placed(surveyed as never, false, { thresholdMiB: 1 } as never)).toHaveProperty("inMemory");
	});

	it("that is streamed, for a tuning", async () => {
		await add("set", visits(MANY_ROWS));
		await provoke("data.cannot_stream", () => site.datasets.requireInMemory("set", "tuning"));
		await add("subset", text);
		expect(site.datasets.requireInMemory("subset", "tuning").name).toBe("subset");
	});

	it("that is streamed, for a job that needs all records in memory", async () => {
		await add("set", text, { stream: true });
		const needs = streamNeeds(site.datasets.require("set"), SETTINGS);
		const message = await provoke("data.cannot_stream", () => {
			throw needs.refusal({ kind: "none", because: "an encrypted sum needs all records in memory" });
		});
		message.find("--stream");
		await site.datasets.remove({ name: message.findCommand("data rm").split(" ").at(-1)! });
		await site.add("set", { path: site.path("set.csv") });
		expect(site.datasets.requireInMemory("set", "a sum").name).toBe("set");
	});

	it("that has changed since it was registered", async () => {
		await add("set", text);
		const { inMemory, splitKey } = site.datasets.require("set");
		const changed = visits(numbers(1));
		await site.write("set.csv", changed);
		await provoke("data.changed", () => requireUnchanged(inMemory!));

		await site.datasets.remove({ name: "set" });
		await add("set", changed);
		const again = site.datasets.require("set");
		await requireUnchanged(again.inMemory!);
		expect([again.splitKey, accountOf(again)]).toEqual([splitKey, "set"]);
	});

	it("without a label, for a model", async () => {
		const columns = { ...PLAIN.features.columns, ill: { kind: "category", values: ["no", "yes"] } };
		const description = { ...VISITS, label: { kind: "none" }, features: { scale: "unit", columns } };
		await add("set", text, { description });
		(await provoke("data.cannot_stream", () => site.datasets.parts("set"))).find("data.label");

		const labeled = effectiveSchema(site.datasets.require("set").description, { label: "ill" }, "model");
		expect((await site.datasets.parts("set", labeled)).train.labelNames).toEqual(["no", "yes"]);
	});

	it("without a person column, for a draw of persons", async () => {
		const draw = async (name: string) => boundedRows((await site.datasets.parts(name)).train, [0], 1);
		await add("set", text);
		(await provoke("data.no_person", () => draw("set"))).find("person: COLUMN");
		await add("persons", text, { description: BY_PERSON });
		expect((await draw("persons")).rows).toBe(1);
	});

	it("with too many persons", async () => {
		const countPersons = async (rows: number[]) => {
			const path = await site.write(
				`${rows.length}.csv`,
				visits(rows, (row) => row >> 1),
			);
			const survey = new PersonSurvey(() => false, 30);
			await closingAfter(
				openLocation({ kind: "file", path }, schemaFrom(BY_PERSON), SETTINGS),
				async (source) => {
					for await (const chunk of source.chunks()) survey.add(chunk);
				},
			);
			return survey.finish().summary.count;
		};
		await provoke("data.too_many_persons", () => countPersons(numbers(0)));
		expect(await countPersons(numbers(0, 60))).toBe(30);
	});

	it("with too many distinct texts", async () => {
		const features = { scale: "none", columns: { id: { kind: "text", width: 8 } } };
		const description = schemaFrom({ ...PLAIN, ignore: ["x", "y"], features });
		const embed = async (rows: number[]) => {
			const location = await recognized({ path: await site.write(`${rows.length}.csv`, visits(rows)) });
			const settings = {
				...SETTINGS,
				encodersFolder: site.path("encoders"),
				embeddingsFolder: site.path("made"),
			};
			const request = { location, description, settings, dataset: "set", maxCells: 50 };
			return embedTable({ ...request, progress: new Uint32Array(1) }, new AbortController().signal);
		};
		await provoke("data.too_many_cells", () => embed(numbers(0)));
		expect(await embed(numbers(0, 50))).toHaveLength(1);
	});

	it("whose schema has sources for only some fields", async () => {
		const sources = stampSchema(schemaFrom(VISITS), () => ({ kind: "declared" }));
		await provoke("data.bad_description", () => add("set", text, { sources: sources.slice(1) }));
		expect(await add("set", text, { sources })).toBe(100);
		expect(await add("copy", text)).toBe(100);
	});

	it("that a trainer holds, with a mapping", async () => {
		const description = { name: "scans", features: { heldBy: "trainer" } };
		const declare = (options = {}) =>
			declaredDataset(
				{ name: "scans", path: "trainer://scans", description, ...options },
				new Uint8Array(32),
			);
		await provoke("data.bad_mapping", () => declare({ mapping: { age: "Alter" } }));
		expect(declare().path).toBe("trainer://scans");
	});
});

describe("records that have a budget", () => {
	it("under two datasets", async () => {
		await add("first", visits(numbers(0)));
		await add("second", visits(numbers(100)));
		const addBoth = (options = {}) => add("both", visits(numbers(0, 200)), options);
		const message = await provoke("data.several_budgets", addBoth);

		await add("first-part", visits(numbers(0)));
		await add("second-part", visits(numbers(100)));
		message.findCommand("--budget-of");
		await addBoth({ budgetOf: message.find("first"), reason: "The limit was lowered." });
		const accounts = ["first-part", "second-part", "both"].map((name) =>
			accountOf(site.datasets.require(name)),
		);
		expect(accounts).toEqual(["first", "second", "first"]);
	});

	it("other than that of their dataset's name", async () => {
		await add("first", visits(numbers(0)));
		await add("second", visits(numbers(100)));
		await site.datasets.remove({ name: "second" });
		await provoke("data.several_budgets", () => add("second", visits(numbers(1))));
		expect(await add("third", visits(numbers(1)))).toBe(100);
	});

	it.each(["extend", "add"])("from a validation with another person column, then %s", async (remedy) => {
		const listVisits = (first: number) =>
			visits(numbers(first), (row) => row >> 2)
				.replaceAll(/^(?=p)/gm, (_, at) => `v${first}-${at},`)
				.replace("id", "visit,id");
		const byVisit = { description: { ...VISITS, person: "visit" } };
		await add("patients", listVisits(0), { description: { ...BY_PERSON, ignore: ["visit"] } });
		await add("validated", listVisits(100), byVisit);
		site.validations.set("validated", [{ id: "job", isExact: false }]);
		await site.store.audit.append(dataUsed(site.datasets.require("validated"), "job", { job: "job" }));
		const costs = PARTITIONS.map((partition) => ({ partition, event: gaussian(12), extraDelta: 0 }));
		await site.budgets.chargeForGood("validated", "job", "test", costs, { person: { sitesPerPerson: 1 } });
		await site.datasets.remove({ name: "validated" });

		const path = site.path("validated.csv");
		(await provoke("budget.unit", () => site.extend("patients", { path }))).find("visit");
		if (remedy === "extend") {
			await add("set", listVisits(200), byVisit);
			await site.extend("set", { path });
		} else await site.add("set", { path, ...byVisit });
		expect(countRows("set")).toBe(remedy === "extend" ? 200 : 100);
	});
});

describe("a file of a statistics program", () => {
	const readFixture = (name: string) => readFile(join(import.meta.dirname, "statistics/fixtures", name));
	const readHeader = async (name: string, options = {}) =>
		(await undescribed({ path: site.path(name), ...options }, UNDESCRIBED_READING)).columns.map(
			(column) => column.name,
		);

	it("in another encoding", async () => {
		await writeFiles(site.root, { "hebrew.dta": await readFixture("edges/hebrew.dta") });
		const readAs = (encoding: string) => readHeader("hebrew.dta", { stated: { encoding } });
		(await provoke("data.unreadable", () => readAs("utf-8"))).find("--encoding");
		expect(await readAs("windows-1255")).toEqual(["city"]);
	});

	it("with two tables", async () => {
		const one = await readFixture("ward.xpt");
		await writeFiles(site.root, { "two.xpt": Buffer.concat([one, one.subarray(240)]), "one.xpt": one });
		await provoke("data.unreadable", () => readHeader("two.xpt"));
		expect(await readHeader("one.xpt")).toContain("born");
	});

	it("with a damaged catalog", async () => {
		const [table, catalog] = await Promise.all(["ward.sas7bdat", "ward.sas7bcat"].map(readFixture));
		await writeFiles(site.root, { "ward.sas7bdat": table!, "ward.sas7bcat": catalog!.subarray(0, 2000) });
		const message = await provoke("data.unreadable", () => readHeader("ward.sas7bdat"));

		await rm(message.match(/\S+\.sas7bcat/));
		const header = await readHeader("ward.sas7bdat");
		expect(header).not.toHaveLength(0);
		await writeFiles(site.root, { "ward.sas7bcat": catalog! });
		expect(await readHeader("ward.sas7bdat")).toEqual(header);
	});
});

describe("images in the IDX format", () => {
	const [IMAGES, LABELS] = ["train-images-idx3-ubyte", "train-labels-idx1-ubyte"];
	const label = { kind: "class", column: "label", classes: [0, 1] };
	const description = { name: "digits", label, features: { count: 784, bounds: [0, 255], scale: "unit" } };

	function encodeIdx(sizes: readonly number[], valueAt: (index: number) => number): Buffer {
		const header = Buffer.alloc(4 + 4 * sizes.length);
		for (const [index, word] of [0x800 + sizes.length, ...sizes].entries())
			header.writeUInt32BE(word, 4 * index);
		const length = sizes.reduce((product, size) => product * size);
		return Buffer.concat([header, Uint8Array.from({ length }, (_, index) => valueAt(index))]);
	}

	const encodeLabels = (count: number) => encodeIdx([count], (index) => index % 2);
	const images = encodeIdx([10, 28, 28], (index) => index % 251);
	const pair = { [IMAGES]: images, [LABELS]: encodeLabels(10) };

	async function addImages(files: Record<string, Buffer>, options = {}): Promise<number> {
		await writeFiles(site.root, files);
		await site.add("digits", { path: site.path(IMAGES), description, ...options });
		return countRows("digits");
	}

	it.each([
		["with the labels of other images", "data.length_mismatch", { ...pair, [LABELS]: encodeLabels(12) }],
		["swapped with their labels", "data.wrong_magic", { [IMAGES]: encodeLabels(10), [LABELS]: images }],
	])("%s", async (_, code, files) => {
		await provoke(code, () => addImages(files));
		expect(await addImages(pair)).toBe(10);
	});

	it("without their labels", async () => {
		(await provoke("data.unreadable", () => addImages({ [IMAGES]: images }))).find(LABELS);
		const read = () => readIdx(site.path(IMAGES), site.path(LABELS));
		(await provoke("data.unreadable", read)).find(LABELS);
		expect([await addImages(pair), read().rows]).toEqual([10, 10]);
	});

	it("without a schema", async () => {
		await writeFiles(site.root, pair);
		const message = await provoke("data.no_columns", () =>
			undescribed({ path: site.path(IMAGES) }, SETTINGS),
		);
		const features = parse(message.match(/features: \{.*\}/));
		expect(await addImages(pair, { description: { name: "digits", label, ...features } })).toBe(10);
	});

	it("as a stream", async () => {
		await provoke("data.cannot_stream", () => addImages(pair, { stream: true }));
		const header = [...numbers(0, 784).map((index) => `p${index}`), "label"];
		const rows = numbers(0, 10).map((row) => [...images.subarray(16 + 784 * row).subarray(0, 784), row % 2]);
		expect(await add("digits", [header, ...rows].join("\n"), { description, stream: true })).toBe(10);
	});
});

describe("a folder of images", () => {
	const locate = (name: string) => site.path(`scans/${name}`);
	const CLASSES = { "no/1.dcm": dicomOf("ann "), "yes/2.dcm": dicomOf("bob ", 1) };

	async function listImages(files: Record<string, Buffer> = {}): Promise<number> {
		await writeFiles(locate(""), files);
		const { path } = (await writeImageTable(locate(""), { note: () => {} }))!;
		return (await tableIn(path)).rows.length;
	}

	it("with an image outside the subfolders", async () => {
		await provoke("data.bad_image_folder", () => listImages({ ...CLASSES, "3.dcm": dicomOf("eve ") }));
		await rename(locate("3.dcm"), locate("no/3.dcm"));
		expect(await listImages()).toBe(3);
	});

	it.each([
		["a damaged DICOM file", dicomOf("eve ").subarray(0, -9)],
		["an image without a patient", dicomOf("    ")],
	])("with %s", async (_, file) => {
		const message = await provoke("data.bad_image_folder", () =>
			listImages({ ...CLASSES, "no/3.dcm": file }),
		);
		const lines = (await readFile(locate(message.find("althing-images.csv")), "utf8")).split("\n");
		const [name] = lines[Number(message.match(/(?<=line )\d+/)) - 1]!.split(",");
		await rm(locate(JSON.parse(name!)));
		expect(await listImages()).toBe(2);
	});

	it("with a symbolic link to a class", async () => {
		await writeFiles(site.path("elsewhere"), { "3.dcm": dicomOf("eve ") });
		await mkdir(locate(""));
		await symlink(site.path("elsewhere"), locate("maybe"));
		const link = locate((await provoke("data.bad_image_folder", () => listImages(CLASSES))).find("maybe"));
		await rm(link);
		await rename(site.path("elsewhere"), link);
		expect(await listImages()).toBe(3);
	});

	it("that lacks an image of the table to evaluate on", async () => {
		await writeFiles(site.root, { "1.png": plainPng([255, 0, 0]), "2.png": plainPng([0, 0, 255]) });
		const embedded = [{ name: "image", ...(await addTiny(site.path("encoders"), IMAGE_MODEL)) }];
		const folders = { images: site.root, encoders: site.path("encoders") };
		const embed = (names: string[]) => {
			const chunk = { rows: names.length, columns: [Float64Array.from(names.keys())] };
			const embedding = { embedded, columns: embedded, cells: { of: () => names }, folders };
			return Array.fromAsync(embedChunks(Readable.from([chunk]), embedding as never));
		};
		const names = ["1.png", "3.png"];
		const message = await provoke("model.bad_input", () => embed(names));

		const index = Number(message.match(/(?<=Row )\d+/)) - 1;
		expect(await embed(names.with(index, "2.png"))).toMatchObject([{ rows: 2 }]);
		expect(await embed(names.toSpliced(index, 1))).toMatchObject([{ rows: 1 }]);
	});

	it("whose table is in a bucket", async () => {
		const table = "image,ill\n1.png,no\n2.png,yes\n";
		const { path, credentialsFile } = (await mockBucket({ "visits/scans.csv": table })).folder;
		const columns = { image: await addTiny(site.path("encoders"), IMAGE_MODEL) };
		const description = { ...PLAIN, features: { scale: "none", columns } };
		await provoke("data.bad_image", () =>
			site.add("scans", { path, credentials: credentialsFile, description }),
		);

		await writeFiles(site.root, { "1.png": plainPng([255, 0, 0]), "2.png": plainPng([0, 0, 255]) });
		expect(await add("scans", table, { description })).toBe(2);
	});
});

describe("a file that a dashboard user chooses", () => {
	const allow = (...folders: string[]) =>
		new AllowedFolders({ folders: folders.map((name) => site.path(name)), excluded: [], maxEntries: 2 });

	it("in a folder with too many entries", async () => {
		for (const name of ["a", "b", "c"]) await site.write(`exports/${name}.csv`, "age\n");
		await provoke("file.too_many_entries", () => allow("exports").list({ folder: site.path("exports") }));

		await mkdir(site.path("small"));
		await rename(site.path("exports/a.csv"), site.path("small/a.csv"));
		const { entries } = await allow("exports", "small").list({ folder: site.path("small") });
		expect(entries).toMatchObject([{ name: "a.csv" }]);
	});

	it("outside the allowed folders", async () => {
		const listed = await site.write("exports/a.csv", "age\n");
		const other = await site.write("other/b.csv", "age\n");
		(await provoke("file.not_allowed", () => allow("exports").requireAllowed(other))).find("data.folders");
		await allow("exports").requireAllowed(listed);
		await allow("exports", "other").requireAllowed(other);
	});
});
