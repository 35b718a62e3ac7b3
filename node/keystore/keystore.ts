/**
 * The keystore: one passphrase-encrypted file that holds the node's identity seed and the store's master key.
 *
 *     const keystore = await createKeystore({ directory, passphrase });
 *     keystore.identitySeed, keystore.storeKey, keystore.peer
 */
import { lstat, readFile } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { AlthingError, hasCode } from "../../crypto/error.ts";
import { generateIdentitySeed, type PeerId, signingKeyFromSeed } from "../../crypto/primitives/identity.ts";
import {
	openWithPassphrase,
	PASSPHRASE_COST,
	type PassphraseCost,
	sealWithPassphrase,
} from "../../crypto/primitives/passphraseEncryption.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { quotePath } from "../../src/shell.ts";
import { CONFIG_FILE } from "../api/paths.ts";
import { defineDataFile } from "../api/restoreRules.ts";
import { exists } from "../files.ts";
import { hasRunBefore } from "../lifecycle/dataDirectory.ts";
import { asOwnerOf } from "../lifecycle/directoryOwner.ts";
import { explainDiskFailure } from "../lifecycle/diskFailure.ts";
import { acquireInstanceLock } from "../lifecycle/instanceLock.ts";
import { createFolder, replaceFile } from "../store/durableFiles.ts";
import { refuseOpenToOthers } from "./permissions.ts";

export interface Keystore {
	/** 32-byte Ed25519 seed. */
	readonly identitySeed: Uint8Array;
	/** 32-byte master key of the store. */
	readonly storeKey: Uint8Array;
	/** The peer id that belongs to the seed. */
	readonly peer: PeerId;
}

export const KEYSTORE_FILE = defineDataFile("keystore", {
	subject: "Identity",
	advice:
		"The node has a new peer id. When it rejoins, every `althing budget limit` on its former peer id applies to the new one, including what was already spent. Other members' standing approvals do not carry over.",
});
const CHANGE_LOCK = defineDataFile("keystore.lock", "discard");

const secret32 = z.instanceof(Uint8Array).refine((bytes) => bytes.length === 32, "32 bytes");
const contentSchema = z.strictObject({
	version: z.literal(1),
	identitySeed: secret32,
	storeKey: secret32,
});

/**
 * Generates new secrets and stores them encrypted in `directory` (mode 0700, file mode 0600).
 * @param options.storeKey the key of an existing store; a new one by default
 * @param options.cost Argon2id parameters; defaults to those for daemons
 * @throws AlthingError `keystore.exists`, because replacing a keystore would lose the identity
 */
export async function createKeystore(options: {
	directory: string;
	passphrase: string;
	storeKey?: Uint8Array;
	cost?: PassphraseCost;
}): Promise<Keystore> {
	const path = join(options.directory, KEYSTORE_FILE);
	await createFolder(options.directory);
	await refuseOpenToOthers(options.directory);
	if (await exists(path).catch((cause) => Promise.reject(unreadable(path, cause)))) {
		throw new AlthingError(
			"keystore.exists",
			`${options.directory} already contains a keystore. Replacing it would destroy the node's identity. For a new node, choose another directory with --data-dir. To keep this node, put back its ${CONFIG_FILE} or write a new one, and run \`althing start\`.`,
			{ file: path },
		);
	}
	const identitySeed = generateIdentitySeed();
	const storeKey = options.storeKey ?? randomBytes(32);
	const content = encodeCanonical({ version: 1, identitySeed, storeKey });
	await writeWhole(options.directory, await sealWithPassphrase(options.passphrase, content, options.cost));
	content.fill(0);
	return { identitySeed, storeKey, peer: signingKeyFromSeed(identitySeed).peer };
}

/**
 * Opens the keystore in `directory`.
 * Throws `keystore.missing`, `keystore.permissions` (others may read file or directory),
 * `keystore.wrong_passphrase`, `keystore.corrupt`.
 */
export async function openKeystore(options: { directory: string; passphrase: string }): Promise<Keystore> {
	const path = join(options.directory, KEYSTORE_FILE);
	let sealed: Uint8Array;
	try {
		sealed = await readFile(path);
	} catch (cause) {
		if ((cause as NodeJS.ErrnoException).code !== "ENOENT") throw unreadable(path, cause);
		throw new AlthingError(
			"keystore.missing",
			`There is no keystore in ${options.directory}. ${await suggestKeystore(options.directory)}`,
			{ file: path },
			{ cause },
		);
	}
	await refuseOpenToOthers(options.directory);
	await refuseOpenToOthers(path);
	return unsealed(path, sealed, options.passphrase);
}

async function suggestKeystore(directory: string): Promise<string> {
	if (await hasRunBefore(directory))
		return 'This node has run before, so put back your copy of the keystore. Without a copy, the organization\'s identity is lost: follow "Restore after losing a disk" in docs/how-to/backup-and-upgrade.md.';
	// `althing init` refuses a directory that already has a configuration.
	return (await exists(join(directory, CONFIG_FILE)))
		? `Create one and start the node with: althing start --init --data-dir ${quotePath(directory)}`
		: `Create one with: althing init --data-dir ${quotePath(directory)}`;
}

/**
 * Opens the keystore of a backup, whose owner and modes depend on the medium and on who copied it.
 * @throws AlthingError `keystore.unreadable`, `keystore.wrong_passphrase`, `keystore.corrupt`
 */
export async function unsealKeystore(path: string, passphrase: string): Promise<Keystore> {
	const sealed = await readFile(path).catch((cause: unknown) => Promise.reject(unreadable(path, cause)));
	return unsealed(path, sealed, passphrase);
}

async function unsealed(path: string, sealed: Uint8Array, passphrase: string): Promise<Keystore> {
	const content = await openWithPassphrase(passphrase, sealed);
	try {
		const parsed = contentSchema.safeParse(decodeCanonical(content));
		if (!parsed.success) throw new Error("unknown content");
		const { identitySeed, storeKey } = parsed.data;
		return { identitySeed, storeKey, peer: signingKeyFromSeed(identitySeed).peer };
	} catch {
		// Omit the cause, because a decoding error may quote its input.
		throw new AlthingError(
			"keystore.corrupt",
			`The keystore ${path} was decrypted, but this release does not recognize its contents. Restore it from a backup or use the release that wrote it.`,
			{ file: path },
		);
	} finally {
		content.fill(0);
	}
}

/**
 * Atomically re-encrypts the keystore under a new passphrase. The keys stay the same, so a running node is unaffected.
 * @throws AlthingError `keystore.same_passphrase`, `keystore.linked`, `keystore.busy`, `keystore.write_failed`, or as
 *   {@link openKeystore}
 */
export function changePassphrase(options: PassphraseChange): Promise<void> {
	return asOwnerOf(options.directory, (directory) => sealAgain({ ...options, directory }));
}

interface PassphraseChange {
	directory: string;
	passphrase: string;
	newPassphrase: string;
	cost?: PassphraseCost;
}

async function sealAgain(options: PassphraseChange): Promise<void> {
	const { directory } = options;
	const { identitySeed, storeKey } = await openKeystore(options);
	if ((await lstat(join(directory, KEYSTORE_FILE))).isSymbolicLink())
		throw new AlthingError(
			"keystore.linked",
			`The keystore in ${directory} is a link, and its target would keep the old passphrase. Run the command with --data-dir set to the folder that holds the link's target.`,
		);
	if (options.newPassphrase === options.passphrase)
		throw new AlthingError(
			"keystore.same_passphrase",
			"The new passphrase is the same as the current one. Nothing was changed.",
		);

	const content = encodeCanonical({ version: 1, identitySeed, storeKey });
	const sealed = await sealWithPassphrase(options.newPassphrase, content, options.cost ?? PASSPHRASE_COST);
	for (const secret of [content, identitySeed, storeKey]) secret.fill(0);

	await using _lock = await acquireInstanceLock(directory, CHANGE_LOCK).catch((error: unknown) => {
		if (!hasCode(error, "lifecycle.already_running")) throw explainDiskFailure(error, directory);
		throw new AlthingError(
			"keystore.busy",
			"Another command is changing the passphrase. Your command changed nothing.",
		);
	});
	// Another change may have finished meanwhile, and its passphrase must not be replaced unnoticed.
	await openKeystore(options);
	await writeWhole(directory, sealed);
}

async function writeWhole(directory: string, sealed: Uint8Array): Promise<void> {
	const path = join(directory, KEYSTORE_FILE);
	try {
		await replaceFile(path, sealed);
	} catch (cause) {
		const isInPlace = (await readFile(path).catch(() => undefined))?.equals(sealed);
		const outcome = isInPlace
			? "The new keystore is in place, but a power cut may undo that. If you were changing the passphrase, keep both the old and the new passphrase."
			: "The existing files are unchanged.";
		throw new AlthingError(
			"keystore.write_failed",
			`Writing the keystore in ${directory} failed: ${cause instanceof Error ? cause.message : cause}. ${outcome}`,
			{ directory },
			{ cause },
		);
	}
}

function unreadable(path: string, cause: unknown): AlthingError {
	return new AlthingError(
		"keystore.unreadable",
		`Cannot read ${path}: ${cause instanceof Error ? cause.message : cause}.`,
		{ file: path },
		{ cause },
	);
}
