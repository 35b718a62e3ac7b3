/** Plans the end of the aggregated vector, which holds the buffers. release/bufferMeans.ts describes it. */
import { AlthingError } from "#crypto/error.ts";
import type { TrainingPlan } from "./trainingPlan.ts";

export const FRACTION_BITS = 40;
/** For a weight times a value. */
export const INTEGER_BITS = 72;

/**
 * Adds the section to the plan of a job without noise.
 * @throws AlthingError `job.invalid` if the ring of a quantized job has no room
 */
export function withBufferSection(plan: TrainingPlan, count: number): TrainingPlan {
	const { encoding, participants, whole } = plan;
	let limbBits = encoding.modulusBits - 1;
	while (participants * (2 ** limbBits - 1) >= 2 ** (encoding.modulusBits - 1)) limbBits--;
	if (limbBits === 0)
		throw new AlthingError("job.invalid", "compression.bits leaves no room for model.buffers. Raise it.");

	const limbs = Math.ceil((INTEGER_BITS + FRACTION_BITS) / limbBits);
	const length = plan.length + whole.clusters * (1 + count) * limbs;
	const buffers = { count, first: plan.length, limbBits, limbs };
	return { ...plan, buffers, length, encoding: { ...encoding, length } };
}
