/** A job of one round: the members add a vector each, and certify the result. Nothing is trained. */

import { equalBytes } from "../../crypto/encoding/cbor.ts";
import type { SigningKey } from "../../crypto/primitives/identity.ts";
import { runAggregationTask } from "../../protocols/aggregation/index.ts";
import {
	decodeTrainingMessage,
	encodeTrainingMessage,
	TrainingJob,
	type TrainingMessage,
	type TrainingTask,
	type TrainingTaskResult,
} from "../../protocols/training/index.ts";
import { exactContribution, opened } from "../../test/src/privacy/kernel/unpaid.ts";
import { generatedKeys, seededBytesForTests } from "../../testnet/simulate/generatedFederation.ts";
import { electorateOfKeys, RULES, type Scenario } from "./scenario.ts";

export const COORDINATES = 1000;

/** Member i contributes i + c in coordinate c. The job's state is the sum. */
function runTask(task: TrainingTask, index: number): TrainingTaskResult {
	switch (task.kind) {
		case "contribute":
			return exactContribution(Uint32Array.from({ length: COORDINATES }, (_, c) => index + c));
		case "charge":
			return { kind: "charged", output: task.output && opened(task.output) };
		case "aggregate":
			return { kind: "aggregated", result: runAggregationTask(task.task) };
		case "apply":
			return { kind: "applied", state: new Uint8Array(task.sum.slice().buffer), metrics: {} };
		default:
			throw new Error(`a synchronous round without a key has no task ${task.kind}`);
	}
}

export function summing(size: number): Scenario<TrainingMessage, TrainingTask, TrainingTaskResult> {
	const keys = generatedKeys(size);
	const electorate = electorateOfKeys(keys);
	const seed = new Uint8Array(32);
	const total = Uint32Array.from({ length: COORDINATES }, (_, c) => (size * (size - 1)) / 2 + size * c);
	return {
		keys,
		encode: encodeTrainingMessage,
		decode: decodeTrainingMessage,
		runTask,
		member(index) {
			const self = keys[index] as SigningKey;
			const job = new TrainingJob({
				self,
				federationId: "be".repeat(32),
				charterHash: seed,
				jobId: "be".repeat(16),
				configHash: seed,
				electorate,
				rounds: 1,
				roundsPerEpoch: 10,
				minimumSurvivors: Math.ceil(RULES.minimumSurvivorFraction * size),
				length: COORDINATES,
				modulusBits: 32,
				phaseTimeoutMs: 30_000,
				seed,
				initialState: new Uint8Array(4 * COORDINATES),
				writeAheads: [],
				blobs: new Map(),
				random: seededBytesForTests(self.peer),
			});
			for (const { peer } of keys) job.connectivity(peer, true, 0);
			return {
				machine: job,
				begin: (nowMs) => [job.start(nowMs)],
				isDone() {
					if (job.done && !equalBytes(job.state as Uint8Array, new Uint8Array(total.buffer)))
						throw new Error(`member ${index} has a wrong sum`);
					return job.done;
				},
			};
		},
	};
}
