/** The embeddings of registered datasets: which record gets which, and when they are erased. */
import { readdir, readFile, rm } from "node:fs/promises";
import { DuckDBInstance } from "@duckdb/node-api";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import {
	addTiny,
	COLORS,
	IMAGE_MODEL,
	plainPng,
	rounded,
	TEXT_MODEL,
	writeFiles,
} from "../encoders/tinyEncoders.ts";
import { Site } from "./deliveries/site.ts";

let site: Site;
beforeEach(async () => {
	site = new Site();
	await site.start();
});
afterEach(() => site.end());

const label = { kind: "class", column: "ill", classes: ["no", "yes"] };
const id = { kind: "number", bounds: [0, 1000] };
const [RED, GREEN, BLUE] = [0, 1, 2].map((on) =>
	[0, 1, 2].map((channel) => (channel === on ? 0.5774 : -0.5774)),
);
async function add(
	path: string,
	columns: object,
	more: { person?: string; mapping?: object } = {},
): Promise<void> {
	const description = { name: "set", label, person: more.person, features: { scale: "none", columns } };
	await site.add("set", { path: site.path(path), description, mapping: more.mapping });
}

/** The model inputs of all records, by their first. */
async function inputs(description?: DatasetSchema): Promise<number[][]> {
	const rows = Object.values(await site.datasets.parts("set", description, { float32Codes: true })).flatMap(
		({ features, rows, columns: { length } }) =>
			Array.from({ length: rows }, (_, row) => rounded(features.subarray(row * length, (row + 1) * length))),
	);
	return rows.sort((a, b) => a[0]! - b[0]!);
}

async function storedFiles(): Promise<string[]> {
	const entries = await readdir(site.path("embeddings"), { recursive: true, withFileTypes: true });
	return entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => `${parentPath}/${name}`);
}

describe("a text column", { tags: "slow" }, () => {
	async function addNotes(): Promise<void> {
		await site.write(
			"notes.csv",
			'n,Brief,ill,patient\n1,pain,yes,p\n2,,no,q\n3,"calm,\ncalm",no,p\n4,pain,yes,r\n',
		);
		const note = await addTiny(site.path("encoders"), TEXT_MODEL);
		await add("notes.csv", { n: id, note }, { person: "patient", mapping: { note: { column: "Brief" } } });
	}

	it("is embedded once, also through a mapping, by person and in a cohort", async () => {
		await addNotes();
		await rm(site.path("encoders"), { recursive: true });
		await site.stop();
		await site.start();

		const expected = [
			[1, 0, 1, 0],
			[2, 0, 0, 0],
			[3, 0, 0, 1],
			[4, 0, 1, 0],
		];
		expect(await inputs()).toEqual(expected);
		const { description } = site.datasets.require("set");
		expect(await inputs(effectiveSchema(description, { where: "n > 2" }, "model"))).toEqual(
			expected.slice(2),
		);
	});

	it("shows other techniques only whether a cell is missing", async () => {
		await addNotes();
		const { features } = await site.datasets.records("set");
		expect(new Set(features.filter((_, i) => i % 2 === 1))).toEqual(new Set([0, Number.NaN]));
	});

	it("is stored encrypted, and erased with its dataset", async () => {
		await addNotes();
		const [file, ...others] = await storedFiles();
		expect(others).toEqual([]);
		expect((await readFile(file!)).includes(Buffer.alloc(4))).toBe(false);

		await site.datasets.remove({ name: "set" });
		expect(await storedFiles()).toEqual([]);
	});

	it("leaves no key behind when its dataset is removed", async () => {
		await site.write("may.csv", "note,ill\npain,yes\n");
		await add("may.csv", { note: { kind: "text" } });
		await site.extend("set", { path: await site.write("june.csv", "note,ill\ncalm,no\n") });
		const keys = () =>
			site.datasets.latest("set")!.deliveries!.map(({ location }) => location.embeddings?.length);
		expect(keys()).toEqual([1, 1]);

		await site.datasets.remove({ name: "set" });
		expect(keys()).toEqual([undefined, undefined]);
		await site.stop();
		await site.start();
		expect(keys()).toEqual([undefined, undefined]);
	});

	it("may be a Boolean column of a Parquet file", async () => {
		const engine = await DuckDBInstance.create();
		const rows = "SELECT i AS n, true AS note, 'no' AS ill FROM range(3) t(i)";
		await (await engine.connect()).run(`COPY (${rows}) TO '${site.path("b.parquet")}'`);
		engine.closeSync();

		await add("b.parquet", { n: id, note: { kind: "text", width: 2 } });
		expect((await inputs()).map(([, ...note]) => Math.round(Math.hypot(...note)))).toEqual([1, 1, 1]);
	});

	it("reports lost embeddings, even for an empty cohort", async () => {
		await addNotes();
		await rm(site.path("embeddings"), { recursive: true });
		const nobody = effectiveSchema(site.datasets.require("set").description, { where: "n > 9" }, "model");
		await expect(inputs(nobody)).rejects.toMatchObject({ code: "data.lost_embeddings" });
	});
});

describe("an image column", { tags: "slow" }, () => {
	const columns = async () => ({ n: id, scan: await addTiny(site.path("encoders"), IMAGE_MODEL) });

	it("keeps apart the deliveries' files of one name, and erases a replaced delivery's", async () => {
		await writeFiles(site.root, {
			"may/t.csv": "n,scan,ill\n1,a.png,no\n2,NA,yes\n",
			"may/a.png": plainPng(COLORS.red),
			"june/t.csv": "n,scan,ill\n3,a.png,no\n",
			"june/a.png": plainPng(COLORS.lime),
			"again/t.csv": "n,scan,ill\n3,a.png,yes\n",
			"again/a.png": plainPng(COLORS.blue),
		});
		await add("may/t.csv", await columns());
		await site.datasets.extend({ name: "set", path: site.path("june/t.csv") });
		expect(await inputs()).toEqual([
			[1, ...RED!],
			[2, 0, 0, 0],
			[3, ...GREEN!],
		]);

		await site.datasets.extend({
			name: "set",
			path: site.path("again/t.csv"),
			replace: { first: 2, last: 2 },
		});
		expect((await inputs()).at(-1)).toEqual([3, ...BLUE!]);
		expect(await storedFiles()).toHaveLength(2);
	});

	it("opens each file by its exact name", async () => {
		await writeFiles(site.root, {
			"t.csv": 'n,scan,ill\n1,a.png,no\n2," a.png",no\n3,Mu\u0308ller.png,yes\n',
			"a.png": plainPng(COLORS.red),
			" a.png": plainPng(COLORS.lime),
			"Mu\u0308ller.png": plainPng(COLORS.blue),
		});
		await add("t.csv", await columns());
		expect(await inputs()).toEqual([RED, GREEN, BLUE].map((color, i) => [i + 1, ...color!]));
	});

	it("reports every bad image by its line, and keeps nothing", async () => {
		const names = ["a.png", "cut.png", "../secret.png", "gone.png", "cut.png"];
		await writeFiles(site.root, {
			"scans/t.csv": `n,scan,ill\n${names.map((name, i) => `${i},${name},no\n`).join("")}`,
			"scans/a.png": plainPng(COLORS.red),
			"scans/cut.png": plainPng(COLORS.red).subarray(0, 60),
			"secret.png": plainPng(COLORS.red),
		});
		const error = await add("scans/t.csv", await columns()).catch((thrown) => thrown);
		expect(error.code).toBe("data.bad_image");
		expect(error.message.split("\n").slice(1, -1)).toEqual([
			'Column "scan": in 2 records, the image is damaged (lines 3, 6).',
			'Column "scan": in 1 record, the image is outside the folder of its table (line 4).',
			'Column "scan": in 1 record, the image does not exist, or cannot be opened (line 5).',
		]);
		expect(site.datasets.get("set")).toBeUndefined();
		expect(await storedFiles()).toEqual([]);
	});
});
