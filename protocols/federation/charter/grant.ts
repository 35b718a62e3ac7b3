/**
 * A member's grant of its seat to a new key. It is the only thing that a key from a backup ever signs, because that key
 * may have voted since the backup was taken.
 */
import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { type PeerId, type SigningKey, verifySignature } from "#crypto/primitives/identity.ts";
import { peerId, signatureBytes } from "../../wire.ts";

export const grantSchema = z.strictObject({
	predecessor: peerId,
	/** The version that admitted the predecessor, so that a grant never applies to a later membership. */
	joinedVersion: z.int().min(1),
	signature: signatureBytes,
});

export type Grant = z.infer<typeof grantSchema>;

interface Recipient {
	readonly federationId: string;
	readonly successor: PeerId;
}

export function signGrant(predecessor: SigningKey, joinedVersion: number, to: Recipient): Grant {
	const unsigned = { predecessor: predecessor.peer, joinedVersion };
	return { ...unsigned, signature: predecessor.sign(grantBytes(unsigned, to)) };
}

export function verifyGrant(grant: Grant, to: Recipient): boolean {
	return verifySignature(grant.predecessor, grantBytes(grant, to), grant.signature);
}

function grantBytes({ predecessor, joinedVersion }: Omit<Grant, "signature">, to: Recipient): Uint8Array {
	return encodeCanonical(["althing/grant/1", to.federationId, predecessor, joinedVersion, to.successor]);
}
