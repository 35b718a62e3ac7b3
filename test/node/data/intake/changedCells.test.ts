/** Registration counts the cells that are not read as they are written. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DuckDBInstance } from "@duckdb/node-api";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Budgets } from "#node/budget/budgets.ts";
import { summaryText } from "#node/cli/data/summaryText.ts";
import { Datasets } from "#node/data/datasets.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { mappingShapeFor } from "#src/data/mapping/check.ts";
import { DATE, NUMBER, schemaOf, scratch } from "../files/tables.ts";

const { folder, saved } = scratch();
const SETTINGS = { batchMemoryMiB: 8, engineMemoryMiB: 256, engineThreads: 1, thresholdMiB: 1 };
const SEX = { kind: "category", values: ["F", "M"] };

let store: Store;
let datasets: Datasets;
let added = 0;

beforeAll(async () => {
	store = await openStore({ directory: join(folder, "store"), key: new Uint8Array(32) });
	const { journal, audit } = store;
	const defaults = { epsilon: 10, delta: 1e-5 };
	const budgets = new Budgets({ journal, audit, condensed: undefined, records: [], defaults });
	datasets = await Datasets.open(store, budgets.openAccount.bind(budgets), () => [], SETTINGS);
});
afterAll(async () => {
	await datasets.streams.stop();
	await store.close();
});

const csv = (cells: readonly string[]) =>
	["id,x", ...cells.map((cell, i) => `${100 * added + i},${cell}`), ""].join("\n");

async function register(path: string, column: object, mapping?: object, others: object = {}) {
	const description = schemaOf({ x: column }, { ignore: ["id"], ...others });
	const name = `set-${++added}`;
	const { summary } = await datasets.add({
		name,
		path,
		description,
		mapping: mapping as never,
		accept: true,
	});
	return { name, summary: summary! };
}

async function changesIn(path: string, column: object, mapping?: object): Promise<number[]> {
	const {
		madeMissing = 0,
		merged = 0,
		converted = 0,
	} = (await register(path, column, mapping)).summary.columns[0]!;
	return [madeMissing, merged, converted];
}

describe("cells made missing, merged and converted", { tags: "slow" }, () => {
	it.each<[string, object, string[], object | undefined, number[]]>([
		["plain gaps", NUMBER, ["1", "", "NA", "2"], undefined, [0, 0, 0]],
		[
			"words and invalid numbers",
			{ ...NUMBER, unreadable: "missing" },
			["1", "-", "> 89", "NA"],
			undefined,
			[2, 0, 0],
		],
		[
			"codes among plain numbers",
			{ ...NUMBER, missingValues: [-99] },
			["1", "-99", "", "-99"],
			undefined,
			[2, 0, 0],
		],
		["spellings", SEX, ["F", "f", "M", "none", "X"], undefined, [1, 1, 0]],
		[
			"integers with a point",
			{ kind: "category", values: ["1", "2.5"] },
			["1.0", "1", "2.50"],
			undefined,
			[0, 1, 0],
		],
		[
			"mapped codes",
			SEX,
			["w", "weiblich", "1", "M"],
			{ x: { values: { w: "F", weiblich: "F", 1: "M" } } },
			[0, 2, 1],
		],
		["another unit", NUMBER, ["1", "2", "", "-9"], { x: { factor: 10, missingValues: [-9] } }, [1, 0, 2]],
		["a mapped mark", NUMBER, ["1", "NA", "2"], { x: { factor: 10, values: { NA: 0 } } }, [0, 0, 3]],
		[
			"a mapped text that the schema makes missing",
			{ ...NUMBER, missingValues: ["<5"] },
			["2.5", "<5", "2.5", "7"],
			{ x: { values: { "<5": 2.5 } } },
			[1, 0, 0],
		],
		[
			"times in a date",
			DATE,
			["2020-01-01", "2020-01-02 00:00:00", "2020-01-03T14:00"],
			undefined,
			[0, 0, 1],
		],
		[
			"minutes",
			{ ...DATE, kind: "timestamp" },
			["2020-01-02 14:00", "2020-01-03 14:30", "03apr1980:23:00:00"],
			undefined,
			[0, 0, 1],
		],
	])("are counted: %s", async (_, column, cells, mapping, expected) => {
		expect(await changesIn(saved(csv(cells)), column, mapping)).toEqual(expected);
	});

	it("include every label that counts as `otherwise`", async () => {
		const label = { kind: "class", column: "id", classes: ["a", "b"], otherwise: "b" };
		const path = saved("id,x\na,1\nb,2\nc,3\nNA,4\n");
		const { summary } = await register(path, NUMBER, undefined, { label, ignore: undefined });
		expect(summary.columns[1]).toMatchObject({ missing: 0, merged: 2 });
	});

	it("include two-digit years, with the years that the bounds give them", async () => {
		const description = schemaOf(
			{ x: { kind: "date", bounds: ["1930-01-01", "2029-12-31"] } },
			{ ignore: ["id"] },
		);
		const path = saved(csv(["17.03.16", "17-MAR-31", "18.03.1931"]));
		const { summary, warnings } = await datasets.add({ name: "births", path, description });
		expect(summary!.columns[0]!.converted).toBe(2);
		expect(warnings).toContainEqual(expect.stringMatching(/two-digit years.* 1930-01-01 to 2029-12-31/));
	});

	it.each([
		["date", "ymd", "24-1-5"],
		["date", "dmy", "１７.０３.１６"],
		["timestamp", "mdy", "3/17/16, 10:00"],
	])(
		"include a %s in the order %s whose two-digit year is written as in %s",
		async (kind, dateFormat, cell) => {
			const description = schemaOf({ x: { kind, bounds: ["1930-01-01", "2029-12-31"] } }, { ignore: ["id"] });
			const path = saved(csv([`"${cell}"`]));
			const { warnings } = await datasets.add({
				name: `${kind}-${dateFormat}`,
				path,
				description,
				dateFormat,
			} as never);
			expect(warnings).toContainEqual(expect.stringContaining("two-digit years"));
		},
	);

	it.each([undefined, ["-99"]])(
		"omit a code within the bounds, which is named unless it is in %j",
		async (missingValues) => {
			const description = schemaOf(
				{ x: { kind: "number", bounds: [-100, 100], missing: 0, missingValues } },
				{ ignore: ["id"] },
			);
			const name = `set-${++added}`;
			const { warnings = [] } = await datasets.add({
				name,
				path: saved(csv(["-99", "3", "-99", "4"])),
				description,
				accept: true,
			});
			expect(warnings.join().includes("--missing-values x=-99")).toBe(missingValues === undefined);
		},
	);

	it.each(["x", "dose"])("include a mapped column's code that is stated for %s", async (column) => {
		const { summary } = await datasets.add({
			name: `set-${++added}`,
			path: saved(csv(["-99", "3", "4"])),
			description: schemaOf({ dose: { kind: "number", bounds: [0, 9], missing: 0 } }, { ignore: ["id"] }),
			mapping: { dose: "x" },
			formats: { [column]: { missingValues: ["-99"] } },
		});
		expect(summary!.columns[0]!.madeMissing).toBe(1);
	});

	it("are added up over a folder", async () => {
		const path = mkdtempSync(join(folder, "months-"));
		writeFileSync(join(path, "1.csv"), csv(["F", "f", "-"]));
		writeFileSync(join(path, "2.csv"), csv(["m", "M", "m", "F"]));
		expect(await changesIn(path, SEX)).toEqual([1, 3, 0]);
	});

	it("are counted in Parquet", async () => {
		const path = join(folder, "typed.parquet");
		const engine = await (await DuckDBInstance.create()).connect();
		await engine.run(`COPY (FROM (VALUES (1, 5), (2, -99), (3, NULL)) t(id, x)) TO '${path}'`);
		engine.closeSync();
		expect(await changesIn(path, { ...NUMBER, missingValues: [-99] })).toEqual([1, 0, 0]);
	});

	it("are shown with their lines", async () => {
		const text = summaryText((await register(saved(csv(["F", "f", "-", "M"])), SEX)).summary);
		expect(text).toMatch(/COLUMN +MADE MISSING +MERGED +CONVERTED\nx +1 +1 +0\n/);
		expect(text).toContain("x: made missing in line 4\nx: merged in line 3");
	});
});

describe("a result beyond a limit", () => {
	const LIMITS = ["> 89", ">89", "<0.5", ...Array.from({ length: 20 }, (_, i) => `${i + 1}`)];
	const values = { "> 89": 90, "<0.5": 0.25 };

	it("is refused with the mapping that reads it", { tags: "slow" }, async () => {
		await expect(register(saved(csv(LIMITS)), NUMBER)).rejects.toThrow('{ values: { "> 89": 90 } }');
	});

	it("gets its number from a mapping, in a feature and in the label", { tags: "slow" }, async () => {
		const path = saved(["x,y", ...LIMITS.map((cell) => `${cell},${cell}`)].join("\n"));
		const label = { kind: "number", column: "y", bounds: [0, 200] };
		const features = { scale: "none", columns: { x: { kind: "number", bounds: [0, 200] } } };
		const mapping = { x: { values, factor: 2 }, y: { values } };
		const { name, summary } = await register(path, NUMBER, mapping, { label, features, ignore: undefined });
		expect(summary.columns.map(({ converted }) => converted)).toEqual([23, 3]);

		const parts = Object.values(await datasets.parts(name));
		const total = (key: "features" | "labels") =>
			parts.flatMap((part) => [...part[key]]).reduce((a, b) => a + b);
		expect(total("features")).toBe(2 * 390.25);
		// Labels are scaled from their bounds to [-1, 1].
		expect(total("labels")).toBeCloseTo(390.25 / 100 - LIMITS.length, 5);
	});

	it.each([
		[{ values: { 999: 90 } }, "is already a number"],
		[{ values: { "> 89": "old" } }, "is not a number"],
		[{ values: { "> 89": 90, ">89": 91 } }, "is listed twice"],
		[{ values, missingValues: [">89"] }, "is also listed"],
	])("is not mapped by %j", (x, problem) => {
		expect(mappingShapeFor(schemaOf({ x: NUMBER })).safeParse({ x }).error?.message).toContain(problem);
	});
});
