/**
 * Exports a signed statement as files that `openssl` or any Ed25519 library can verify. See
 * docs/how-to/membership-and-keys.md for the commands.
 */
import { createPublicKey } from "node:crypto";
import { fromHex } from "../../crypto/encoding/cbor.ts";
import type { FederationSignature } from "../api/federation/membership.ts";
import type { ModelArtifact } from "../api/jobs/models.ts";

/** DER header of an Ed25519 public key (RFC 8410). */
const SPKI_PREFIX = fromHex("302a300506032b6570032100");

/** Returns the statement, its 64-byte signature, and the federation's public key as files. */
export function signatureFiles({ statement, signature, publicKey }: FederationSignature): ModelArtifact[] {
	const spki = Buffer.concat([SPKI_PREFIX, fromHex(publicKey)]);
	const pem = createPublicKey({ key: spki, format: "der", type: "spki" }).export({
		format: "pem",
		type: "spki",
	});
	const text = (name: string, content: string) => ({
		name,
		mediaType: "text/plain; charset=utf-8",
		bytes: new TextEncoder().encode(content),
	});
	return [
		text("signed.txt", statement),
		{ name: "signed.txt.sig", mediaType: "application/octet-stream", bytes: fromHex(signature) },
		text("federation-key.pem", String(pem)),
	];
}
