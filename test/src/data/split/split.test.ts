/** The split by content and occurrence number, and the property on which parallel composition rests. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type PassRequest, passOver } from "#src/data/batches/streamedPass.ts";
import { collectParts } from "#src/data/collect.ts";
import type { ColumnChunk, RecordSource } from "#src/data/columns.ts";
import { OccurrenceCounter } from "#src/data/occurrenceCounter.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { participationSlots } from "#src/data/split/participation.ts";
import { type Split, splitterOf } from "#src/data/split/split.ts";
import { SplitSurvey } from "#src/data/split/splitSurvey.ts";
import { hashesOfKeys, KeyTally } from "#src/data/survey/repeatedKeys.ts";
import { sampleSize } from "#test/sampleSize.ts";

/** `01` and `1` have one canonical cell, and two codes if the schema lists both. */
type Row = readonly [cell: number, code: number, label: number];

const description: DatasetSchema = {
	name: "rows",
	label: { kind: "class", column: "y", classes: ["no", "yes"] },
	features: { count: 1, bounds: [0, 1000], scale: "none" },
};
const splitBy = (seed: number, kind: Split["kind"] = "occurrences"): Split => ({
	kind,
	key: new Uint8Array(32).fill(seed),
	heldOutFraction: 0.2,
});

function chunkOf(rows: readonly Row[]): ColumnChunk {
	const column = (index: number) => Float64Array.from(rows, (row) => row[index]!);
	return { rows: rows.length, cells: [column(0)], columns: [column(1)], labels: column(2) };
}

function sourceOf(rows: readonly Row[]): RecordSource {
	return {
		name: "rows",
		columns: ["x"],
		async *chunks() {
			for (let first = 0; first < rows.length; first += 700) yield chunkOf(rows.slice(first, first + 700));
		},
		interrupt() {},
		async close() {},
	};
}

/** Each row as a job sees it, with its part and lot; sorted, since the parts are multisets. */
function assigned(rows: readonly Row[], split: Split): string[] {
	const splitter = splitterOf(split, sourceOf(rows), description);
	const chunk = chunkOf(rows);
	return rows.map((row, i) => `${row}:${splitter.isHeldOut(chunk, i)}:${splitter.lot!()}`).sort();
}

function survey(rows: readonly Row[], split: Split, maxTrainingRows?: number) {
	const surveying = new SplitSurvey(split, maxTrainingRows);
	surveying.add(chunkOf(rows));
	return surveying.finish();
}

const fewKinds = Array.from({ length: 6000 }, (_, i): Row => [i % 3, i % 3, 0]);
const tables = fc.array(fc.tuple(fc.nat(1), fc.nat(1), fc.nat(1)), { minLength: 1, maxLength: 60 });

describe("the split by occurrences", () => {
	it("loses exactly the removed row, from one part and one round, in any row order", async () => {
		await fc.assert(
			fc.property(tables, fc.nat(), fc.nat(255), (rows, choice, seed) => {
				const index = choice % rows.length;
				const left = assigned(rows, splitBy(seed));
				for (const kept of assigned(rows.toSpliced(index, 1).reverse(), splitBy(seed))) {
					expect(left).toContain(kept);
					left.splice(left.indexOf(kept), 1);
				}
				expect(left).toEqual([expect.stringContaining(`${rows[index]}:`)]);
			}),
			{ seed: 28, numRuns: sampleSize(150) },
		);
	});

	it("holds out a fifth of each kind of identical rows, where the cells alone hold out all or none", () => {
		const heldOut = (kind: Split["kind"], cell: number) =>
			assigned(fewKinds, splitBy(1, kind)).filter((row) => row.startsWith(`${cell},${cell},0:true`)).length;
		for (const cell of [0, 1, 2]) {
			// 4 standard deviations of Binomial(2000, 0.2).
			expect(Math.abs(heldOut("occurrences", cell) - 400)).toBeLessThan(72);
			expect([0, 2000]).toContain(heldOut("cells", cell));
		}
	});

	it("is the split by cells where no row repeats", () => {
		const rows = Array.from({ length: 200 }, (_, i): Row => [i, 0, 0]);
		expect(assigned(rows, splitBy(2))).toEqual(assigned(rows, splitBy(2, "cells")));
		expect(survey(rows, splitBy(2)).repeatedRows).toBe(0);
	});

	it("gives streamed batches the records and the cycle that they have in memory", async () => {
		const split = splitBy(3);
		const { heldOutRows } = survey(fewKinds, split);
		const trainingRows = fewKinds.length - heldOutRows;
		const counts = { trainingRows, heldOutRows };
		const { train } = await collectParts({ source: sourceOf(fewKinds), description, split, ...counts });
		const streamed = async (plan: NonNullable<PassRequest["plan"]>) => {
			const source = sourceOf(fewKinds.toReversed());
			const request = { splitKey: split.key, split: split.kind, heldOutFraction: 0.2, knownRows: 6000 };
			return (await passOver({ source, description, ...request, plan })).batches!;
		};
		const cycle = await streamed({ sampling: { kind: "cycle", separation: 4 }, first: 0, steps: 4 });
		const slots = participationSlots(train, split.key, 4);
		for (let round = 0; round < 4; round++) {
			const inMemory = train.features.filter((_, row) => slots[row] === round).sort();
			expect(cycle.take(round)!.features.toSorted()).toEqual(inMemory);
			expect(Math.abs(inMemory.length - trainingRows / 4)).toBeLessThan(120);
		}
		const sampled = await streamed({ sampling: { kind: "poisson", rate: 1 }, first: 0, steps: 1 });
		expect(sampled.take(0)!.features.toSorted()).toEqual(train.features.toSorted());
	});

	it("numbers the rows that a Poisson pass does not sample", async () => {
		const { key: splitKey, kind: split } = splitBy(3);
		const plan = { sampling: { kind: "poisson", rate: 0.01 }, first: 0, steps: 1 } as const;
		const request = { description, splitKey, split, heldOutFraction: 0.2, knownRows: 6000, plan };
		const { heldOutRows } = await passOver({ source: sourceOf(fewKinds), ...request });
		expect(heldOutRows).toBe(survey(fewKinds, splitBy(3)).heldOutRows);
	});

	it("refuses a source without canonical cells", () => {
		const { cells: _, ...chunk } = chunkOf(fewKinds);
		const splitter = splitterOf(splitBy(1), sourceOf([]), description);
		expect(() => splitter.isHeldOut(chunk, 0)).toThrow(expect.objectContaining({ code: "data.bad_split" }));
	});
});

describe("the survey of a split", () => {
	it("counts occurrences up to its limit of training rows, and not beyond", () => {
		const counted = survey(fewKinds, splitBy(4));
		const trainingRows = fewKinds.length - counted.heldOutRows;
		expect(counted).toMatchObject({ kind: "occurrences", repeatedRows: 5997 });
		expect(survey(fewKinds, splitBy(4), trainingRows)).toEqual(counted);
		const beyond = survey(fewKinds, splitBy(4), trainingRows - 1);
		expect(beyond).toEqual(survey(fewKinds, splitBy(4, "cells")));
		expect(beyond).toMatchObject({ kind: "cells", fingerprint: counted.fingerprint });
	});

	it("names the same assignment under another schema, unless a schema tells identical cells apart", () => {
		const read = (code: (cell: number, row: number) => number) =>
			survey(
				fewKinds.slice(0, 60).map(([cell], row): Row => [cell, code(cell, row), 0]),
				splitBy(5),
			);
		const [plain, recoded] = [read((cell) => cell), read(() => 7)];
		const [byParity, byHalf] = [read((_, row) => row % 2), read((_, row) => (row < 30 ? 2 : 3))];
		expect(recoded).toEqual(plain);
		expect(new Set([plain, byParity, byHalf].map(({ assignment }) => assignment)).size).toBe(3);
		expect(byParity.fingerprint).toBe(plain.fingerprint);
	});
});

it("the occurrence counter agrees with a Map while it grows", () => {
	const counter = new OccurrenceCounter();
	const counts = new Map<number, number>();
	for (let i = 0; i < 9000; i++) {
		const id = (i * i) % 5003;
		// Hashes that differ in one bit of the upper words only.
		const [first, second] = [(id >> 2) * 7919 + (id & 1) * 2 ** 47, (id & 2) * 2 ** 46];
		expect(counter.add(first, second)).toBe(counts.get(id) ?? 0);
		counts.set(id, (counts.get(id) ?? 0) + 1);
	}
	expect(counter.distinct).toBe(counts.size);
});

it("repeated keys are counted, as lower bounds beyond the keys that are tracked", () => {
	const tally = (keys: string, maxKeys?: number) => {
		const tallying = new KeyTally(maxKeys);
		tallying.add(hashesOfKeys(keys.split(",")));
		return tallying.finish();
	};
	expect(tally("a,b,A,,,NA,NA")).toBeUndefined();
	expect(tally("a,b,c,a,c,c", 3)).toEqual({ keys: 2, maxRows: 3, isPartial: false });
	expect(tally("a,b,c,a,c,c", 2)).toEqual({ keys: 1, maxRows: 2, isPartial: true });
});
