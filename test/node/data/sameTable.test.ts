/** One table, as sameTable/make.py has several programs save it: the same records on each side, and one budget. */
import { chmod, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { SplitRecords } from "#node/budget/budgets.ts";
import { Datasets } from "#node/data/datasets.ts";
import { publicSizes } from "#node/data/publicSize.ts";
import { DATASETS, splitIdOf } from "#node/data/registered.ts";
import { openLocation } from "#node/data/sources/openLocation.ts";
import { streamNeeds } from "#node/data/streaming/needs.ts";
import { surveySet } from "#node/data/streaming/surveySet.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { passOver } from "#src/data/batches/streamedPass.ts";
import type { Dataset } from "#src/data/dataset.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { neededFor } from "#src/data/split/split.ts";
import { partsOf, SETTINGS, surveyed, unread } from "./reading.ts";
import { scriptedPostgres } from "./scriptedPostgres.ts";

const saved = (name: string) => join(import.meta.dirname, "sameTable", name);
const KEY = new Uint8Array(32).fill(28);
const columns = {
	age: { kind: "number", bounds: [0, 110], missing: 50 },
	income: { kind: "number", bounds: [0, 2e6] },
	dose: { kind: "number", bounds: [0, 5] },
	smoker: { kind: "yes-no" },
	ward: { kind: "category", values: ["surgery", "intensive care unit", "Röntgen"] },
	admitted: { kind: "date", bounds: ["2020-01-01", "2023-01-01"] },
};
const label = { kind: "class", column: "outcome", classes: ["no", "yes"] };
const stays = {
	name: "stays",
	label,
	ignore: ["score", "seen", "remark"],
	features: { scale: "unit", columns },
};
const schema = datasetSchemaShape.parse(stays);

let folder: string;
beforeAll(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-same-table-"));
});
afterAll(() => rm(folder, { recursive: true }));

function sortedRows({ features, labels, lots, columns, rows }: Dataset): string[] {
	const rowAt = (row: number) => features.subarray(row * columns.length, (row + 1) * columns.length);
	return Array.from({ length: rows }, (_, row) => `${rowAt(row)}/${labels[row]}/${lots?.[row]}`).sort();
}

async function splitOf(location: Parameters<typeof surveyed>[0]) {
	const survey = await surveyed(location, schema, KEY);
	const { train, heldOut } = await partsOf(survey, schema, KEY);
	const { fingerprint, splitColumnsDigest, occurrences } = survey;
	return {
		fingerprint,
		splitColumnsDigest,
		occurrences,
		train: sortedRows(train),
		heldOut: sortedRows(heldOut),
	};
}

describe("a table has the same records on each side", () => {
	let expected: Awaited<ReturnType<typeof splitOf>>;
	beforeAll(async () => {
		expected = await splitOf(unread(saved("plain.csv")));
	});

	it("in every later release", () => {
		expect([expected.fingerprint, expected.heldOut.length]).toEqual([
			"84c405f78a873dae/120/4180259009239764",
			32,
		]);
	});

	it.each([
		"excel-us.csv",
		"excel-german.csv",
		"pandas.csv",
		"r.csv",
		"postgres.csv",
		"table.xlsx",
		"table.parquet",
	])("as %s", { tags: "slow" }, async (name) => {
		expect(await splitOf(unread(saved(name)))).toEqual(expected);
	});

	it("in Postgres", { tags: "slow" }, async () => {
		const [header, ...lines] = (await readFile(saved("postgres.csv"), "utf8")).trim().split("\n");
		const types: Record<string, string> = {
			age: "integer",
			income: "numeric",
			dose: "real",
			score: "double precision",
			smoker: "boolean",
			admitted: "date",
			seen: "timestamp without time zone",
		};
		const table = {
			columns: header!.split(",").map((name) => [name, types[name] ?? "text"] as const),
			rows: lines.map((line) => line.split(",").map((cell) => cell || null)),
		};
		const server = await scriptedPostgres({ password: "secret", table });
		const credentialsFile = join(folder, "db.yaml");
		await writeFile(credentialsFile, "user: reader\npassword: secret\n");
		await chmod(credentialsFile, 0o600);
		const address = { host: "127.0.0.1", port: server.port, database: "d", schema: "public", table: "t" };
		expect(await splitOf({ kind: "postgres", ...address, credentialsFile }).finally(server.close)).toEqual(
			expected,
		);
	});

	it("in a Poisson pass, which decodes only the records that it samples", async () => {
		const { location } = await surveyed(unread(saved("table.parquet")), schema, KEY);
		const source = await openLocation(location, schema, SETTINGS, neededFor("cells"));
		const plan = { sampling: { kind: "poisson", rate: 0.5 }, first: 0, steps: 1 } as const;
		const split = { splitKey: KEY, split: "cells", heldOutFraction: 0.2, knownRows: 120 } as const;
		const pass = passOver({ source, description: schema, ...split, plan });
		const { features, labels, rows } = (await pass.finally(() => source.close())).batches!.take(0)!;
		const width = features.length / rows;
		expect(rows).toBeGreaterThan(5);
		for (let row = 0; row < rows; row++) {
			const record = `${features.subarray(row * width, (row + 1) * width)}/${labels[row]}/`;
			expect(expected.train).toContainEqual(expect.stringContaining(record));
		}
	});

	it("under a schema that ignores most of its columns", async () => {
		const { age, ...others } = columns;
		const ignore = [...stays.ignore, ...Object.keys(others)];
		const narrow = datasetSchemaShape.parse({
			...stays,
			ignore,
			features: { scale: "unit", columns: { age } },
		});
		const { fingerprint, occurrences } = expected;
		expect(await surveyed(unread(saved("excel-german.csv")), narrow, KEY)).toMatchObject({
			fingerprint,
			occurrences,
			heldOutRows: expected.heldOut.length,
		});
	});

	it("as earlier releases had them, under a legacy split", async () => {
		const legacy = async (name: string, kind: "raw" | "scaled", description = schema) => {
			const { content, heldOutRows } = await surveyed(unread(saved(name)), description, KEY, kind);
			return [content, heldOutRows];
		};
		expect([
			await legacy("plain.csv", "raw"),
			await legacy("plain.csv", "scaled"),
			await legacy("excel-german.csv", "raw"),
			await legacy("table.parquet", "raw", { ...schema, ignore: [...stays.ignore, "__index_level_0__"] }),
		]).toEqual([
			["84c405f78a873dae/120/1445728940687775", 9],
			["84c405f78a873dae/120/1445728940687775", 20],
			["84c405f78a873dae/120/2720306789479080", 21],
			["77417972865f133e/120/2840261777144034", 22],
		]);
	});
});

describe("registering", () => {
	let store: Store;
	let datasets: Datasets;
	const accounts = new Map<string, SplitRecords>();
	const flags = { name: "flags", label, features: { scale: "unit", columns: { smoker: columns.smoker } } };

	async function file(name: string, header: string, rows: number, line: (row: number) => string) {
		await writeFile(
			join(folder, name),
			[header, ...Array.from({ length: rows }, (_, row) => line(row))].join("\n"),
		);
		return join(folder, name);
	}

	/** Six distinct rows at most. */
	const flagLine = (row: number, [no, yes] = ["false", "true"]) =>
		`${row % 3 ? no : yes},${row % 2 ? "yes" : "no"}`;

	const ratio = { kind: "number", bounds: [0, 9], missing: 0, unreadable: "missing" };
	const ratios = { ...flags, features: { scale: "unit", columns: { ratio } } };
	const ratioFile = (name: string) =>
		file(name, "ratio,outcome", 200, (row) => `${row % 9 ? Math.sqrt(row + 2) / 2 : "inf"},yes`);

	/** As earlier releases registered a file: without formats or a sketch, and with numbers parsed by the engine. */
	async function storeLegacy(name: string, path: string, given: object) {
		const description = datasetSchemaShape.parse(given);
		const set = { location: unread(path), description, splitKey: KEY, settings: SETTINGS };
		const { splitColumnsDigest, content, trainingRows, heldOutRows, location, columns } = await surveySet(
			{ ...set, split: "raw", known: { texts: [] } },
			new AbortController().signal,
		);
		await store.collection(DATASETS).put(name, {
			...{
				name,
				path,
				source: "inline",
				description,
				splitKey: KEY,
				split: `raw/${splitColumnsDigest}`,
				content,
			},
			...{ trainingRows, heldOutRows, columns: [...columns], inMemory: location },
			addedAt: "2026-01-01T00:00:00.000Z",
		});
	}

	beforeAll(async () => {
		store = await openStore({ directory: await mkdtemp(join(folder, "store-")), key: KEY });
		await storeLegacy("old", await file("old.csv", "smoker,outcome", 9000, (row) => flagLine(row)), flags);
		await storeLegacy("ratios", await ratioFile("ratios.csv"), ratios);
		const openAccount = async (name: string, records: SplitRecords) => {
			accounts.set(name, records);
			return datasets.latest(records.sameAs ?? name)?.account ?? records.sameAs ?? name;
		};
		datasets = await Datasets.open(store, openAccount, () => [], { ...SETTINGS, thresholdMiB: 1 });
	});
	afterAll(async () => {
		await datasets.streams.stop();
		await store.close();
	});

	it("a re-saved file continues the split and the budget, under its name or another", {
		tags: "slow",
	}, async () => {
		await datasets.add({ name: "a", path: saved("plain.csv"), description: stays });
		const { dealing } = accounts.get("a")!;
		await datasets.remove({ name: "a" });
		await datasets.add({ name: "a", path: saved("excel-us.csv"), description: stays });
		await datasets.add({ name: "b", path: saved("r.csv"), description: stays });
		expect([accounts.get("a")!.dealing, accounts.get("b")]).toEqual([dealing, { dealing, sameAs: "a" }]);
	});

	it("a re-save of a version that its name no longer holds shares its budget", async () => {
		const version = (name: string, rows: number, words?: [string, string]) =>
			file(name, "smoker,outcome", rows, (row) => flagLine(row, words));
		await datasets.add({ name: "monthly", path: await version("may.csv", 700), description: flags });
		await datasets.remove({ name: "monthly" });
		await datasets.add({ name: "monthly", path: await version("june.csv", 1300), description: flags });
		const path = await version("may-excel.csv", 700, ["FALSE", "TRUE"]);
		await datasets.add({ name: "may", path, description: flags });
		expect(accounts.get("may")!.sameAs).toBe("monthly");
	});

	it("memory for counting is reserved only where the split counts", () => {
		const bytesOf = (split: string) =>
			streamNeeds({ ...datasets.require("old"), split, trainingRows: 4e6, heldOutRows: 1e6 }, SETTINGS).bytes;
		expect((bytesOf("occurrences/0") - bytesOf("raw/0")) / 2 ** 20).toBe(192);
	});

	it("a re-save of a legacy dataset shares its budget, under a split of its own", {
		tags: "slow",
	}, async () => {
		const path = await file(
			"resaved.csv",
			",smoker,outcome",
			9000,
			(row) => `${row},${flagLine(row, ["f", "t"])}`,
		);
		const { heldOutRows } = await datasets.add({ name: "resaved", path, description: flags });
		// 6 standard deviations: the key is random.
		expect(Math.abs(heldOutRows - 1800)).toBeLessThan(228);
		expect(accounts.get("resaved")).toEqual({
			sameAs: "old",
			dealing: expect.stringMatching(/^occurrences\//),
		});
	});

	it("a copy of a legacy dataset with infinite numbers shares its budget", async () => {
		await datasets.add({ name: "ratios-2", path: await ratioFile("ratios-2.csv"), description: ratios });
		expect(accounts.get("ratios-2")!.sameAs).toBe("ratios");
	});

	it("a legacy dataset keeps its split when it is copied or added again, with a warning", async () => {
		const old = datasets.require("old");
		await datasets.remove({ name: "old" });
		for (const name of ["old", "copy"]) {
			const added = await datasets.add({ name, path: old.path, description: flags });
			expect(added.heldOutRows).toBe(old.heldOutRows);
			expect(added.warnings).toContainEqual(expect.stringMatching(/identical rows.*earlier release/));
			expect(accounts.get(name)!.dealing).toBe(splitIdOf(old));
		}
		await datasets.remove({ name: "old" });
		const path = await file("excel.csv", "smoker,outcome", 8999, (row) => flagLine(row, ["FALSE", "TRUE"]));
		const { warnings } = await datasets.add({ name: "old", path, description: flags });
		expect(warnings).toContainEqual(
			expect.stringContaining("may have moved between the training and test sets"),
		);
		expect(accounts.get("old")!.dealing).not.toBe(splitIdOf(old));
	});

	it("counts occurrences up to a capacity of 5,000,000, and warns beyond", async () => {
		const warningsAt = async (capacity: number) => {
			const path = await file(`${capacity}.csv`, "smoker,outcome", 20 + (capacity % 2), () => "yes,no");
			return (
				(await datasets.add({ name: `c${capacity}`, path, description: flags, capacity })).warnings ?? []
			);
		};
		const beyond = expect.stringMatching(/identical rows.*above 4,000,000 training rows/);
		expect(await warningsAt(5_000_000)).not.toContainEqual(beyond);
		expect(await warningsAt(5_000_001)).toContainEqual(beyond);
		const uncounted = { trainingRows: 3_900_000, heldOutRows: 1_200_000, split: "cells/0" };
		expect(publicSizes(uncounted).trainingRows).toBe(4_100_000);
	});

	it("reports a key that repeats, to the operator alone", async () => {
		const add = async (name: string, patientOf: (row: number) => number, person?: false) => {
			const path = await file(
				`${name}.csv`,
				"patient,smoker,outcome",
				200,
				(row) => `P${patientOf(row)},${flagLine(row)}`,
			);
			return (
				(await datasets.add({ name, path, person, description: { ...flags, key: "patient" } })).warnings ?? []
			);
		};
		const repeats = expect.stringMatching(/"patient" repeats: 40 keys .* has 5\..*one row, not one person/);
		await expect(add("visits", (row) => row % 40)).rejects.toMatchObject({ code: "data.choose_unit" });
		expect(await add("visits", (row) => row % 40, false)).toContainEqual(repeats);
		// Only jobs that link records need unique keys.
		expect((await datasets.records("visits")).rows).toBe(200);
		await expect(datasets.records("visits", undefined, { withKeys: true })).rejects.toMatchObject({
			code: "data.duplicate_key",
		});
		expect((await add("patients", (row) => row)).join()).not.toContain("repeats");
		const caller = { tokenId: "t", tokenName: "t", role: "data_scientist" } as const;
		const shown = await datasets.show({ name: "visits" }, { caller, signal: new AbortController().signal });
		expect(shown.warnings ?? []).not.toContainEqual(repeats);
	});
});
