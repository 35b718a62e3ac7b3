/** The wire messages of the offer exchange. */
import { z } from "zod";
import { bytesUpTo, decodeMessageOf, hashBytes } from "../wire.ts";
import { MAX_LIST_BYTES } from "./offerList.ts";

const MAX_MESSAGE_BYTES = MAX_LIST_BYTES + 256;

/** Names one request: `run` differs after each restart of the asker, and `serial` counts the requests of a run. */
const request = z.strictObject({ run: z.int().min(0), serial: z.int().min(0) });

export const offerMessageSchema = z.discriminatedUnion("kind", [
	/** The sender's offers may differ from those that the receiver holds. */
	z.strictObject({ kind: z.literal("changed") }),
	/** `held` is the SHA-256 hash of the receiver's list that the sender already has. */
	z.strictObject({ kind: z.literal("ask"), request, held: hashBytes.optional() }),
	/** `list` is absent if the asker holds it. It stays encoded, so that an unwanted one is dropped unread. */
	z.strictObject({ kind: z.literal("answer"), request, list: bytesUpTo(MAX_LIST_BYTES).optional() }),
]);

export type OfferMessage = z.infer<typeof offerMessageSchema>;

/** @throws AlthingError `offers.malformed` */
export function decodeOfferMessage(encoded: Uint8Array): OfferMessage {
	return decodeMessageOf("offers", offerMessageSchema, encoded, MAX_MESSAGE_BYTES);
}
