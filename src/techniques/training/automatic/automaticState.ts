/** The automatic optimizer's part of the global state. All of it follows from revealed sums. */

import { z } from "zod";
import type { Model } from "#src/learning/model.ts";
import { MEASURING_ROUNDS } from "../job/automaticChoice.ts";
import { calibrationSchema } from "./calibration.ts";
import type { Columns } from "./columns.ts";
import { POOR_LOSS } from "./residuals.ts";
import { initialScaling } from "./scaling.ts";
import { initialWeights } from "./stepSettings.ts";
import { finiteVector, finiteWeights } from "./storedVectors.ts";
import { diagonalWhitening } from "./whitening.ts";

export type AutomaticState = Readonly<z.output<typeof automaticStateSchema>>;

/** @param random the model's usual initial parameters */
export function initialAutomaticState(model: Model, columns: Columns, random: Float32Array): AutomaticState {
	const scaling = initialScaling(columns);
	const weights = initialWeights(model, random);
	return {
		measured: 0,
		examples: 0,
		contributors: 0,
		noise: 1,
		loss: POOR_LOSS,
		scaling,
		whitening: diagonalWhitening(columns, scaling),
		moments: new Float64Array(0),
		weights,
		average: weights,
		averaged: 0,
	};
}

/** Whether the round that starts from a state measures the columns instead of training. */
export function isMeasuring(state: AutomaticState | undefined): boolean {
	return state !== undefined && state.measured < MEASURING_ROUNDS;
}

const count = z.int().min(0);
const positive = z.number().positive();

/** Converts between a state and its stored form. */
export const automaticStateSchema = z.strictObject({
	/** The number of measuring sums so far. A void round does not count, so its measurement is repeated. */
	measured: count,
	/** Totals over those sums: the noised number of examples, and the contributors. */
	examples: z.number(),
	contributors: count,
	/** The standard deviation of the noise on a round's mean, relative to the bound on one example. */
	noise: positive,
	/** The moving average of the bounded training loss. Only a regression under noise updates it. */
	loss: positive,
	scaling: z.strictObject({
		centers: finiteVector,
		scales: finiteVector,
		doubts: finiteVector,
		distances: finiteVector,
		radius: positive,
	}),
	whitening: z.strictObject({
		matrix: finiteVector,
		offset: finiteVector,
		totalVariance: positive,
		largestVariance: positive,
	}),
	/** The total of the rounds' means toward the next covariance; empty at other times. */
	moments: finiteVector,
	/** The model in standardized coordinates: after the last step, and averaged over the last `averaged` steps. */
	weights: finiteWeights,
	average: finiteWeights,
	averaged: count,
	/** Present from the first sum that calibrates the averaged model. */
	calibration: calibrationSchema.optional(),
});
