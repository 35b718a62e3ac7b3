import { Readable } from "node:stream";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import type { SourceTexts } from "#src/data/columns.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { RecordSurvey } from "#src/data/survey/recordSurvey.ts";

/** A ward's code, -1 if it is not listed, and two numbers. */
type Row = readonly [number, number, number];

const NUMBER = { kind: "number", bounds: [0, 1], missing: 0 };
const columns = { ward: { kind: "category", values: ["a"] }, cost: NUMBER, days: NUMBER };
const schema = datasetSchemaShape.parse({ name: "stays", features: { scale: "unit", columns } });
const NOTE: Row = [-1, Number.NaN, Number.NaN];

function surveyOf(files: readonly (readonly Row[])[], chunkRows = 2048): RecordSurvey {
	const survey = new RecordSurvey(schema);
	for (const [file, rows] of files.entries())
		for (let first = 0; first < rows.length; first += chunkRows) {
			const part = rows.slice(first, first + chunkRows);
			const codes = [0, 1, 2].map((place) => Float64Array.from(part, (row) => row[place]!));
			survey.add({ file, rows: part.length, columns: codes, labels: new Float64Array(part.length) });
		}
	return survey;
}

/** Writes a row without a value as a note, and any other with an ID. */
function textsOf(files: readonly (readonly Row[])[]): SourceTexts {
	const cells = files.flat().map((row, at) => (row === NOTE ? "Source: registry" : `P${at}`));
	return { columns: [{ name: "id", holds: "texts" }], chunks: () => Readable.from([[cells]]) };
}

async function findingsOf(survey: RecordSurvey, files: readonly (readonly Row[])[]) {
	return (await survey.summary([], textsOf(files))).nonRecords ?? [];
}

/** Returns what is reported, such as `totals (record 61)`. */
async function reported(...files: (readonly Row[])[]): Promise<string> {
	const findings = await findingsOf(surveyOf(files), files);
	return findings.map(({ kind, where }) => `${kind} (${where})`).join("; ");
}

let state = 1;
function random(): number {
	state = (state * 48_271) % 2_147_483_647;
	return state / 2_147_483_647;
}
const upTo = (largest: number) => Math.floor(random() * (largest + 1));
const drawn = (rows: number, draw: () => number) =>
	Array.from({ length: rows }, (): Row => [0, draw(), draw()]);
const stays = (rows: number) =>
	Array.from({ length: rows }, (): Row => [0, 500 + upTo(90_000) / 100, 1 + upTo(20)]);
const sum = (rows: readonly Row[], place: number) => rows.reduce((all, row) => all + (row[place] || 0), 0);
const total = (rows: readonly Row[], ward = -1): Row => [ward, sum(rows, 1), sum(rows, 2)];
const mean = (rows: readonly Row[]): Row => [-1, sum(rows, 1) / rows.length, sum(rows, 2) / rows.length];
const withTotal = (rows: readonly Row[]) => [...rows, total(rows)];

const ROWS = stays(60);

it.each<[string, Row[], string]>([
	["at the end", withTotal(ROWS), "record 61"],
	["without a label", [...ROWS, total(ROWS, 0)], "record 61"],
	["on top", [total(ROWS), ...ROWS], "record 1"],
	["in the middle", ROWS.toSpliced(20, 0, total(ROWS)), "record 21"],
	["of one column", [...ROWS, [0, Number.NaN, sum(ROWS, 2)]], "record 61"],
	["that is rounded", [...ROWS, [-1, Math.round(sum(ROWS, 1)), Number.NaN]], "record 61"],
	["in float32", withTotal(ROWS).map((row) => row.map(Math.fround) as never), "record 61"],
	["beside a mean", [...ROWS, [-1, sum(ROWS, 1), sum(ROWS, 2) / 60]], "record 61"],
	["above a mean", [...withTotal(ROWS), mean(ROWS)], "records 61, 62"],
	["of both signs", withTotal(drawn(500, () => random() - 0.5)), "record 501"],
	["of a 0/1 column", withTotal(drawn(40, () => upTo(1))), "record 41"],
	["of three rows", withTotal(stays(3)), "record 4"],
	["of many chunks", withTotal(stays(5000)), "record 5001"],
])("reports a total %s", async (_, rows, place) => {
	expect(await reported(rows)).toBe(`totals (${place})`);
});

it("reports a row of means", async () => {
	expect(await reported([...ROWS, mean(ROWS)])).toBe("totals (record 61)");
});

it("reports subtotals below and above their groups, also of one row", async () => {
	const groups = [stays(4), stays(1), stays(3)];
	expect(await reported(groups.flatMap(withTotal))).toBe("totals (records 5, 7, 11)");
	expect(await reported(groups.flatMap((rows) => [total(rows), ...rows]))).toBe("totals (records 1, 6, 8)");
});

it("reports every level of a ROLLUP", () => {
	const regions = [0, 1].map(() => [stays(3), stays(4)]);
	const rows = regions.flatMap((wards) => [...wards.flatMap(withTotal), total(wards.flat())]);
	expect(surveyOf([[...rows, total(regions.flat(2))]]).part().nonRecords.totals.count).toBe(7);
});

it("reports subtotals of small counts once there are several", async () => {
	const group = () => drawn(3, () => 1 + upTo(3)).map(([, cost]): Row => [0, cost, 0]);
	const groups = Array.from({ length: 20 }, group).map((rows) => [...rows, total(rows, 0)]);
	expect(await reported([...groups[0]!, ...group(), ...group()])).toBe("");
	expect(await reported(groups.flat())).toMatch(/^totals \(records 4, 8, 12 and 1[67] more\)$/);
});

it("reports each file's total, and the total of a table that was cut into files", async () => {
	expect(await reported(withTotal(stays(9)), stays(5), withTotal(stays(9)))).toBe("totals (records 10, 25)");
	expect(await reported(ROWS.slice(0, 30), withTotal(ROWS).slice(30))).toBe("totals (record 61)");
});

it("says how many totals and files it does not name", async () => {
	const files = Array.from({ length: 12 }, () => withTotal(stays(9)));
	expect(await reported(stays(10), ...files)).toBe("totals (records 20, 30, 40 and 9 more; 12 files in all)");
	expect(await reported(files.flat(), ...Array(1000).fill(files[0]))).toContain("and at least 1009 more");

	const placeOf = (record: number) =>
		({ file: record > 10 ? "2.csv" : "1.csv", unit: "line", number: record }) as const;
	const { nonRecords } = await surveyOf(files).summary([], {
		...textsOf(files),
		linesOf: async (records) => records.map(placeOf),
	});
	expect(nonRecords?.[0]?.where).toBe("line 10 of 1.csv; lines 20, 30 of 2.csv; and 9 more; 12 files in all");
});

it("does not name a record that only repeats a small value of the one above", async () => {
	const rows: Row[] = [[0, 700.5, 1], [0, 801.25, 1], ...stays(150)];
	expect(await reported(withTotal(rows))).toBe("totals (record 153)");
});

it("reports notes at either end, but no record that has only its ID", async () => {
	expect(await reported([...withTotal(ROWS), NOTE, NOTE])).toBe("totals (record 61); notes (records 62, 63)");
	expect(await reported([NOTE, ...ROWS])).toBe("notes (record 1)");
	const empty: Row = [...NOTE];
	expect(await reported([empty, ...ROWS, empty])).toBe("");
	expect(await reported([...ROWS, ...Array(100).fill(empty), NOTE])).toBe("notes (record 161)");
});

it.each<[string, () => number]>([
	["zeros", () => 0],
	["a constant", () => 2024],
	["0/1 columns", () => upTo(1)],
	["rare events", () => Number(random() < 0.02)],
	["small integers", () => 1 + upTo(4)],
	["both signs", () => upTo(10) - 5],
	["skewed counts", () => Math.floor(1 / random())],
])("reports nothing in tables of %s", async (_, draw) => {
	const files = Array.from({ length: 100 }, (_, i) => drawn(2 + i, draw));
	expect(await reported(...files)).toBe("");
});

it("does not take the next dose of a dilution series for the total of its duplicates", async () => {
	const run = () =>
		Array.from({ length: 16 }, (_, i): Row => [0, 12.5 / 2 ** (7 - (i >> 1)), (1 + upTo(1900)) / 1000]);
	const rows = Array.from({ length: 11 }, run).flat();
	expect([await reported(rows), await reported(rows.toReversed())]).toEqual(["", ""]);
	expect(await reported(withTotal(rows))).toBe("totals (record 177)");
});

it("does not take a running total for a total", async () => {
	const running = ROWS.map(([, cost], i): Row => [0, cost, sum(ROWS.slice(0, i + 1), 1)]);
	expect(await reported(running)).toBe("");
});

it("warns alike for any chunks and any shards", async () => {
	const small = fc.integer({ min: -1, max: 30 });
	const group = fc.array(fc.tuple(fc.constantFrom(0, 0, -1), small, small), { minLength: 1, maxLength: 6 });
	const piece = fc.oneof(group, group.map(withTotal), fc.constant([NOTE]));
	const file = fc.array(piece, { minLength: 1, maxLength: 6 }).map((pieces): Row[] => pieces.flat());
	const isSame = async (shards: Row[][][], chunkRows: number) => {
		const merged = new RecordSurvey(schema);
		for (const files of shards) merged.merge(structuredClone(surveyOf(files, chunkRows).part()));
		expect(await findingsOf(merged, shards.flat())).toEqual(
			await findingsOf(surveyOf(shards.flat()), shards.flat()),
		);
	};
	const shards = fc.array(fc.array(file, { maxLength: 2 }), { maxLength: 3 });
	await fc.assert(fc.property(shards, fc.integer({ min: 1, max: 9 }), isSame), {
		seed: 1,
		numRuns: 200,
	});
});
