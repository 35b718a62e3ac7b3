/** The plain encoder, against which the bulk encoder is tested. */
import { AlthingError } from "#crypto/error.ts";
import type { EncodingPlan } from "#src/privacy/fixedPoint.ts";

/**
 * Scales a vector, rounds it to nearest and clamps it to the plan's coordinate bound.
 * @throws AlthingError `privacy.wrong_length`, or `privacy.not_finite` for a NaN or infinity
 */
export function encode(values: Float64Array | Float32Array, plan: EncodingPlan): Int32Array {
	if (values.length !== plan.length) {
		throw new AlthingError(
			"privacy.wrong_length",
			`The vector has ${values.length} coordinates, but the plan expects ${plan.length}.`,
		);
	}
	const { scale, coordinateBound } = plan;
	const encoded = new Int32Array(values.length);
	for (let i = 0; i < values.length; i++) {
		const value = values[i]!;
		if (!Number.isFinite(value)) {
			throw new AlthingError(
				"privacy.not_finite",
				`Coordinate ${i} of the vector to encode is not a finite number. Non-finite gradients must be replaced by zeros before they are summed.`,
				{ coordinate: i },
			);
		}
		encoded[i] = Math.max(-coordinateBound, Math.min(coordinateBound, Math.round(value * scale)));
	}
	return encoded;
}
