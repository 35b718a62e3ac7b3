/** `training.learningRateFactors`: smaller steps for the pretrained parts of a trainer's model. */
import { z } from "zod";
import type { RateFactor } from "#src/learning/optimizer.ts";
import { sizeOf } from "#src/learning/shapes.ts";

export const learningRateFactors = z
	.record(z.string().min(1).max(256), z.number().positive().max(1))
	.optional()
	.describe(
		"Multiplies `serverLearningRate` for the named tensors of a trainer. If a `fedsgd` job sets no optimizer keys, the submitting node fills in its trainer's factors for adapters and pretrained layers.",
	);

export type LearningRateFactors = NonNullable<z.infer<typeof learningRateFactors>>;

type Tensors = readonly (readonly [string, number[]])[];

interface Job {
	readonly model: {
		readonly kind: string;
		readonly layout?: Tensors;
		readonly buffers?: Tensors | undefined;
	};
	readonly training: {
		readonly learningRateFactors?: LearningRateFactors | undefined;
		readonly optimizer: string;
		readonly schedule: string;
	};
}

/** Returns the conflict between the factors and a job's other keys, and how to resolve it. */
export function factorsContradiction({ model, training }: Job): string | undefined {
	if (training.learningRateFactors === undefined) return undefined;
	if (model.kind !== "trainer" || training.schedule === "gossip" || training.optimizer === "append")
		return "training.learningRateFactors needs model.kind trainer and a server optimizer that takes steps. Remove it.";

	const tensors = new Set(model.layout?.map(([name]) => name));
	const unknown = Object.keys(training.learningRateFactors).find((name) => !tensors.has(name));
	return unknown && `training.learningRateFactors names ${unknown}, which model.layout does not have.`;
}

/** Returns the factor of each tensor in order, or undefined if the job has none. */
export function rateFactorsOf({ model, training }: Job): RateFactor[] | undefined {
	if (training.learningRateFactors === undefined) return undefined;
	const factors = new Map(Object.entries(training.learningRateFactors));
	const tensors = model.layout?.concat(model.buffers ?? []);
	return tensors?.map(([name, shape]) => ({ length: sizeOf(shape), factor: factors.get(name) ?? 1 }));
}
