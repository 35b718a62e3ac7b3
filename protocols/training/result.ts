/**
 * A round's result. Every participant computes it from the decided sum, and the next decision certifies it.
 */
import { z } from "zod";
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { hashFields } from "../../crypto/primitives/hash.ts";
import { participantRecordSchema } from "../../src/techniques/training/selection/history.ts";
import { hashBytes, peerId } from "../wire.ts";

export const roundResultSchema = z.strictObject({
	jobId: z.string().max(128),
	round: z.int().min(0),
	/** `void`: the sum is lost or worthless, or there is none; the model stays. */
	outcome: z.enum(["released", "void"]),
	/** Iteration of the decision whose session the sum is of. */
	attempt: z.int().min(0),
	/** Whose contributions are in the sum. */
	survivors: z.array(peerId).max(1024),
	/** SHA-256 of the common state (parameters and optimizer) after the round. */
	stateHash: hashBytes,
	/** Public randomness of the round. */
	beacon: hashBytes,
	/** The federation's key that gave it; absent where it is a hash of the survivors' opened seeds. */
	beaconKey: hashBytes.optional(),
	/** Aggregated, noised evaluation of the model the round started from; canonical numbers by name. */
	metrics: z.record(z.string().max(32), z.number()),
	/** Hash of the previous round's result; of the job's start for round 0. */
	previous: hashBytes,
	/** Who collected the sum, or led when there was to be none: first in line for the next one. */
	coordinator: peerId.optional(),
	/** In results of format 1: what ranked the coordinators of the next round's epoch. */
	election: z.strictObject({ seed: hashBytes, survivors: z.array(peerId).max(1024) }).optional(),
	/** Whoever was proven to have broken the rules so far, sorted; out of the job's sums for good. */
	excluded: z.array(peerId).max(1024).optional(),
	/**
	 * Whose vectors count for nothing in this round: survivors, in their order, with robustness in the clear;
	 * by reputation, sorted, those that were kept out of the sum.
	 */
	leftOut: z.array(peerId).max(1024).optional(),
	/** Of a job with a selection or buffered rounds: each participant's past, in the order in which they joined. */
	history: z.array(participantRecordSchema).max(1024).optional(),
	/** Of the job's start whose participants work on the next round; absent for the first one's. */
	generation: z.int().min(1).max(1024).optional(),
	/**
	 * Of a void round: whose contributions were in the sum that was lost, should anybody have it all the same. In a job
	 * without noise the next sum is over the same sites, or people decide (README, "After a lost sum").
	 */
	lost: z.array(peerId).max(1024).optional(),
});

export type RoundResult = z.infer<typeof roundResultSchema>;

/** Names a result: what the next round starts from. */
export function resultHash(content: RoundResult): Uint8Array {
	return hashFields("althing/round-result/1", encodeCanonical(content as never));
}
