/**
 * Most rounds of an additive model fill only the start of the plan's update. A round leaves out the rest, which
 * would be pure noise that no step reads. Its length follows from the round's number alone.
 */
import { boundRoundLength } from "../additive/additiveRound.ts";
import { isAdditive } from "../job/additiveChoice.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";

/** Returns the length of a round's vector for an additive model. */
export function findRoundLength({ additive, layout, length }: TrainingPlan, round: number): number {
	return length - layout.update + boundRoundLength(additive!, round);
}

/** Returns how many values of a vector of this length belong to the update. */
export function countUpdateValues(plan: TrainingPlan, length: number): number {
	return plan.layout.update - (plan.length - length);
}

/** Cuts the end of the update out of a vector, so that `length` values remain. */
export function shortenVector(plan: TrainingPlan, vector: Uint32Array, length: number): Uint32Array {
	if (length === plan.length) return vector;

	const short = vector.slice(0, length);
	short.set(vector.subarray(plan.layout.update), countUpdateValues(plan, length));
	return short;
}

/** Returns a round's sum in the plan's layout, with zeros for the values that a short round has left out. */
export function restoreLength(
	{ spec, plan }: { readonly spec: ResolvedJobSpec; readonly plan: TrainingPlan },
	sum: Uint32Array,
): Uint32Array {
	if (sum.length === plan.length || !isAdditive(spec)) return sum;

	const kept = countUpdateValues(plan, sum.length);
	const full = new Uint32Array(plan.length);
	full.set(sum.subarray(0, kept));
	full.set(sum.subarray(kept), plan.layout.update);
	return full;
}
