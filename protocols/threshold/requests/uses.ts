/** The operations that a member can request from the key's holders. */
import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { Purpose } from "#crypto/threshold/keyset.ts";
import { bytes, bytesUpTo, hashBytes } from "../../wire.ts";

/** A statement or a description has a few hundred bytes. */
export const MAX_SUBJECT_BYTES = 16 * 1024;

export const capsuleSchema = z.strictObject({ element: bytes(32), second: bytes(32), proof: bytes(64) });

export const keyUseSchema = z.discriminatedUnion("kind", [
	/** The federation's Ed25519 signature on a statement. */
	z.strictObject({ kind: z.literal("signature"), statement: bytesUpTo(MAX_SUBJECT_BYTES) }),
	/** The key of a file encrypted to the federation. */
	z.strictObject({
		kind: z.literal("opening"),
		description: bytesUpTo(MAX_SUBJECT_BYTES),
		capsule: capsuleSchema,
	}),
	/** The VRF value of a name. The occasion lets holders determine when it is due. */
	z.strictObject({ kind: z.literal("value"), name: hashBytes, occasion: bytesUpTo(1024) }),
]);

export type KeyUse = z.infer<typeof keyUseSchema>;

export const PURPOSE_OF: Readonly<Record<KeyUse["kind"], Purpose>> = {
	signature: "signing",
	opening: "sealing",
	value: "beacon",
};

/** Returns a request's 32-byte id, which does not depend on the requester. */
export function useIdOf(use: KeyUse): Uint8Array {
	const what = use.kind === "value" ? { kind: use.kind, name: use.name } : use;
	return hashFields("althing/threshold/use/1", encodeCanonical(what as never));
}
