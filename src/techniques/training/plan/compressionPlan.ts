/**
 * The plan of a job's compression: how many values carry an update, and how they share one ring with the
 * metrics and weights.
 */

import { AlthingError } from "#crypto/error.ts";
import { MAX_MODULUS_BITS, MIN_MODULUS_BITS } from "#crypto/masking/ringPacking.ts";
import { largestProjectedNorm } from "#crypto/masking/signProjection.ts";
import { MAX_COORDINATES } from "#src/learning/compression/sharedCoordinates.ts";
import type { EncodingPlan } from "#src/privacy/fixedPoint.ts";
import type { CompressionChoice } from "../job/compressionChoice.ts";

export interface CompressionPlan {
	/** The length of an uncompressed update. */
	readonly parameters: number;
	/** The number of values that are sent. */
	readonly values: number;
	readonly rotated: boolean;
	/**
	 * Whether participants keep what they do not send. Otherwise the sent coordinates are scaled up, so that
	 * the mean is unbiased.
	 */
	readonly errorFeedback: boolean;
	/** The record count that corresponds to a weight of 1; undefined if weights are as without compression. */
	readonly largestWeight?: number;
}

/**
 * How the three evaluation metrics and the weight are packed into the vector.
 * - `copies`: each metric is repeated, so that no coordinate needs more range than the update. The noise and
 *   sensitivity of the sum both grow with the square root of the copies.
 * - `limbs`: each 32-bit value is split into limbs that add up without carry. This is exact, and is used for
 *   metrics that are public or have the participant's own noise.
 */
export type MetricPlan =
	| { readonly kind: "copies"; readonly copies: number }
	| {
			readonly kind: "limbs";
			readonly encoding: EncodingPlan;
			readonly limbBits: number;
			readonly limbs: number;
	  };

/**
 * The range of a rotated coordinate in standard deviations. A normal distribution has 2.6e-12 of its mass
 * beyond it.
 */
const ROTATED_DEVIATIONS = 7;

/** @throws AlthingError `job.invalid` for a model that is too large */
export function planCompression(choice: CompressionChoice, parameters: number): CompressionPlan {
	const { share = 1, count, rotation, errorFeedback, sketch, largestWeight } = choice;
	if (parameters >= MAX_COORDINATES)
		throw new AlthingError(
			"job.invalid",
			`compression supports models with fewer than ${MAX_COORDINATES} parameters.`,
		);
	// A stored job with a sketch is planned only to be shown, and all its coordinates might not fit the ring.
	const asked = sketch ? sketch.rows * sketch.columns : (count ?? Math.ceil(share * parameters));
	return {
		parameters,
		values: Math.min(parameters, Math.max(1, asked)),
		rotated: rotation === "hadamard",
		errorFeedback,
		...(largestWeight === undefined ? {} : { largestWeight }),
	};
}

/**
 * Returns the bound that a rotated vector's coordinates are clamped to, relative to its norm; 1 without
 * rotation.
 */
export function rangeOfCoordinates({ values, rotated }: CompressionPlan): number {
	return rotated ? Math.min(1, ROTATED_DEVIATIONS / Math.sqrt(values)) : 1;
}

/**
 * Plans the quantization of updates without distributed noise. It uses the smallest ring in which the sum
 * cannot wrap (m >= b + log2 n), and as many levels as fit.
 * @param bits b, the bits of one participant's value
 * @param normBound the L2 bound on one participant's vector
 * @param screened whether inputs are validated; the ring must then fit projections of a whole vector
 */
export function planQuantization(
	compression: CompressionPlan,
	bits: number,
	normBound: number,
	participants: number,
	screened: boolean,
): EncodingPlan {
	const { values } = compression;
	const range = rangeOfCoordinates(compression);
	/** Returns the largest absolute value that a coordinate may have in a ring. */
	const roomIn = (modulusBits: number): number => {
		const summed = Math.floor((2 ** (modulusBits - 1) - 1) / participants);
		if (!screened) return summed;
		const norm = largestProjectedNorm(modulusBits) * (1 - 2 ** -10) - Math.sqrt(values);
		return Math.min(summed, Math.floor(norm * range));
	};
	let modulusBits = MIN_MODULUS_BITS;
	while (modulusBits < MAX_MODULUS_BITS && roomIn(modulusBits) < 2 ** (bits - 1) - 1) modulusBits++;
	const coordinateBound = roomIn(modulusBits);
	if (coordinateBound < 2 ** (bits - 1) - 1)
		throw new AlthingError(
			"job.invalid",
			`compression.bits ${bits} does not fit a ring of ${MAX_MODULUS_BITS} bits with ${values} values and ${participants} participants. Use fewer bits.`,
			{ bits, values, participants },
		);
	const scale = coordinateBound / (normBound * range);
	return {
		length: compression.values,
		scale,
		modulusBits,
		coordinateBound,
		sensitivity: normBound * scale + Math.sqrt(compression.values),
		wrapProbability: 0,
	};
}

/** Splits 32-bit metrics into the largest limbs whose sum over all participants fits the ring. */
export function planLimbs(encoding: EncodingPlan, modulusBits: number, participants: number): MetricPlan {
	let limbBits = modulusBits;
	while (participants * (2 ** limbBits - 1) >= 2 ** modulusBits) limbBits--;
	return { kind: "limbs", encoding, limbBits, limbs: Math.ceil(MAX_MODULUS_BITS / limbBits) };
}

/** Returns the part of the plan that enters the plan's hash. */
export function hashedCompression(compression: CompressionPlan, figures: MetricPlan) {
	return {
		compression: { ...compression },
		figures: figures.kind === "copies" ? { ...figures } : { ...figures, encoding: { ...figures.encoding } },
	};
}

/** Returns the number of coordinates per metric. */
export function coordinatesPerMetric(figures: MetricPlan): number {
	return figures.kind === "copies" ? figures.copies : figures.limbs;
}
