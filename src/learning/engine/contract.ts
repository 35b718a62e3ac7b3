/** The interface of a trainer, which the engine and attached trainers implement. */
import type { Vector } from "../../privacy/values.ts";
import type { Batch } from "../batch.ts";
import type { Clipping } from "../clipping.ts";

export interface GradientSum {
	/** The sum, in the order of the flat parameter vector. If it is in double precision, the caller owns it. */
	readonly sum: Vector;
	/** The unclipped loss over examples with a finite loss. It is a local diagnostic and is not private. */
	readonly lossSum: number;
	/** The examples of the batch, whether they contributed or not. */
	readonly examples: number;
	/** For a model whose last parameters are buffers, such as running means: their values after this batch. */
	readonly buffers?: Float32Array;
}

export interface ClippedGradientSum extends GradientSum {
	/**
	 * The number of examples whose gradient was within the clipping norm (in every layer, with per-layer
	 * clipping). Not differentially private.
	 */
	readonly withinNorm: number;
}

export interface Evaluation {
	/** The sum of the losses, each capped at the given bound. A NaN loss counts as the bound. */
	readonly lossSum: number;
	/**
	 * The number of correctly classified examples or, for regression, the sum of their closeness scores (see
	 * exampleScore).
	 */
	readonly correct: number;
	readonly examples: number;
	/** With the bound `NO_LOSS_CAP`, the sums of the examples' squared losses and squared scores. */
	readonly squares?: { readonly loss: number; readonly score: number };
}

/** Do not modify an argument array until the returned promise settles. */
export interface Trainer {
	readonly parameterCount: number;
	/** The runtime's name. */
	readonly backend: string;
	/**
	 * Returns the sum of the clipped per-example gradients. A non-finite gradient counts as zero, so a bad
	 * record, like any other, changes the sum by at most the clipping norm. In a batch of persons, an example's
	 * gradient is the mean over the person's rows.
	 * @throws AlthingError `learning.invalid_argument` for a clipping that does not fit the model,
	 *   `learning.invalid_batch`, or `learning.not_finite` for non-finite parameters.
	 */
	clippedGradientSum(parameters: Float32Array, batch: Batch, clipping: Clipping): Promise<ClippedGradientSum>;
	/** Sum over the rows of the gradient. @throws AlthingError `learning.not_finite` when it is not finite. */
	gradientSum(parameters: Float32Array, batch: Batch): Promise<GradientSum>;
	/**
	 * Returns the values of {@link gradientSum} in consecutive parts, which the caller owns. A trainer has this method if it
	 * saves a copy.
	 */
	gradientParts?(parameters: Float32Array, batch: Batch): Promise<readonly Vector[]>;
	/**
	 * Returns the total loss, with each example's capped at `lossBound` (> 0), and the number of correct
	 * predictions. In a batch of persons, each adds the means over their rows.
	 */
	evaluate(parameters: Float32Array, batch: Batch, lossBound: number): Promise<Evaluation>;
	/** Predictions for rows x inputs features: values, probabilities of class 1, or of each class. */
	predict(parameters: Float32Array, features: Float32Array): Promise<Float32Array>;
	/** Frees native memory; the trainer is not used afterwards. */
	dispose(): Promise<void>;
}

export type TakeScore = (loss: number, score: number) => void;

/** The node's own trainer. */
export interface EngineTrainer extends Trainer {
	/** As {@link Trainer.predict}, but before the output function, which rounds a large logit to a probability of 1. */
	logits(parameters: Float32Array, features: Float32Array): Promise<Float32Array>;
	/** Passes each row's terms of {@link Trainer.evaluate} to `take`, in order. */
	scoreRows(parameters: Float32Array, batch: Batch, lossBound: number, take: TakeScore): Promise<void>;
}
