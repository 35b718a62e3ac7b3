/**
 * Wire format and allowance of payloads that are sent ahead of their grant.
 *
 * They travel on the control stream, which is already open and has a wide window: an offer, the parts, and at once
 * the message that names the transfer. The first `aheadBytes` need no grant. If they are the whole payload, the offer
 * has no answer. Otherwise the grant returns while they are being sent.
 */
import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { offerSchema, read } from "./payloadFormat.ts";

/** Covers a round trip of 300 ms at 100 Mbit/s. */
const MAX_AHEAD_BYTES = 4 * 2 ** 20;
/** The maximum number of a peer's offers that neither their message nor a withdrawal has followed. */
export const MAX_OPEN_OFFERS = 8;

/** Returns one member's share of the memory that a node keeps for bytes without a grant. */
export function allowanceBytes(aheadMemoryBytes: number, members: number): number {
	return Math.min(MAX_AHEAD_BYTES, Math.floor(aheadMemoryBytes / Math.max(1, members - 1)));
}

const aheadOfferSchema = offerSchema
	.omit({ replyTo: true })
	.extend({ aheadBytes: z.number().int().nonnegative().max(MAX_AHEAD_BYTES) })
	.refine(({ aheadBytes, length }) => aheadBytes <= length);
export type AheadOffer = z.infer<typeof aheadOfferSchema>;

export const encodeAheadOffer = ({ transfer, length, sha256, aheadBytes }: AheadOffer): Uint8Array =>
	encodeCanonical({ transfer, length, sha256, aheadBytes });
export const readAheadOffer = (body: Uint8Array): AheadOffer => read(aheadOfferSchema, body, "offer");
