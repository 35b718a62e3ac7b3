/** Checks that a job's updates are long enough for the projections that `reputation` reveals. */

import { MIN_PROJECTED_COORDINATES, REVEALED_PROJECTIONS } from "#crypto/aggregation/leakageBound.ts";
import { AlthingError } from "#crypto/error.ts";
import { bufferCount } from "../job/bufferChoice.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { modelFor } from "../job/modelChoice.ts";
import { sharedParametersOf } from "../job/sharedParameters.ts";

/**
 * Refuses a job without noise whose projections could determine an update. An update has one value for each shared
 * parameter, because `reputation` excludes compression and control variates.
 * @throws AlthingError `job.invalid`, `job.model_mismatch`
 */
export function requireProjectionRoom(spec: ResolvedJobSpec): void {
	const mode = spec.robustness?.mode;
	if (mode !== "reputation" || spec.privacy.mechanism !== "none") return;
	const model = modelFor(spec.model, spec.data.description, spec.data.set);
	const { count } = sharedParametersOf(model, spec.personalization, bufferCount(spec));
	if (count >= MIN_PROJECTED_COORDINATES) return;
	throw new AlthingError(
		"job.invalid",
		`robustness.mode ${mode} cannot be used with a model this small: each attempt at a round reveals ${REVEALED_PROJECTIONS} projections of an update, which could determine its ${count} values. It requires at least ${MIN_PROJECTED_COORDINATES}. Use robustness.mode norm_bound, which reveals no projections, a larger model, or privacy.mechanism site_gaussian with training.algorithm fedavg.`,
		{ mode },
	);
}
