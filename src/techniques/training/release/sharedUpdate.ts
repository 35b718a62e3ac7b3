/** What a site shares of its update, and the public step from what was opened to the round's mean. */
import { float32FromBytes } from "../../../learning/littleEndian.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import type { SharedRounds } from "../plan/sharedRounds.ts";
import type { GlobalState } from "../release/globalState.ts";
import { sharedChoiceOf } from "../robustness/robustnessChoice.ts";
import { SHARED_RULES } from "../robustness/shares/allRules.ts";
import { FIGURES } from "../robustness/shares/figures.ts";
import type { LocalVectors, Opened, SharedShape } from "../robustness/shares/sharedRule.ts";

/** What a site shares in the next computation of a round. @param sent what it contributes to the round */
export function sharedInputs(
	spec: ResolvedJobSpec,
	{ rule, shape }: SharedRounds,
	state: GlobalState,
	sent: { readonly vector: Uint32Array; readonly publicPart: Uint8Array },
	opened: readonly Opened[],
): LocalVectors {
	const largest = largestShared(spec, shape, state);
	const vector = Float64Array.from(float32FromBytes(sent.publicPart), (value) => value / largest);
	const inputs = SHARED_RULES[rule].inputs(shape, vector, opened);
	if (opened.length > 0) return inputs;
	const figures = Float64Array.from({ length: shape.figures }, (_, i) => sent.vector[i] ?? 0);
	return { ...inputs, [FIGURES]: figures };
}

export interface SharedResult {
	/** Of the figures, modulo 2^32. */
	readonly sum: Uint32Array;
	/** The robust mean of the updates. */
	readonly aggregate: Float64Array;
}

/** @param opened by all computations of a round */
export function sharedResult(
	spec: ResolvedJobSpec,
	{ rule, shape }: SharedRounds,
	state: GlobalState,
	opened: readonly Opened[],
): SharedResult {
	const largest = largestShared(spec, shape, state);
	const figures = opened[0]?.[FIGURES] ?? [];
	return {
		sum: Uint32Array.from(figures, (sum) => Number(BigInt.asUintN(32, sum))),
		aggregate: SHARED_RULES[rule].aggregate(shape, opened).map((value) => value * largest),
	};
}

/** For the next common state. */
export function keptOfShared(
	spec: ResolvedJobSpec,
	aggregate: Float64Array | undefined,
): Pick<GlobalState, "lastAggregate"> {
	return aggregate !== undefined && sharedChoiceOf(spec)?.rule === "trimmed_mean"
		? { lastAggregate: aggregate }
		: {};
}

/** Values of ten bits are spread over so many times the largest of the last mean. */
const SPREAD = 8;

/**
 * The largest number that is shared; others are cut to it. A trimmed mean has few bits for each, which follow the last
 * one: what is cut is far from all others, or the range grows.
 */
function largestShared(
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
