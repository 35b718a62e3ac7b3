/** A training on a file reuses a registration only if every option that its reading depends on is equal. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { trainStartRequest } from "#node/api/jobs/trainings.ts";
import { digestOwnOptions } from "#node/training/read/reuse.ts";
import type { FileRequest } from "#node/training/run.ts";
import { ScriptedNode } from "./scriptedNode.ts";

const folder = await mkdtemp(join(tmpdir(), "althing-"));
afterAll(() => rm(folder, { recursive: true }));

const path = join(folder, "table.csv");
const rows = Array.from({ length: 1500 }, (_, i) => `${20 + (i % 40)},${i % 7},${i % 2 ? "yes" : "no"}\n`);
await writeFile(path, `age,dose,y\n${rows.join("")}`);

const NUMBER = { kind: "number", bounds: [0, 110] };
const SCHEMA = {
	name: "table",
	label: { kind: "class", column: "y", classes: ["no", "yes"] },
	features: { scale: "symmetric", columns: { age: NUMBER, dose: NUMBER } },
};

type FileFlags = Partial<FileRequest["file"]>;
interface Flags {
	readonly file?: FileFlags;
	readonly [flag: string]: unknown;
}

function buildRequest({ file, ...flags }: Flags = {}): FileRequest {
	return { label: "y", epsilon: 8, ...flags, file: { path, ...file } };
}

/** Runs the trainings until each has registered or found its dataset, and returns the names of the datasets. */
async function listDatasets(...trainings: Flags[]): Promise<string[]> {
	const stop = ({ dataset }: Record<string, unknown>) =>
		Promise.reject(new AlthingError("train.seen", "", { dataset }));
	const node = new ScriptedNode({ "query.ask": stop, "budget.show": stop });
	const names = [];
	for (const flags of trainings)
		names.push(await node.start(buildRequest(flags)).catch((error) => error.facts.dataset ?? error.message));
	return names;
}

const FORMATS: FileFlags[] = [
	{ decimal: "point" },
	{ dateFormat: "dmy" },
	{ missingValues: ["999"] },
	{ formats: { dose: { missingValues: ["6"] } } },
	{ encoding: "windows-1252" },
	{ layout: ["literal-quotes"] },
	{ stream: true },
];

describe("an estimated schema", { timeout: 60_000 }, () => {
	const OF_READING: Flags[] = [
		...FORMATS.map((file) => ({ file })),
		{ file: { person: "dose" } },
		{ file: { person: false } },
		{ file: { bounds: ["age=0,110"] } },
		{ file: { categories: ["y=no,yes"] } },
		{ file: { ignore: ["dose"] } },
		{ file: { embedded: [{ kind: "text", name: "dose" } as never] } },
		{ file: { sheet: "second" } },
		{ file: { headerLine: 1 } },
		{ file: { accept: true } },
		{ label: "dose" },
		{ label: undefined, time: "age", event: "y" },
		{ where: ["age > 30"] },
		{ derive: ["old=age > 50"] },
		{ features: ["age"] },
		{ epsilon: undefined, exact: true },
		{ federation: true },
		{ model: "linear_regression" },
		{ model: "logistic_regression" },
		{ model: "boosted_trees" },
	];
	const digest = (flags: Flags, smallestCell = 10) => {
		const request = buildRequest(flags);
		return digestOwnOptions({ request, options: { ...request, ...request.file } } as never, smallestCell);
	};

	it("depends on each option of the reading", () => {
		expect(new Set([{}, ...OF_READING].map((flags) => digest(flags))).size).toBe(1 + OF_READING.length);
		expect([{ hidden: 8 }, { format: "xgboost" }].map((flags) => digest(flags))).not.toContain(digest({}));
		expect(digest({ exact: true }, 20)).not.toBe(digest({ exact: true }));
	});

	it("does not depend on the quotes in a list of categories", () => {
		const digestList = (list: string) => digest({ file: { categories: [list] } });
		expect(digestList('y="no","yes"')).toBe(digestList("y=no,yes"));
		expect(digestList('y="no,yes"')).not.toBe(digestList("y=no,yes"));
	});

	it("has a case above for every option of a file", () => {
		const tested = new Set(OF_READING.flatMap(({ file = {} }) => Object.keys(file)));
		const others = Object.keys(trainStartRequest.shape.file.unwrap().shape).filter((key) => !tested.has(key));
		expect(others).toEqual(["path", "name", "schema", "mapping", "schemaName", "mappingName", "statement"]);
	});

	it("is reused under the options of the job alone", async () => {
		const file = { ignore: [], stream: false, statement: { purpose: "Research" } };
		const ofJob: Flags = { epsilon: 6, rounds: 20, model: "additive", event: "no", file };
		expect(await listDatasets({}, ofJob)).toEqual(["table", "table"]);
	});

	it("is not reused when an option is added or left out, but when it returns", async () => {
		const ignoring = { file: { ignore: ["dose"] } };
		const coded = { file: { missingValues: ["6"] } };
		expect(await listDatasets(ignoring, {}, coded, ignoring, {})).toEqual([
			"table",
			"table-2",
			"table-3",
			"table",
			"table-2",
		]);
	});
});

describe("a stated schema", { timeout: 60_000 }, () => {
	const stated = (file: FileFlags = {}): Flags => ({ file: { schema: SCHEMA, ...file } });
	const withAge = (age: object) => ({
		...SCHEMA,
		features: { ...SCHEMA.features, columns: { age: { ...NUMBER, ...age }, dose: NUMBER } },
	});

	it.each<FileFlags>([
		...FORMATS,
		{ mapping: "age: years" },
		{ schema: withAge({ bounds: [0, 100] }) },
		{ schema: withAge({ decimal: "point" }) },
	])("is registered once with %j, and once without", async (file) => {
		const names = await listDatasets(stated(), stated(file), stated(file), stated());
		// Streaming changes no value.
		expect(names).toEqual(["table", "table-2", "table-2", file.stream ? "table-2" : "table"]);
	});

	it("serves any label, but no command that does not state it", async () => {
		expect(await listDatasets(stated(), { ...stated(), label: "age" }, {})).toEqual([
			"table",
			"table",
			"table-2",
		]);
	});
});
