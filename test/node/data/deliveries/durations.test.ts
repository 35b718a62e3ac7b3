/** A dataset has one unit for its durations, and one budget in whatever unit they are stored. */

import { join } from "node:path";
import { DuckDBInstance } from "@duckdb/node-api";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { predictionFormats } from "#node/cli/models/predictionFormats.ts";
import { closingAfter } from "#node/data/sources/openLocation.ts";
import { tableOpener } from "#node/models/predictionFiles/tableFile.ts";
import { dataChecks } from "#node/monitoring/dataChecks.ts";
import type { RpcClient } from "#node/rpc/client.ts";
import { Site } from "./site.ts";

const AS_STORED = /"stay" holds durations, which are read in seconds.*register the dataset again/;
const columns = {
	age: { kind: "number", bounds: [0, 1000] },
	stay: { kind: "number", bounds: [0, 1e6], missing: 0, unit: "days" },
};
const description = { name: "stays", label: { kind: "none" }, features: { scale: "unit", columns } };

let site: Site;
beforeEach(async () => {
	site = new Site();
	await site.start();
});
afterEach(() => site.end());

/** The first stay lasts 12 hours. */
const fileOf = (unit: string) => join(import.meta.dirname, "../durations", `${unit}.parquet`);
const add = (name: string, path: string) => site.add(name, { path, description });
const accountOf = (name: string) => site.budgets.ledger.account(name)?.id;

async function written(name: string, select: string): Promise<string> {
	const engine = await DuckDBInstance.create();
	await (await engine.connect()).run(`COPY (SELECT ${select} FROM '${fileOf("s")}') TO '${site.path(name)}'`);
	engine.closeSync();
	return site.path(name);
}

/** Earlier releases stored no unit. */
async function addAsBefore(name: string, path: string) {
	const { streams } = site.datasets;
	const survey = streams.survey.bind(streams);
	const spy = vi
		.spyOn(streams, "survey")
		.mockImplementation(async (set) =>
			survey({ ...set, location: (await survey(set)).location, known: { formats: [] } }),
		);
	await add(name, path);
	spy.mockRestore();
}

/** Returns the first stay that a model of dataset `stays` gets from a file, and the warnings. */
async function predicted(path: string, createdAt = new Date().toISOString()) {
	const call = async (method: string) =>
		method === "job.show"
			? { spec: { data: { set: "stays" } }, createdAt }
			: site.datasets.show({ name: "stays" });
	const schema = site.datasets.require("stays").description;
	const warnings: string[] = [];
	const warn = (warning: string) => warnings.push(warning);

	const formats = await predictionFormats(
		{ call } as unknown as RpcClient,
		{ job: "j", schema },
		path,
		{},
		warn,
	);
	const open = await tableOpener(path, site.root, schema, { ...formats, warn });
	const stay = await closingAfter(open(), async (source) => {
		for await (const chunk of source.chunks()) return chunk.columns[1]![0];
		throw new Error("The file has no records.");
	});
	return { stay, warnings };
}

describe("a dataset that an earlier release read in seconds", { tags: "slow" }, () => {
	beforeEach(() => addAsBefore("stays", fileOf("s")));

	it("reads a delivery in seconds, also after a text file", async () => {
		await site.extend("stays", { path: await written("feb.csv", "age + 100 AS age, stay") });
		await site.extend("stays", {
			path: await written("mar.parquet", "age + 200 AS age, to_seconds(stay) AS stay"),
		});

		const { formats } = site.datasets.require("stays").deliveries!.at(-1)!.location;
		expect(formats).toContainEqual(expect.objectContaining({ column: "stay", durationUnit: "seconds" }));
	});

	it("gives its models seconds", async () => {
		for (const unit of ["s", "ns"])
			expect(await predicted(fileOf(unit))).toEqual({
				stay: 43_200,
				warnings: [expect.stringMatching(AS_STORED)],
			});
	});

	it("is pointed out to its owner until it is registered again", async () => {
		expect((await site.datasets.show({ name: "stays" })).warnings).toContainEqual(
			expect.stringMatching(AS_STORED),
		);
		expect(await dataChecks(site.datasets, true)).toMatchObject([
			{ state: "warning", detail: expect.stringMatching(AS_STORED) },
		]);

		const trainedAt = new Date().toISOString();
		await site.datasets.remove({ name: "stays" });
		await add("stays", fileOf("s"));

		expect(await dataChecks(site.datasets, true)).toMatchObject([{ state: "ok" }]);
		expect(await predicted(fileOf("ns"))).toEqual({ stay: 0.5, warnings: [] });
		expect(await predicted(fileOf("ns"), trainedAt)).toEqual({
			stay: 0.5,
			warnings: [expect.stringMatching(/read in days.*train the model again/)],
		});
	});
});

describe("the same records in another unit", { tags: "slow" }, () => {
	it("share the budget of a dataset of an earlier release, and others do not", async () => {
		await addAsBefore("first", fileOf("s"));
		await add("copy", fileOf("ns"));
		await add("other", await written("other.parquet", "age + 100 AS age, to_seconds(stay) AS stay"));
		expect([accountOf("copy"), accountOf("other")]).toEqual(["first", "other"]);
	});

	it.each([
		["intervals", "first.parquet", "to_seconds(stay)"],
		["days", "first.csv", "stay / 86400"],
	])("share the budget of %s", async (_, file, stay) => {
		await add("first", await written(file, `age, ${stay} AS stay`));
		await add("copy", fileOf("us"));
		expect(accountOf("copy")).toBe("first");
	});
});
