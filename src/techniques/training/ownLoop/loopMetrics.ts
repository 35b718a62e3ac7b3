/**
 * The metrics at the start of a loop's vector (loopRound.ts). They are the sums of uncappedEvaluation.ts. For an
 * app, one more coordinate for each metric counts the participants that have it from training (trainingMetrics.ts).
 * Only an `epoch=` loop has the node's test set.
 */
import { fromWide } from "#crypto/masking/wideRing.ts";
import type { NamedEvaluation } from "../evaluation/finalEvaluation.ts";
import {
	collectSums,
	decodeUncapped,
	encodeUncapped,
	type Moments,
	markNotFinite,
	NO_RECORDS,
	uncappedLength,
	uncappedMetrics,
} from "../evaluation/uncappedEvaluation.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { keepsServerState, loopOf } from "../job/loopChoice.ts";
import type { AppReply } from "../local/appMessages.ts";
import { countMetricSums, layOutSums, listAppMetrics } from "../plan/loopLayout.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import { maxErrorOf } from "../release/labelUnit.ts";
import type { LoggedMean } from "../release/serverState.ts";
import { markTrainingMetric } from "./trainingMetrics.ts";

/** A loop's answer after training or evaluating. */
export interface LoopReply extends AppReply {
	/** The sums over the node's test set, after an `epoch=` loop's evaluation. */
	readonly tested?: NamedEvaluation;
}

/**
 * Returns a participant's coordinates. Only the final evaluation reveals squares.
 * @param replies the round's evaluation and training; a metric of both comes from the first
 */
export function encodeLoopSums(
	spec: ResolvedJobSpec,
	replies: readonly LoopReply[],
	isFinal: boolean,
): Float64Array {
	const layout = layOutSums(spec);
	const reported = layout.named.map(({ name }): Moments => {
		const reply = replies.find(({ metrics }) => metrics.has(name));
		if (reply === undefined || reply.weight === 0) return NO_RECORDS;
		return { count: reply.weight, sum: reply.weight * markNotFinite(reply.metrics.get(name)!) };
	});
	const tested = replies[0]?.tested;
	const { loss, score, named } = tested
		? collectSums(tested)
		: { loss: NO_RECORDS, score: NO_RECORDS, named: reported };

	const reveal = (moments: Moments) => (isFinal ? moments : { ...moments, squares: 0 });
	const sums = encodeUncapped({ loss: reveal(loss), score: reveal(score), named: named.map(reveal) }, layout);
	const fromTraining = listAppMetrics(spec).map((name) => {
		const reply = replies.find(({ metrics }) => metrics.has(name));
		if (reply?.delta === undefined || reply.weight === 0) return 0;
		return Number(loopOf(spec) === "flower" || reply.lateMetrics?.includes(name) === true);
	});
	return Float64Array.of(...sums, ...fromTraining);
}

/** Returns the means of an app's metrics that any participant reported. */
export function listLoggedMeans(spec: ResolvedJobSpec, sum: Uint32Array): LoggedMean[] {
	const layout = layOutSums(spec);
	const sums = fromWide(sum.subarray(0, 2 * countMetricSums(spec)));
	return decodeUncapped(sums, layout).named.flatMap(({ count, sum: total = Number.NaN }, i) => {
		if (count <= 0) return [];
		const value = Number.isFinite(total) && { value: total / count };
		const isFromTraining = sums[uncappedLength(layout) + i]! > 0;
		return [{ name: layout.named[i]!.name, ...value, weight: count, isFromTraining }];
	});
}

/** Returns the test set's metrics, and the weighted means of the named metrics that any participant reported. */
export function loopMetrics(
	{ spec, plan }: { readonly spec: ResolvedJobSpec; readonly plan: TrainingPlan },
	sum: Uint32Array,
	isFinal = false,
): Record<string, number> {
	const sums = fromWide(sum.subarray(0, 2 * countMetricSums(spec)));
	const largestError = maxErrorOf(plan.model.task, spec.data.description);
	const layout = layOutSums(spec);
	const fromTraining = listAppMetrics(spec).filter((_, i) => sums[uncappedLength(layout) + i]! > 0);
	// The final evaluation leaves the global state as it is, so the server code gets its weight from here.
	const weights = isFinal && keepsServerState(spec) ? listLoggedMeans(spec, sum) : [];
	return {
		...(weights.length > 0 && { evaluatedWeight: Math.max(...weights.map(({ weight }) => weight)) }),
		...uncappedMetrics(decodeUncapped(sums, layout), layout.named, largestError, isFinal),
		...Object.fromEntries(fromTraining.map((name) => [markTrainingMetric(name), 1])),
	};
}
