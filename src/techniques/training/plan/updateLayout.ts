/** The layout of an update before compression, and the units of its parts. */

import { additiveLength } from "../additive/additiveRound.ts";
import type { AdditivePlan } from "../additive/additiveState.ts";
import { automaticLength, type Columns } from "../automatic/columns.ts";
import type { JobSpec } from "../job/jobSchema.ts";
import { clustersOf } from "../job/personalizationChoice.ts";
import type { TrainingChoice } from "../job/trainingChoice.ts";

/** [ shared parameters of each global model | changes in the control variates (SCAFFOLD) ]. */
export interface UpdateLayout {
	/** The number of shared parameters in one model. */
	readonly shared: number;
	/** The number of global models, which come first in the update; 1 unless clustered. */
	readonly clusters: number;
	/** First coordinate of the control variates' changes, one for each shared parameter. */
	readonly variates?: number;
	/** Coordinates in all. */
	readonly length: number;
	/** The number of weights: one per global model, and one more with `steps`. */
	readonly weights: number;
	/** For FedNova, the index of the weighted step count among the weights. */
	readonly steps?: number;
}

/** @param shared the number of shared parameters in one model */
export function updateLayoutOf(
	spec: JobSpec,
	shared: number,
	{
		columns,
		additive,
	}: { readonly columns?: Columns | undefined; readonly additive?: AdditivePlan | undefined } = {},
): UpdateLayout {
	const length = additive
		? additiveLength(additive.terms)
		: columns && automaticLength(spec, columns, shared);
	// The automatic optimizer's statistics may be longer than a gradient.
	if (length !== undefined) return { shared, clusters: 1, length, weights: 1 };
	const { privacy, training, personalization } = spec;
	const clusters = clustersOf(personalization);
	const scaffold = training.algorithm === "scaffold";
	// With equal weights, the step counts would have to be noised and charged. A public step size works just as
	// well.
	const steps = training.algorithm === "fednova" && privacy.mechanism === "none";
	return {
		shared,
		clusters,
		...(scaffold ? { variates: clusters * shared } : {}),
		length: clusters * shared + (scaffold ? shared : 0),
		weights: clusters + (steps ? 1 : 0),
		...(steps ? { steps: clusters } : {}),
	};
}

/** The maximum number of FedNova steps per round. Epochs end early beyond it. */
export const MAX_STEPS = 4096;

/** Real value of one unit of loss, relative to the mean of the models', in the aggregated vector. */
export const LOSS_UNIT = 2 ** 10;

/** Real value of one unit of a control variate in the aggregated vector. */
export function variateUnit({ localLearningRate, localEpochs }: TrainingChoice): number {
	return localLearningRate * localEpochs;
}
