/** Tells the privacy kernel what a round of a job that protects records or persons sums. Nothing here sees a record. */
import type { GradientStatistic, Statistic } from "#src/jobs/kernel/statistic.ts";
import { type Clipping, equalLayerNorms } from "#src/learning/clipping.ts";
import type { Model } from "#src/learning/model.ts";
import { additiveStatistic } from "../additive/additiveRound.ts";
import { automaticStatistic } from "../automatic/automaticRound.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import type { SharedNoise } from "../job/privacyChoice.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import type { GlobalState } from "../release/globalState.ts";

type ClippingKeys = Pick<SharedNoise, "clipping" | "clippingNorm">;

/** With adaptive clipping, the gradients are in units of the round's norm, and the count of unclipped ones follows. */
export function roundStatistic(
	{ spec, plan }: { readonly spec: ResolvedJobSpec; readonly plan: TrainingPlan },
	privacy: ClippingKeys,
	state: GlobalState,
	round: number,
): Statistic {
	const { model, columns, additive, withinUnit } = plan;
	if (additive !== undefined) return additiveStatistic({ ...additive, spec }, state.additive!, round);
	if (columns !== undefined) return automaticStatistic({ spec, model, columns }, state.automatic!, round);

	const { parameters, clippingNorm } = state;
	if (clippingNorm === undefined) return gradientStatistic(model, privacy, parameters);
	return {
		...gradientStatistic(model, { ...privacy, clippingNorm }, parameters),
		factor: 1 / clippingNorm,
		withinUnit,
	};
}

/** One step of plain DP-SGD. */
export function gradientStatistic(
	model: Model,
	keys: ClippingKeys,
	parameters: Float32Array,
): GradientStatistic {
	return { kind: "gradients", parameters, clipping: clippingOf(model, keys), factor: 1 };
}

function clippingOf(model: Model, { clipping, clippingNorm: norm }: ClippingKeys): Clipping {
	switch (clipping) {
		case "flat":
		case "adaptive":
			return { mode: "flat", norm };
		case "automatic":
			return { mode: "automatic", norm };
		case "per_layer":
			return { mode: "perLayer", norms: equalLayerNorms(model, norm) };
	}
}
