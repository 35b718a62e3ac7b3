import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { parse } from "yaml";
import { namedColumnsOf } from "#node/approvals/terms.ts";
import type { Output } from "#node/cli/common/output.ts";
import { describeFile } from "#node/cli/data/describeFile.ts";
import { columnsNeeded } from "#node/jobs/admission/readColumns.ts";
import { unlabelled } from "#src/data/columnOrder.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { MAX_CLUSTERS, withClusterColumns } from "#src/data/features/clusterColumns.ts";
import { mappingShapeFor } from "#src/data/mapping/check.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import { parseOptions } from "#testnet/options.ts";
import { mockRows } from "#testnet/rehearsal/mockRows.ts";
import { readSites } from "#testnet/rehearsal/sites.ts";
import { jobOf } from "../../src/techniques/study/trial/trying.ts";
import { recordsIn, surveyed, unread } from "./reading.ts";

const WRITTEN = {
	name: "stays",
	clusters: ["hospital"],
	label: { kind: "class", column: "died", classes: ["0", "1"] },
	features: { scale: "unit", columns: { age: { kind: "number", bounds: [0, 100] } } },
};
const schemaWith = (keys: object) => datasetSchemaShape.parse({ ...WRITTEN, ...keys });
const SCHEMA = schemaWith({});

const folder = mkdtempSync(join(tmpdir(), "althing-clusters-"));
afterAll(() => rmSync(folder, { recursive: true }));

function writeStays(labels: readonly unknown[], column = "hospital"): string {
	const path = join(mkdtempSync(join(folder, "file-")), "stays.csv");
	writeFileSync(
		path,
		[`${column},age,died`, ...labels.map((label, row) => `${label},${row % 90},${row % 2}`)].join("\n"),
	);
	return path;
}

/** Returns the first row of each row's cluster, or -1 without a label. */
async function readClusters(
	file: ReturnType<typeof unread>,
	schema: DatasetSchema = SCHEMA,
): Promise<number[]> {
	const { features } = await recordsIn(file, withClusterColumns(schema));
	return [...features.filter((_, at) => at % 2 === 1)].map((code, _, all) => all.indexOf(code));
}

describe("a cluster column", () => {
	it("keeps distinct labels apart, and registration names doubtful ones", async () => {
		const file = unread(
			writeStays([
				"1",
				"01",
				"1.0",
				"1.1",
				"1.10",
				"A",
				"a",
				" A",
				"",
				"NA",
				"9007199254740992",
				"9007199254740993",
			]),
		);
		expect(await readClusters(file)).toEqual([0, 1, 0, 3, 4, 5, 6, 5, -1, -1, 10, 11]);
		expect((await surveyed(file, SCHEMA)).summary.fileWarnings?.join()).toMatch(
			/without a label.*\.0.*leading zeros/,
		);
	});

	it("is required in the file, but is no input of a model or a prediction", async () => {
		expect((await recordsIn(unread(writeStays(["a", "b"])), SCHEMA)).columns).toEqual(["age"]);
		expect(unlabelled(SCHEMA).ignore).toContain("hospital");
		await expect(surveyed(unread(writeStays(["a", "b"], "ward")), SCHEMA)).rejects.toThrow(
			'"hospital" is missing',
		);
	});

	it("follows a mapping, codes for missing values and a cohort", async () => {
		const mapping = mappingShapeFor(SCHEMA).parse({ hospital: { column: "Klinik", missingValues: ["999"] } });
		const file = {
			...unread(writeStays([5, 7, 999, 7, -9], "Klinik")),
			mapping,
			stated: { missingValues: ["-9"] },
		};
		expect(await readClusters(file, effectiveSchema(SCHEMA, { where: "age > 0" }, "statistics"))).toEqual([
			0, -1, 0, -1,
		]);
		expect(() => mappingShapeFor(SCHEMA).parse({ hospital: { values: { a: "b" } } })).toThrow(
			"a cluster column",
		);
	});

	it("may be a key too", async () => {
		expect(
			await readClusters(unread(writeStays(["a", "b"], "HOSPITAL")), schemaWith({ key: "hospital" })),
		).toEqual([0, 1]);
	});

	it("has a limit", async () => {
		const register = (labels: number) => surveyed(unread(writeStays([...new Array(labels).keys()])), SCHEMA);
		expect((await register(MAX_CLUSTERS)).summary.rows).toBe(MAX_CLUSTERS);
		await expect(register(MAX_CLUSTERS + 1)).rejects.toMatchObject({ code: "data.bad_clusters" });
	});

	it.each([
		[{ person: "hospital" }, "under `person`"],
		[{ ignore: ["hospital"] }, "under `ignore`"],
		[{ clusters: ["died"] }, "under `label`"],
		[{ clusters: ["age"] }, "not a plain category"],
		[{ features: { scale: "unit", count: 1, bounds: [0, 1] } }, "names its columns"],
	])("contradicts %j", (keys, message) => {
		expect(() => schemaWith(keys)).toThrow(message);
	});

	it.each([{}, { where: "age > 1" }])("needs its approval : %j", (keys) => {
		const dataset = { description: SCHEMA, path: "stays.csv" };
		const study = (formula: string) => jobOf(SCHEMA, { ...keys, analyses: [{ kind: "glm", formula }] });
		const needed = (formula: string) =>
			columnsNeeded({ spec: study(formula), submitter: "a" as never }, dataset, "a" as never);
		expect(needed("died ~ age + (1 | hospital)")).toEqual(namedColumnsOf(dataset));
		expect(needed("died ~ .")).toEqual(["died", "age"]);
	});

	it("is drafted without its labels", async () => {
		const out = { json: true, note() {} } as unknown as Output;
		const { text } = await describeFile(writeStays(["Bern", "Graz", "Bern"]), { cluster: ["hospital"] }, out);
		expect(parse(text).clusters).toEqual(["hospital"]);
		expect(Object.keys(parse(text).features.columns)).toEqual(["age", "died"]);
	});

	it.each([
		[["--cluster", "hospital"], undefined],
		[[], SCHEMA],
	])("is dealt whole to a testnet's sites: %j", async (flags, given) => {
		const path = writeStays(Array.from({ length: 60 }, (_, row) => `H${row % 6}`));
		const sites = await readSites(
			parseOptions(["--data", path, "--nodes", "3", ...flags]).own!,
			given,
			() => {},
		);
		expect(sites.map(({ table }) => new Set(table.get("hospital")).size)).toEqual([2, 2, 2]);
		expect(sites[0]!.schema.clusters).toEqual(["hospital"]);
	});

	it("is in mock rows", () => {
		expect(new Set(mockRows(SCHEMA, 100, 0).get("hospital")).size).toBe(10);
	});
});
