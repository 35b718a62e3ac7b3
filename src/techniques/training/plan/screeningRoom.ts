/** Whether a job's updates are long enough for what its robustness tells of each (src/techniques/training/robustness/leakageBound.ts). */
import { AlthingError } from "../../../../crypto/error.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { modelFor } from "../job/modelChoice.ts";
import { sharedParametersOf } from "../job/sharedParameters.ts";
import { leakageBound, leastScreenedCoordinates } from "../robustness/leakageBound.ts";
import { planCompression } from "./compressionPlan.ts";
import { updateLayoutOf } from "./updateLayout.ts";

/**
 * Values of an update that others do not know: those that are sent, and no more than there are shared parameters,
 * since a control variate's change follows from its update.
 * @throws AlthingError `job.model_mismatch`, `job.invalid`
 */
function unknownsOf(spec: ResolvedJobSpec): number {
	const model = modelFor(spec.model, spec.data.description, spec.data.set);
	const { count } = sharedParametersOf(model, spec.personalization);
	if (spec.compression === undefined) return count;
	return Math.min(count, planCompression(spec.compression, updateLayoutOf(spec, count).length).values);
}

/**
 * Refuses a job whose robustness is made of numbers of every update, where these could give updates away and no noise of
 * a site's own protects them.
 * @param participants of a round
 * @throws AlthingError `job.invalid`, `job.model_mismatch`
 */
export function requireScreeningRoom(spec: ResolvedJobSpec, participants: number): void {
	const mode = spec.robustness?.mode;
	const screened = { reputation: mode === "reputation", compared: mode === "strict" ? participants : 0 };
	const least = leastScreenedCoordinates(screened);
	if (least === 0 || spec.privacy.mechanism !== "none") return;
	const unknowns = unknownsOf(spec);
	if (unknowns >= least) return;
	throw new AlthingError(
		"job.invalid",
		`robustness.mode ${mode} is not for so small a model: an update of this job has ${unknowns} values, and everybody would be told ${leakageBound(screened)} numbers of it in each attempt of a round, which could give it away; it needs ${least} values. Use robustness.mode norm_bound, which tells none, take a larger model, or have each site protect its own update (privacy.mechanism site_gaussian)`,
		{ mode, participants },
	);
}
