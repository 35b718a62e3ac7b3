/**
 * The DP-SGD settings of an untuned job with a custom trainer. The node cannot see such a model's layers or inputs, so
 * they follow from the number of rounds alone.
 */

/** Twenty epochs in small steps. */
export const TRAINER_ROUNDS = 200;
export const TRAINER_SAMPLING_RATE = 0.1;

/**
 * Under noise, each of Adam's steps moves a parameter by about the learning rate. After T steps the noise has therefore
 * moved it by about the rate times sqrt(T), at any epsilon and batch size. This constant is that distance.
 */
const NOISE_DISTANCE = 0.2;
/** Short jobs would otherwise take steps as large as the initial weights. */
const MAX_LEARNING_RATE = 0.02;
/** With 0.9, the direction lags ten rounds behind. That cost the digits example up to a point and a half. */
const MOMENTUM = 0.5;
/** A point of the learning curve costs a pass over the test set, and a share of its budget. */
const CURVE_POINTS = 10;

/** Returns the keys of `training` for a job of that many rounds. */
export function trainerSteps(rounds: number) {
	return {
		rounds,
		optimizer: "adam",
		serverLearningRate: Math.min(
			MAX_LEARNING_RATE,
			Number((NOISE_DISTANCE / Math.sqrt(rounds)).toPrecision(2)),
		),
		momentum: MOMENTUM,
		evaluateEveryRounds: Math.max(1, Math.floor(rounds / CURVE_POINTS)),
	} as const;
}
