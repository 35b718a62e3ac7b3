/**
 * Encodes a real vector and adds noise in a single pass. Scaling, rounding and clamping match `encode` in
 * fixedPoint.ts exactly. Blocks fit the processor's cache, and the integers are never stored before noise is
 * added.
 */
import { AlthingError } from "../../crypto/error.ts";
import type { EncodingPlan } from "./fixedPoint.ts";
import type { FillWords } from "./samplers/randomWords.ts";
import type { GaussianSampler, VisitBlock } from "./samplers/tableGaussian.ts";
import { wasmNoise } from "./samplers/wasmNoise.ts";
import { type Values, type Vector, valuesOf } from "./values.ts";

/**
 * Sets target[i] = encode(values)[i] + noise, mod 2^modulusBits.
 * @param given any slice of the plan's vector, with the length of `target`; it is read once, in order
 * @param noise "none" only if the job's mechanism adds no noise at this step
 * @throws AlthingError `privacy.wrong_length`, or `privacy.not_finite` for a NaN or infinity, after zeroing
 *   `target`
 */
export function encodeToRing(
	given: Vector | Values,
	plan: Pick<EncodingPlan, "scale" | "coordinateBound" | "modulusBits">,
	noise: GaussianSampler | "none",
	target: Uint32Array,
	words?: FillWords,
): void {
	const values = "read" in given ? given : valuesOf(given);
	if (values.length !== target.length) {
		throw new AlthingError(
			"privacy.wrong_length",
			`The vector has ${values.length} coordinates, but its slice of the encoded vector has ${target.length}.`,
		);
	}
	const mask = plan.modulusBits === 32 ? -1 : 2 ** plan.modulusBits - 1;
	const visit: VisitBlock = (wasm, start, count) => {
		values.read(start, wasm.values.subarray(0, count));
		if (wasm.encode(count, plan.scale, plan.coordinateBound, mask) === 0) {
			target.fill(0);
			throw notFinite();
		}
		target.set(wasm.noise.subarray(0, count), start);
	};
	if (noise === "none") forEachSilentBlock(values.length, visit);
	else noise.forEachBlock(values.length, visit, words);
}

/**
 * Adds noise on an integer grid in place: values[i] = (encode(values)[i] + noise) / scale.
 * @throws AlthingError `privacy.not_finite` for a NaN or infinity, after zeroing the values
 */
export function addNoiseOnGrid(
	values: Float64Array,
	grid: Pick<EncodingPlan, "scale" | "coordinateBound">,
	sampler: GaussianSampler,
	words?: FillWords,
): void {
	sampler.forEachBlock(
		values.length,
		(wasm, start, count) => {
			wasm.values.set(values.subarray(start, start + count));
			if (wasm.encode(count, grid.scale, grid.coordinateBound, -1) === 0) {
				values.fill(0);
				throw notFinite();
			}
			// The scale is a power of two, so its reciprocal is exact.
			wasm.decode(count, 1 / grid.scale);
			values.set(wasm.values.subarray(0, count), start);
		},
		words,
	);
}

/** Visits blocks as a sampler does, but with zero noise. */
function forEachSilentBlock(length: number, visit: VisitBlock): void {
	const wasm = wasmNoise();
	const blockValues = wasm.noise.length;
	try {
		for (let start = 0; start < length; start += blockValues) {
			wasm.noise.fill(0);
			visit(wasm, start, Math.min(blockValues, length - start));
		}
	} finally {
		wasm.wipe();
	}
}

function notFinite(): AlthingError {
	return new AlthingError(
		"privacy.not_finite",
		"A coordinate of the vector to encode is not a finite number. Non-finite gradients must be replaced by zeros before they are summed.",
	);
}
