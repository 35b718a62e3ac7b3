/** One round's compression. Every node derives the same one from the job's beacon and the round number. */
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { rotate, rotateBack } from "#src/learning/compression/rotation.ts";
import { gatherCoordinates, sharedCoordinates } from "#src/learning/compression/sharedCoordinates.ts";
import type { CompressionPlan } from "../plan/compressionPlan.ts";
import type { CompressionState } from "./compressionState.ts";

/** @throws AlthingError `training.bad_state` if the state belongs to another job */
export function roundCompression(
	plan: CompressionPlan,
	state: CompressionState | undefined,
	round: number,
): RoundCompression {
	if (state !== undefined) return new RoundCompression(plan, state, round);
	throw new AlthingError(
		"training.bad_state",
		"The state of this job lacks its compression seed. Fetch the state again from a peer.",
	);
}

export class RoundCompression {
	readonly #plan: CompressionPlan;
	readonly #rotationSeed: Uint8Array;
	/** The coordinates that are sent; undefined if all are. */
	readonly #coordinates: Uint32Array | undefined;

	constructor(plan: CompressionPlan, { seed }: CompressionState, round: number) {
		const { parameters, values } = plan;
		this.#plan = plan;
		this.#rotationSeed = hashFields("althing/compression-rotation/1", seed, round);
		if (values < parameters) {
			this.#coordinates = sharedCoordinates({
				seed32: hashFields("althing/compression-coordinates/1", seed, round),
				length: parameters,
				count: values,
			});
		}
	}

	/** Returns the coordinates of an update that are sent. Their L2 norm is at most the update's. */
	reduce(update: Float64Array): Float64Array {
		return this.#coordinates === undefined ? update : gatherCoordinates(update, this.#coordinates);
	}

	/** Returns the remainder: the update with zeros at the coordinates that are sent. */
	unsent(update: Float64Array): Float32Array {
		const rest = Float32Array.from(update);
		for (const coordinate of this.#coordinates ?? rest.keys()) rest[coordinate] = 0;
		return rest;
	}

	/**
	 * Rotates the values in place, as the last step before rounding. Anything appended to the update is rotated
	 * too.
	 */
	spread(values: Float64Array): void {
		if (this.#plan.rotated) rotate(values, this.#rotationSeed);
	}

	/** Undoes {@link spread}. */
	gatherBack(values: Float64Array): void {
		if (this.#plan.rotated) rotateBack(values, this.#rotationSeed);
	}

	/**
	 * Expands the mean of the values that were sent to a full update, bit-identically at every node. Without error
	 * feedback the values are scaled up, so that the update is unbiased.
	 */
	restore(mean: Float64Array): Float64Array {
		const { parameters, values, errorFeedback } = this.#plan;
		const update = new Float64Array(parameters);
		const coordinates = this.#coordinates;
		const factor = errorFeedback ? 1 : parameters / values;
		if (coordinates === undefined) update.set(mean);
		else for (let i = 0; i < coordinates.length; i++) update[coordinates[i]!] = mean[i]! * factor;
		return update;
	}
}
