/**
 * Converts an update to the inputs of a robust rule under MPC, and the opened outputs to the round's
 * aggregate.
 */
import { float32FromBytes } from "#src/learning/littleEndian.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import type { SharedRounds } from "../plan/sharedRounds.ts";
import type { GlobalState } from "../release/globalState.ts";
import { sharedChoiceOf } from "../robustness/robustnessChoice.ts";
import { SHARED_RULES } from "../robustness/shares/allRules.ts";
import { METRICS_NAME } from "../robustness/shares/metricSums.ts";
import type { LocalVectors, Opened, SharedShape } from "../robustness/shares/sharedRule.ts";

/**
 * Returns a participant's inputs to the round's next computation.
 * @param sent its contribution to the round
 */
export function sharedInputs(
	spec: ResolvedJobSpec,
	{ rule, shape }: SharedRounds,
	state: GlobalState,
	sent: { readonly vector: Uint32Array; readonly publicPart: Uint8Array },
	opened: readonly Opened[],
): LocalVectors {
	const largest = maxSharedValue(spec, shape, state);
	const vector = Float64Array.from(float32FromBytes(sent.publicPart), (value) => value / largest);
	const inputs = SHARED_RULES[rule].inputs(shape, vector, opened);
	if (opened.length > 0) return inputs;
	const figures = Float64Array.from({ length: shape.figures }, (_, i) => sent.vector[i] ?? 0);
	return { ...inputs, [METRICS_NAME]: figures };
}

export interface SharedResult {
	/** The sum of the metrics, modulo 2^32. */
	readonly sum: Uint32Array;
	/** The robust mean of the updates. */
	readonly aggregate: Float64Array;
}

/** @param opened the outputs of all computations in the round */
export function sharedResult(
	spec: ResolvedJobSpec,
	{ rule, shape }: SharedRounds,
	state: GlobalState,
	opened: readonly Opened[],
): SharedResult {
	const largest = maxSharedValue(spec, shape, state);
	const figures = opened[0]?.[METRICS_NAME] ?? [];
	return {
		sum: Uint32Array.from(figures, (sum) => Number(BigInt.asUintN(32, sum))),
		aggregate: SHARED_RULES[rule].aggregate(shape, opened).map((value) => value * largest),
	};
}

/** The 10-bit values span this multiple of the last aggregate's largest coordinate. */
const SPREAD = 8;

/**
 * Returns the value that inputs are clamped to. The trimmed mean has few bits per value, so its range follows
 * the last aggregate: either a clamped value is an outlier, or the range grows.
 */
function maxSharedValue(
	{ aggregation, robustness }: Pick<ResolvedJobSpec, "aggregation" | "robustness">,
	{ length }: SharedShape,
	{ lastAggregate }: Pick<GlobalState, "lastAggregate">,
): number {
	const { updateNormBound } = aggregation;
	if (sharedChoiceOf({ robustness })?.rule !== "trimmed_mean") return updateNormBound;
	let last = 0;
	for (const value of lastAggregate ?? []) last = Math.max(last, Math.abs(value));
	return Math.min(updateNormBound, last > 0 ? SPREAD * last : updateNormBound / Math.sqrt(length));
}
