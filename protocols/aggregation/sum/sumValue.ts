/** The value that consensus decides in each step: the starting state and the sum that follows it. */
import { z } from "zod";
import { hashFields } from "#crypto/primitives/hash.ts";
import { hashBytes } from "../../wire.ts";

export const sumValueSchema = z.strictObject({
	/** The hash of the starting state. Deciding the next sum certifies the previous outcome. */
	from: hashBytes,
	/** Absent if the step is abandoned or nothing is left to sum. */
	sum: z
		.strictObject({
			/** Iteration in whose session the inputs were collected. */
			iteration: z.int().min(0).max(1_000_000),
			/** The hash of the session's proposal (proposal.ts). */
			proposalHash: hashBytes,
		})
		.optional(),
	/** Set if the step was abandoned without a sum: the iteration that proposed this. */
	givenUp: z.int().min(0).max(1_000_000).optional(),
	/** The membership generation for later steps. Absent if membership is unchanged. */
	generation: z.int().min(1).max(1024).optional(),
	/**
	 * The federation key that produces the step's beacon (decision 006). Without a key, the beacon comes from
	 * the members' opened seeds.
	 */
	beaconKey: hashBytes.optional(),
});

export type SumValue = z.infer<typeof sumValueSchema>;

/** The 32 bytes that are voted on. They cover every field of a value that {@link isWellFormed}. */
export function valueHash({ from, sum, givenUp, generation, beaconKey }: SumValue): Uint8Array {
	const key = beaconKey === undefined ? [] : [beaconKey];
	if (givenUp !== undefined) return hashFields("althing/step-given-up/1", from, givenUp, ...key);
	if (sum === undefined) return hashFields("althing/step/1", from);
	const next = generation === undefined ? [] : [generation];
	return hashFields("althing/step/1", from, sum.iteration, sum.proposalHash, ...next, ...key);
}

/**
 * Whether the value's hash covers all of its fields. Otherwise any member could add a field to a value that
 * others voted for.
 */
export function isWellFormed({ sum, givenUp, generation, beaconKey }: SumValue): boolean {
	if (givenUp !== undefined) return sum === undefined && generation === undefined;
	return sum !== undefined || (generation === undefined && beaconKey === undefined);
}
