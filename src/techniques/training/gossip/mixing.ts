/** Gossip averaging with clipping: a step of bounded length toward each neighbor's model. */
import { AlthingError } from "#crypto/error.ts";
import { allFinite } from "#src/learning/finite.ts";

export interface Received {
	readonly weight: number;
	readonly parameters: Float32Array;
}

export interface Mixed {
	readonly parameters: Float32Array;
	/** The L2 distance to each neighbor's model before clipping, in the order received. */
	readonly distances: readonly number[];
}

/**
 * Computes x + sum of w_j clip(x_j - x, radius), which is the weighted average if no difference exceeds the
 * radius. A Byzantine neighbor moves the model by at most its weight times the radius (He, Karimireddy and
 * Jaggi, Byzantine-robust decentralized learning via self-centered clipping, 2022). An absent neighbor's
 * weight goes to this node's own model.
 * @param radius L2, > 0
 * @param buffers the number of last values that are averaged without clipping, and add nothing to a distance
 * @throws AlthingError `gossip.bad_model` if lengths differ or a value is not finite
 */
export function mix(own: Float32Array, received: readonly Received[], radius: number, buffers = 0): Mixed {
	const clipped = own.length - buffers;
	const sum = Float64Array.from(own);
	const distances: number[] = [];
	for (const { weight, parameters } of received) {
		if (parameters.length !== own.length || !allFinite(parameters))
			throw new AlthingError("gossip.bad_model", `The model must have ${own.length} finite parameters.`);
		let squares = 0;
		for (let i = 0; i < clipped; i++) {
			const difference = parameters[i]! - own[i]!;
			squares += difference * difference;
		}
		const distance = Math.sqrt(squares);
		distances.push(distance);
		const step = weight * (distance > radius ? radius / distance : 1);
		for (let i = 0; i < own.length; i++)
			sum[i]! += (i < clipped ? step : weight) * (parameters[i]! - own[i]!);
	}
	return { parameters: Float32Array.from(sum), distances };
}
