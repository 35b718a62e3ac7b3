import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { openLocation } from "#node/data/sources/openLocation.ts";
import { HistogramStream } from "#node/data/streaming/histogramStream.ts";
import type { Surveyed } from "#node/data/streaming/streamTasks.ts";
import { trainTrees } from "#src/analysis/simulation/trees.ts";
import { personCount } from "#src/data/persons/drawRows.ts";
import type { SplitDataset } from "#src/data/split/partition.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { tableOf } from "#src/techniques/trees/job/table.ts";
import { type ResolvedTreeJob, TREE_KINDS } from "#src/techniques/trees/job/treeJob.ts";
import { initialTreeState } from "#src/techniques/trees/rounds/schedule.ts";
import { TreeParticipant } from "#src/techniques/trees/rounds/treeParticipant.ts";
import { decodeTreeState, encodeTreeState } from "#src/techniques/trees/state/treeState.ts";
import { BEACON, PRIVATE, treeJob } from "../../src/techniques/trees/training/treeJobs.ts";
import { partsOf, SETTINGS, surveyed, unread } from "./reading.ts";

const ROWS = 9000;
const SCHEMA = {
	name: "visits",
	person: "patient",
	features: {
		scale: "unit",
		columns: [
			{ name: "age", kind: "number", bounds: [0, 100] },
			{ name: "ward", kind: "category", values: ["a", "b", "c"] },
		],
	},
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
};
const splitKey = new Uint8Array(32);
let folder: string;
let found: Surveyed;
let held: SplitDataset;
let passes: number;

function jobOf(privacy: object, kind = "boosted_trees"): ResolvedTreeJob {
	return treeJob(
		SCHEMA,
		{ kind },
		{ training: { rounds: 4 }, privacy: { ...PRIVATE, unit: "person", ...privacy } },
	);
}

beforeAll(async () => {
	folder = mkdtempSync(join(tmpdir(), "althing-histograms-"));
	// Each person's rows are scattered through the file. Person 0 has about 1,000.
	const lines = Array.from({ length: ROWS }, (_, row) => {
		const age = (row * 37) % 100;
		return `p${row % 9 === 0 ? 0 : (row * 7) % 1999},${age},${"abc"[row % 3]},${age > 60 ? "yes" : "no"}`;
	});
	const path = join(folder, "visits.csv");
	writeFileSync(path, `patient,age,ward,ill\n${lines.slice(27).join("\n")}\n`);
	const { description } = jobOf({}).data;
	found = await surveyed(unread(path), description, splitKey, "person");
	held = await partsOf(found, description, splitKey, "person");
});

afterAll(() => rmSync(folder, { recursive: true }));

function streamOf(
	spec: ResolvedTreeJob,
	batchMemoryMiB: number,
	heldOutRows = found.heldOutRows,
	scratchFolder = folder,
) {
	const { description } = spec.data;
	const records = {
		...found,
		description,
		splitKey,
		split: "person",
		heldOutRows,
		float32Codes: true,
	} as const;
	passes = 0;
	const open = () => {
		passes++;
		return openLocation(found.location, description, SETTINGS, { raw: false });
	};
	return new HistogramStream(
		{ open, signal: new AbortController().signal, batchMemoryMiB, scratchFolder, records },
		spec,
	);
}

describe("a tree job for persons on a streamed dataset", () => {
	const initial = (spec: ResolvedTreeJob) => encodeTreeState(initialTreeState(tableOf(spec), BEACON));

	it.each(TREE_KINDS)(
		"has the sums of %s that it has in memory, also through scratch files",
		{ tags: "slow" },
		async (kind) => {
			const spec = jobOf({ rowsPerPerson: 1024 }, kind);
			const { state } = trainTrees(spec, [held]);
			const inMemory = new TreeParticipant(tableOf(spec), held).sums(3, decodeTreeState(state));
			expect(inMemory[2]).toBe(personCount(held.heldOut));
			for (const memoryMiB of [8, 0.25])
				expect(await streamOf(spec, memoryMiB).sums(3, state)).toEqual(inMemory);
		},
	);

	// The share sampled has a standard deviation of 0.013.
	it.each([
		[1, 8, 2],
		[0.5, 8, 1],
		[0.5, 0.5, 2],
	])(
		"counts each person once, at a sampling rate of %d with %d MiB, in %i passes",
		async (samplingRate, memoryMiB, expected) => {
			const spec = jobOf({ rowsPerPerson: 2, samplingRate });
			const stream = streamOf(spec, memoryMiB);
			for (const round of [0, 1]) {
				const persons = sumOf(await stream.sums(round, initial(spec))) / Math.SQRT2;
				expect(persons).toBeCloseTo(Math.round(persons), 6);
				expect(Math.abs(persons / personCount(held.train) - samplingRate)).toBeLessThan(
					samplingRate < 1 ? 0.1 : 1e-9,
				);
			}
			await stream.close();
			expect(passes).toBe(expected);
		},
	);

	it("puts scratch files in the node's directory for them", async () => {
		const spec = jobOf({});
		const stream = streamOf(spec, 0.25, found.heldOutRows, join(folder, "missing"));
		await expect(stream.sums(0, initial(spec))).rejects.toMatchObject({ code: "data.scratch_failed" });
	});

	it("fails if the file has other rows than were registered", async () => {
		const spec = jobOf({});
		await expect(streamOf(spec, 8, 1).sums(0, initial(spec))).rejects.toMatchObject({ code: "data.changed" });
	});
});
