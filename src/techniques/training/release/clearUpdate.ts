/**
 * Plaintext aggregation (`robustness.mode: plaintext`, stored as `clear`): the update that each participant
 * reveals, and the robust aggregate of the certified survivors' updates.
 */

import { allFinite } from "#src/learning/finite.ts";
import { float32FromBytes, float32ToBytes } from "#src/learning/littleEndian.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import { coordinateMedian } from "../robustness/coordinates.ts";
import { robustAggregate } from "../robustness/robustAggregate.ts";
import { clearChoiceOf } from "../robustness/robustnessChoice.ts";
import type { GlobalState } from "./globalState.ts";

const BYTES_PER_VALUE = 4;

export function encodePublicPart(values: Float64Array): Uint8Array {
	return float32ToBytes(Float32Array.from(values));
}

export function publicBytesOf({ publicValues }: Pick<TrainingPlan, "publicValues">): number | undefined {
	return publicValues === undefined ? undefined : BYTES_PER_VALUE * publicValues;
}

export interface RobustMean {
	readonly mean: Float64Array;
	/** The fields for the next global state. */
	readonly kept: Pick<GlobalState, "lastAggregate">;
	/** The indices of the survivors whose updates were excluded. */
	readonly leftOut: readonly number[];
}

/**
 * Applies the rule to the survivors' updates. An update with a value that is not finite counts as zeros.
 * @param parts in the survivors' order
 * @param seed the round's beacon
 */
export function robustMean(
	spec: ResolvedJobSpec,
	plan: TrainingPlan,
	state: GlobalState,
	parts: readonly Uint8Array[],
	seed: Uint8Array,
): RobustMean {
	const choice = clearChoiceOf(spec)!;
	const { length } = plan.whole;
	const shown = parts.map((part) => {
		const values = Float64Array.from(float32FromBytes(part));
		return allFinite(values) ? values : new Float64Array(values.length);
	});
	const vectors = shown.map((values) => values.subarray(0, length));
	const reference = state.lastAggregate ?? new Float64Array(length);
	// Each participant computes the root update, and processors differ in the last bits. The median of their
	// values is within the range of the honest ones.
	const root =
		choice.rule === "trust_score"
			? coordinateMedian(
					shown.map((values) => values.subarray(length)),
					choice.attackers,
				)
			: undefined;
	const { aggregate, excluded } = robustAggregate(choice, { vectors, seed, reference, root });
	return {
		mean: aggregate,
		kept: choice.rule === "centered_clipping" ? { lastAggregate: aggregate } : {},
		leftOut: excluded,
	};
}
