/** The write-ahead state of a fast session. A member stores it encrypted before it votes. */
import { z } from "zod";
import { type ByteParts, joined } from "#crypto/encoding/byteParts.ts";
import { decodeCanonical, encodeCanonicalParts } from "#crypto/encoding/cbor.ts";
import { bytesUpTo, hashBytes } from "../../wire.ts";
import { unreadableHeld } from "../participant/heldSession.ts";
import { canonical } from "../wire/statements.ts";
import type { FastSecrets } from "./dealing.ts";
import { decodeFastMessage } from "./messages.ts";
import type { Proposed } from "./proposal.ts";

export interface HeldFastSession {
	readonly proposed: Proposed;
	/** The slices of the masked sum. */
	readonly slices: readonly Uint8Array[];
	readonly secrets: FastSecrets;
}

const anyBytes = bytesUpTo(Number.MAX_SAFE_INTEGER);
const heldSchema = z.strictObject({
	proposed: anyBytes,
	slices: z.array(anyBytes),
	selfSeed: hashBytes,
	openingKeys: z.array(hashBytes),
});

/** Encodes the state in parts, so that the masked sum is not copied. */
export function encodeHeldFast({ proposed, slices, secrets }: HeldFastSession): readonly Uint8Array[] {
	const { selfSeed, openingKeys } = secrets;
	return encodeCanonicalParts({
		proposed: canonical(proposed),
		slices: [...slices],
		selfSeed,
		openingKeys: [...openingKeys],
	});
}

/** @throws AlthingError `aggregation.bad_held_session`; the node then behaves as if its disk were lost */
export function decodeHeldFast(held: ByteParts): HeldFastSession {
	try {
		const encoded = joined(held);
		const { proposed, slices, ...secrets } = heldSchema.parse(decodeCanonical(encoded));
		return { proposed: decodeFastMessage(proposed) as Proposed, slices, secrets };
	} catch (cause) {
		throw unreadableHeld(cause);
	}
}
