/** A folder that is registered in shards gives what one reader finds. */

import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { schemaFrom } from "#node/data/declarations.ts";
import { BottomK } from "#node/data/overlap/bottomK.ts";
import { countMatches } from "#node/data/overlap/lookup.ts";
import { overlapByFiles } from "#node/data/overlap/sharedFiles.ts";
import { SharedEngine } from "#node/data/sources/engine/lockedEngine.ts";
import { listFolder } from "#node/data/sources/folders/listing.ts";
import { examinedFiles, manifestOf } from "#node/data/sources/folders/manifest.ts";
import type { FolderLocation, UnreadFile } from "#node/data/sources/location.ts";
import { examiningOptions } from "#node/data/sources/openLocation.ts";
import type { MapExecutor } from "#node/data/streaming/mapExecutor.ts";
import { rereading } from "#node/data/streaming/registration/passes.ts";
import { SurveyTotals } from "#node/data/streaming/registration/surveyTotals.ts";
import { surveySet } from "#node/data/streaming/surveySet.ts";
import { MAX_BODY_BYTES } from "#node/store/journalFormat.ts";
import { MAX_DISTINCT, OccurrenceCounter } from "#src/data/occurrenceCounter.ts";
import { doubtful } from "#src/data/survey/recordSurvey.ts";
import { hashesOfKeys, KeyTally } from "#src/data/survey/repeatedKeys.ts";
import { SETTINGS } from "../reading.ts";
import { lines, signal, tableWriter, unruly } from "./executors.ts";

const write = tableWriter();
const key = new Uint8Array(32).fill(7);
const HEADER = "visit;patient_id;age;day;ill";
const description = schemaFrom({
	name: "visits",
	key: "visit",
	ignore: ["patient_id"],
	label: { kind: "class", column: "ill", classes: ["no", "yes", "maybe"] },
	features: {
		scale: "unit",
		columns: {
			age: { kind: "number", bounds: [0, 120] },
			day: { kind: "date", bounds: ["2020-01-01", "2030-01-01"] },
		},
	},
});
const common = {
	description,
	splitKey: key,
	sketchKey: key,
	split: "occurrences",
	settings: SETTINGS,
} as const;
const survey = (location: UnreadFile, executor?: MapExecutor, more = {}) =>
	surveySet({ ...common, location, ...more }, signal, executor);
const aged = (...ages: string[]) =>
	write(
		HEADER,
		ages.map((age, i) => [`v${i};p;${age};2021-01-01;no`]),
	).folder;

describe("registering a folder in shards", { tags: "slow" }, () => {
	it("equals one reader and one file, in any grouping", async () => {
		const row = (i: number) => `v${i};p${i};${i % 100};03/04/2021;no`;
		// Only one file reveals the notation and has a second class. Rows repeat only across files.
		const { folder, file } = write(HEADER, [
			lines(30, row),
			[],
			["w;q;130,5;13/04/2021;yes"],
			lines(200, row),
		]);
		const alone = await survey(folder);
		for (const executor of [unruly(1), unruly(99)]) {
			expect(await survey(folder, executor)).toEqual(alone);
			expect([...new Set(executor.seen.map(({ kind }) => kind))]).toEqual([
				"examine",
				"formats",
				"validate",
				"identifiers",
			]);
		}
		const { location, summary: _, ...whole } = await survey(file);
		const { allTokens, ...sketch } = whole.sketch!;
		expect(alone).toMatchObject({ ...whole, sketch, location: { formats: location.formats } });
		expect(alone.occurrences?.repeatedRows).toBe(30);
		expect(alone.summary.unseenClasses).toEqual(["maybe"]);
		expect(alone.summary.columns[0]!.where).toEqual({ outside: "line 2 of 2.csv" });
		expect(alone.summary.repetitions?.map(({ message }) => message).join()).toMatch(
			/30 keys have.*"patient_id" looks like/,
		);
		for (const digest of ["content", "fingerprint"] as const) {
			const sum = (alone.location as FolderLocation).files.reduce(
				(all, one) => (all + one[digest]!) % 2 ** 52,
				0,
			);
			expect(whole[digest].split("/")[2]).toBe(String(sum));
		}
		const reread = rereading({ ...common, location: alone.location }, key, { executor: unruly(99), signal });
		const lookups = [{ columns: [0, 1, 2, 3, 4], digests: [...sketch.digests], sieves: [] }];
		const rereadFile = rereading({ ...common, location }, key, { executor: unruly(99), signal });
		expect(await reread(lookups)).toEqual(sketch.counts);
		expect(await rereadFile(lookups)).toEqual(sketch.counts);
		expect(countMatches(key, lookups, allTokens!, 5)).toEqual(sketch.counts);
	});

	it("judges bounds and notation on the total", async () => {
		const doubts = async (...ages: string[]) => doubtful((await survey(aged(...ages), unruly(9))).summary);
		expect(await doubts("130", "50")).toEqual([]);
		expect(await doubts("130", "120")).toEqual(['the public bounds make all values of "age" the same']);
		await expect(doubts("1.5", "2,5")).rejects.toMatchObject({ code: "data.not_numeric" });
	});

	it("keeps the raw codes of one file although a small file seems to have decimal commas", async () => {
		const { folder, file } = write(HEADER, [
			lines(50, (i) => `v${i};p${i};${i}.5;2021-01-01;no`),
			["w;3,4;50;2021-01-01;no"],
		]);
		expect((await survey(folder, unruly(9))).content).toBe((await survey(file)).content);
	});

	it("fits 10,000 wide CSV files into one stored value, and refuses a list that cannot fit", async () => {
		const names = lines(200, (i) => `measurement_${i}`);
		const { folder } = write([HEADER, ...names].join(";"), [[`v;p;1;2021-01-01;no${";1".repeat(200)}`]]);
		const options = examiningOptions(SETTINGS, signal);
		const [one] = await examinedFiles(
			folder,
			{ files: await listFolder(folder), first: 0 },
			undefined,
			options,
		);
		const manifest = (pathLength: number) => {
			const file = { ...one!.file, path: one!.file.path.padEnd(pathLength, "x") };
			return manifestOf(folder, description, options, {
				examine: async (_folder, _files, take) => take(Array(10_000).fill({ ...one, file })),
			});
		};
		expect(encodeCanonical((await manifest(1000)).location as never).length).toBeLessThan(MAX_BODY_BYTES);
		await expect(manifest(1300)).rejects.toMatchObject({ code: "data.bad_folder" });
	});

	it("leaves out known files, and is refused if none is left", async () => {
		const folder = aged("1", "2");
		const without = (...files: number[]) =>
			survey(folder, unruly(9), { except: files.map((i) => `${folder.path}/${i}.csv`) });
		expect((await without(0)).summary.rows).toBe(1);
		await expect(without(0, 1)).rejects.toMatchObject({ code: "data.empty" });
	});
});

it("measures the overlap of files by the smaller table's records", () => {
	const of = (...files: [number, number][]) => ({ files });
	expect(overlapByFiles(of([1, 20], [2, 1e9]), of([1, 20], [1, 20], [3, 80]))).toBe(0.2);
	expect(overlapByFiles({}, of([1, 20]))).toBe(0);
});

it("counts occurrences only in a folder of up to 6 million rows", () => {
	const kindAt = (rows: number) =>
		new SurveyTotals({ ...common, known: {} } as never, {} as never, rows).split.finish().kind;
	expect([MAX_DISTINCT, MAX_DISTINCT + 1].map(kindAt)).toEqual(["occurrences", "cells"]);
});

it("merges bottom-k samples into the sample of all items", async () => {
	await fc.assert(
		fc.property(fc.array(fc.array(fc.nat(29))), (streams) => {
			const merged = new BottomK<number>(3, 30);
			for (const stream of streams) {
				const own = new BottomK<number>(3, 30);
				for (const hash of stream) own.add(hash, () => hash);
				merged.merge(own.part());
			}
			const all = streams.flat().sort((a, b) => a - b);
			const distinct = [...new Set(all)];
			const entries = distinct
				.slice(0, 3)
				.map((hash) => ({ hash, item: hash, count: all.filter((one) => one === hash).length }));
			expect(merged.part()).toEqual({ entries, threshold: distinct[3] ?? 30 });
		}),
	);
});

it("samples the keys of a large folder alike in every shard", () => {
	const repeats = (maxKeys: number) => {
		const [merged, shard] = [KeyTally.forRows(2000, maxKeys), KeyTally.forRows(2000, maxKeys)];
		shard.add(hashesOfKeys(lines(1000, (i) => `k${i}`)));
		for (const part of [shard.part(), shard.part()]) merged.merge(part);
		return merged.finish();
	};
	expect(repeats(2000)).toEqual({ keys: 1000, maxRows: 2, isPartial: false });
	expect(repeats(1999)).toEqual({ keys: expect.closeTo(500, -2), maxRows: 2, isPartial: true });
});

it("does not wrap the count of a key with ten billion rows", () => {
	const counter = new OccurrenceCounter();
	counter.add(2 ** 48 - 1, 2 ** 47, 1e10);
	expect([...counter.entries()]).toEqual([2 ** 48 - 1, 2 ** 47, 2 ** 32 - 1]);
});

it("confines a folder's shared engine to its files", async () => {
	const { path } = aged("1", "2");
	const shared = new SharedEngine([{ path: `${path}/0.csv` }], { threads: 1, memoryMiB: 64 });
	const { connection, close } = await shared.open(`${path}/0.csv`);
	await connection.run(`FROM read_text('${path}/0.csv')`);
	await expect(connection.run(`FROM read_text('${path}/1.csv')`)).rejects.toThrow("Permission");
	await expect(connection.run("SET enable_external_access = true")).rejects.toThrow("locked");
	close();
	await shared.close();
});
