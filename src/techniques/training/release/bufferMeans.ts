/**
 * The weighted mean of the participants' buffers (job/bufferChoice.ts), which ends the aggregated vector.
 *
 * A variance may be tiny or huge, and must not be clamped to the update's grid. Each value is therefore a wide fixed-point
 * number, cut into limbs whose sums fit the ring. For each global model, the section is [ weight | weight x buffers ].
 */

import { AlthingError } from "#crypto/error.ts";
import { integerPower } from "#src/learning/optimizer.ts";
import { fromRing, toRing } from "#src/privacy/fixedPoint.ts";
import { FRACTION_BITS, INTEGER_BITS } from "../plan/bufferSection.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";

const SCALE = 2 ** FRACTION_BITS;

/** A participant's buffers after local training. */
export interface LocalBuffers {
	readonly values: Float32Array;
	/** The index of the global model that was trained. */
	readonly cluster: number;
	/** A number of records, or 1 if weights are equal. */
	readonly weight: number;
}

/**
 * Writes a participant's buffers into its vector.
 * @throws AlthingError `learning.not_finite` if a value is too large for the sum
 */
export function putBuffers(
	{ buffers, encoding }: Pick<TrainingPlan, "buffers" | "encoding">,
	{ values, cluster, weight }: LocalBuffers,
	vector: Uint32Array,
): void {
	if (buffers === undefined) return;
	const { count, first, limbBits, limbs } = buffers;
	const base = integerPower(2, limbBits);

	const section = new Int32Array((1 + count) * limbs);
	for (const [index, value] of [1, ...values].entries()) {
		if (!(Math.abs(weight * value) < 2 ** INTEGER_BITS))
			throw new AlthingError(
				"learning.not_finite",
				"A buffer of the model, such as a running variance, is too large for the sum. Scale the inputs, or lower the learning rate. If the global model already contains such a value, it came from another participant.",
			);
		let rest = Math.round(weight * value * SCALE);
		for (let limb = 0; limb < limbs; limb++) {
			section[index * limbs + limb] = rest % base;
			rest = Math.trunc(rest / base);
		}
	}

	vector.set(toRing(section, encoding.modulusBits), first + cluster * section.length);
}

/**
 * Overwrites each global model's buffers with their mean. A model that no participant has trained keeps its own.
 * @param parameters of all global models
 * @param isJoint whether all models take the first one's step
 */
export function setBufferMeans(
	{ buffers, encoding, whole, parameterCount }: TrainingPlan,
	sum: Uint32Array,
	parameters: Float32Array,
	isJoint: boolean,
): void {
	if (buffers === undefined) return;
	const { count, first, limbBits, limbs } = buffers;
	const base = integerPower(2, limbBits);
	const sums = fromRing(sum.subarray(first), encoding.modulusBits);
	const totalAt = (index: number) =>
		sums.subarray(index * limbs, (index + 1) * limbs).reduceRight((total, limb) => total * base + limb, 0);

	for (let cluster = 0; cluster < whole.clusters; cluster++) {
		const from = (isJoint ? 0 : cluster) * (1 + count);
		const weight = totalAt(from);
		// Honest weights are whole numbers. With this floor, no sum gives a mean beyond float32.
		if (weight < SCALE) continue;
		const to = (cluster + 1) * parameterCount - count;
		for (let i = 0; i < count; i++) parameters[to + i] = totalAt(from + 1 + i) / weight;
	}
}
