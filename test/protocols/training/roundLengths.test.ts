import { expect, test } from "vitest";
import type { TrainingTask, TrainingTaskResult } from "#protocols/training/index.ts";
import { exactContribution } from "../../src/privacy/kernel/unpaid.ts";
import { JobSimulation } from "./jobSimulation.ts";

const LENGTHS = [7, 40, 3];

test.each([false, true])("each round sums the length that its number gives, with fast rounds: %s", (fast) => {
	const sums = new Map<number, number[]>();
	const execute = (_: number, task: TrainingTask): TrainingTaskResult | undefined => {
		if (task.kind === "contribute") return exactContribution(new Uint32Array(task.length!).fill(2));
		if (task.kind !== "apply") return undefined;
		sums.set(task.round, [...task.sum]);
		return { kind: "applied", state: (task.state as Uint8Array).map((byte) => byte + 1), metrics: {} };
	};
	const job = new JobSimulation({
		...{ members: 3, corruption: 0, minimumSurvivors: 3, length: 40, execute, fast },
		configure: (options) => ({
			...options,
			beaconKey: () => new Uint8Array(32).fill(6),
			lengthIn: (round) => LENGTHS[round] ?? 40,
		}),
	});
	job.run();

	expect([...sums.values()]).toEqual(LENGTHS.map((length) => new Array(length).fill(6)));
	expect(job.faultCodes(0)).toEqual([]);
});
