/**
 * Buffered asynchronous rounds (FedBuff: Nguyen et al. 2022), where an update is trained before its round is
 * known.
 *
 * Training yields the update's rounded integers without noise, which stay in memory. When a round takes them,
 * the update is scaled by 1 / sqrt(1 + staleness) and rounded, and only then receives its noise share.
 */
import { fromRing, toRing } from "#src/privacy/fixedPoint.ts";
import type { TrainingChoice } from "../job/trainingChoice.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";

const DEFAULT_STALENESS = 10;

/**
 * Returns the job's buffer settings for the given number of participants, or undefined for synchronous
 * rounds.
 */
export function bufferOf(
	training: TrainingChoice,
	participants: number,
): { readonly capacity: number; readonly maximumStaleness: number } | undefined {
	const { schedule, bufferSize, maximumStaleness = DEFAULT_STALENESS } = training;
	if (schedule !== "buffered" || bufferSize === undefined) return undefined;
	return { capacity: Math.min(bufferSize, participants), maximumStaleness };
}

/** Returns the plan for preparing a contribution, which leaves out the update's noise share. */
export function withoutShares(plan: TrainingPlan): TrainingPlan {
	return { ...plan, noise: plan.noise.map((level) => ({ ...level, parameterSigma: 0 })) };
}

/** Returns the public weight in (0, 1] of an update that is `staleness` rounds out of date. */
export function stalenessWeight(staleness: number): number {
	return 1 / Math.sqrt(1 + staleness);
}

/**
 * Weights a prepared contribution and adds its noise share.
 *
 * The plan's sensitivity still holds. If two integers are m apart, multiplying them by at most 1 and rounding
 * leaves them at most m apart, so neighboring vectors get no farther apart in L2. Clipping to a norm bound
 * applies only to updates that are not private, or are private already.
 * @param prepared modulo 2^modulusBits, from a plan {@link withoutShares}
 * @param addShare adds the noise share to the update's integers
 * @param normBound the round's norm bound, if any; it may be lower than when the update was trained
 */
export function finishContribution(
	{ layout, encoding }: Pick<TrainingPlan, "layout" | "encoding">,
	prepared: Uint32Array,
	staleness: number,
	addShare: (update: Int32Array) => void,
	normBound?: number,
): Uint32Array {
	const update = fromRing(prepared.subarray(0, layout.update), encoding.modulusBits);
	let weight = stalenessWeight(staleness);
	if (normBound !== undefined) {
		let squares = 0;
		for (const value of update) squares += value * value;
		const length = Math.sqrt(squares) * weight;
		if (length > normBound * encoding.scale) weight *= (normBound * encoding.scale) / length;
	}
	for (let i = 0; i < update.length; i++) update[i] = Math.round(update[i]! * weight);
	addShare(update);
	const vector = prepared.slice();
	vector.set(toRing(update, encoding.modulusBits));
	// Erase the values without noise.
	update.fill(0);
	prepared.fill(0);
	return vector;
}
