import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { parse } from "yaml";
import { createOutput } from "#node/cli/common/output.ts";
import { type DescribeOptions, describeFile } from "#node/cli/data/describeFile.ts";
import { withUndescribedFile } from "#node/data/measuring/fileTallies.ts";
import { rehearseColumns } from "#node/data/measuring/findings.ts";
import { schemaOf } from "#node/data/measuring/measuredSchema.ts";
import { planMeasuring } from "#node/data/measuring/measuringPlan.ts";
import { lossWarnings } from "#node/training/propose/losses.ts";
import { kindWarnings } from "#node/training/read/kindCheck.ts";
import { codeOf } from "#src/data/features/cellCodes.ts";
import { columnsOf, type FeatureColumn } from "#src/data/features/featureColumns.ts";
import { parseOptions } from "#testnet/options.ts";
import { codesOf } from "#testnet/rehearsal/codes.ts";
import { readSites } from "#testnet/rehearsal/sites.ts";

const ROWS = 1200;
let folder: string;

beforeAll(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-test-"));
});
afterAll(() => rm(folder, { recursive: true, force: true }));

/** Writes a table whose column `finding` repeats these cells. */
async function tableOf(cells: readonly string[]): Promise<string> {
	const rows = Array.from({ length: ROWS }, (_, i) => `${20 + (i % 67)},${cells[i % cells.length]}`);
	await writeFile(join(folder, "table.csv"), ["age,finding", ...rows, ""].join("\n"));
	return join(folder, "table.csv");
}

async function rehearsed(cells: readonly string[], ...flags: string[]) {
	const notices: string[] = [];
	const { own } = parseOptions(["--data", await tableOf(cells), "--nodes", "2", ...flags]);
	const sites = await readSites(own!, undefined, (notice) => notices.push(notice));
	const codes = sites.flatMap(({ table, schema }) => [...(codesOf(table, schema).get("finding") ?? [])]);
	const [{ schema }] = sites as [(typeof sites)[number]];
	return { sites, schema, column: columnsOf(schema.features)[1]!, codes, said: notices.join("\n") };
}

async function described(cells: readonly string[], options: DescribeOptions = {}) {
	let said = "";
	const stream = { write: (text: string) => (said += text) };
	const out = createOutput(false, { stdout: stream, stderr: stream });
	const draft = parse((await describeFile(await tableOf(cells), options, out)).text);
	return { draft, column: { name: "finding", ...draft.features.columns.finding } as FeatureColumn, said };
}

/** What `althing train` finds if the noise is 0. */
async function measured(cells: readonly string[], label = "age") {
	return withUndescribedFile({ path: await tableOf(cells) }, {}, async ({ header, publicRows, tally }) => {
		const plan = planMeasuring({ header, publicRows, declared: new Map(), label, epsilon: 3, delta: 1e-6 });
		const tallies = await tally(plan);
		const schema = schemaOf("table", plan, rehearseColumns(plan, tallies, 0))!;
		const said = lossWarnings({ plan, tallies, schema }, {}).join("\n");
		const doubts = kindWarnings(tallies, rehearseColumns(plan, tallies, 0), label);
		return { schema, column: columnsOf(schema.features)[0]!, said, doubts };
	});
}

function expectDistinct(column: FeatureColumn, values: readonly string[]): void {
	expect(column.kind).toBe("category");
	expect(values.map(codeOf(column)).toSorted()).toEqual([...values.keys()]);
}

const WORDS = [
	["-", "+", "++", "+++"],
	["-", "+"],
	["--", "-", "+"],
	["Na", "K", "Cl"],
	["nil", "mild", "severe"],
	["yes", "no", "none"],
	["yes", "-"],
	["F", "N"],
	["AA", "Aa", "aa"],
];
const CODES = [
	["250.1", "250.10", "V58.6"],
	["250.1", "250.10", "401.9"],
	["01", "1", "2"],
	["39733011000001106", "39733011000001105", "22298006"],
];

describe("distinct values stay distinct", () => {
	it.each([...WORDS, ...CODES])("in the testnet: %s %s", async (...values) => {
		const { column, codes } = await rehearsed(values);
		expectDistinct(column, values);
		for (const code of values.keys())
			expect(codes.filter((one) => one === code)).toHaveLength(ROWS / values.length);
	});

	it.each([...WORDS, ...CODES])("in a draft: %s %s", async (...values) => {
		expect((await described(values)).column.kind).toBe("category");
		expectDistinct((await described(values, { copyCategories: ["finding"] })).column, values);
	});

	it.each(WORDS)("in a measured schema: %s %s", async (...values) => {
		expectDistinct((await measured(values)).column, values);
	});

	it("as classes and as sites", async () => {
		const values = ["-", "+"];
		const testnet = await rehearsed(values, "--label", "finding");
		const draft = await described(values, { label: "finding", copyCategories: ["finding"] });
		const train = await measured(values, "finding");
		for (const { label } of [testnet.schema, draft.draft, train.schema])
			expect(label.classes.toSorted()).toEqual(["+", "-"]);
		expect(testnet.codes).toHaveLength(ROWS);
		expect(testnet.said + draft.said + train.said).not.toMatch(/missing|Left out|Columns left out/);
		expect((await rehearsed(values, "--site-column", "finding")).sites).toHaveLength(2);
	});

	it("beside a mark for missing cells that is spelled alike", async () => {
		const cells = ["Na", "K", "NA"];
		const found = [
			await rehearsed(cells),
			await described(cells, { copyCategories: ["finding"] }),
			await measured(cells),
		];
		for (const { column, said } of found) {
			expect(cells.map(codeOf(column))).toEqual([1, 0, Number.NaN]);
			expect(said).toContain('In column "finding", "NA" counts as missing.');
		}
		expectDistinct((await rehearsed(cells, "--missing-values", "NA")).column, ["Na", "K"]);
	});

	it("if a data frame declares them", async () => {
		await writeFile(join(folder, "declared.json"), '{ "finding": ["NA", "EU", "null"] }');
		const flags = ["--categories-file", join(folder, "declared.json"), "--label", "finding"];
		const { schema, codes } = await rehearsed(["NA", "EU", "null", ""], ...flags);
		expect(schema.label).toMatchObject({ classes: ["NA", "EU", "null"] });
		expect(codes).toHaveLength(0.75 * ROWS);
	});
});

describe("every inference", () => {
	const ages = Array.from({ length: 40 }, (_, i) => `${45 + i}`);
	const births = Array.from({ length: 40 }, (_, i) => `${13 + (i % 15)}.03.${55 + i}`);

	it.each([1, 30])("keeps numbers beside %i of 70 results beyond a limit, and names them", async (count) => {
		const cells = Array.from({ length: 70 }, (_, i) => (i < count ? "> 89" : ages[i % 40]!));
		for (const infer of [rehearsed, described, measured]) {
			const { column, said } = await infer(cells);
			expect(column.kind).toBe("number");
			expect(said).toMatch(/"finding".*censored values/);
		}
	});

	it("keeps measurements of which most are below a limit", async () => {
		const cells = Array.from({ length: 100 }, (_, i) => (i < 60 ? "<0.01" : `0.${i}`));
		for (const infer of [rehearsed, described, measured])
			expect((await infer(cells)).column.kind).toBe("number");
	});

	it.each([
		["categories", ["0", "1", "2", "3+"], "--categories"],
		["a limit", [...ages, "> 89"], "--mapping"],
	])("warns of %s among numbers before a training pays", async (_, cells, advice) => {
		expect((await measured(cells)).doubts).toEqual([expect.stringContaining(advice)]);
	});

	it("has no doubt about plain numbers with gaps", async () => {
		expect((await measured([...ages, "", "NA"])).doubts).toEqual([]);
	});

	it("keeps a few counts with an open end as categories", async () => {
		for (const infer of [rehearsed, described])
			expect((await infer(["0", "1", "2", "3+"])).column.kind).toBe("category");
	});

	it("points out a code of nines, but no 99 among ages", async () => {
		expect((await described([...ages, "-99"])).said).toContain("--missing-values finding=-99");
		await expect(rehearsed([...ages, "-99"])).rejects.toThrow("--missing-values finding=-99");
		for (const infer of [rehearsed, described])
			expect((await infer([...ages, "99"])).said).not.toContain("--missing-values");
	});

	it("names two-digit years", async () => {
		for (const infer of [rehearsed, described, measured])
			expect((await infer(births)).said).toContain("two-digit years");
	});

	it("puts no two-digit year in the future", async () => {
		const { codes } = await rehearsed(
			Array.from({ length: 100 }, (_, year) => `17.03.${`${year}`.padStart(2, "0")}`),
		);
		expect(new Set(codes).size).toBe(100);
		expect(Math.max(...codes)).toBeLessThanOrEqual(Date.now() / 86_400_000);
	});

	it("takes the flags that its messages advise", async () => {
		const cells = [...ages, "unknown", "unknown", "unknown", "unknown", "unknown", "unknown"];
		const flags = [
			"--header-line",
			"1",
			"--layout",
			"literal-quotes",
			"--encoding",
			"cp1250",
			"--missing-values",
			"unknown",
		];
		expect((await rehearsed(cells, ...flags)).column.kind).toBe("number");
		expect(
			(await described(cells, { missingValues: ["finding=unknown"], dateFormat: ["dmy"] })).column.kind,
		).toBe("number");
		expect((await described(cells)).column.kind).toBe("category");
	});
});

describe("a notice names what is lost", () => {
	const many = Array.from({ length: 40 }, (_, i) => `${i + 1}.5`);
	it.each([
		[[...many, "-"], "number", '"-" counts as missing'],
		[["yes", "no", "-", "?"], "yes-no", '"-" and "?" count as missing'],
		[["yes", "no", "Yes"], "yes-no", '"Yes" and "yes" count as one value'],
		[[...many, "1.50"], "number", '"1.5" and "1.50" count as one value'],
	])("in every inference: %#", async (cells, kind, notice) => {
		for (const infer of [rehearsed, described, measured]) {
			const { column, said } = await infer(cells);
			expect(column.kind).toBe(kind);
			expect(said).toContain(`In column "finding", ${notice}.`);
		}
	});

	it("a zero with a sign is no loss", async () => {
		for (const infer of [rehearsed, described, measured])
			expect((await infer([...many, "0.0", "-0.0"])).said).not.toContain("as one value");
	});

	it("if long codes are measured as numbers", async () => {
		expect((await measured(CODES[3]!)).said).toMatch(
			/"finding".*"39733011000001105" and "39733011000001106"/,
		);
	});

	it("if a numeric label has a dash", async () => {
		const { schema, said } = await measured([...many, ...many.map(() => "-"), "-"], "finding");
		expect(schema.label.kind).toBe("number");
		expect(said).toContain('"-" counts as missing');
	});

	it("and nothing if all is kept", async () => {
		for (const infer of [rehearsed, described, measured])
			expect((await infer(["low", "high", ""])).said).not.toContain("In column");
	});
});

it("says that a draft has no label", async () => {
	expect((await described(["yes", "no"])).said).toMatch(/no label.*--label/);
	expect((await described(["yes", "no"], { label: "finding" })).said).not.toContain("--label");
});
