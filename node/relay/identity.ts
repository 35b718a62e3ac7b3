/** The relay's identity key, which is all that it stores. */
import { link, lstat, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import { generateIdentitySeed } from "../../crypto/primitives/identity.ts";
import { refuseOpenToOthers } from "../keystore/permissions.ts";
import { prepareDataDirectory } from "../lifecycle/dataDirectory.ts";
import { asOwnerOf } from "../lifecycle/directoryOwner.ts";
import { explainDiskFailure } from "../lifecycle/diskFailure.ts";
import { createFile } from "../store/fileBytes.ts";

const KEY_FILE = "relay.key";
const SEED_BYTES = 32;

/**
 * Returns the Ed25519 seed in `relay.key`, which is created on first use. Like an SSH host key, it has no passphrase:
 * whoever steals it can pose as the relay, but cannot read what members send.
 * @throws AlthingError `keystore.permissions`, `keystore.bad_relay_key`, `lifecycle.data_directory`
 */
export async function openRelayIdentity(dataDirectory: string): Promise<Uint8Array> {
	const directory = await prepareDataDirectory(dataDirectory);
	const path = join(directory, KEY_FILE);
	const read = (own: string) =>
		readFile(join(own, KEY_FILE))
			.catch((error) => (error.code === "ENOENT" ? createKey(join(own, KEY_FILE)) : Promise.reject(error)))
			.catch((error) => Promise.reject(explainDiskFailure(error, own)));
	// A relay that root has always run keeps its key.
	const found = await lstat(path).catch(() => undefined);
	const seed = await (found?.isFile() && found.uid === 0 ? read(directory) : asOwnerOf(directory, read));
	await refuseOpenToOthers(path);
	if (seed.length === SEED_BYTES) return Uint8Array.from(seed);
	throw new AlthingError(
		"keystore.bad_relay_key",
		`${path} is not a relay's key. Restore it, or delete it and give the members the relay's new address.`,
		{ path },
	);
}

/** If two commands run at once, both get the key of the first: a link never replaces a file. */
async function createKey(path: string): Promise<Uint8Array> {
	const draft = `${path}.${process.pid}`;
	await (await createFile(draft, generateIdentitySeed())).close();
	try {
		await link(draft, path);
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
	} finally {
		await rm(draft);
	}
	return await readFile(path);
}
