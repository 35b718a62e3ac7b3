/** Compiles a trainer's graphs ahead of time, so that the size of a batch does not decide whether a step has to. */
import { blankRows } from "../data/blankRecords.ts";
import type { Batch } from "./batch.ts";
import { chunkSizes } from "./engine/chunkSizes.ts";
import type { Model } from "./model.ts";
import type { Trainer } from "./trainer.ts";

type Step = (batch: Batch) => Promise<unknown>;

/** Runs a step on blank batches of every size that has its own graph. */
export async function warmUp(model: Model, step: Step, rowsPerPerson?: number): Promise<void> {
	for (const rows of chunkSizes(model)) await step(blankRows(model.inputs, { rows }));
	if (rowsPerPerson === undefined) return;
	// Persons are grouped by their number of rows, rounded up to a power of two.
	for (let rows = 2; rows < 2 * rowsPerPerson; rows *= 2)
		await step(blankRows(model.inputs, { rows: Math.min(rows, rowsPerPerson), persons: 1 }));
}

/** Returns a trainer that warms up each kind of step before it first runs one. */
export function warming(trainer: Trainer, model: Model, rowsPerPerson?: number): Trainer {
	const warm = new Set<string>();
	const run = async <Result>(kind: string, batch: Batch, step: (batch: Batch) => Promise<Result>) => {
		if (!warm.has(kind)) await warmUp(model, step, rowsPerPerson);
		warm.add(kind);
		return await step(batch);
	};
	return {
		parameterCount: trainer.parameterCount,
		backend: trainer.backend,
		clippedGradientSum: (at, batch, clipping) =>
			run("clipped", batch, (some) => trainer.clippedGradientSum(at, some, clipping)),
		gradientSum: (at, batch) => run("gradient", batch, (some) => trainer.gradientSum(at, some)),
		evaluate: (at, batch, bound) => run("evaluate", batch, (some) => trainer.evaluate(at, some, bound)),
		predict: (at, features) => trainer.predict(at, features),
		dispose: () => trainer.dispose(),
	};
}
