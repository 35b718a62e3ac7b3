/**
 * One participant's noisy vector in the final evaluation (finalEvaluation.ts). The plan proposes only the grid and the size
 * of the noise.
 */

import { toWide } from "#crypto/masking/wideRing.ts";
import { VALUE_STEPS } from "#src/privacy/kernel/cells.ts";
import { misuse } from "#src/privacy/kernel/custody.ts";
import { encodeCells } from "#src/privacy/kernel/encodeCells.ts";
import type { Noise } from "#src/privacy/kernel/noise.ts";
import type { CellSum } from "#src/privacy/kernel/sumCells.ts";
import {
	COARSE_STEP,
	type FinalEvaluationPlan,
	type NamedEvaluation,
	type Privacy,
} from "./finalEvaluation.ts";
import { LOSS_BOUND } from "./metrics.ts";
import { collectSums, encodeUncapped } from "./uncappedEvaluation.ts";

/** Rounding moves a coordinate by at most 1, and floating-point error by less than the rest. */
const ROUNDING = 1.25;

/**
 * Returns the vector of a plan with a quality tally.
 * @throws AlthingError `privacy.misuse`
 */
export function tallyContribution(
	privacy: Privacy,
	{ scale, sigmaLocal: sigma }: FinalEvaluationPlan,
	tally: CellSum,
	noise: Noise,
): Uint32Array {
	if (!isPrivate(privacy))
		return toWide(tally.totals.map((total) => Math.round((total / VALUE_STEPS) * scale)));
	if (privacy.unit === "client") throw misuse("a quality tally does not bound an organization");

	const grid = { scale, coordinateBound: Number.MAX_SAFE_INTEGER };
	const { integers, reads, l2 } = encodeCells(tally, grid, privacy.unit === "person");
	noise.add(integers, { ...mechanismOf(privacy), reads, sensitivity: l2, sigma });
	return toWide(integers);
}

/**
 * Returns the vector of a plan with three sums, which the engine or a trainer has bounded. Where organizations are
 * protected, each sends its means.
 * @param evaluation of the final model on the test set; its sums are unbounded if the plan is uncapped
 * @param lossBound the cap on each unit's loss that was applied
 */
export function finalContribution(
	privacy: Privacy,
	{ scale, isWide, named = [], sigmaLocal: sigma, uncapped }: FinalEvaluationPlan,
	evaluation: NamedEvaluation,
	noise: Noise,
	lossBound = LOSS_BOUND,
): Uint32Array {
	if (uncapped !== undefined) {
		if (isPrivate(privacy)) throw misuse("uncapped sums have no sensitivity");
		return Uint32Array.from(encodeUncapped(collectSums(evaluation), uncapped));
	}

	const { lossSum, correct, examples, namedSums = [] } = evaluation;
	const unit = isPrivate(privacy) && privacy.unit === "client" ? scale / Math.max(1, examples) : scale;
	const centered = named.map((_, i) => (namedSums[i] ?? 0) - examples / 2);
	const sums = [lossSum / lossBound, correct, examples - correct, ...centered].map((sum) => sum * unit);
	const steps = isWide ? [1] : [1, COARSE_STEP];
	const integers = Float64Array.from(steps.flatMap((step) => sums.map((sum) => Math.round(sum / step))));

	// A unit adds at most 1 to the first sum, splits 1 between the next two, and adds at most 1/2 to each other.
	const reach = Math.sqrt(2 + named.length / 4) * scale;
	const reaches = steps.map((step) => Math.abs(reach / step) + Math.sqrt(sums.length) * ROUNDING);
	if (sigma > 0)
		noise.add(integers, {
			...mechanismOf(privacy),
			reads: ["heldOut"],
			sensitivity: Math.hypot(...reaches),
			sigma,
		});
	return isWide ? toWide(integers) : Uint32Array.from(integers);
}

function isPrivate(privacy: Privacy): privacy is Extract<Privacy, { unit: string }> {
	return privacy.mechanism !== "none";
}

function mechanismOf({ mechanism }: Privacy): { readonly name: string; readonly isShare: boolean } {
	return { name: "final evaluation", isShare: mechanism === "distributed_gaussian" };
}
