/** What is decided on in one step of a list of sums: where it starts from, and which sum follows. */
import { z } from "zod";
import { hashFields } from "../../../crypto/primitives/hash.ts";
import { hashBytes } from "../../wire.ts";

export const sumValueSchema = z.strictObject({
	/** Names what the step starts from: by deciding on the next sum, members certify the outcome of the last. */
	from: hashBytes,
	/** None in a step that is given up, and where there is nothing left to sum. */
	sum: z
		.strictObject({
			/** Iteration in whose session the inputs were collected. */
			iteration: z.int().min(0).max(1_000_000),
			/** Hash of its proposal (proposal.ts). */
			proposalHash: hashBytes,
		})
		.optional(),
	/** The step has no sum, since its leaders brought none about: iteration whose leader proposed that. */
	givenUp: z.int().min(0).max(1_000_000).optional(),
	/** Later steps are worked on by other members: by those of this generation. Absent where they stay the same. */
	generation: z.int().min(1).max(1024).optional(),
	/** The federation's key that gives the step's beacon (decision 006); without one the members' opened seeds do. */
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

/** Whether a value has no field that its hash leaves out: any member could add one to a value that others voted for. */
export function isWellFormed({ sum, givenUp, generation, beaconKey }: SumValue): boolean {
	if (givenUp !== undefined) return sum === undefined && generation === undefined;
	return sum !== undefined || (generation === undefined && beaconKey === undefined);
}
