/**
 * The fit of a boosted-splines model, as pure functions over secure sums. ../README.md describes the method.
 *
 *     let state = startFit(setting);
 *     while (planSum(setting, state)) state = advanceFit(setting, state, add(sites.map((site) => site.computeValues(state))));
 *     const { tested, final } = readResult(state);
 */
import { AlthingError } from "#crypto/error.ts";
import { estimateTreeSums } from "./boosting.ts";
import { CALIBRATION_PASSES } from "./calibration.ts";
import type { FitProgress, FitResult, FitSetting, FitSum } from "./contract.ts";
import { requireSupported } from "./limits.ts";
import { limitSize } from "./stage.ts";
import { findStage } from "./stages.ts";
import type { FitState } from "./state.ts";

/** No true total is larger, and products of a few such numbers are still finite. */
const MAX_TOTAL = 1e24;
/** The sums that the stages take on a typical table. */
const TYPICAL_SUMS = { survey: 10, smooth: 12, trees: 110 };

/** @throws AlthingError `job.model_mismatch` */
export function startFit(setting: FitSetting): FitState {
	requireSupported(setting);
	return { stage: "size", sums: 0 };
}

/**
 * Returns the next sum, or undefined if the fit is done. Its totals need a resolution of about 2^-40 of the span, as in
 * the 64-bit ring. Only the sums of a numeric label with extreme values can exceed their span.
 */
export function planSum(setting: FitSetting, state: FitState): FitSum | undefined {
	if (state.stage === "done") return undefined;
	return { name: `${state.stage} ${state.sums}`, ...findStage(state).plan(setting, state) };
}

/**
 * Returns the state after a sum. False totals give a useless model, but the fit still ends within its limits.
 * @throws AlthingError `training.too_few_records`, or `training.bad_state` if the totals are not those of the planned sum
 */
export function advanceFit(setting: FitSetting, state: FitState, totals: Float64Array): FitState {
	if (state.stage === "done" || totals.length !== planSum(setting, state)?.length)
		throw new AlthingError(
			"training.bad_state",
			"The aggregated sums do not match the current training step. Start the job again.",
		);
	const limited = new Float64Array(totals.length);
	for (let i = 0; i < totals.length; i++) limited[i] = limitSize(totals[i]!, MAX_TOTAL);
	return { ...findStage(state).advance(setting, state, limited), sums: state.sums + 1 };
}

export function readResult(state: FitState): FitResult | undefined {
	return state.stage === "done" ? { tested: state.tested, final: state.final, size: state.size } : undefined;
}

export function reportProgress(setting: FitSetting, state: FitState): FitProgress {
	const report = (phase: FitProgress["phase"], sumsLeft: number) => ({
		phase,
		sumsLeft,
	});
	const afterSmooth = TYPICAL_SUMS.trees + CALIBRATION_PASSES;
	switch (state.stage) {
		case "done":
			return report("done", 0);
		case "calibration":
			return report("calibration", CALIBRATION_PASSES - state.pass);
		case "trees":
			return report("trees", estimateTreeSums(setting, state) + CALIBRATION_PASSES);
		case "choice":
			return report("smooth", 1 + afterSmooth);
		case "smooth":
			return report("smooth", Math.max(2, TYPICAL_SUMS.smooth - state.pass) + afterSmooth);
		default:
			return report(
				"survey",
				Math.max(1, TYPICAL_SUMS.survey - state.sums) + TYPICAL_SUMS.smooth + afterSmooth,
			);
	}
}
