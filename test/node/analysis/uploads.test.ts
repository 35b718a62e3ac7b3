/** Uploaded files on a node's real datasets and threads. */
import { mkdir, readdir, readFile } from "node:fs/promises";
import { DuckDBInstance } from "@duckdb/node-api";
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from "vitest";
import { tableExceeds } from "#node/analysis/uploads/unpackedSize.ts";
import { Uploads } from "#node/analysis/uploads/uploads.ts";
import type { CallContext } from "#node/api/call.ts";
import type { UploadedFile } from "#node/api/jobs/uploads.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { parameterCount } from "#src/learning/model.ts";
import { modelOf } from "#src/techniques/training/plan/plan.ts";
import { digitsJob } from "../../src/techniques/training/federation.ts";
import { Site } from "../data/deliveries/site.ts";
import { numbers, VISITS, visits } from "../data/deliveries/visits.ts";
import { fixture } from "../data/files/tables.ts";

const site = new Site();
const TRAINING = visits(numbers(0, 300));
const listCopies = () => readdir(site.path("copies"));
const as = (role: string, signal = new AbortController().signal) =>
	({ caller: { role, tokenName: "ada" }, signal }) as CallContext;
const attach = (contents: string | Buffer) => ({
	name: "own",
	base64: Buffer.from(contents).toString("base64"),
});

/** The model of every job was trained on the dataset of the job's name. */
let uploads: Uploads;
beforeAll(async () => {
	await site.start();
	await mkdir(site.path("copies"));
	await site.add("visits", { path: await site.write("visits.csv", TRAINING) });
	await site.add("mapped", {
		path: await site.write("mapped.csv", visits(numbers(1000, 300)).replaceAll("yes", "SECRET")),
		mapping: { ill: { values: { SECRET: "yes" } } },
	});
	await site.add("trimmed", {
		path: await site.write("trimmed.csv", visits(numbers(2000, 300)).replaceAll(/^(?=.)/gm, "note,")),
		mapping: { ignore: ["note"] },
	});

	const description = datasetSchemaShape.parse(VISITS);
	const createdAt = new Date().toISOString();
	const resolve = (set: string) =>
		digitsJob({ data: { set, description }, model: { kind: "logistic_regression" } });
	const findKept = async (id: string) => {
		const spec = resolve(id);
		const parameters = new Float32Array(parameterCount(modelOf(spec))).fill(0.5, 0, 1);
		return { record: { id, createdAt }, spec, model: { portable: async () => ({ spec, parameters }) } };
	};
	vi.spyOn(site.datasets, "settings", "get").mockReturnValue({
		...site.datasets.settings,
		copiesFolder: site.path("copies"),
	});
	uploads = new Uploads({
		audit: site.store.audit,
		datasets: site.datasets,
		evaluated: { findKept },
		jobs: { show: async ({ job }: { job: string }) => ({ spec: resolve(job), createdAt }) },
		models: {
			findFit: async () => undefined,
			show: async ({ job }: { job: string }) => ({ id: job, job, records: description }),
			predict: async ({ rows }: { rows: unknown[] }) => ({ names: ["risk"], outputs: rows.map(() => [0.5]) }),
		},
	} as never);
});
afterEach(async () => expect(await listCopies()).toEqual([]));
afterAll(() => site.end());

async function writeParquet(query: string): Promise<UploadedFile> {
	const path = site.path("written.parquet");
	const engine = await DuckDBInstance.create();
	await (await engine.connect()).run(
		`COPY (${query}) TO '${path}' (FORMAT parquet, COMPRESSION zstd, STRING_DICTIONARY_PAGE_SIZE_LIMIT 1000000)`,
	);
	engine.closeSync();
	return attach(await readFile(path));
}

it("tells only an admin that the rows were in the training data", async () => {
	const validate = (role: string) => uploads.validate({ job: "visits", file: attach(TRAINING) }, as(role));
	expect(await validate("admin")).toMatchObject({ overlapsTraining: true });

	const found = await validate("data_scientist");
	expect(found).not.toHaveProperty("overlapsTraining");
	expect(found.warnings.map(({ code }) => code)).toEqual(["evaluation.overlap_not_checked"]);
});

describe.each(["validate", "predict"] as const)("upload.%s", (method) => {
	it("does not read a data scientist's file through the dataset's mapping", async () => {
		const call = uploads[method]({ job: "mapped", file: attach(TRAINING) }, as("data_scientist"));
		await expect(call).rejects.toThrow("has a mapping that only the operator can read");
	});

	it("needs no confirmation for a mapping that only leaves columns out", async () => {
		const context = as("data_scientist");
		expect(await site.datasets.show({ name: "trimmed" }, context)).not.toHaveProperty("mapped");
		const found = await uploads[method]({ job: "trimmed", file: attach(TRAINING) }, context);
		expect(found.rows).toBe(TRAINING.trim().split("\n").length - 1);
	});

	it("stops reading when the call has ended", async () => {
		const ending = new AbortController();
		const file = attach(`x,y,ill\n${"1,2,no\n".repeat(1_000_000)}`);
		const call = uploads[method]({ job: "visits", file }, as("data_scientist", ending.signal));
		await vi.waitUntil(async () => (await listCopies()).length > 0);
		ending.abort();
		await expect(call).rejects.toMatchObject({ code: expect.stringMatching(/pass_ended|workers.aborted/) });
	});

	it("reads an SPSS file with its labels", { tags: "slow" }, async () => {
		const file = attach(
			await readFile(new URL("../data/statistics/fixtures/edges/visits.sav", import.meta.url)),
		);
		expect(await uploads[method]({ job: "visits", file }, as("data_scientist"))).toMatchObject({ rows: 40 });
	});

	it("reads Parquet, unless it unpacks past the limit", async () => {
		const send = async (x: string) => {
			const file = await writeParquet(`SELECT ${x} AS x, range AS y, 'no' AS ill FROM range(1000)`);
			expect(file.base64.length).toBeLessThan(100_000);
			return uploads[method]({ job: "visits", file }, as("data_scientist"));
		};
		expect(await send("'1'")).toMatchObject({ rows: 1000 });
		await expect(send("repeat('1', 300000)")).rejects.toMatchObject({ code: "upload.too_large" });
	});
});

describe("the unpacked size of a table", () => {
	const exceeds = (path: string, kind: "parquet" | "zip", limitBytes: number) =>
		tableExceeds({ path, kind, limitBytes, engine: { threads: 1, memoryMiB: 256 } });

	it("counts two bytes for each cell of a Parquet file, and its texts", async () => {
		await writeParquet(`SELECT 1 AS a, 'abc' AS "b""", 'd'::BLOB AS c, NULL::VARCHAR AS d FROM range(100)`);
		const path = site.path("written.parquet");
		const found = await Promise.all([10, 1199, 1200].map((limit) => exceeds(path, "parquet", limit)));
		expect(found).toEqual([true, true, false]);
	});

	it("is not measured for nested columns, which are refused", async () => {
		await writeParquet("SELECT [1, 2] AS doses");
		await expect(exceeds(site.path("written.parquet"), "parquet", 1000)).rejects.toThrow('column "doses"');
	});

	it("counts the cells of a workbook, and leaves a faulty sheet to the reader", async () => {
		const path = fixture("two-sheets.xlsx");
		expect([await exceeds(path, "zip", 100), await exceeds(path, "zip", 1000)]).toEqual([true, false]);
		expect(await exceeds(fixture("uncalculated-openpyxl.xlsx"), "zip", 1000)).toBe(false);
	});
});
