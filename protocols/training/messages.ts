/** The wire messages between the participants of a training job. */
import { z } from "zod";
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { sumMessages } from "../aggregation/index.ts";
import { ACTIVITIES } from "../wait.ts";
import { decodeMessageOf, hashBytes } from "../wire.ts";
import { certifiedResultSchema } from "./certified.ts";
import { roundResultSchema } from "./result.ts";
import { MAX_STATE_PARTS, partCount } from "./stateParts.ts";

/** Largest encoded message; the network refuses larger ones too. */
const MAX_MESSAGE_BYTES = 1024 * 1024;

/** The last round that a message can name. */
export const MAX_ROUND = 1_000_000;

const round = z.int().min(0).max(MAX_ROUND);
const partIndex = z
	.int()
	.min(0)
	.max(MAX_STATE_PARTS - 1);

export const trainingMessageSchema = z.discriminatedUnion("kind", [
	/** A consensus or aggregation message for a round's sum. */
	z.strictObject({ kind: z.literal("sum"), round, message: z.discriminatedUnion("kind", [...sumMessages]) }),
	/** The sender's position: its current round, and the hash of the result that the round starts from. */
	z.strictObject({
		kind: z.literal("status"),
		round,
		from: hashBytes,
		/** Whether the receiver should reply with its own position. */
		asks: z.boolean(),
	}),
	/** The sender is busy, or waits as the leader (patience.ts). */
	z.strictObject({ kind: z.literal("working"), activity: z.enum([...ACTIVITIES, "waiting"]) }),
	/** The released result that the sender computed for a round (resultComparison.ts). */
	z.strictObject({
		kind: z.literal("result"),
		round,
		hash: hashBytes,
		/** The hash of what the round's decision fixes: the previous result, the attempt and the survivors. */
		basis: hashBytes,
		/** Whether the receiver should reply with its own result. */
		asks: z.boolean(),
	}),
	/** The last certified result, for a peer that is behind. */
	z.strictObject({ kind: z.literal("certified"), result: certifiedResultSchema }),
	/** Asks for the result with this hash and for the state after it. */
	z.strictObject({ kind: z.literal("state_request"), hash: hashBytes }),
	/** The reply to a state request. The blob is the state whose hash the content names. */
	z.strictObject({ kind: z.literal("state"), content: roundResultSchema }),
	/** The reply instead if the state has several parts, to a peer with `state-parts`. It lists each part's SHA-256. */
	z
		.strictObject({
			kind: z.literal("state_offer"),
			content: roundResultSchema,
			sizeBytes: z.int().min(1),
			parts: z.array(hashBytes).max(MAX_STATE_PARTS),
		})
		.refine(({ sizeBytes, parts }) => parts.length === partCount(sizeBytes)),
	/** Asks the sender of an offer for one part of the state after the result with this hash. */
	z.strictObject({ kind: z.literal("state_part_request"), hash: hashBytes, index: partIndex }),
	/** The blob is that part. */
	z.strictObject({ kind: z.literal("state_part"), hash: hashBytes, index: partIndex }),
]);

export type TrainingMessage = z.infer<typeof trainingMessageSchema>;

/** Canonical CBOR of a message. */
export function encodeTrainingMessage(message: TrainingMessage): Uint8Array {
	return encodeCanonical(message as never);
}

/** @throws AlthingError `training.malformed` if the bytes are not a message of this protocol */
export function decodeTrainingMessage(encoded: Uint8Array): TrainingMessage {
	return decodeMessageOf("training", trainingMessageSchema, encoded, MAX_MESSAGE_BYTES);
}
