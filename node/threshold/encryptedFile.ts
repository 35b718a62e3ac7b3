/**
 * The format of files encrypted to a federation. Anyone with the public key can write one, and t members are
 * needed to decrypt it.
 *
 *     "althing sealed 1\n"    magic string
 *     4 bytes                 header length, big-endian
 *     header                  canonical CBOR: a plaintext description and the key capsule
 *     chunks                  the concatenated files, encrypted (crypto/primitives/streamEncryption.ts)
 */
import { z } from "zod";
import { decodeCanonical, encodeCanonical, equalBytes } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { openStream, sealStream } from "../../crypto/primitives/streamEncryption.ts";
import { type Capsule, isCapsule, sealKey } from "../../crypto/threshold/encryption.ts";
import { capsuleSchema } from "../../protocols/threshold/requests/index.ts";

const MAGIC = new TextEncoder().encode("althing sealed 1\n");
const MAX_HEADING_BYTES = 64 * 1024;

/** A file name that is portable and cannot escape its folder. */
export const fileName = z
	.string()
	.regex(/^[\p{L}\p{N}_][\p{L}\p{N}._ ()+-]{0,127}$/u, "must be a plain file name of at most 128 characters");

const descriptionSchema = z.strictObject({
	format: z.literal("althing/sealed-files/1"),
	/** The id and public key of the recipient federation, in hex. */
	federationId: z.string().regex(/^[0-9a-f]{64}$/),
	key: z.string().regex(/^[0-9a-f]{64}$/),
	files: z
		.array(z.strictObject({ name: fileName, sizeBytes: z.int().min(0) }))
		.min(1)
		.max(64),
	sealedAt: z.iso.datetime(),
	/** A note for the operators who approve the decryption. */
	note: z.string().max(500).optional(),
});

const headingSchema = z.strictObject({
	description: z.instanceof(Uint8Array),
	capsule: capsuleSchema,
});

/** The public metadata of an encrypted file. Any change to it makes the file undecryptable. */
export type SealedDescription = z.infer<typeof descriptionSchema>;

export interface SealedHeading {
	readonly description: SealedDescription;
	/** The exact description bytes that the capsule is bound to. */
	readonly described: Uint8Array;
	readonly capsule: Capsule;
	/** Where the encrypted chunks begin. */
	readonly lengthBytes: number;
}

/**
 * Parses an encrypted file's description.
 * @throws AlthingError `seal.unreadable` if it is malformed
 */
export function readDescription(described: Uint8Array): SealedDescription {
	try {
		return descriptionSchema.parse(decodeCanonical(described, MAX_HEADING_BYTES));
	} catch (cause) {
		throw unreadable("its metadata is damaged, or was written by a newer release", cause);
	}
}

/**
 * Encrypts files and yields the output bytes.
 * @param content the concatenated files, in the description's order
 */
export async function* sealFiles(
	description: SealedDescription,
	publicKey: Uint8Array,
	content: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, void> {
	const described = encodeCanonical(descriptionSchema.parse(description) as never);
	const { key, capsule } = sealKey(publicKey, described);
	const heading = encodeCanonical({ description: described, capsule: { ...capsule } });
	const length = new Uint8Array(4);
	new DataView(length.buffer).setUint32(0, heading.length);
	yield Buffer.concat([MAGIC, length, heading]);
	yield* sealStream(key, content);
	key.fill(0);
}

/**
 * Parses and verifies the plaintext header.
 * @param beginning the first {@link HEADING_BYTES} of the file, or all of a shorter file
 * @throws AlthingError `seal.not_sealed` for another file type, `seal.unreadable` for a damaged file
 */
export function readHeading(beginning: Uint8Array): SealedHeading {
	if (!equalBytes(beginning.subarray(0, MAGIC.length), MAGIC)) {
		throw new AlthingError(
			"seal.not_sealed",
			"This file was not encrypted to a federation. Use `althing model encrypt` to create one.",
		);
	}
	const at = MAGIC.length + 4;
	const length =
		beginning.length < at
			? Number.POSITIVE_INFINITY
			: new DataView(beginning.buffer, beginning.byteOffset + MAGIC.length, 4).getUint32(0);
	if (beginning.length < at + length) throw unreadable("its header is truncated");
	let heading: z.infer<typeof headingSchema>;
	try {
		heading = headingSchema.parse(decodeCanonical(beginning.subarray(at, at + length), MAX_HEADING_BYTES));
	} catch (cause) {
		throw unreadable("its header is damaged", cause);
	}
	const description = readDescription(heading.description);
	const publicKey = Uint8Array.from(Buffer.from(description.key, "hex"));
	if (!isCapsule(publicKey, heading.description, heading.capsule))
		throw unreadable("its header was modified after encryption");
	return { description, described: heading.description, capsule: heading.capsule, lengthBytes: at + length };
}

/** The maximum size of a header. */
export const HEADING_BYTES = MAGIC.length + 4 + MAX_HEADING_BYTES;

/**
 * Decrypts the files, piece by piece.
 * @param chunks the bytes after the header
 * @throws AlthingError `crypto.not_authentic` if the data was modified or truncated; discard all earlier
 *   output
 */
export async function* openFiles(
	{ files }: Pick<SealedDescription, "files">,
	key: Uint8Array,
	chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<{ readonly file: number; readonly bytes: Uint8Array }, void, void> {
	let file = 0;
	let left = files[0]?.sizeBytes ?? 0;
	for await (const chunk of openStream(key, chunks)) {
		for (let at = 0; at < chunk.length;) {
			while (left === 0 && file < files.length - 1) left = files[++file]?.sizeBytes ?? 0;
			if (left === 0) throw unreadable("it contains more data than its header declares");
			const bytes = chunk.subarray(at, at + left);
			yield { file, bytes };
			at += bytes.length;
			left -= bytes.length;
		}
	}
	if (left > 0 || files.slice(file + 1).some(({ sizeBytes }) => sizeBytes > 0))
		throw unreadable("it contains less data than its header declares");
}

function unreadable(why: string, cause?: unknown): AlthingError {
	return new AlthingError("seal.unreadable", `This encrypted file cannot be read: ${why}.`, {}, { cause });
}
