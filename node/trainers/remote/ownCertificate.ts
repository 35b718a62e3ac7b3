/**
 * Generates the self-signed certificate that trainers pin. Node.js reads certificates but cannot write them, so this
 * file encodes the few fields of RFC 5280, section 4.1, in DER. The key and the signature come from node:crypto.
 */
import { generateKeyPairSync, sign, X509Certificate } from "node:crypto";
import { randomBytes } from "#crypto/primitives/random.ts";

/** The certificate's only name. It is independent of the node's address, which may change. RFC 6761 reserves `.invalid`. */
export const PINNED_NAME = "node.althing.invalid";

const TAG = {
	integer: 0x02,
	bits: 0x03,
	octets: 0x04,
	objectId: 0x06,
	text: 0x0c,
	utcTime: 0x17,
	generalizedTime: 0x18,
	sequence: 0x30,
	set: 0x31,
	dnsName: 0x82,
	version: 0xa0,
	extensions: 0xa3,
} as const;
const OBJECT_ID = {
	ecdsaWithSha256: "2a8648ce3d040302",
	commonName: "550403",
	subjectAltName: "551d11",
} as const;
const VERSION_3 = 2;

/** Returns a new P-256 private key and its certificate, as one PEM text. The certificate never expires. */
export function generateCertificate(): string {
	const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
	const algorithm = encode(TAG.sequence, encodeId("ecdsaWithSha256"));
	const commonName = encode(TAG.sequence, encodeId("commonName"), encode(TAG.text, Buffer.from(PINNED_NAME)));
	const name = encode(TAG.sequence, encode(TAG.set, commonName));
	const hostNames = encode(TAG.sequence, encode(TAG.dnsName, Buffer.from(PINNED_NAME)));
	const extension = encode(TAG.sequence, encodeId("subjectAltName"), encode(TAG.octets, hostNames));
	// A pin is trusted for as long as it is in the credentials, whatever the trainer's clock says.
	const validity = encode(
		TAG.sequence,
		encode(TAG.utcTime, Buffer.from("700101000000Z")),
		encode(TAG.generalizedTime, Buffer.from("99991231235959Z")),
	);

	const signed = encode(
		TAG.sequence,
		encode(TAG.version, encode(TAG.integer, Uint8Array.of(VERSION_3))),
		// The first byte keeps the serial number positive and its encoding minimal.
		encode(TAG.integer, Uint8Array.of(1), randomBytes(16)),
		algorithm,
		name,
		validity,
		name,
		publicKey.export({ type: "spki", format: "der" }),
		encode(TAG.extensions, encode(TAG.sequence, extension)),
	);
	const signature = encode(TAG.bits, Uint8Array.of(0), sign("sha256", signed, privateKey));
	const certificate = new X509Certificate(encode(TAG.sequence, signed, algorithm, signature));
	return `${certificate}${privateKey.export({ type: "pkcs8", format: "pem" })}`;
}

function encodeId(name: keyof typeof OBJECT_ID): Buffer {
	return encode(TAG.objectId, Buffer.from(OBJECT_ID[name], "hex"));
}

/** Encodes a value of less than 64 KiB. */
function encode(tag: number, ...parts: Uint8Array[]): Buffer {
	const content = Buffer.concat(parts);
	return Buffer.concat([Uint8Array.of(tag, ...encodeLength(content.length)), content]);
}

function encodeLength(length: number): number[] {
	if (length < 0x80) return [length];
	return length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
}
