/** A repeated `althing train --federation` follows the earlier run only if this release computes it. */
import { expect, it } from "vitest";
import { buildChoices } from "#node/training/agree/allowed.ts";
import { findEarlierRun } from "#node/training/agree/earlierRun.ts";
import { measureTogether } from "#node/training/measure/jointMeasurement.ts";
import { digestJointOptions } from "#node/training/read/reuse.ts";
import type { FileRequest } from "#node/training/run.ts";
import type { JointParts } from "#node/training/runs/parts.ts";
import { requireMeasuredSites } from "#node/training/train/schemaCost.ts";

const request = { label: "died", epsilon: 1, delta: 1e-6, file: { path: "/visits.csv" } } as FileRequest;

interface Earlier {
	readonly state: string;
	readonly earlierVersion?: string;
}

function buildParts(status: Earlier): JointParts {
	const proposal = {
		choices: buildChoices(request),
		columnFlags: digestJointOptions(request),
		waitFor: "all",
	};
	const run = { dataset: "died", name: "died", measurement: "m", training: "t", isMeasured: true, proposal };
	return {
		runs: { all: () => [run] },
		datasets: { get: () => ({ name: "died", path: request.file.path }), requireUnchanged: async () => {} },
		jobs: { status: async () => status },
	} as unknown as JointParts;
}

it.each<[string, Earlier, string | undefined]>([
	["follows a failed training that can be resumed", { state: "failed" }, "same"],
	["follows a completed training", { state: "completed" }, "same"],
	["reuses only the measurement of an aborted training", { state: "aborted" }, "measured"],
	[
		"reuses nothing of a training that completed before an upgrade",
		{ state: "completed", earlierVersion: "0.5.0" },
		undefined,
	],
	[
		"reuses nothing of a training that an upgrade ended",
		{ state: "failed", earlierVersion: "0.5.0" },
		undefined,
	],
])("%s", async (_, earlier, expected) => {
	expect((await findEarlierRun(buildParts(earlier), request))?.earlier).toBe(expected);
});

it.each([
	[{ name: "died" }, "same"],
	[{ name: "second" }, "measured"],
	[{ waitFor: "all" }, "same"],
	[{ waitFor: ["North", "South"] }, "measured"],
	[{ epsilon: 2 }, "measured"],
	[{ model: "logistic_regression" as const }, "measured"],
	[{ file: { ...request.file, ignore: [], accept: false } }, "same"],
	[{ sitesPerPerson: 2 }, undefined],
	[{ event: "no" }, undefined],
	[{ features: ["age"] }, undefined],
	[{ file: { ...request.file, headerLine: 2 } }, undefined],
	[{ file: { ...request.file, stream: true } }, undefined],
	[{ file: { ...request.file, missingValues: ["999"] } }, undefined],
])("with %o, takes a completed training as %s", async (flags, expected) => {
	const found = await findEarlierRun(buildParts({ state: "completed" }), { ...request, ...flags });
	expect(found?.earlier).toBe(expected);
});

it("refuses more sites for a person than the dataset's measurement allowed for", async () => {
	const privacyParameters = { epsilon: 1, delta: 1e-6, sitesPerPerson: 2 };
	const query = {
		id: "m",
		technique: "query",
		dataSet: {},
		modelConfig: { kind: "columns" },
		privacyParameters,
	};
	const store = { jobs: { list: async () => [query] }, mechanismExecutions: { entries: () => [] } } as never;
	const sources = [{ source: { kind: "measured", release: "m" } }] as never;
	await requireMeasuredSites(store, sources, 2);
	await expect(requireMeasuredSites(store, sources, 3)).rejects.toThrow(
		"--sites-per-person 3 with your file",
	);
});

it("settles no schema from a measurement of another protocol version", async () => {
	const jobs = {
		status: async () => ({ state: "completed", decision: "accepted" }),
		show: async () => ({ answer: {} }),
		runtimeOf: async () => ({ jobId: "m", proposal: {} }),
	};
	const measured = measureTogether(
		{ jobs } as never,
		{ dataset: "died", measurement: "m" } as never,
		{} as never,
	);
	await expect(measured).rejects.toThrow("Propose the training again");
});
