/**
 * Follows the training loss of a regression under noise. Gradients shrink with the residuals, so a good fit can clip at a
 * smaller norm, which adds less noise. The loss takes a small part of each example's norm bound.
 */
import type { Model } from "#src/learning/model.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";

/** The bound on an example's squared error, in squared scales of the label. */
export const LOSS_BOUND = 4;
/** The L2 bounds on an example's gradient and loss in a round's vector: 0.968^2 + 0.25^2 < 1. */
export const GRADIENT_SHARE = 0.968;
export const LOSS_SHARE = 0.25;

/** The loss from which on the full clipping norm applies. A skewed label's bounded loss starts near it. */
export const POOR_LOSS = 0.5;
const MIN_LOSS = POOR_LOSS / 4;
/** The weight of a new round in the moving average. */
const SMOOTHING = 0.15;

export function followsLoss({ privacy }: ResolvedJobSpec, { task }: Model): boolean {
	return task === "regression" && privacy.mechanism !== "none";
}

/** Returns the moving average after a round's noised mean loss. */
export function smoothedLoss(before: number, measured: number): number {
	return Math.min(LOSS_BOUND, Math.max(MIN_LOSS, before + SMOOTHING * (measured - before)));
}

/**
 * Returns the factor on the clipping norm, from 1/16 to 1. It falls faster than the residuals, because the bias of
 * clipping matters less as the fit improves.
 */
export function tightening(loss: number): number {
	const ratio = Math.min(1, loss / POOR_LOSS);
	return ratio * ratio;
}
