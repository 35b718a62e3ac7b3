/** The identifier by which operators approve or reject a decryption request. */
import { toHex } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { OpeningRequest } from "../../api/federation/decryption.ts";

/**
 * Identifies one member's request. `id` identifies only the file, and after a withdrawal could match another
 * member's request.
 */
export function requestIdOf({ id, asker }: Pick<OpeningRequest, "id" | "asker">): string {
	return toHex(hashFields("althing/opening-request/1", id, asker));
}
