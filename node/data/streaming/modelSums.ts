/** Sums a model's gradients or losses over the blocks of a pass. */

import type { EveryRecord } from "#src/data/batches/streamedPass.ts";
import { isEffective } from "#src/data/schema.ts";
import { EvaluationTotal } from "#src/learning/engine/evaluationTotal.ts";
import { createTrainer, type EngineTrainer } from "#src/learning/trainer.ts";
import { warmUp } from "#src/learning/warmUp.ts";
import { unlessFailed } from "#src/privacy/kernel/failures.ts";
import { disposing } from "#src/resources.ts";
import { BLOCK_ROWS, type JobRecords, passOfJob } from "./jobRecords.ts";
import type { MapTask } from "./streamTasks.ts";

/**
 * Returns a consumer of the training set, and the total that it adds to. A failure makes the total NaN and does not end
 * the pass, because the round decides whether it may show.
 */
export function gradientSums(trainer: EngineTrainer, parameters: Float32Array) {
	const total = { sum: new Float64Array(trainer.parameterCount), examples: 0 };
	const take: EveryRecord["take"] = async (block) => {
		const { sum } = (await unlessFailed(() => trainer.gradientSum(parameters, block))) ?? {};
		for (let i = 0; i < total.sum.length; i++) total.sum[i]! += sum?.[i] ?? Number.NaN;
		total.examples += block.rows;
	};
	return { total, every: { part: "train", rows: BLOCK_ROWS, take } as const };
}

/** Returns a consumer of the test set, and the total that it adds to. */
export function lossSums(trainer: EngineTrainer, parameters: Float32Array, lossBound: number) {
	const total = new EvaluationTotal();
	const take: EveryRecord["take"] = async (block) =>
		total.add(await trainer.evaluate(parameters, block, lossBound));
	return { total, every: { part: "heldOut", rows: BLOCK_ROWS, take } as const };
}

/** Returns a shard's answer. @throws AlthingError `data.*`, `learning.*` */
export async function modelSumsOf(
	task: Extract<MapTask, { kind: "gradient" | "losses" }>,
	shard: JobRecords,
): Promise<Float64Array> {
	const { model, backend, parameters } = task.at;
	await using trainer = disposing(await createTrainer({ model, backend, threads: 1 }));
	const { total, every } =
		task.kind === "losses"
			? lossSums(trainer, parameters, task.lossBound)
			: gradientSums(trainer, parameters);
	if (isEffective(shard.records.description)) {
		// Otherwise only a shard with a record of the cohort would spend time compiling.
		const zeros = new Float32Array(parameters.length);
		await warmUp(model, (batch) =>
			task.kind === "losses" ? trainer.evaluate(zeros, batch, 1) : trainer.gradientSum(zeros, batch),
		);
	}
	await passOfJob(shard, { every: [every] });
	if (total instanceof EvaluationTotal) {
		const { lossSum, correct, examples, squares } = total.rounded();
		return Float64Array.of(lossSum, correct, examples, ...(squares ? [squares.loss, squares.score] : []));
	}
	const sums = new Float64Array(1 + total.sum.length);
	sums[0] = total.examples;
	sums.set(total.sum, 1);
	return sums;
}
