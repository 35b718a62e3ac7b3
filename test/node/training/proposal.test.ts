/** What a proposer publishes about its file, with noise and without. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeEach, describe, expect, it, vi } from "vitest";
import { describeExactTraining } from "#node/training/agree/agreedTraining.ts";
import { buildChoices } from "#node/training/agree/allowed.ts";
import { buildOutline, toFileRequest } from "#node/training/agree/outline.ts";
import { describeOpenColumn } from "#node/training/agree/schemaText.ts";
import type { FileRequest, Publication } from "#node/training/run.ts";
import { buildOpenJob } from "#node/training/train/trainingJob.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { codeOf } from "#src/data/features/cellCodes.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { datasetSchemaShape, registeredSchemaShape } from "#src/data/schema.ts";
import { readProposal } from "#src/techniques/queries/proposal.ts";
import { rewindSeededBytes, seededBytes } from "../../adversary/harness/seededBytes.ts";
import { buildTable, ODD_CELLS, writeRecord } from "./neighbors.ts";
import { OPENED, ScriptedNode } from "./scriptedNode.ts";

// Noise alone changes a proposal now and then, so neighboring files are compared under the same noise.
vi.mock(import("node:crypto"), async (original) => ({
	...(await original()),
	randomFillSync: <Target>(target: Target) => {
		const { buffer, byteOffset, byteLength } = target as Uint8Array;
		new Uint8Array(buffer, byteOffset, byteLength).set(seededBytes(byteLength));
		return target;
	},
}));
beforeEach(rewindSeededBytes);

const folder = await mkdtemp(join(tmpdir(), "althing-"));
afterAll(() => rm(folder, { recursive: true }));

const PRIVATE = { epsilon: 4 };
const EXACT = { exact: true };
const TABLE = buildTable({ seed: 1 });
let files = 0;

async function buildRequest(
	text: string,
	{ file, ...flags }: object & { file?: object },
): Promise<FileRequest> {
	const path = join(folder, `${files++}.csv`);
	await writeFile(path, text);
	return { label: "ill", federation: true, ...flags, file: { path, ...file } };
}

async function publish(text: string, flags: object): Promise<Publication> {
	rewindSeededBytes();
	const node = new ScriptedNode();
	await node.start(await buildRequest(text, flags));
	return node.published[0]!;
}

function listColumns({ schema }: Publication): string[] {
	return columnsOf(schema.features).map((column) => `${column.name}: ${describeOpenColumn(column)}`);
}

describe("with noise", { timeout: 60_000 }, () => {
	it("names kinds, frequent categories and classes, and no neighboring file changes them", async () => {
		const usual = await publish(TABLE, PRIVATE);
		expect(listColumns(usual)).toEqual([
			"age: number",
			"hiv: yes or no",
			"stage: number",
			"unit: whole number that repeats",
			"sex: one of female, male, or another category",
			"ill: one of 0, 1",
		]);
		expect(registeredSchemaShape.parse(usual.schema)).toEqual(usual.schema);
		expect((await publish(TABLE, PRIVATE)).ranges, "the noise is seeded").toEqual(usual.ranges);

		for (const cells of [...ODD_CELLS, { ill: "unknown" }, { ill: "" }]) {
			const { schema, sources, measurements, ranges } = await publish(TABLE + writeRecord(cells), PRIVATE);
			expect({ schema, sources, measurements }, JSON.stringify(cells)).toEqual({
				schema: usual.schema,
				sources: usual.sources,
				measurements: usual.measurements,
			});
			// The ages are uniform from 20 to 79.
			const { low, median, high } = ranges.find(({ column }) => column === "age")!;
			expect([low, median, high].map((value) => Math.round(Math.log2(value / 50)))).toEqual(
				[-1, 0, 1].map((step) => expect.closeTo(step, -0.4)),
			);
		}
	});

	it("pays once if the proposal is declined and made again, and counts that toward its epsilon", async () => {
		let measurements: object[] = [];
		const node = new ScriptedNode({ "train.open": () => ({ ...OPENED, measurements }) });
		const request = await buildRequest(TABLE, PRIVATE);
		const declined = await node.start(request, ({ kind }) => kind !== "proposal").catch((error) => error);
		expect(declined).toMatchObject({ code: "train.cancelled", facts: { epsilonSpent: 0.8 } });
		expect(node.published).toEqual([]);

		measurements = [{ ...node.charges[0], epsilon: 0.8, delta: 1e-7, slackDelta: 0 }];
		expect((await node.start(request)).spent.description).toBe(0);
		expect(node.published[0]!.measurements).toEqual(measurements);
		const [first, second] = node.steps.filter(({ kind }) => kind === "proposal");
		expect({ ...second, warnings: [] }).toEqual({ ...first, warnings: [] });

		// This epsilon cannot afford the earlier measurement.
		await node.start({ ...request, epsilon: 1.5 });
		expect(node.charges).toHaveLength(2);
	});

	it("pays nothing for a file with a code, even if thousands of other values come first", async () => {
		const rows = Array.from({ length: 6000 }, (_, row) => `${row < 5990 ? 50 + row / 100 : 999},${row % 2}`);
		const node = new ScriptedNode();
		const request = await buildRequest(`weight,ill\n${rows.join("\n")}\n`, PRIVATE);
		await expect(node.start(request)).rejects.toThrow("--missing-values weight=999");
		expect(node.charges).toEqual([]);

		for (const remedy of [{ formats: { weight: { missingValues: ["999"] } } }, { accept: true }])
			await new ScriptedNode().start({ ...request, file: { ...request.file, ...remedy } });
	});

	it("pays once for a numeric label too, and measures again for another label", async () => {
		const node = new ScriptedNode();
		const request = { ...(await buildRequest(TABLE, PRIVATE)), label: "age" };
		await node.start(request, ({ kind }) => kind !== "proposal").catch(() => {});
		await node.start(request);
		expect(node.charges).toHaveLength(1);
		expect(listColumns(node.published[0]!).at(-1)).toBe("age: number");

		// A number that was measured as a feature may really hold classes.
		await node.start({ ...request, label: "stage" });
		expect(node.charges).toHaveLength(2);
		expect(listColumns(node.published[1]!).at(-1)).toBe("stage: one of 1, 2, 3, 4");
	});

	it("asks a tiny proposer for declarations before any charge, and then needs no measurement", async () => {
		const tiny = buildTable({ seed: 1, rows: 40 });
		await expect(publish(tiny, { epsilon: 1 })).rejects.toMatchObject({
			code: "train.too_few_records",
			facts: { epsilonSpent: 0, columns: ["age", "hiv", "stage", "unit", "sex", "ill"] },
		});

		const file = {
			bounds: ["age=0,110"],
			categories: ["sex=female,male", "ill=0,1"],
			ignore: ["hiv", "stage", "unit"],
		};
		const declared = await publish(tiny, { epsilon: 1, file });
		expect(listColumns(declared)).toEqual([
			"age: number, 0 to 110",
			"sex: one of female, male",
			"ill: one of 0, 1",
		]);
		expect(declared).toMatchObject({ measurements: [], ranges: [] });
	});

	it("keeps a text column for the members, although the proposer has too few records to name any value", async () => {
		let row = 0;
		const text = buildTable({ seed: 1, rows: 400 }).replace(
			/(?:fe)?male/g,
			() => `ward ${"abcdefghijklmnopqrstuvwxy"[row++ % 25]}`,
		);
		expect(listColumns(await publish(text, { epsilon: 2, features: ["age", "sex"] }))).toContain(
			"sex: category",
		);
	});

	it("never reuses a schema that was read without noise", async () => {
		const node = new ScriptedNode();
		const request = await buildRequest(TABLE, {});
		await node.start({ ...request, ...EXACT });
		await node.start({ ...request, ...PRIVATE });
		expect(node.published.map(({ sources }) => new Set(sources!.map(({ source }) => source.kind)))).toEqual([
			new Set(["header", "exact"]),
			new Set(["header", "measured"]),
		]);
	});

	it("ends with the time and the event of a survival model", async () => {
		const columns = listColumns(
			await publish(TABLE, { ...PRIVATE, label: undefined, time: "age", event: "ill=1" }),
		);
		expect(columns.slice(-2)).toEqual(["age: number", "ill: one of 0, 1"]);
		expect(columns).toHaveLength(6);
	});
});

describe("without noise", () => {
	it("is the same if nine records hold an odd value, and charges nothing", async () => {
		const usual = await publish(TABLE, EXACT);
		expect(listColumns(usual)).toContain("age: number, 0 to 2048");
		expect(usual.measurements).toEqual([]);
		for (const cells of ODD_CELLS)
			expect((await publish(TABLE + writeRecord(cells).repeat(9), EXACT)).schema).toEqual(usual.schema);
	});

	it.each([{ label: "age" }, { label: undefined, time: "age", event: "ill=1" }])(
		"makes a job that members accept for their files, to predict %o",
		async (target) => {
			const { schema, request, ranges } = await publish(TABLE, { ...EXACT, ...target });
			const proposal = { choices: buildChoices({ ...request, delta: 1e-6 }), ranges };
			const run = { dataset: schema.name, name: "exact", proposal };
			const open = buildOpenJob(describeExactTraining(run as never, schema));
			const job = checkAnyJob({ ...open, model: { kind: "boosted_splines" } });
			expect(readProposal(resolveSpecification(job, schema))?.schema).toEqual(schema);
		},
	);

	it("names a category or a class from ten records on", async () => {
		const columns = listColumns(
			await publish(TABLE + writeRecord({ sex: "diverse", ill: 9 }).repeat(10), EXACT),
		);
		expect(columns.slice(-2)).toEqual([
			"sex: one of diverse, female, male, or another category",
			"ill: one of 0, 1, 9",
		]);
	});

	it("gives codes to every column of repeating whole numbers, also if each value is rare here", async () => {
		const scales = ["a", "b", "c", "d", "e", "f", "g", "h", "i"];
		const rows = Array.from({ length: 1200 }, (_, row) => [
			7 * (row % 300) + 2,
			3 * row + 2,
			...scales.map((_, i) => 2 + ((row + i) % 7)),
			row % 2,
		]);
		const text = [["ward", "reading", ...scales, "ill"], ...rows].join("\n");
		const columns = columnsOf((await publish(text, EXACT)).schema.features);
		expect(columns.filter((column) => "codes" in column).map(({ name }) => name)).toEqual([
			"ward",
			...scales,
		]);
	});

	it.each([
		[9, "stage: number"],
		[10, "stage: one of 1, 2, 3a, 4, or another category"],
	])("reads few whole numbers beside %d records of a text as %s", async (texts, expected) => {
		const rows = Array.from({ length: 300 }, (_, row) => [
			row < texts ? "3a" : ["1", "2.0", "4"][row % 3],
			row < texts ? ">89" : 20 + (row % 25),
			row % 2,
		]);
		const [stage, age] = listColumns(await publish([["stage", "age", "ill"], ...rows].join("\n"), EXACT));
		expect(stage).toContain(expected);
		expect(age).toContain("age: number");
	});

	it("counts persons toward those ten, however many records each has", async () => {
		const withRare = async (persons: number) => {
			const visits = Array.from({ length: 6 * persons }, (_, row) =>
				writeRecord({ id: `x${row % persons}`, ill: 9 }),
			);
			return listColumns(await publish(TABLE + visits.join(""), { ...EXACT, file: { person: "id" } })).at(-1);
		};
		expect([await withRare(9), await withRare(10)]).toEqual(["ill: one of 0, 1", "ill: one of 0, 1, 9"]);
	});

	it("keeps two classes beside rare codes that together fill a range", async () => {
		const codes = [98, 99].map((ill) => writeRecord({ ill }).repeat(9));
		expect(listColumns(await publish(TABLE + codes.join(""), EXACT)).at(-1)).toBe("ill: one of 0, 1");
	});

	it("leaves out a few labels that are not declared classes or numbers, and says so", async () => {
		const node = new ScriptedNode();
		const declared = { ...EXACT, file: { categories: ["ill=0,1"] } };
		await node.start(await buildRequest(TABLE + writeRecord({ ill: 9 }).repeat(30), declared));
		expect(listColumns(node.published[0]!).at(-1)).toBe("ill: one of 0, 1");
		expect(JSON.stringify(node.steps.at(-1))).toContain("30 records have a label that does not fit");
		await expect(publish(TABLE + writeRecord({ ill: 9 }).repeat(70), declared)).rejects.toThrow(
			"do not match the declaration",
		);

		const ages = await publish(TABLE + writeRecord({ age: "X" }), { ...EXACT, label: "age" });
		expect(listColumns(ages).at(-1)).toMatch(/^age: number/);
	});

	it("lists the event second, and shares the declared missing-value codes", async () => {
		const table = TABLE.replace(/,0$/gm, ",survived").replace(/,1$/gm, ",died");
		const published = await publish(table, {
			...EXACT,
			file: { formats: { age: { missingValues: ["999"] } } },
		});
		expect(listColumns(published).at(-1)).toBe("ill: one of survived, died");
		const coded = columnsOf(published.schema.features).filter(({ missingValues }) => missingValues);
		expect(coded).toMatchObject([{ name: "age", missingValues: ["999"] }]);

		const chosen = await publish(table, { ...EXACT, event: "survived" });
		expect(listColumns(chosen).at(-1)).toBe("ill: one of died, survived");
	});

	it("tells a class Na from a missing label", async () => {
		const added = ["Na", "NA"].map((ill) => writeRecord({ ill }).repeat(10)).join("");
		const { schema } = await publish(
			TABLE.replace(/,0$/gm, ",sick").replace(/,1$/gm, ",well") + added,
			EXACT,
		);
		expect(["Na", "NA"].map(codeOf(columnsOf(schema.features).at(-1)!))).toEqual([0, Number.NaN]);
	});
});

describe("train.outline", () => {
	const header = TABLE.split("\n")[0]!.split(",");
	const asked = { path: "/any.csv", label: "ill" };

	it("gives train.propose the chosen columns and the declarations", async () => {
		const declared = {
			features: ["age", "sex", "stage"],
			bounds: ["age=0,110"],
			categories: ['sex=male,"f, m",female'],
		};
		const outline = datasetSchemaShape.parse(buildOutline({ ...asked, ...declared }, header).schema);
		const { file } = await buildRequest(TABLE, {});
		const node = new ScriptedNode();
		await node.start(
			toFileRequest({ ...asked, ...file, schema: {}, epsilon: 4, delta: 1e-6 } as never, outline, header),
		);
		expect(listColumns(node.published[0]!)).toEqual([
			"age: number, 0 to 110",
			"stage: number",
			"sex: one of f, m, female, male",
			"ill: one of 0, 1",
		]);
	});

	it("refuses an unknown label, and a file of identifiers", () => {
		expect(() => buildOutline({ ...asked, label: "cured" }, header)).toThrow('no column "cured"');
		expect(() => buildOutline({ ...asked, features: ["id"] }, header)).toThrow("No column is left");
	});
});

it.each(["Nobody must approve it.", undefined])(
	"warns before it proposes an exact training that needs no approval: %#",
	{ timeout: 60_000 },
	async (unapprovedNote) => {
		const node = new ScriptedNode({ "job.check": () => ({ unapprovedNote }) });
		await node.start(await buildRequest(TABLE, EXACT));
		const warnings = node.steps.flatMap((step) => (step.kind === "proposal" ? step.warnings : []));
		expect(warnings.join().includes("without a second person's approval")).toBe(unapprovedNote !== undefined);
		expect(node.published).toHaveLength(1);
	},
);
