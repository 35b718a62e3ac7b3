/** What simulated members in one process need not all do again: each of them checks the same proofs. */
import { toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import {
	type AggregationTask,
	type AggregationTaskResult,
	runAggregationTask,
} from "#protocols/aggregation/index.ts";

const checked = new Map<string, AggregationTaskResult>();

/** Carries out a task, or repeats the answer to one that was about the same proofs. */
export function runSharedTask(task: AggregationTask): AggregationTaskResult {
	if (task.kind !== "verifyNorms") return runAggregationTask(task);
	const parts = task.statements.flatMap(({ basis, input, masks, proof, lengthClass }) => [
		basis,
		input,
		proof,
		Uint8Array.of(lengthClass),
		...masks.map(({ commitment }) => commitment),
	]);
	const key = toHex(sha256(...parts));
	const result = checked.get(key) ?? runAggregationTask(task);
	checked.set(key, result);
	return result;
}
