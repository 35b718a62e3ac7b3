import { beforeAll, describe, expect, it } from "vitest";
import type { StreamedLocation } from "#node/data/sources/location.ts";
import { openLocation } from "#node/data/sources/openLocation.ts";
import { HistogramStream } from "#node/data/streaming/histogramStream.ts";
import { surveySet } from "#node/data/streaming/surveySet.ts";
import { trainTrees } from "#src/analysis/simulation/trees.ts";
import { catalog } from "#src/data/catalog.ts";
import type { SplitDataset } from "#src/data/split/partition.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { tableOf } from "#src/techniques/trees/job/table.ts";
import { type ResolvedTreeJob, TREE_KINDS } from "#src/techniques/trees/job/treeJob.ts";
import { initialTreeState } from "#src/techniques/trees/rounds/schedule.ts";
import { TreeParticipant } from "#src/techniques/trees/rounds/treeParticipant.ts";
import { decodeTreeState, encodeTreeState } from "#src/techniques/trees/state/treeState.ts";
import { BEACON, treeJob } from "../../src/techniques/trees/training/treeJobs.ts";
import { partsIn } from "./reading.ts";

const { description } = catalog.get("letter-recognition")!;
const settings = { batchMemoryMiB: 8, engineMemoryMiB: 256, engineThreads: 1 };
const set = { description, settings, splitKey: new Uint8Array(32), split: "scaled" } as const;
const file = { kind: "file", path: "data/letter-recognition.csv.gz" } as const;
const { signal } = new AbortController();
let location: StreamedLocation;
let held: SplitDataset;
let passes: number;

beforeAll(async () => {
	({ location } = await surveySet({ ...set, location: file }, signal));
	held = await partsIn(file, description, set.splitKey, set.split);
});

function streamOf(spec: ResolvedTreeJob, batchMemoryMiB = 8, heldOutRows = held.heldOut.rows) {
	passes = 0;
	const open = () => {
		passes++;
		return openLocation(location, description, settings, { raw: false });
	};
	return new HistogramStream(
		{ open, signal, batchMemoryMiB, records: { ...set, trainingRows: held.train.rows, heldOutRows } },
		spec,
	);
}

describe("a job for tables on records that are read in passes", () => {
	const sampled = treeJob(
		description,
		{ kind: "boosted_trees" },
		{ training: { rounds: 4 }, privacy: { mechanism: "none", samplingRate: 0.5 } },
	);
	const initial = encodeTreeState(initialTreeState(tableOf(sampled), BEACON));

	it.each(TREE_KINDS)(
		"has the sums of %s that it has in memory, to the last bit",
		{ tags: "slow" },
		async (kind) => {
			const spec = treeJob(
				description,
				{ kind, ...(kind === "boosted_trees" ? { depth: 2 } : {}) },
				{ training: { rounds: 3 } },
			);
			const { state } = trainTrees(spec, [held]);
			expect(await streamOf(spec).sums(2, state)).toEqual(
				new TreeParticipant(tableOf(spec), held).sums(2, decodeTreeState(state)),
			);
		},
	);

	// The share sampled has a standard deviation of 0.004.
	it.each([
		[8, 1],
		[1, 3],
	])("samples three rounds with %i MiB in %i passes", { tags: "slow" }, async (memoryMiB, expected) => {
		const stream = streamOf(sampled, memoryMiB);
		for (const round of [0, 1, 2])
			expect(sumOf(await stream.sums(round, initial)) / Math.sqrt(16) / held.train.rows).toBeCloseTo(0.5, 1);
		await stream.close();
		expect(passes).toBe(expected);
	});

	it("ends where the file has other records than were registered", async () => {
		await expect(streamOf(sampled, 8, 1).sums(0, initial)).rejects.toMatchObject({ code: "data.changed" });
	});
});
