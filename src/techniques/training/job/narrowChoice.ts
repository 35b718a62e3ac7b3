/** `aggregation.narrowRing`: which jobs may sum their updates in a narrow ring. release/narrow/README.md describes it. */
import { AlthingError } from "#crypto/error.ts";
import { parameterCount } from "#src/learning/model.ts";
import { isAdditive } from "./additiveChoice.ts";
import type { ResolvedJobSpec } from "./jobSpec.ts";
import { modelFor } from "./modelChoice.ts";

/** The round of a smaller model is mostly delays, so fewer bytes would gain little. */
const MIN_PARAMETERS = 1_000_000;

/** Whether a job's model is large enough for the width of its ring to matter. */
export function hasLargeModel(spec: ResolvedJobSpec): boolean {
	if (isAdditive(spec)) return false;
	try {
		return parameterCount(modelFor(spec.model, spec.data.description, spec.data.set)) >= MIN_PARAMETERS;
	} catch (error) {
		// Planning refuses such a job, but its disclosure statement is still shown.
		if (error instanceof AlthingError) return false;
		throw error;
	}
}

export function mayNarrow(spec: ResolvedJobSpec): boolean {
	return findNarrowObstacle(spec) === undefined && hasLargeModel(spec);
}

/** Returns why a job keeps its full ring whatever its size, as a clause. */
export function findNarrowObstacle(spec: ResolvedJobSpec): string | undefined {
	const { aggregation, privacy, training, robustness, compression } = spec;
	const mode = robustness?.mode ?? "none";
	const isExact = privacy.mechanism === "none";
	const obstacles = [
		[aggregation.narrowRing === false, "the job sets aggregation.narrowRing to false"],
		[compression !== undefined, "the job sets its own compression"],
		[training.schedule !== "synchronous", `training.schedule ${training.schedule} needs the full ring`],
		[aggregation.cohortSize !== undefined, "the job summed over cohorts, which needed the full ring"],
		[privacy.mechanism === "site_gaussian", "site_gaussian needs the full ring"],
		[mode !== "none" && !(isExact && mode === "norm_bound"), `robustness.mode ${mode} needs the full ring`],
		[
			robustness?.mode === "norm_bound" && robustness.largestWeight !== undefined,
			"robustness.largestWeight needs the full ring",
		],
		[isExact && training.serverStep !== undefined, "the app's server code needs exact sums"],
		[
			isExact && training.optimizer !== "sgd",
			`training.optimizer ${training.optimizer} would amplify rounding errors`,
		],
		[isExact && spec.selection !== undefined, "the size of a sum varies too much with a selection"],
		[isExact && spec.personalization?.method === "clustered", "the sums of clusters vary too much in size"],
	] as const;
	return obstacles.find(([applies]) => applies)?.[1];
}
