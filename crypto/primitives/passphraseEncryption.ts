/**
 * Passphrase-based encryption: Argon2id (RFC 9106, from node:crypto) derives an AES-256-GCM key.
 *
 * Format version 1, with big-endian integers: `ALTHSEAL` | version (1) | memory in KiB (4) | passes (4) |
 * lanes (1) | salt (16) | nonce (12) | ciphertext and tag | checksum (8). The header is authenticated as
 * associated data. The checksum is a truncated, unkeyed SHA-256 of all preceding bytes, and serves only to
 * distinguish a damaged file from a wrong passphrase.
 */
// Importing `argon2` by name would fail on an old Node.js before the package can say which version it needs.
import crypto from "node:crypto";
import { promisify } from "node:util";
import { equalBytes } from "../encoding/cbor.ts";
import { AlthingError } from "../error.ts";
import { open, seal } from "./aead.ts";
import { sha256 } from "./hash.ts";
import { randomBytes } from "./random.ts";

/** The Argon2id cost parameters. */
export interface PassphraseCost {
	readonly memoryKiB: number;
	readonly passes: number;
	readonly lanes: number;
}

/** 64 MiB, 3 passes, 4 lanes: the second recommendation of RFC 9106 section 4. */
export const PASSPHRASE_COST: PassphraseCost = { memoryKiB: 64 * 1024, passes: 3, lanes: 4 };

/** Fast but weak parameters. Tests must request them explicitly. */
export const WEAK_PASSPHRASE_COST_FOR_TESTS: PassphraseCost = { memoryKiB: 256, passes: 1, lanes: 1 };

/** A header that exceeds these limits is treated as a resource exhaustion attack. */
const MAX_COST: PassphraseCost = { memoryKiB: 1024 * 1024, passes: 16, lanes: 16 };

const MAGIC = new TextEncoder().encode("ALTHSEAL");
const VERSION = 1;
const SALT_AT = MAGIC.length + 10;
const NONCE_AT = SALT_AT + 16;
const HEADER_BYTES = NONCE_AT + 12;
const TAG_BYTES = 16;
const CHECKSUM_BYTES = 8;

/**
 * Encrypts `plaintext` under a passphrase, with a fresh salt and nonce.
 * @param passphrase not empty; text is NFC-normalized and encoded as UTF-8
 * @throws AlthingError `keystore.empty_passphrase` | `keystore.bad_cost`
 */
export async function sealWithPassphrase(
	passphrase: string | Uint8Array,
	plaintext: Uint8Array,
	parameters: PassphraseCost = PASSPHRASE_COST,
): Promise<Uint8Array> {
	if (!acceptable(parameters)) {
		throw new AlthingError("keystore.bad_cost", "The Argon2id parameters are out of range.", {
			...parameters,
		});
	}
	const header = new Uint8Array(HEADER_BYTES);
	header.set(MAGIC);
	const view = new DataView(header.buffer);
	view.setUint8(MAGIC.length, VERSION);
	view.setUint32(MAGIC.length + 1, parameters.memoryKiB);
	view.setUint32(MAGIC.length + 5, parameters.passes);
	view.setUint8(MAGIC.length + 9, parameters.lanes);
	header.set(randomBytes(HEADER_BYTES - SALT_AT), SALT_AT);
	const key = await deriveKeyFromPassphrase(passphrase, header.subarray(SALT_AT, NONCE_AT), parameters);
	const content = seal(key, header.subarray(NONCE_AT), plaintext, header);
	key.fill(0);
	return Uint8Array.from(Buffer.concat([header, content, checksumOf(header, content)]));
}

/**
 * Decrypts the output of {@link sealWithPassphrase}.
 * @throws AlthingError `keystore.wrong_passphrase`; `keystore.corrupt` for a damaged or foreign file, or
 *   excessive cost parameters; `keystore.empty_passphrase`
 */
export async function openWithPassphrase(
	passphrase: string | Uint8Array,
	sealed: Uint8Array,
): Promise<Uint8Array> {
	const { header, content } = splitSealed(sealed);
	const version = header[MAGIC.length];
	if (version !== VERSION) throw corrupt(`its format version ${version} is not known to this release`);
	const cost = costOf(header);
	if (!acceptable(cost)) throw corrupt("its header requests an unreasonable amount of memory or time");
	const key = await deriveKeyFromPassphrase(passphrase, header.subarray(SALT_AT, NONCE_AT), cost);
	try {
		return open(key, header.subarray(NONCE_AT), content, header);
	} catch (cause) {
		throw new AlthingError(
			"keystore.wrong_passphrase",
			"The passphrase does not unlock this keystore. Check the passphrase, and that the keystore belongs to this node.",
			{},
			{ cause },
		);
	} finally {
		key.fill(0);
	}
}

/**
 * Splits the output of {@link sealWithPassphrase} and verifies its checksum, which needs no passphrase.
 * @throws AlthingError `keystore.corrupt`
 */
export function splitSealed(sealed: Uint8Array): { header: Uint8Array; content: Uint8Array } {
	if (sealed.length < HEADER_BYTES + TAG_BYTES + CHECKSUM_BYTES) throw corrupt("it is too short");
	const header = sealed.slice(0, HEADER_BYTES);
	const content = sealed.subarray(HEADER_BYTES, sealed.length - CHECKSUM_BYTES);
	if (!equalBytes(header.subarray(0, MAGIC.length), MAGIC)) throw corrupt("it is not an encrypted keystore");
	if (!equalBytes(sealed.subarray(sealed.length - CHECKSUM_BYTES), checksumOf(header, content))) {
		throw corrupt("its checksum does not match");
	}
	return { header, content };
}

/**
 * Reads the cost parameters from the header. They are not authenticated until decryption.
 * @throws AlthingError `keystore.corrupt`
 */
export function costOf(sealed: Uint8Array): PassphraseCost {
	if (sealed.length < HEADER_BYTES) throw corrupt("it is too short");
	const view = new DataView(sealed.buffer, sealed.byteOffset);
	return {
		memoryKiB: view.getUint32(MAGIC.length + 1),
		passes: view.getUint32(MAGIC.length + 5),
		lanes: view.getUint8(MAGIC.length + 9),
	};
}

async function deriveKeyFromPassphrase(
	passphrase: string | Uint8Array,
	salt: Uint8Array,
	cost: PassphraseCost,
): Promise<Uint8Array> {
	const message =
		typeof passphrase === "string" ? new TextEncoder().encode(passphrase.normalize("NFC")) : passphrase;
	if (message.length === 0) {
		throw new AlthingError(
			"keystore.empty_passphrase",
			"The passphrase is empty. Enter at least one character.",
		);
	}
	const parameters = {
		message,
		nonce: salt,
		parallelism: cost.lanes,
		tagLength: 32,
		memory: cost.memoryKiB,
		passes: cost.passes,
	};
	return Uint8Array.from(await promisify(crypto.argon2)("argon2id", parameters));
}

function acceptable(cost: PassphraseCost): boolean {
	return (
		(Object.keys(MAX_COST) as (keyof PassphraseCost)[]).every(
			(name) =>
				Number.isInteger(cost[name]) &&
				cost[name] >= WEAK_PASSPHRASE_COST_FOR_TESTS[name] &&
				cost[name] <= MAX_COST[name],
		) && cost.memoryKiB >= 8 * cost.lanes
	);
}

function checksumOf(header: Uint8Array, content: Uint8Array): Uint8Array {
	return sha256(header, content).subarray(0, CHECKSUM_BYTES);
}

function corrupt(why: string): AlthingError {
	return new AlthingError(
		"keystore.corrupt",
		`The keystore cannot be read: ${why}. Restore it from a backup.`,
	);
}
