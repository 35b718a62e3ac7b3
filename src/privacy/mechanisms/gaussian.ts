/**
 * The discrete Gaussian mechanism (Canonne, Kamath, Steinke 2020), for integer vectors and for real vectors
 * rounded to a grid.
 */

import { addNoiseOnGrid, encodeToRing } from "../bulkEncoding.ts";
import type { EncodingPlan } from "../fixedPoint.ts";
import type { FillWords } from "../samplers/randomWords.ts";
import type { GaussianSampler } from "../samplers/tableGaussian.ts";
import { type Values, type Vector, valuesOf, whole } from "../values.ts";
import { currentRecorder, type Mechanism, runMechanismInto } from "./recording.ts";

/** A noise sampler with the L2 sensitivity that it was calibrated for. */
export interface GaussianNoise extends Pick<Mechanism, "name" | "sensitivity" | "isShare" | "pool"> {
	readonly sampler: GaussianSampler;
}

type Grid = Pick<EncodingPlan, "scale" | "coordinateBound">;

/**
 * Adds noise to integers in place.
 * @param words defaults to the system CSPRNG; tests pass a seeded source
 */
export function addGaussian(
	values: Int32Array | Float64Array,
	noise: GaussianNoise,
	words?: FillWords,
): void {
	runMechanismInto(
		values,
		declared(noise),
		() => values,
		() => {
			const samples = new Int32Array(values.length);
			noise.sampler.fill(samples, words);
			for (let i = 0; i < values.length; i++) values[i]! += samples[i]!;
			samples.fill(0);
		},
	);
}

/**
 * Encodes a real vector into `target` and adds noise, mod 2^modulusBits.
 * @param noise "none" only if the job's mechanism adds no noise at this step
 * @throws AlthingError as {@link encodeToRing}
 */
export function encodeWithGaussian(
	given: Vector | Values,
	encoding: Grid & Pick<EncodingPlan, "modulusBits">,
	noise: GaussianNoise | "none",
	target: Uint32Array,
): void {
	if (noise === "none") {
		encodeToRing(given, encoding, noise, target);
		return;
	}
	// Lazy values can be read only once, but a recorder needs a second pass.
	const values = "read" in given && currentRecorder() !== undefined ? valuesOf(whole(given)) : given;
	runMechanismInto(
		target,
		{ ...declared(noise), modulusBits: encoding.modulusBits },
		() => integersOf(values, encoding),
		() => encodeToRing(values, encoding, noise.sampler, target),
	);
}

/** Rounds a real vector to the grid, adds noise and scales back, in place. @throws AlthingError `privacy.not_finite` */
export function addGaussianOnGrid(values: Float64Array, grid: Grid, noise: GaussianNoise): void {
	runMechanismInto(
		values,
		declared(noise),
		() => integersOf(values, grid),
		() => addNoiseOnGrid(values, grid, noise.sampler),
	);
}

function declared({ sampler, ...noise }: GaussianNoise): Mechanism {
	return { ...noise, norm: "l2", parameter: sampler.sigma };
}

function integersOf(values: Vector | Values, { scale, coordinateBound }: Grid): Int32Array {
	const residues = new Uint32Array(values.length);
	encodeToRing(values, { scale, coordinateBound, modulusBits: 32 }, "none", residues);
	return new Int32Array(residues.buffer);
}
