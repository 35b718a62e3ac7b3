import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { collectParts, collectRecords } from "#src/data/collect.ts";
import type { ColumnChunk, RecordSource } from "#src/data/columns.ts";
import type { Dataset, Floats } from "#src/data/dataset.ts";
import { boundedRows } from "#src/data/persons/boundedRows.ts";
import { drawIndices, personCount } from "#src/data/persons/drawRows.ts";
import { PersonFiles } from "#src/data/persons/personFiles.ts";
import { personGroups } from "#src/data/persons/personGroups.ts";
import { type IdType, personHashes } from "#src/data/persons/personIds.ts";
import { PersonSurvey } from "#src/data/persons/personSurvey.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { personSplitter, rowsOfPart } from "#src/data/split/split.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { seededWords } from "../seededWords.ts";

const SPLIT = { kind: "person", key: new Uint8Array(32).fill(3), heldOutFraction: 0.2 } as const;
const SCHEMA: DatasetSchema = {
	name: "visits",
	person: "id",
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	features: { count: 2, bounds: [0, 1e6], scale: "none" },
};

const hashes = (ids: readonly string[], type: IdType = "text") =>
	personHashes(ids, { source: "The file", name: "id", type }, 0);

/** The features of each row are its person and its index. */
function chunkOf(ids: readonly number[], first = 0): ColumnChunk {
	return {
		rows: ids.length,
		columns: [Float64Array.from(ids), Float64Array.from(ids, (_, row) => first + row)],
		labels: Float64Array.from(ids, (id) => id % 2),
		persons: hashes(ids.map(String)),
	};
}

function sourceOf(ids: readonly number[]): RecordSource {
	async function* chunks() {
		for (let first = 0; first < ids.length; first += 50) yield chunkOf(ids.slice(first, first + 50), first);
	}
	return { name: "The file", columns: ["id", "row"], chunks, interrupt() {}, async close() {} };
}

/** Lists each person with the indices of their rows, after checking that no group mixes persons. */
function groupsOf({ features, labels, personStarts, rows }: Dataset<Floats>): [number, number[]][] {
	const starts = [...personStarts!];
	expect(starts.at(-1)).toBe(rows);
	return starts.slice(1).map((end, person) => {
		const own = Array.from({ length: end - starts[person]! }, (_, i) => starts[person]! + i);
		const id = features[2 * own[0]!]!;
		expect(own.every((row) => features[2 * row] === id && labels[row] === id % 2)).toBe(true);
		return [id, own.map((row) => features[2 * row + 1]!)];
	});
}

const expectedGroups = (ids: readonly number[]) => [...Map.groupBy(ids.keys(), (row) => ids[row]!)];

const random = seededRandomForTests(5);
/** About 300 persons in random order, and person 0 with 1,000 rows. */
const IDS = Array.from({ length: 2000 }, (_, row) => (row % 2) * (1 + Math.floor(300 * random())));

describe("ids", () => {
	it("has a fixed hash, on which stored splits depend", () => {
		// printf 'althing/person-id/1\00017' | sha256sum
		expect(Buffer.from(hashes(["17"]).buffer).toString("hex")).toBe("64499fd8c104ad71390af2b4e695545f");
	});

	it("recognizes an id however a program wrote it", () => {
		for (const spelled of ["017", " 17 ", "17.0", "17,00", "1.7E+01"])
			expect(hashes([spelled])).toEqual(hashes(["17"]));
		expect(hashes(["17.000"], "number")).toEqual(hashes(["17"]));
		expect(hashes(["1e+05"])).toEqual(hashes(["100000"]));
		const uuid = "123e4567-e89b-12d3-a456-426614174000";
		expect(hashes([uuid.toUpperCase()])).toEqual(hashes([uuid]));
	});

	it("keeps different ids apart", () => {
		const ids = "12345678901234567890 12345678901234567891 1.5 15 -5 5 0 aB ab 1-23 12-3 1E5 100000".split(
			" ",
		);
		expect(new Set(ids.map((id) => hashes([id]).join())).size).toBe(ids.length);
	});

	it.each([
		"",
		" ",
		"NA",
		"<NA>",
		"null",
		"unknown",
		"-",
		"?",
		"1.23457E+17",
		"9007199254740994.0",
		"M\ufffd1",
	])("refuses %j, which identifies nobody", (cell) =>
		expect(() => hashes(["1", cell])).toThrow(/record 2: the cell in the person column "id"/),
	);

	it("refuses float32 ids from 2^24 on", () => {
		expect(hashes(["16777215.0"], "float32")).toEqual(hashes(["16777215"]));
		expect(() => hashes(["16777216.0"], "float32")).toThrow(/lost digits/);
	});
});

describe("drawing rows", () => {
	it("draws every subset equally often", () => {
		const words = seededWords(1);
		const draws = Map.groupBy(Array.from({ length: 10_000 }), () => drawIndices(5, 2, words).join());
		expect(draws.size).toBe(10);
		const chiSquared = [...draws.values()].reduce((sum, { length }) => sum + (length - 1000) ** 2 / 1000, 0);
		// The 99.9th percentile at 9 degrees of freedom.
		expect(chiSquared).toBeLessThan(27.9);
		expect(() => drawIndices(5, 0)).toThrow(/positive integer/);
	});

	it("keeps every person, with at most the bound of their own rows", async () => {
		const ids = fc.array(fc.nat(8), { maxLength: 80 });
		const property = fc.property(ids, fc.integer({ min: 1, max: 6 }), async (persons, maxRows) => {
			const records = await collectRecords(sourceOf(persons), SCHEMA);
			expect(groupsOf(records)).toEqual(expectedGroups(persons));
			const bounded = boundedRows(records, [...Array(personCount(records)).keys()], maxRows);
			expect(personCount(bounded)).toBe(new Set(persons).size);
			expect(groupsOf(bounded).map(([id, rows]) => [id, new Set(rows).size])).toEqual(
				expectedGroups(persons).map(([id, rows]) => [id, Math.min(maxRows, rows.length)]),
			);
		});
		await fc.assert(property, { seed: 1, numRuns: 40 });
	});

	it("refuses rows that are not grouped", async () => {
		const { personStarts: _, ...ungrouped } = await collectRecords(sourceOf([1, 2]), SCHEMA);
		expect(() => boundedRows(ungrouped, [0], 1)).toThrow(/no person column/);
	});
});

describe("the split by person", () => {
	async function partsOf(ids: readonly number[]) {
		const survey = new PersonSurvey(personSplitter(SPLIT).isHeldOut);
		survey.add(chunkOf(ids));
		const { heldOutRows, persons } = survey.finish();
		const sizes = { trainingRows: ids.length - heldOutRows, heldOutRows };
		const parts = await collectParts({ source: sourceOf(ids), description: SCHEMA, split: SPLIT, ...sizes });
		expect(persons).toEqual({ training: personCount(parts.train), heldOut: personCount(parts.heldOut) });
		const { lots, personStarts } = parts.train;
		const lotsOf = (person: number) =>
			new Set(lots!.subarray(personStarts![person], personStarts![person + 1]));
		return {
			train: new Map(groupsOf(parts.train).map(([id], person) => [id, lotsOf(person)])),
			heldOut: new Set(groupsOf(parts.heldOut).map(([id]) => id)),
		};
	}

	it("gives each person one part and one lot, which no other row changes", async () => {
		const all = await partsOf(IDS);
		expect(all.train.size + all.heldOut.size).toBe(new Set(IDS).size);
		expect(all.heldOut.size / new Set(IDS).size).toBeCloseTo(0.2, 1);
		const lots = [...all.train.values()].flatMap((own) => [...own]);
		expect([lots.length, new Set(lots).size]).toEqual([all.train.size, all.train.size]);
		const neighbor = await partsOf([...IDS.filter((id) => id !== 0).reverse(), IDS[1]!]);
		all.train.delete(0);
		all.heldOut.delete(0);
		expect(neighbor).toEqual(all);
	});

	it("counts persons up to its limit", () => {
		const survey = new PersonSurvey(personSplitter(SPLIT).isHeldOut, 4);
		survey.add(chunkOf([1, 2, 3, 4, 2, 3, 3, 4, 4, 4, 4]));
		expect(survey.finish().summary).toEqual({ count: 4, medianRows: 2, maxRows: 5 });
		expect(() => survey.add(chunkOf([5]))).toThrow(/more than 4 persons/);
	});
});

describe("grouping a stream", () => {
	let folder: string;
	beforeEach(() => {
		folder = mkdtempSync(join(tmpdir(), "althing-groups-"));
	});
	afterEach(() => rmSync(folder, { recursive: true }));

	it.each([8, 0.01])("yields every person whole and once in %d MiB", async (memoryMiB) => {
		const blocks = await Array.fromAsync(personGroups(sourceOf(IDS), { memoryMiB, folder }));
		const groups = blocks.flatMap(groupsOf);
		expect(groups.length).toBe(new Set(IDS).size);
		expect(new Map(groups)).toEqual(new Map(expectedGroups(IDS)));
		const shared = blocks.filter((block) => personCount(block) > 1);
		expect(Math.max(...shared.map(({ rows }) => 3 * 40 * rows))).toBeLessThanOrEqual(memoryMiB * 2 ** 20);
		expect(readdirSync(folder)).toEqual([]);
	});

	it("yields only the selected part", async () => {
		const keep = rowsOfPart(personSplitter(SPLIT), "heldOut");
		const blocks = await Array.fromAsync(personGroups(sourceOf(IDS), { memoryMiB: 8, folder, keep }));
		expect(blocks.flatMap(groupsOf)).toEqual(expectedGroups(IDS).filter(([id]) => keep(chunkOf([id]), 0)));
	});

	it("deletes its files when it is canceled", async () => {
		const ending = new AbortController();
		const blocks = personGroups(sourceOf(IDS), { memoryMiB: 0.1, folder, signal: ending.signal });
		const cancel = () => {
			// There are two directories if the first file, which is chosen at random, is partitioned again.
			expect(readdirSync(folder)).not.toEqual([]);
			ending.abort();
		};
		await expect(Array.fromAsync(blocks, cancel)).rejects.toMatchObject({ code: "data.pass_ended" });
		expect(readdirSync(folder)).toEqual([]);
	});

	it("encrypts its files, and detects a change", async () => {
		const files = new PersonFiles(folder, 4, 1024);
		const person = hashes(["17"]);
		files.add(person);
		const parts = files.finish();
		const own = join(folder, readdirSync(folder)[0]!);
		const name = readdirSync(own).find((file) => readFileSync(join(own, file)).length > 0)!;
		expect(readFileSync(join(own, name))).not.toEqual(Buffer.from(person.buffer));
		writeFileSync(join(own, name), new Uint8Array(16));
		await expect(Array.fromAsync(parts[Number(name)]!)).rejects.toMatchObject({
			code: "data.scratch_failed",
		});
	});
});
