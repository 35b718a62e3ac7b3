import { withNeutralGaps } from "./additiveChoice.ts";
import { withDefaultCalibration } from "./automaticChoice.ts";
import type { JobSpec } from "./jobSchema.ts";
import { withTightNoise } from "./privacyChoice.ts";

/**
 * Fills in the defaults of a new job that determine how its model is fitted and noised. The canary audit applies them
 * too, so that it tests what a new job would run.
 */
export function fillFittingDefaults<Spec extends JobSpec>(spec: Spec): Spec {
	return withTightNoise(withNeutralGaps(withDefaultCalibration(spec)));
}
