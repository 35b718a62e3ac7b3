/** Fills in `aggregation.pipelined` for a new job with a large model. */

import { MIN_SCATTERED_LENGTH } from "#crypto/aggregation/fastSums.ts";
import { AlthingError } from "#crypto/error.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { Specification } from "#src/jobs/specification.ts";
import { parameterCount } from "#src/learning/model.ts";
import type { JobSpec } from "./jobSchema.ts";
import { resolveJobSpec } from "./jobSpec.ts";
import { modelFor } from "./modelChoice.ts";

/**
 * A signed job has the key only if it is true.
 * @param own the schema of the submitter's dataset
 */
export function withPipelining(spec: Specification, own: DatasetSchema | undefined): Specification {
	if (!isNetworkJob(spec)) return spec;
	const { pipelined = isLarge(spec, own), ...aggregation } = spec.aggregation;
	return { ...spec, aggregation: pipelined ? { ...aggregation, pipelined } : aggregation };
}

function isNetworkJob(spec: Specification): spec is Specification & JobSpec {
	return (
		spec.technique === "federated_learning" && "training" in spec && "updateNormBound" in spec.aggregation
	);
}

/** SCAFFOLD's vector is twice as long as its model. */
function isLarge(spec: JobSpec, own: DatasetSchema | undefined): boolean {
	try {
		const { model, data } = resolveJobSpec(spec, own);
		return 2 * parameterCount(modelFor(model, data.description, data.set)) >= MIN_SCATTERED_LENGTH;
	} catch (error) {
		// Planning refuses the job, in its own order of checks.
		if (error instanceof AlthingError) return false;
		throw error;
	}
}
