/** Applies the sum of a round in which the node takes the steps, whichever ring it has. */
import type { OpenedSum } from "#src/jobs/sumRounds.ts";
import { decodedValues } from "#src/privacy/fixedPoint.ts";
import { normOf } from "#src/privacy/values.ts";
import type { ResolvedJobSpec } from "../../job/jobSpec.ts";
import type { TrainingPlan } from "../../plan/trainingPlan.ts";
import type { GlobalState } from "../globalState.ts";
import { applyRelease } from "../release.ts";
import { restoreLowBits } from "./noisedRing.ts";
import { decodeScaled } from "./scaledRing.ts";
import { planScaledRound, updateNarrowState } from "./scales.ts";

/**
 * @param inPlace whether the state and the sum may be overwritten
 * @throws AlthingError as `applyRelease`
 */
export function applyOpenedSum(
	job: { readonly spec: ResolvedJobSpec; readonly plan: TrainingPlan },
	state: GlobalState,
	opened: OpenedSum,
	inPlace: boolean,
): ReturnType<typeof applyRelease> & { isDiscarded?: true } {
	const { spec, plan } = job;
	const { narrow, encoding, layout } = plan;
	const release = { spec, plan, state, ...opened, inPlace };
	if (narrow === undefined) return applyRelease(release);

	const sum = inPlace ? opened.sum : opened.sum.slice();
	if (narrow.kind === "noised") {
		restoreLowBits(sum, narrow);
		return applyRelease({ ...release, sum });
	}

	const scaled = opened.isNarrow ? planScaledRound(job, state, opened.round) : undefined;
	const inputNorms = opened.norms?.map((norm) => norm / (scaled?.scales[0] ?? encoding.scale));
	const withNorms = (applied: ReturnType<typeof applyRelease>, norms: readonly number[]) => {
		const measured = { norms, survivors: opened.survivors, isNarrow: scaled !== undefined, inputNorms };
		return { ...applied, state: { ...applied.state, narrow: updateNarrowState(job, state, measured) } };
	};
	if (scaled === undefined)
		return withNorms(applyRelease(release), [
			normOf(decodedValues(sum.subarray(0, layout.update), encoding)),
		]);

	const decoded = decodeScaled(scaled, sum);
	if (decoded === undefined) return { state, metrics: {}, isDiscarded: true };
	// The metrics, weights and buffers return to their places in the full vector.
	sum.set(decoded.exact, layout.update);
	const norms = inputNorms?.map((norm) => norm * encoding.scale);
	const full = { sum: sum.subarray(0, plan.length), update: decoded.segments[0], norms };
	return withNorms(applyRelease({ ...release, ...full }), decoded.norms);
}
