/** A repeated `althing train --federation` follows the earlier run only while its job can still give a model. */
import { expect, it } from "vitest";
import { buildChoices } from "#node/training/agree/allowed.ts";
import { digestColumnFlags, findEarlierRun } from "#node/training/agree/earlierRun.ts";
import type { FileRequest } from "#node/training/run.ts";
import type { JointParts } from "#node/training/runs/parts.ts";
import { PROTOCOL_VERSION } from "#protocols/version.ts";

const request = { label: "died", epsilon: 1, delta: 1e-6, file: { path: "/visits.csv" } } as FileRequest;

interface Earlier {
	readonly state: string;
	readonly protocolVersion?: number;
	readonly isExact?: boolean;
}

function buildParts({ state, protocolVersion, isExact }: Earlier): JointParts {
	const proposal = { choices: buildChoices(request), columnFlags: digestColumnFlags(request) };
	const run = { dataset: "died", measurement: "m", training: "t", isMeasured: true, isExact, proposal };
	return {
		runs: { all: () => [run] },
		datasets: { get: () => ({ name: "died", path: request.file.path }), requireUnchanged: async () => {} },
		jobs: { status: async () => ({ state }), runtimeOf: async () => ({ proposal: { protocolVersion } }) },
	} as unknown as JointParts;
}

it.each<[string, Earlier, string | undefined]>([
	[
		"follows a failed training that can be resumed",
		{ state: "failed", protocolVersion: PROTOCOL_VERSION },
		"same",
	],
	["follows a training that completed before an upgrade", { state: "completed" }, "same"],
	["reuses only the measurement of a training that an upgrade ended", { state: "failed" }, "measured"],
	[
		"reuses nothing of an exact training that an upgrade ended",
		{ state: "failed", isExact: true },
		undefined,
	],
])("%s", async (_, earlier, expected) => {
	expect((await findEarlierRun(buildParts(earlier), request))?.earlier).toBe(expected);
});
