/** Sums a model's gradients or losses over the blocks of a pass. */
import type { EveryRecord } from "../../../src/data/batches/streamedPass.ts";
import { createTrainer, type EngineTrainer } from "../../../src/learning/trainer.ts";
import { addExactly } from "../../../src/techniques/training/evaluation/exactEvaluation.ts";
import { BLOCK_ROWS, type JobRecords, passOfJob } from "./jobRecords.ts";
import type { MapTask, Scoring } from "./streamTasks.ts";

/** Returns a consumer of the training set, and the total that it adds to. */
export function gradientSums(trainer: EngineTrainer, parameters: Float32Array) {
	const total = { sum: new Float64Array(trainer.parameterCount), examples: 0 };
	const take: EveryRecord["take"] = async (block) => {
		const { sum, examples } = await trainer.gradientSum(parameters, block);
		for (let i = 0; i < sum.length; i++) total.sum[i]! += sum[i]!;
		total.examples += examples;
	};
	return { total, every: { part: "train", rows: BLOCK_ROWS, take } as const };
}

/** Returns a consumer of the test set, and the total that it adds to. */
export function lossSums(trainer: EngineTrainer, parameters: Float32Array, { lossBound, isExact }: Scoring) {
	const total = { lossSum: 0, correct: 0, examples: 0 };
	const take: EveryRecord["take"] = async (block) => {
		if (isExact)
			return await trainer.scoreRows(parameters, block, lossBound, (loss, score) =>
				addExactly(total, loss, score),
			);
		const one = await trainer.evaluate(parameters, block, lossBound);
		total.lossSum += one.lossSum;
		total.correct += one.correct;
		total.examples += one.examples;
	};
	return { total, every: { part: "heldOut", rows: BLOCK_ROWS, take } as const };
}

/** Returns a shard's answer. @throws AlthingError `data.*`, `learning.*` */
export async function modelSumsOf(
	task: Extract<MapTask, { kind: "gradient" | "losses" }>,
	shard: JobRecords,
): Promise<Float64Array> {
	const { model, backend, parameters } = task.at;
	const trainer = await createTrainer({ model, backend, threads: 1 });
	try {
		const { total, every } =
			task.kind === "losses"
				? lossSums(trainer, parameters, task.scoring)
				: gradientSums(trainer, parameters);
		await passOfJob(shard, { every: [every] });
		if ("lossSum" in total) return Float64Array.of(total.lossSum, total.correct, total.examples);
		const sums = new Float64Array(1 + total.sum.length);
		sums[0] = total.examples;
		sums.set(total.sum, 1);
		return sums;
	} finally {
		await trainer.dispose();
	}
}
